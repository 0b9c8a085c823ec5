/** An immutable set of prefixes. Matching a text costs one lookup per distinct prefix length. */
export class PrefixSet {
  private readonly prefixes: ReadonlySet<string>;
  private readonly lengths: readonly number[];

  constructor(prefixes: Iterable<string> = []) {
    this.prefixes = new Set(prefixes);
    this.lengths = [...new Set(Array.from(this.prefixes, ({ length }) => length))];
  }

  get size(): number {
    return this.prefixes.size;
  }

  /** Whether `text` starts with any of the prefixes. */
  matches(text: string): boolean {
    for (const length of this.lengths) if (this.prefixes.has(text.slice(0, length))) return true;
    return false;
  }

  /** Returns the prefixes with which `text` starts. */
  matching(text: string): string[] {
    const starts = this.lengths.filter((length) => length <= text.length).map((length) => text.slice(0, length));
    return starts.filter((start) => this.prefixes.has(start));
  }
}
