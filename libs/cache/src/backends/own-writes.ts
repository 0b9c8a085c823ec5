/**
 * Recognizes this process's writes in the change feed, so that they do not remove their own entries from L1.
 *
 * The feed does not name the writer, so writes are counted per key. If another process's change is mistaken for ours,
 * our own change follows and invalidates the key instead. Whenever a count may be too high, the key is invalidated.
 */

/** A change that takes longer may have been lost in a failover. */
const MAX_WAIT_MS = 2000;
const MAX_KEYS = 100_000;

export class OwnWrites {
  /** In the order of each key's first write. */
  private readonly expected = new Map<string, { count: number; since: number }>();

  constructor(private readonly invalidate: (key: string) => void) {}

  expect(key: string): void {
    const writes = this.expected.get(key);
    if (writes !== undefined) writes.count++;
    else if (this.expected.size < MAX_KEYS) this.expected.set(key, { count: 1, since: performance.now() });
  }

  /** The write failed or was not executed. */
  cancel(key: string): void {
    this.expected.delete(key);
    this.invalidate(key);
  }

  /** Returns true if the change is taken for one of this process. */
  take(key: string): boolean {
    const writes = this.expected.get(key);
    if (writes !== undefined && --writes.count === 0) this.expected.delete(key);
    return writes !== undefined;
  }

  /** Call this only when the reader has caught up with the feed. */
  cancelOverdue(): void {
    const limit = performance.now() - MAX_WAIT_MS;
    for (const [key, { since }] of this.expected) {
      if (since > limit) return;
      this.cancel(key);
    }
  }

  clear(): void {
    this.expected.clear();
  }
}
