import type { OrderedEntry, OrderedRange, OrderedWrite } from '#libs/foundation/ports';

/**
 * The entries of one store. Keys are sorted only when a range is requested, because most operations use single keys.
 */
export class StoredKeys {
  /** Keyed by a string with one character per key byte, which sorts like the bytes. */
  private readonly entries = new Map<string, OrderedEntry>();
  private ordered: readonly string[] | undefined;
  private knownBytes: number | undefined;
  /** For each key that has changed since the last sync, its entry at that time. */
  private readonly synced = new Map<string, OrderedEntry | undefined>();

  get all(): readonly OrderedEntry[] {
    return [...this.entries.values()];
  }

  get bytes(): number {
    return (this.knownBytes ??= this.all.reduce((sum, { key, value }) => sum + key.length + value.length, 0));
  }

  copy(): StoredKeys {
    const copy = new StoredKeys();
    for (const [name, entry] of this.entries) copy.entries.set(name, entry);
    return copy;
  }

  sync(): void {
    this.synced.clear();
  }

  /** Loses the unsynced writes. If `keepsDeletions`, only the values are lost. */
  losePower(keepsDeletions = false): void {
    for (const [name, entry] of this.synced) {
      if (entry === undefined) this.entries.delete(name);
      else if (!keepsDeletions || this.entries.has(name)) this.entries.set(name, entry);
    }
    this.ordered = this.knownBytes = undefined;
    this.sync();
  }

  apply({ key, value }: OrderedWrite): void {
    const name = nameOf(key);
    this.knownBytes = undefined;
    if (!this.synced.has(name)) this.synced.set(name, this.entries.get(name));
    if (value === undefined) {
      if (this.entries.delete(name)) this.ordered = undefined;
      return;
    }
    if (!this.entries.has(name)) this.ordered = undefined;
    this.entries.set(name, { key: key.slice(), value: value.slice() });
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.entries.get(nameOf(key))?.value.slice();
  }

  within({ from, to }: OrderedRange): readonly OrderedEntry[] {
    this.ordered ??= [...this.entries.keys()].sort((a, b) => (a < b ? -1 : 1));
    const names = this.ordered.slice(this.firstAt(nameOf(from)), this.firstAt(nameOf(to)));
    return names.map((name) => this.entries.get(name)).filter((entry) => entry !== undefined);
  }

  /** Returns the index of the first key that is not below `name`. */
  private firstAt(name: string): number {
    const ordered = this.ordered ?? [];
    let [low, high] = [0, ordered.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (ordered[middle] < name) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function nameOf(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString('latin1');
}
