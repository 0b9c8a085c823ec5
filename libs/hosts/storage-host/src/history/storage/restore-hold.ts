/** A hold lasts this long after the last step of its restore, which may be busy on other nodes meanwhile. */
const HOLD_MS = 60_000;
const MAX_TIMES = 256;

/** The earliest time that is being restored. A restore is recorded too, and must not cause that time to be trimmed. */
export class RestoreHold {
  /** By restored time, the monotonic time at which its hold ends. */
  private readonly ends = new Map<number, number>();

  renew(atMs: number, monotonicMs: number): void {
    if (this.ends.size < MAX_TIMES || this.ends.has(atMs)) this.ends.set(atMs, monotonicMs + HOLD_MS);
  }

  /** Returns Infinity if no restore is running. */
  heldMs(monotonicMs: number): number {
    for (const [atMs, endMs] of this.ends) if (endMs <= monotonicMs) this.ends.delete(atMs);
    return Math.min(...this.ends.keys());
  }
}
