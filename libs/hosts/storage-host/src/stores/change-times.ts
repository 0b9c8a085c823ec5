/**
 * When this node last changed each key as its primary, on the monotonic clock. Gateways use the ages to tell whether the
 * shares of a read have seen one state. Keys share the cells of a table, so an age may be too low, but never too high.
 */
import type { Request } from '#libs/commands';
import { EVENT_KINDS, type EventBatch, EventReader, keyOfRecord } from '#libs/data/events';
import type { Clock } from '#libs/foundation/ports';
import type { StoreShards } from './store-shards.js';

const CELLS = 2 ** 17;
/** Keys are told apart for this long after an age was asked for. At other times, each change counts for all keys. */
const ACTIVE_MS = 60_000;

/** After this long without any change, no key needs to be looked up. */
const QUIET_MS = 1_000;

export class ChangeTimes {
  private cells: Float64Array | undefined = undefined;
  private allChangedAtMs: number;
  private anyChangedAtMs: number;
  private activeUntilMs = -Infinity;
  private readonly reader = new EventReader();
  /** The offset up to which the turn's events have been read. */
  private readTo = 0;

  constructor(
    private readonly events: EventBatch,
    private readonly stores: ReadonlyMap<number, StoreShards>,
    private readonly clock: Clock,
  ) {
    this.allChangedAtMs = this.anyChangedAtMs = clock.monotonicMs();
  }

  /** Call this when the node may have begun to serve keys that another node, or another partition, has served before. */
  reset(): void {
    this.allChangedAtMs = this.anyChangedAtMs = this.clock.monotonicMs();
  }

  /** Returns for how long the keys of a request, which has no other arguments, have been unchanged. Call it outside a workspace. */
  ageMs({ engine }: StoreShards, database: number, { buffer, offsets, lengths, count }: Request): number {
    const nowMs = this.clock.monotonicMs();
    if (this.readTo < this.events.length) this.readEvents(nowMs);
    this.activeUntilMs = nowMs + ACTIVE_MS;
    const cells = (this.cells ??= new Float64Array(CELLS).fill(-Infinity));
    if (nowMs - this.anyChangedAtMs > QUIET_MS) return nowMs - this.anyChangedAtMs;
    let changedAtMs = this.allChangedAtMs;
    for (let i = 1; i < count; i++)
      changedAtMs = Math.max(changedAtMs, cells[engine.hashOf(database, buffer, offsets[i], lengths[i]) & (CELLS - 1)]);
    return nowMs - changedAtMs;
  }

  /** Call this just before the batch is reset. */
  endTurn(): void {
    if (this.readTo < this.events.length) this.readEvents(this.clock.monotonicMs());
    this.readTo = 0;
  }

  private readEvents(nowMs: number): void {
    const { events, reader, readTo, cells } = this;
    this.readTo = events.length;
    this.anyChangedAtMs = nowMs;
    if (cells === undefined || nowMs > this.activeUntilMs) return void (this.allChangedAtMs = nowMs);
    for (reader.open(events.writer.buffer, readTo, events.length - readTo); reader.advance();) {
      if (reader.kind === EVENT_KINDS.shardCleared) this.allChangedAtMs = nowMs;
      const key = keyOfRecord(reader);
      const engine = key && this.stores.get(reader.storeId)?.engine;
      if (key === undefined || engine === undefined) continue;
      cells[engine.hashOf(key.database, reader.buffer, key.keyOffset, key.keyLength) & (CELLS - 1)] = nowMs;
    }
  }
}
