/** Whole numbers up to this magnitude are printed with all of their digits. */
const MAX_PLAIN_INTEGER = 2 ** 62;

/** Formats a double as Redis 7.2 and later print scores: the shortest text that reads back as the same number. */
export function formatScore(value: number): string {
  if (Number.isSafeInteger(value)) return String(value);
  if (!Number.isFinite(value)) return value > 0 ? 'inf' : '-inf';
  if (Number.isInteger(value) && Math.abs(value) <= MAX_PLAIN_INTEGER) return BigInt(value).toString();
  const magnitude = Math.abs(value);
  if (magnitude >= 0.001 && magnitude < 2 ** 53) {
    // JavaScript prints the same text for the usual fractions.
    const text = String(value);
    if (magnitude < 10_000 || text.length - text.indexOf('.') <= 7) return text;
  }
  const scientific = magnitude.toExponential();
  const [mantissa, exponentText] = scientific.split('e');
  const digits = mantissa.replace('.', '');
  const exponent = Number(exponentText);
  const trailingZeros = exponent + 1 - digits.length;
  const sign = value < 0 ? '-' : '';
  if (trailingZeros >= 0) return sign + (trailingZeros < 8 ? digits + '0'.repeat(trailingZeros) : scientific);
  if (trailingZeros <= -7 && Math.abs(exponent) >= 4) return sign + scientific;
  if (exponent < 0) return `${sign}0.${'0'.repeat(-exponent - 1)}${digits}`;
  return `${sign}${digits.slice(0, exponent + 1)}.${digits.slice(exponent + 1)}`;
}
