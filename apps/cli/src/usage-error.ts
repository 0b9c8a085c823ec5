export const USAGE_EXIT_CODE = 2;

/** Invalid arguments. Each problem is printed on its own line. */
export class UsageError extends Error {
  constructor(readonly problems: readonly string[]) {
    super(problems.join('\n'));
  }
}

export interface IntegerRange {
  readonly min: number;
  readonly max: number;
}

/** Parses the value of an integer flag. An invalid value adds a line to `problems` and returns undefined. */
export function parseInteger(flag: string, text: string, range: IntegerRange, problems: string[]): number | undefined {
  const value = /^\d{1,9}$/.test(text) ? Number(text) : Number.NaN;
  if (value >= range.min && value <= range.max) return value;
  problems.push(`${flag} ${text}: allowed is an integer from ${range.min} to ${range.max}`);
  return undefined;
}

/** Parses the value of an integer flag, or throws a UsageError. */
export function requireInteger(flag: string, text: string, range: IntegerRange): number {
  const problems: string[] = [];
  const value = parseInteger(flag, text, range, problems);
  if (value === undefined) throw new UsageError(problems);
  return value;
}
