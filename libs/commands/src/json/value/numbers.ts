/** Converts between numbers and the text that documents store and replies print. */
import { INT64_MAX, latin1Text } from '#libs/foundation/kernel';
import { CHAR, isDigit } from './characters.js';
import { encodeItem, TAG } from './encoding.js';
import { JsonError } from './json-error.js';
import { asciiSpan, type Span } from './span.js';

/** A double holds every decimal of this many digits exactly enough to print it again. */
export const EXACT_DIGITS = 15;
export const UINT64_MAX = 2n ** 64n - 1n;
/** Redis prints a float without an exponent from 10^-5 up to, but not including, 10^16. */
const MIN_PLAIN = 1e-5;
const MAX_PLAIN = 1e16;

/** Returns the shortest text that reads back as the same double. It always has a fraction or an exponent. */
export function formatFloat(value: number): string {
  if (value === 0) return Object.is(value, -0) ? '-0.0' : '0.0';
  const magnitude = Math.abs(value);
  if (magnitude < MIN_PLAIN || magnitude >= MAX_PLAIN) return value.toExponential().replace('+', '');
  return Number.isInteger(value) ? `${value}.0` : `${value}`;
}

export function encodeFloat(value: number): Span {
  return encodeItem(TAG.FLOAT, asciiSpan(formatFloat(value)));
}

export function encodeInteger(value: number | bigint): Span {
  return encodeItem(typeof value === 'bigint' && value > INT64_MAX ? TAG.FLOAT : TAG.INTEGER, asciiSpan(`${value}`));
}

/** Whether a value is an integer from 2^63 on. It is stored with the tag of a float, but has only digits. */
export function isUnsigned(tag: number, { buffer, start, end }: Span): boolean {
  if (tag !== TAG.FLOAT) return false;
  for (let at = start; at < end; at++) if (!isDigit(buffer[at])) return false;
  return true;
}

/** Reads the payload of a number. Only an integer of more than 15 digits costs a BigInt. */
export function readNumber(tag: number, payload: Span): number | bigint {
  const { buffer, start, end } = payload;
  if (tag === TAG.FLOAT && !isUnsigned(tag, payload)) return Number(latin1Text(buffer, start, end - start));
  if (end - start > EXACT_DIGITS) return BigInt(latin1Text(buffer, start, end - start));
  const isNegative = buffer[start] === CHAR.MINUS;
  let value = 0;
  for (let at = isNegative ? start + 1 : start; at < end; at++) value = value * 10 + buffer[at] - CHAR.ZERO;
  return isNegative ? -value : value;
}

/** A binary floating-point format that JSON.SET's option FPHA names. */
export interface FloatFormat {
  readonly name: string;
  readonly fractionBits: number;
  readonly maxExponent: number;
}

export const FLOAT_FORMATS: readonly FloatFormat[] = [
  { name: 'FP16', fractionBits: 10, maxExponent: 15 },
  { name: 'BF16', fractionBits: 7, maxExponent: 127 },
  { name: 'FP32', fractionBits: 23, maxExponent: 127 },
  { name: 'FP64', fractionBits: 52, maxExponent: 1023 },
];

/** Rounds a number to a format, and returns the shortest decimal that identifies the result in that format. */
export function narrowed(value: number, format: FloatFormat): number {
  if (format.name === 'FP64') return value;
  const rounded = roundTo(value, format);
  if (Math.abs(rounded) >= 2 ** (format.maxExponent + 1))
    throw new JsonError(`ERR value out of range for ${format.name}`);
  for (let digits = 1; rounded !== 0; digits++) {
    const decimal = Number(rounded.toPrecision(digits));
    if (roundTo(decimal, format) === rounded) return decimal;
  }
  return rounded;
}

/** Rounds to the nearest value, and a tie to the even one. */
function roundTo(value: number, { fractionBits, maxExponent }: FloatFormat): number {
  const exponent = Math.max(Math.floor(Math.log2(Math.abs(value))), 1 - maxExponent);
  const unit = 2 ** (exponent - fractionBits);
  const units = value / unit;
  const nearest = Math.round(units);
  return (nearest - units === 0.5 && nearest % 2 !== 0 ? nearest - 1 : nearest) * unit;
}
