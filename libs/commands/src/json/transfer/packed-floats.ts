/**
 * Redis 8.8 packs an array of floats into a narrow format if FPHA asks for it, or if that format holds every element
 * exactly. It then prints only the digits that identify an element in that format.
 */
import { FLOAT_FORMATS, type FloatFormat, narrowed } from '../value/numbers.js';

export const [FP16, BF16, FP32] = ['FP16', 'BF16', 'FP32'].map((name) =>
  FLOAT_FORMATS.find((format) => format.name === name)!,
);

/** Decodes a float of 16 bits. An infinity is returned as NaN. */
export function halfFloat(bits: number, { fractionBits, maxExponent }: FloatFormat): number {
  const exponent = (bits & 0x7fff) >> fractionBits;
  if (exponent > 2 * maxExponent) return NaN;
  const units = (bits % 2 ** fractionBits) + (exponent === 0 ? 0 : 2 ** fractionBits);
  return (bits & 0x8000 ? -units : units) * 2 ** (Math.max(exponent, 1) - maxExponent - fractionBits);
}

/** Returns the number that Redis prints for an element. In the formats of 16 bits, a whole number keeps all digits. */
export function printed(element: number, format: FloatFormat): number {
  return !Number.isFinite(element) || (format !== FP32 && Number.isInteger(element))
    ? element
    : narrowed(element, format);
}

/** Whether a narrow format holds `element` exactly, and Redis prints it there as `shown`. */
export function canPrintAs(element: number, shown: number): boolean {
  return [FP16, BF16, FP32].some((format) => holds(format, element) && printed(element, format) === shown);
}

function holds({ fractionBits, maxExponent }: FloatFormat, value: number): boolean {
  const exponent = Math.max(Math.floor(Math.log2(Math.abs(value))), 1 - maxExponent);
  return exponent <= maxExponent && Number.isInteger(value / 2 ** (exponent - fractionBits));
}
