/** Records the removals that find no key after a flush, so that undoing the flush does not bring back what they name. */
import { ABSENT } from '#libs/commands';
import { EVENT_KINDS, type EventBatch } from '#libs/data/events';
import type { KeyLookup } from './key-lookup.js';
import type { OperationScope } from './operation-scope.js';

/** Deletions are recorded for this long after a shard's last flush. */
const AFTER_FLUSH_MS = 3_600_000;

/** A history lags behind the store, but also has the flushes from before a restart or a move. */
export interface PastFlushes {
  /** Also returns true while the shard's history is being loaded or fetched. */
  mayHaveFlushed(storeId: number, partition: number, afterMs: number): boolean;
}

export class MissedDeletions {
  constructor(
    private readonly scope: OperationScope,
    private readonly keys: KeyLookup,
    private readonly events: EventBatch,
    private readonly history?: () => PastFlushes | undefined,
  ) {}

  record(keyIndex: number): void {
    const { scope, events } = this;
    const { store, request } = scope;
    const { id, historyMs } = store.definition;
    if (historyMs === 0) return;
    const partition = scope.partitionOf(keyIndex);
    if (!this.isFlushed(partition, scope.nowMs - Math.min(AFTER_FLUSH_MS, historyMs))) return;
    if (this.keys.findLive(partition, keyIndex, scope.database) !== ABSENT) return;
    events.begin(EVENT_KINDS.deletionMissed, 0, id, partition, store.nextSequence(partition));
    events.writer.u8(scope.database);
    events.writer.bytes(request.buffer, request.offsets[keyIndex], request.lengths[keyIndex]);
    events.close();
  }

  private isFlushed(partition: number, afterMs: number): boolean {
    const { flushedAtMs, definition } = this.scope.store;
    if ((flushedAtMs.get(partition) ?? -Infinity) > afterMs) return true;
    return this.history?.()?.mayHaveFlushed(definition.id, partition, afterMs) === true;
  }
}
