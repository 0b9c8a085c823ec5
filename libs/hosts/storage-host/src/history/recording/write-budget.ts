/**
 * Limits the bytes per second that clients write to stores with a history, while its files are too large. Pauses for a share of the
 * time would not do: a fast writer needs only a tenth of the time to outrun the purges.
 */
import { type EventBatch, EventReader } from '#libs/data/events';
import type { Clock } from '#libs/foundation/ports';

/** Writers may be this far ahead of the rate, so that light traffic never waits. One large write delays them at most by the second time. */
const BURST_MS = 100;
const MAX_DEBT_MS = 1_000;

export class WriteBudget {
  bytesPerMs = Infinity;
  /** When the writes so far would have ended at the permitted rate. */
  private paidAtMs = -Infinity;
  private readonly reader = new EventReader();

  constructor(
    private readonly clock: Clock,
    private readonly storeIds: { has(storeId: number): boolean },
  ) {}

  get isSpent(): boolean {
    return this.bytesPerMs !== Infinity && this.paidAtMs > this.clock.monotonicMs() + BURST_MS;
  }

  /** Takes the records of a turn. */
  charge(events: EventBatch): void {
    if (this.bytesPerMs === Infinity) return;
    const { reader } = this;
    let bytes = 0;
    for (reader.open(events.writer.buffer, 0, events.length); reader.advance();)
      if (this.storeIds.has(reader.storeId)) bytes += reader.recordLength;
    const nowMs = this.clock.monotonicMs();
    this.paidAtMs = Math.min(Math.max(this.paidAtMs, nowMs) + bytes / this.bytesPerMs, nowMs + MAX_DEBT_MS);
  }
}
