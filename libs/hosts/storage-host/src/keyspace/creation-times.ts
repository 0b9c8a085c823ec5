import { ABSENT } from '#libs/commands';
import { EVENT_KINDS, type EventBatch } from '#libs/data/events';
import type { OperationScope } from './operation-scope.js';

/**
 * Records creation times that a replica or a replay could not derive. Without such an event, an entry counts as created at the
 * time of the batch that first stores it, which can be a few milliseconds after the operation's own time.
 */
export class CreationTimes {
  constructor(
    private readonly scope: OperationScope,
    private readonly batch: EventBatch,
  ) {}

  /** Gives an entry that has just been stored the creation time of an earlier entry. */
  inherit(partition: number, keyIndex: number, database: number, createdAtMs: number): void {
    const ref = this.find(partition, keyIndex, database);
    if (ref === ABSENT) return;
    this.scope.store.engine.times.setCreated(partition, ref, createdAtMs);
    this.record(partition, keyIndex, database, createdAtMs);
  }

  /** Records the exact creation time if the last write created the entry. For stores that show the time to clients. */
  recordIfNew(partition: number, keyIndex: number, database: number): void {
    const { store, nowMs } = this.scope;
    const ref = this.find(partition, keyIndex, database);
    if (ref === ABSENT || store.engine.times.createdAtMs(partition, ref) !== nowMs) return;
    this.record(partition, keyIndex, database, nowMs);
  }

  private find(partition: number, keyIndex: number, database: number): number {
    const { buffer, offsets, lengths } = this.scope.request;
    return this.scope.store.engine.find(partition, database, buffer, offsets[keyIndex], lengths[keyIndex]);
  }

  private record(partition: number, keyIndex: number, database: number, createdAtMs: number): void {
    const { store, request } = this.scope;
    this.batch.entryTime(
      EVENT_KINDS.entryCreated,
      store.definition.id,
      partition,
      store.nextSequence(partition),
      database,
      createdAtMs,
      request.buffer,
      request.offsets[keyIndex],
      request.lengths[keyIndex],
    );
  }
}
