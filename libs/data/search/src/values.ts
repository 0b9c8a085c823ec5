/** The values of result rows, and their conversions. */
import { latin1Text, latin1Bytes } from '#libs/foundation/kernel';

export type Value = string | number | null | readonly Value[];
export type Row = Map<string, Value>;

const DECIMAL = /^[-+]?(\d+(\.\d*)?|\.\d+)(e[-+]?\d+)?$/i;
const INFINITE = /^[-+]?inf(inity)?$/i;
const SHOWN_DIGITS = 12;
const MIN_PLAIN_EXPONENT = -4;
const INT64_END = 2 ** 63;

export function parseNumber(text: string): number | undefined {
  if (DECIMAL.test(text)) return Number(text);
  if (!INFINITE.test(text)) return undefined;
  return text[0] === '-' ? -Infinity : Infinity;
}

/** Formats a number as Redis's search does: 64-bit integers in full, and others like C's `%.12g`. */
export function numberText(value: number, digits = SHOWN_DIGITS): string {
  if (Number.isNaN(value)) return 'nan';
  if (!Number.isFinite(value)) return value > 0 ? 'inf' : '-inf';
  if (Number.isInteger(value) && value >= -INT64_END && value < INT64_END) return String(BigInt(value));
  const rounded = Number(value.toPrecision(digits));
  const [mantissa, exponent] = rounded.toExponential().split('e');
  if (Number(exponent) >= MIN_PLAIN_EXPONENT && Number(exponent) < digits) return String(rounded);
  return `${mantissa}e${exponent[0]}${exponent.slice(1).padStart(2, '0')}`;
}

/** As in Redis, an empty string counts as 0. */
export function toNumber(value: Value): number | undefined {
  if (typeof value === 'string') return value === '' ? 0 : parseNumber(value);
  return typeof value === 'number' ? value : undefined;
}

/** The order of SORTBY. Missing values come last in both directions, and numbers are less than strings. */
export function compareValues(a: Value, b: Value, isDescending = false): number {
  if (a === null || b === null) return Number(a === null) - Number(b === null);
  const order = typeof a === typeof b ? Number(a > b) - Number(a < b) : compareValues(typeof a, typeof b);
  return isDescending ? -order : order;
}

/** Returns a string that only equal values share. */
export function identityOf(value: Value): string {
  if (typeof value === 'string') return `${value.length}:${value}`;
  return typeof value === 'number' || value === null ? String(value) : `[${value.map(identityOf).join()}]`;
}

/** Copies the strings of a value, because a substring keeps its whole source in memory. */
export function detached(value: Value): Value {
  if (typeof value === 'string') return latin1Text(latin1Bytes(value), 0, value.length);
  return typeof value === 'number' || value === null ? value : value.map(detached);
}

export function sizeOf(value: Value): number {
  if (typeof value === 'string') return value.length;
  return typeof value === 'number' || value === null
    ? 8
    : value.reduce<number>((sum, each) => sum + 8 + sizeOf(each), 0);
}
