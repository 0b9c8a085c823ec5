/**
 * A changeNoted record that adds two things to the event directly before it: the entry's previous value and the trace id of the
 * operation. The change feed and conflict resolution read it; it changes no entry.
 *
 * Body: flags u8, the trace id (16 bytes) if there is one, then the previous value. The note of a change to a collection can have a
 * description in place of that value; see the storage host's change-describer.ts. If the value is left out, the record's detail is
 * its type plus one. Releases up to 0.7.0 wrote 0.
 */
import { type ByteWriter, DecodeError, TRACE_ID_BYTES } from '#libs/foundation/kernel';
import { EVENT_KINDS } from './event-kinds.js';
import type { EventBatch, EventRecord } from './event-record.js';

/** 8 marks an origin; see change-origin.ts. */
const FLAGS = { trace: 1, value: 2, leftOut: 4, description: 16 } as const;

/** The contents of a note, as offsets into the record's buffer. The object is reused. */
export class ChangeNote {
  hasTrace = false;
  hasValue = false;
  /** The entry had a value, which was omitted because of its length or type. */
  isLeftOut = false;
  /** The type of that value, or -1 if it is unknown. */
  leftOutType = -1;
  /** The value's offset and length are those of a description. */
  hasDescription = false;
  traceOffset = 0;
  valueOffset = 0;
  valueLength = 0;
}

/** An entry's previous string, or only the type of a value that is left out. Undefined if the entry did not exist. */
export type OldValue = Uint8Array | number | undefined;

/** Appends a note for the batch's last event. `trace` is a trace id, if there is one. A description requires a type as `old`. */
export function writeChangeNote(
  batch: EventBatch,
  storeId: number,
  partition: number,
  sequence: number,
  trace: Uint8Array | undefined,
  old: OldValue,
  description?: ByteWriter,
): void {
  const isLeftOut = typeof old === 'number';
  batch.begin(EVENT_KINDS.changeNoted, isLeftOut ? old + 1 : 0, storeId, partition, sequence);
  const { writer } = batch;
  const kept = isLeftOut ? undefined : old;
  writer.u8(
    (trace === undefined ? 0 : FLAGS.trace) |
      (kept === undefined ? 0 : FLAGS.value) |
      (isLeftOut ? FLAGS.leftOut : 0) |
      (description === undefined ? 0 : FLAGS.description),
  );
  if (trace !== undefined) writer.bytes(trace, 0, TRACE_ID_BYTES);
  if (kept !== undefined) writer.bytes(kept);
  if (description !== undefined) writer.bytes(description.buffer, 0, description.length);
  batch.end();
  // A note changes no entry.
  batch.count--;
}

const NOTE = new ChangeNote();

/** Parses a changeNoted record. The result is valid until the next call. Throws DecodeError. */
export function readChangeNote({ buffer, detail, bodyOffset, bodyLength }: EventRecord): ChangeNote {
  const flags = bodyLength === 0 ? 0 : buffer[bodyOffset];
  const hasTrace = (flags & FLAGS.trace) !== 0;
  const headBytes = 1 + (hasTrace ? TRACE_ID_BYTES : 0);
  if (bodyLength < headBytes) throw new DecodeError('event body is truncated');
  NOTE.hasTrace = hasTrace;
  NOTE.hasValue = (flags & FLAGS.value) !== 0;
  NOTE.isLeftOut = (flags & FLAGS.leftOut) !== 0;
  NOTE.leftOutType = detail - 1;
  NOTE.hasDescription = (flags & FLAGS.description) !== 0;
  NOTE.traceOffset = bodyOffset + 1;
  NOTE.valueOffset = bodyOffset + headBytes;
  NOTE.valueLength = bodyLength - headBytes;
  return NOTE;
}
