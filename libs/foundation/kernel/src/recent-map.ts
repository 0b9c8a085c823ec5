/** A map that keeps at least the `minEntries` entries that were used last, and at most twice as many. */
export class RecentMap<Key, Value> {
  private newer = new Map<Key, Value>();
  private older = new Map<Key, Value>();

  constructor(private readonly minEntries: number) {}

  get(key: Key): Value | undefined {
    const newer = this.newer.get(key);
    if (newer !== undefined) return newer;
    const older = this.older.get(key);
    if (older !== undefined) this.set(key, older);
    return older;
  }

  set(key: Key, value: Value): void {
    if (this.newer.set(key, value).size < this.minEntries) return;
    this.older = this.newer;
    this.newer = new Map();
  }
}
