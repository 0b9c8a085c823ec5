/**
 * Joins the records that one plain command has written in one partition; see joined-records.ts. A command can evict entries of other
 * groups between two of its records. Those evictions are moved in front, so that the joined records are adjacent.
 */
import { BOUNDS, type ByteWriter } from '#libs/foundation/kernel';
import { EVENT_KINDS, removalCauseOf, roleOfKind } from './event-kinds.js';
import type { EventBatch } from './event-record.js';
import { RECORD_FLAGS, setFlag } from './record-flags.js';

const KIND_AT = 5;
const DETAIL_AT = 6;
const STORE_AT = 8;
const PARTITION_AT = 10;

/**
 * Joins the records of the store's group in the partition, from offset `from` to the end of the batch. Leading evictions and expiries
 * are left out. If the records exceed BOUNDS.maxJoinedCommandBytes, only a kept reply is joined to the last change.
 * Allocates only if it has to move records.
 */
export function joinCommandRecords(batch: EventBatch, from: number, storeId: number, partition: number): void {
  const { writer, length } = batch;
  const { buffer, view } = writer;
  const factor = batch.origin.groups[storeId];
  let first = -1;
  let last = -1;
  let bytes = 0;
  let lastChange = -1;
  let bytesBeforeLastChange = 0;
  for (let at = from; at < length; at += view.getUint32(at, true)) {
    if (!isInGroup(batch, at, partition, factor) || (first < 0 && isLapse(buffer, at))) continue;
    if (first < 0) first = at;
    last = at;
    if (roleOfKind(buffer[at + KIND_AT]) !== 'note') {
      lastChange = at;
      bytesBeforeLastChange = bytes;
    }
    bytes += view.getUint32(at, true);
  }
  if (first === last) return;
  if (bytes > BOUNDS.maxJoinedCommandBytes) {
    if (buffer[last + KIND_AT] !== EVENT_KINDS.replyKept) return;
    first = lastChange;
    bytes -= bytesBeforeLastChange;
  }
  const start = last + view.getUint32(last, true) - bytes;
  if (start > first) {
    const others: number[] = [];
    for (let at = first; at < last; at += view.getUint32(at, true)) {
      if (!isInGroup(batch, at, partition, factor)) others.push(at);
    }
    moveToFront(writer, others, first, start - first);
  }
  for (let at = start; at < last; at += view.getUint32(at, true)) setFlag(buffer, at, RECORD_FLAGS.joinedToNext);
}

function isInGroup({ writer: { view }, origin }: EventBatch, at: number, partition: number, factor: number): boolean {
  return (
    view.getUint16(at + PARTITION_AT, true) === partition &&
    origin.groups[view.getUint16(at + STORE_AT, true)] === factor
  );
}

function isLapse(buffer: Uint8Array, at: number): boolean {
  return buffer[at + KIND_AT] === EVENT_KINDS.entryRemoved && removalCauseOf(buffer[at + DETAIL_AT]) !== 'deleted';
}

/** Moves the records at `offsets`, which have `bytes` in total, to offset `front`. They keep their order, and so do the others. */
function moveToFront({ buffer, view }: ByteWriter, offsets: readonly number[], front: number, bytes: number): void {
  const moved = new Uint8Array(bytes);
  let shift = 0;
  for (let i = offsets.length - 1; i >= 0; i--) {
    const at = offsets[i];
    const length = view.getUint32(at, true);
    shift += length;
    moved.set(buffer.subarray(at, at + length), bytes - shift);
    const between = i === 0 ? front : offsets[i - 1] + view.getUint32(offsets[i - 1], true);
    buffer.copyWithin(between + shift, between, at);
  }
  buffer.set(moved, front);
}
