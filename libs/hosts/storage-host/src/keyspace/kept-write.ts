import { entryBodyLength, VALUE_TYPE, writeEntryHead } from '#libs/data/engine';
import { EVENT_KINDS, type EventBatch } from '#libs/data/events';
import type { Request } from '#libs/commands';
import { BOUNDS, hasRoomAround } from '#libs/foundation/kernel';
import type { StoreShards } from '../stores/store-shards.js';
import type { WriteAdmission } from './write-admission.js';

/**
 * Stores a large string where it has arrived: its event is written around it, over the command that brought it, and the event's memory
 * becomes the entry's, the log's and the replicas' at once. False where it has to be copied: key and value can
 * still be read, but the command may be one that cannot be executed again, which `admission` is told.
 */
export function setKept(
  store: StoreShards,
  batch: EventBatch,
  request: Request,
  admission: WriteAdmission,
  keyIndex: number,
  partition: number,
  database: number,
  offset: number,
  length: number,
  expiresAtMs: number,
  nowMs: number,
): boolean {
  const { buffer, offsets, lengths } = request;
  if (!hasRoomAround(buffer) || store.tier !== undefined) return false;
  // What lies in front is written over. As long as it is short it has been copied; an earlier large value may have been kept there.
  if (offset >= BOUNDS.largeBytes) return false;
  const keyLength = lengths[keyIndex];
  const bodyLength = entryBodyLength(database, keyLength, length, expiresAtMs);
  if (store.engine.usedBytes >= store.marks.tightBytes || bodyLength > store.marks.largestEntryBytes) return false;
  admission.hasChanged = true;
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
