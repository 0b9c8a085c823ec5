/** Parses and formats times and durations. The caller supplies the current time. */

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const UNITS: readonly (readonly [name: RegExp, ms: number])[] = [
  [/^(ms|msecs?|milliseconds?)$/i, 1],
  [/^(s|secs?|seconds?)$/i, 1_000],
  [/^(m|mins?|minutes?)$/i, 60_000],
  [/^(h|hrs?|hours?)$/i, HOUR_MS],
  [/^(d|days?)$/i, DAY_MS],
  [/^(w|weeks?)$/i, 7 * DAY_MS],
];
const NUMBER = /^\d{1,15}$/;
const DURATION = /^\d{1,15} ?[a-z]+(?: ?\d{1,15} ?[a-z]+){0,5}$/i;
const BEFORE_NOW = /^(?:now ?- ?|-)/i;
const FRACTION = String.raw`(?:[.,](\d{1,9}))?`;
const ZONE = String.raw`(?: ?(?:Z|UTC|GMT|([+-])(\d\d)(?::?(\d\d))?))`;
const ISO = new RegExp(
  String.raw`^(\d{4})-(\d\d)-(\d\d)(?:[T ](\d\d):(\d\d)(?::(\d\d)${FRACTION})?${ZONE}?| UTC)?$`,
  'i',
);
const BASIC_ISO = new RegExp(String.raw`^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(?:(\d\d)${FRACTION})?${ZONE}$`, 'i');

/** Parses a duration such as `90000`, `90s`, `1h30m` or `7days` into milliseconds. Returns undefined for any other text. */
export function parseDuration(text: string): number | undefined {
  if (NUMBER.test(text)) return Number(text);
  if (!DURATION.test(text)) return undefined;
  let [ms, previousUnitMs] = [0, Infinity];
  for (const [, count, unit] of text.matchAll(/(\d+) ?([a-z]+)/gi)) {
    const unitMs = UNITS.find(([name]) => name.test(unit))?.[1];
    // Units must descend, so that the M of `1M2d` is not taken for minutes.
    if (unitMs === undefined || unitMs >= previousUnitMs) return undefined;
    ms += Number(count) * unitMs;
    previousUnitMs = unitMs;
  }
  return Number.isSafeInteger(ms) ? ms : undefined;
}

/** Whether a retention may be meant in another unit: a bare number under an hour, or `M`, which is not months. */
export function isAmbiguousRetention(text: string): boolean {
  return NUMBER.test(text) ? Number(text) < HOUR_MS : /^\d+ ?M$/.test(text);
}

/**
 * Parses a time into Unix milliseconds. Accepts Unix milliseconds, ISO 8601 (UTC unless it names a zone), `now`, and a duration
 * before now such as `-10m` or `now-10m`. Returns undefined for any other text.
 */
export function parseTime(text: string, nowMs: number): number | undefined {
  if (NUMBER.test(text)) return Number(text);
  if (/^now$/i.test(text)) return nowMs;
  if (!BEFORE_NOW.test(text)) return parseIso(text);
  const ago = parseDuration(text.replace(BEFORE_NOW, ''));
  return ago === undefined ? undefined : Math.max(0, nowMs - ago);
}

/** Whether a valid time is a date without a zone, which {@link parseTime} reads as UTC. */
export function lacksZone(text: string): boolean {
  return ISO.test(text) && !new RegExp(String.raw`(:\d\d${FRACTION}${ZONE}| UTC)$`, 'i').test(text);
}

/** Returns the end of an error about a time that is too early: a hint if it has the ten digits of Unix seconds, or nothing. */
export function secondsHint(ms: number): string {
  return ms >= 1e9 && ms < 1e10 ? `; ${ms} looks like Unix seconds, but times are milliseconds: use ${ms}000` : '';
}

function parseIso(text: string): number | undefined {
  const match = ISO.exec(text) ?? BASIC_ISO.exec(text);
  if (match === null) return undefined;
  const [year, month, day, hour, minute, second] = match.slice(1, 7).map((digits) => Number(digits ?? 0));
  const millis = Number((match[7] ?? '').slice(0, 3).padEnd(3, '0'));
  const [sign, zoneHours, zoneMinutes = '0'] = match.slice(8);
  if (month < 1 || month > 12 || day < 1 || day > daysIn(year, month)) return undefined;
  if (hour > 23 || minute > 59 || second > 59) return undefined;
  const zone = sign === undefined ? 0 : (Number(zoneHours) * 60 + Number(zoneMinutes)) * (sign === '-' ? -1 : 1);
  const ms = daysBefore(year, month, day) * DAY_MS + ((hour * 60 + minute - zone) * 60 + second) * 1_000 + millis;
  return ms < 0 ? undefined : ms;
}

/** Formats Unix milliseconds as ISO 8601 in UTC, for example `2026-12-18T18:10:06.123Z`. */
export function isoText(ms: number): string {
  const days = Math.floor(ms / DAY_MS);
  let year = 1970 + Math.floor(days / 365.2425);
  while (daysBefore(year + 1, 1, 1) <= days) year++;
  while (daysBefore(year, 1, 1) > days) year--;
  let month = 1;
  while (month < 12 && daysBefore(year, month + 1, 1) <= days) month++;
  const day = days - daysBefore(year, month, 1) + 1;
  const rest = ms - days * DAY_MS;
  const part = (unitMs: number, units: number): string => digits(Math.floor(rest / unitMs) % units, 2);
  const time = `${part(3_600_000, 24)}:${part(60_000, 60)}:${part(1_000, 60)}.${digits(rest % 1_000, 3)}`;
  return `${digits(year, 4)}-${digits(month, 2)}-${digits(day, 2)}T${time}Z`;
}

function digits(value: number, length: number): string {
  return String(value).padStart(length, '0');
}

function isLeap(year: number): boolean {
  return year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0);
}

function daysIn(year: number, month: number): number {
  if (month === 2) return isLeap(year) ? 29 : 28;
  return [4, 6, 9, 11].includes(month) ? 30 : 31;
}

/** Returns the number of days from 1970-01-01 to the date. */
function daysBefore(year: number, month: number, day: number): number {
  const before = year - 1;
  const leaps = Math.floor(before / 4) - Math.floor(before / 100) + Math.floor(before / 400) - 477;
  let days = (year - 1970) * 365 + leaps + day - 1;
  for (let each = 1; each < month; each++) days += daysIn(year, each);
  return days;
}
