/**
 * The writes of a key's only writer, and what its history may therefore return. Values are unique, and times are Unix
 * milliseconds.
 */

/** All processes share the machine's clock, but a node reads it only once in each turn. */
const CLOCK_MARGIN_MS = 50;

export interface Write {
  readonly value: string;
  readonly sentMs: number;
  /** Infinity if the outcome is unknown. Such a write may take effect at any later time, or never. */
  readonly acknowledgedMs: number;
}

export class KeyVersions {
  /** In the order in which they were sent, without the refused ones. */
  readonly writes: Write[] = [];

  constructor(readonly key: string) {}

  /** Returns the correct replies to `GETAT`. */
  valuesAt(atMs: number): (string | null)[] {
    const last = this.writes.findLastIndex(({ acknowledgedMs }) => acknowledgedMs < atMs - CLOCK_MARGIN_MS);
    const values = this.writes
      .filter(
        ({ sentMs, acknowledgedMs }, i) =>
          sentMs <= atMs + CLOCK_MARGIN_MS && (i >= last || acknowledgedMs === Infinity),
      )
      .map(({ value }) => value);
    return last < 0 ? [null, ...values] : values;
  }

  /**
   * Checks the versions from `HISTORY key COUNT count`, in which null stands for one without a value. If the key has moved,
   * its history may lack the writes up to `movedMs`.
   */
  isListedBy(values: readonly (string | null)[], count: number, movedMs: number | undefined): boolean {
    const unknown = new Set<string | null>(
      this.writes.filter(({ acknowledgedMs }) => acknowledgedMs === Infinity).map(({ value }) => value),
    );
    const expected = this.writes.filter(({ value }) => !unknown.has(value)).reverse();
    const certain = values.filter((value) => !unknown.has(value));
    if (new Set(values).size < values.length || certain.some((value, i) => value !== expected.at(i)?.value))
      return false;
    const omitted = expected.at(certain.length);
    return values.length === count || omitted === undefined || omitted.sentMs <= (movedMs ?? -Infinity);
  }
}
