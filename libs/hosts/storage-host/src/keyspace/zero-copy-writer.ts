import { entryBodyLength, VALUE_TYPE, writeEntryHead } from '#libs/data/engine';
import { EVENT_KINDS, type EventBatch } from '#libs/data/events';
import { BOUNDS, hasHeadroom } from '#libs/foundation/kernel';
import type { OperationScope } from './operation-scope.js';
import type { WriteAdmission } from './write-admission.js';

/**
 * Stores a large string without copying it. The event is written around the value in the request buffer, overwriting
 * the command. The entry, the log and replication then share that memory.
 */
export class ZeroCopyWriter {
  constructor(
    private readonly scope: OperationScope,
    private readonly batch: EventBatch,
    private readonly admission: WriteAdmission,
  ) {}

  /**
   * Stores the range `offset`, `length` of the request. The operation must have a single partition.
   *
   * Returns false if the caller has to copy the value instead. The key and the value are still readable then, but the
   * rest of the command may be overwritten. In that case `admission.hasChanged` is set, so the operation is not retried.
   */
  set(keyIndex: number, database: number, offset: number, length: number, expiresAtMs: number): boolean {
    const { batch } = this;
    const { store, request, partition, nowMs } = this.scope;
    const { buffer, offsets, lengths } = request;
    if (!hasHeadroom(buffer) || store.tier !== undefined) return false;
    // The bytes before the value get overwritten. A short prefix has been copied already, but a long one may contain
    // an earlier value that was stored in place.
    if (offset >= BOUNDS.largeBytes) return false;
    const keyLength = lengths[keyIndex];
    const bodyLength = entryBodyLength(database, keyLength, length, expiresAtMs);
    if (store.engine.usedBytes >= store.marks.pressureBytes || bodyLength > store.marks.largestEntryBytes) return false;

    this.admission.hasChanged = true;
    buffer.copyWithin(offset - keyLength, offsets[keyIndex], offsets[keyIndex] + keyLength);
    offsets[keyIndex] = offset - keyLength;
    const { id } = store.definition;
    const sequence = store.nextSequence(partition);
    const headBytes = bodyLength - length;
    const at = batch.beginBefore(buffer, offset, length, headBytes, EVENT_KINDS.entrySet, id, partition, sequence);
    if (at >= 0) {
      const { writer } = batch;
      writeEntryHead(writer.buffer, at, database, VALUE_TYPE.STRING, expiresAtMs, keyLength, length);
      writer.length = at + bodyLength;
      if (store.entries.setKept(partition, sequence & 0xffff, writer.buffer, at, bodyLength, nowMs)) {
        batch.end();
        return true;
      }
      batch.cancel();
    }
    store.returnSequence(partition);
    return false;
  }
}
