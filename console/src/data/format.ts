/** Formats numbers, sizes and times for display. */
type Units = readonly (readonly [name: string, size: number])[];

const BYTE_UNITS: Units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'].map((name, power) => [name, 1024 ** power]);
const TIME_UNITS: Units = Object.entries({ µs: 0.001, ms: 1, s: 1000, min: 60_000, h: 3_600_000, d: 86_400_000 });
const ROUNDED = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });
const COMPACT = new Intl.NumberFormat('en', { maximumSignificantDigits: 3, notation: 'compact' });

function scaled(value: number, units: Units): string {
  const [name, size] = units.findLast(([, each]) => value >= each) ?? units[0];
  return `${ROUNDED.format(value / size)} ${name}`;
}

export const formatBytes = (bytes: number): string => scaled(bytes, BYTE_UNITS);
export const formatMs = (ms: number): string => (ms === 0 ? '0' : scaled(ms, TIME_UNITS));
export const formatCount = (count: number): string => count.toLocaleString('en');
export const formatCompact = (value: number): string => COMPACT.format(value);
export const formatPercent = (ratio: number): string => `${ROUNDED.format(ratio * 100)} %`;
export const counted = (count: number, noun: string): string =>
  `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`;

/** In the browser's time zone. The Swedish locale writes dates as ISO 8601 does. */
export const formatTime = (time: string | number): string => new Date(time).toLocaleString('sv');
export const formatExactTime = (ms: number): string => `${formatTime(ms)}.${String(ms % 1000).padStart(3, '0')}`;
