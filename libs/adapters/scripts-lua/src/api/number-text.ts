/** Numbers up to this magnitude are written as integers if they have no fraction. */
const MAX_INTEGER = 2 ** 62;

/**
 * Formats a number that a script passes to a command or returns as a double, as Redis does since 7.2: with the fewest digits that read back as
 * the same number, and with an exponent only if the plain form would need many zeros.
 */
export function numberText(value: number): string {
  if (Number.isSafeInteger(value)) return String(value);
  if (Number.isNaN(value)) return 'nan';
  if (!Number.isFinite(value)) return value > 0 ? 'inf' : '-inf';
  if (Number.isInteger(value) && Math.abs(value) <= MAX_INTEGER) return String(BigInt(value));
  return value < 0 ? `-${shortest(-value)}` : shortest(value);
}

/** The length of the longest safe integer, with its sign. */
export const MAX_INTEGER_BYTES = 17;
const MINUS = 0x2d;
const ZERO = 0x30;
/** Longer numbers are written in two parts, so that the digits come from 32-bit divisions. */
const PART = 1e9;
const PART_DIGITS = 9;

/** Writes a safe integer in decimal, and returns the offset after it. */
export function writeInteger(buffer: Uint8Array, offset: number, value: number): number {
  let at = offset;
  if (value < 0) buffer[at++] = MINUS;
  const magnitude = Math.abs(value);
  if (magnitude < PART) return writeDigits(buffer, at, magnitude | 0, 1);
  const low = magnitude % PART;
  return writeDigits(buffer, writeDigits(buffer, at, ((magnitude - low) / PART) | 0, 1), low | 0, PART_DIGITS);
}

function writeDigits(buffer: Uint8Array, offset: number, value: number, minDigits: number): number {
  let digits = 1;
  for (let bound = 10; bound <= value; bound *= 10) digits++;
  const end = offset + Math.max(digits, minDigits);
  for (let at = end - 1, rest = value; at >= offset; at--, rest = (rest / 10) | 0) buffer[at] = ZERO + (rest % 10);
  return end;
}

function shortest(magnitude: number): string {
  const scientific = magnitude.toExponential();
  const [mantissa, exponentText] = scientific.split('e');
  const digits = mantissa.replace('.', '');
  const exponent = Number(exponentText);
  /** The power of ten of the last digit. */
  const scale = exponent - digits.length + 1;
  if (scale >= 0) return scale < 8 ? digits + '0'.repeat(scale) : scientific;
  return scale > -7 || Math.abs(exponent) < 4 ? String(magnitude) : scientific;
}
