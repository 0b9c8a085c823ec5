/**
 * ChangeNoted, which adds to the event right before it what only the change feed wants to know: the value that the entry had
 * before, and the trace under which it happened. Nothing is to be applied.
 *
 * Body: flags u8, the trace id (16 bytes) where there is one, and the rest is the value.
 */
import { DecodeError, TRACE_ID_BYTES } from '#libs/foundation/kernel';
import { EVENT_KINDS, type EventBatch, type EventReader } from './event-record.js';

const FLAGS = { trace: 1, value: 2, leftOut: 4 } as const;

/** What is noted; one object serves many. */
export class ChangeNote {
  hasTrace = false;
  hasValue = false;
  /** There was a value, too long or of a kind that is not noted. */
  isLeftOut = false;
  traceOffset = 0;
  valueOffset = 0;
  valueLength = 0;
}

/** `trace` of 16 bytes or none; `value` undefined where the entry had none, `isLeftOut` where it is not to be noted. */
export function writeChangeNote(
  batch: EventBatch,
  storeId: number,
  partition: number,
  sequence: number,
  trace: Uint8Array | undefined,
  value: Uint8Array | undefined,
  isLeftOut: boolean,
): void {
  batch.begin(EVENT_KINDS.changeNoted, 0, storeId, partition, sequence);
  const { writer } = batch;
  const kept = isLeftOut ? undefined : value;
  writer.u8(
    (trace === undefined ? 0 : FLAGS.trace) | (kept === undefined ? 0 : FLAGS.value) | (isLeftOut ? FLAGS.leftOut : 0),
  );
  if (trace !== undefined) writer.bytes(trace, 0, TRACE_ID_BYTES);
  if (kept !== undefined) writer.bytes(kept);
  batch.end();
  // It has changed no entry.
  batch.count--;
}

const NOTE = new ChangeNote();

/** What the reader's record notes, valid until the next call. Throws DecodeError. */
export function readChangeNote({ buffer, bodyOffset, bodyLength }: EventReader): ChangeNote {
  const flags = bodyLength === 0 ? 0 : buffer[bodyOffset];
  const hasTrace = (flags & FLAGS.trace) !== 0;
  const headBytes = 1 + (hasTrace ? TRACE_ID_BYTES : 0);
  if (bodyLength < headBytes) throw new DecodeError('event body is truncated');
  NOTE.hasTrace = hasTrace;
  NOTE.hasValue = (flags & FLAGS.value) !== 0;
  NOTE.isLeftOut = (flags & FLAGS.leftOut) !== 0;
  NOTE.traceOffset = bodyOffset + 1;
  NOTE.valueOffset = bodyOffset + headBytes;
  NOTE.valueLength = bodyLength - headBytes;
  return NOTE;
}
