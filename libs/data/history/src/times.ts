/** Parses and formats times and durations. The caller supplies the current time. */

const DAY_MS = 86_400_000;
const UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: DAY_MS, w: 7 * DAY_MS };
const DURATION = /^(\d{1,15})(ms|[smhdw])?$/i;
const ISO = /^(\d{4})-(\d\d)-(\d\d)(?:[T ](\d\d):(\d\d)(?::(\d\d)(?:\.(\d{1,9}))?)?(?:(Z)|([+-])(\d\d):?(\d\d))?)?$/i;

/** Parses a duration such as `90000`, `90s`, `24h` or `7d` into milliseconds. Returns undefined for any other text. */
export function parseDuration(text: string): number | undefined {
  const match = DURATION.exec(text);
  if (match === null) return undefined;
  const ms = Number(match[1]) * UNITS[(match[2] ?? 'ms').toLowerCase()];
  return Number.isSafeInteger(ms) ? ms : undefined;
}

/**
 * Parses a time into Unix milliseconds. Accepts Unix milliseconds, ISO 8601 (UTC unless it names a zone), and a duration before now
 * such as `-10m`. Returns undefined for any other text.
 */
export function parseTime(text: string, nowMs: number): number | undefined {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  if (text.startsWith('-')) {
    const ago = parseDuration(text.slice(1));
    return ago === undefined ? undefined : Math.max(0, nowMs - ago);
  }
  return parseIso(text);
}

function parseIso(text: string): number | undefined {
  const match = ISO.exec(text);
  if (match === null) return undefined;
  const [year, month, day, hour, minute, second] = match.slice(1, 7).map((digits) => Number(digits ?? 0));
  const millis = Number((match[7] ?? '').slice(0, 3).padEnd(3, '0'));
  const [, , , , , , , , , sign, zoneHours, zoneMinutes] = match;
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
