/** Durations and sizes as the user types them, with the units of the commands. */
import { formatBytes, formatMs } from './format.js';
import { parseByteSize, parseDuration } from './shared.js';

export interface Quantity {
  /** Returns undefined for an invalid text. */
  readonly parse: (text: string) => number | undefined;
  /** Returns a text that `parse` reads as exactly this value. */
  readonly typed: (value: number) => string;
  readonly format: (value: number) => string;
  readonly examples: string;
}

/** Writes a value with the first unit that divides it. */
const inUnits =
  (units: Readonly<Record<string, number>>) =>
  (value: number): string => {
    const [name, size] = Object.entries(units).find(([, each]) => value % each === 0) ?? ['', 1];
    return `${value / size}${name}`;
  };

export const DURATION: Quantity = {
  parse: parseDuration,
  typed: inUnits({ d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1 }),
  format: formatMs,
  examples: '90s, 1h30m or 7d',
};

/** The TTL of a key. As in EXPIRE, a number without a unit means seconds. */
export const TTL: Quantity = {
  ...DURATION,
  parse: (text) => parseDuration(/^\d+$/.test(text) ? `${text}s` : text),
  typed: (ms) => String(Math.ceil(ms / 1000)),
};

/** It also reads the units that the console shows, such as MiB. */
export const SIZE: Quantity = {
  parse: (text) => parseByteSize(text.replace(/(?<=[kmgt])ib$/i, 'b')),
  typed: inUnits({ gb: 2 ** 30, mb: 2 ** 20, kb: 2 ** 10 }),
  format: formatBytes,
  examples: '512mb or 1.5gb',
};

/** Returns 0 for none, and undefined for an invalid text. */
export function amountOf({ parse }: Quantity, typed: string): number | undefined {
  const text = typed.trim();
  return /^(?:none|off|)$/i.test(text) ? 0 : parse(text);
}
