/**
 * Codec of the event batches that coordinators replicate. All integers are little-endian.
 *
 * | field          | type | meaning                                                            |
 * | -------------- | ---- | ------------------------------------------------------------------ |
 * | baseEventIndex | u64  | Index of the last event before the batch                           |
 * | atMs           | u64  | The leader's wall clock when it decided the batch                  |
 * | count          | u16  | Number of events                                                   |
 * | events         |      | Each: its code (u8), then the fields of its `event-fields.ts` row  |
 *
 * The codes are part of the protocol. An event that gains a field gets a new code, and its earlier code stays readable.
 * An event's requester precedes it, under a code of its own.
 */
import { ByteReader, ByteWriter, DecodeError } from '#libs/foundation/kernel';
import type { ClusterEvent, ClusterEventName } from '../state-machine/cluster-event.js';
import { check } from './decode.js';
import { EVENT_ROWS, type FieldCodec, REQUESTER_PREFIX } from './event-fields.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { OLD_MOVE_STARTED_CODE, readOldMoveStarted } from './old-event-rows.js';

/**
 * The version that is written next to each batch in the log. Each version has only added codes to the one before it, so
 * one decoder reads them all.
 */
export const EVENT_BATCH_VERSION = 6;

export interface EventBatch {
  /** The number of events before this batch. The batch applies only if it directly follows them. */
  readonly baseEventIndex: number;
  /** Wall-clock milliseconds since the Unix epoch, as the leader read it. */
  readonly atMs: number;
  readonly events: readonly ClusterEvent[];
}

interface Row {
  readonly code: number;
  readonly fields: Readonly<Record<string, FieldCodec<unknown>>>;
}

const ROWS = EVENT_ROWS as unknown as Readonly<Record<ClusterEventName, Row>>;
const BY_CODE = new Map(Object.entries(ROWS).map(([name, row]) => [row.code, { name, row }] as const));

export function encodeEventBatch({ baseEventIndex, atMs, events }: EventBatch): Uint8Array {
  const writer = new ByteWriter();
  writer.u53(baseEventIndex);
  writer.u53(atMs);
  writer.u16(events.length);
  for (const event of events) {
    if ('requester' in event && event.requester !== undefined) {
      writer.u8(REQUESTER_PREFIX.code);
      REQUESTER_PREFIX.write(writer, event.requester);
    }
    const { code, fields } = ROWS[event.type];
    writer.u8(code);
    for (const [name, field] of Object.entries(fields)) field.write(writer, Reflect.get(event, name));
  }
  return writer.toBytes();
}

/** Decodes a batch without retaining `bytes`. Throws DecodeError on invalid input. */
export function decodeEventBatch(bytes: Uint8Array): EventBatch {
  const reader = new ByteReader(bytes);
  const baseEventIndex = reader.u53();
  const atMs = reader.u53();
  const count = reader.u16();
  check(count <= CLUSTER_LIMITS.maxEventsAtOnce, `${count} events at once: too many`);
  const events: ClusterEvent[] = [];
  for (let i = 0; i < count; i++) events.push(readEvent(reader));
  if (reader.remaining > 0) throw new DecodeError(`${reader.remaining} bytes after a batch of events`);
  return { baseEventIndex, atMs, events };
}

function readEvent(reader: ByteReader): ClusterEvent {
  const code = reader.u8();
  if (code !== REQUESTER_PREFIX.code) return readFields(reader, code);
  const requester = REQUESTER_PREFIX.read(reader);
  return { ...readFields(reader, reader.u8()), requester } as ClusterEvent;
}

function readFields(reader: ByteReader, code: number): ClusterEvent {
  if (code === OLD_MOVE_STARTED_CODE) return readOldMoveStarted(reader);
  const known = BY_CODE.get(code);
  check(known !== undefined, `cluster event ${code}: unknown to this release`);
  const fields: Record<string, unknown> = { type: known.name };
  for (const [name, field] of Object.entries(known.row.fields)) fields[name] = field.read(reader);
  return fields as unknown as ClusterEvent;
}
