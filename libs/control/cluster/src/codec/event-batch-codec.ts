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
 * The codes are part of the protocol. An event that gains a field gets a new code, and is still written with its
 * earlier row whenever that row can represent it. An event's requester precedes it, under a code of its own.
 */
import { ByteReader, ByteWriter, DecodeError } from '#libs/foundation/kernel';
import type { ClusterEvent, ClusterEventName } from '../state-machine/cluster-event.js';
import { check } from './decode.js';
import { SHORT_ROWS, EVENT_ROWS, type FieldCodec, REQUESTER_PREFIX } from './event-fields.js';
import { CLUSTER_LIMITS } from '../limits.js';

/**
 * The latest version of the batch format. Each log entry names its version. A new version adds events (`since` in their
 * rows), so that an older release rejects the whole entry instead of one event in it.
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
  readonly since?: number;
  readonly fields: Readonly<Record<string, FieldCodec<unknown>>>;
  fits?(event: ClusterEvent): boolean;
  completed?(event: ClusterEvent): ClusterEvent;
}
type Rows = Readonly<Partial<Record<ClusterEventName, Row>>>;

const ROWS = EVENT_ROWS as unknown as Required<Rows>;
const SHORT = SHORT_ROWS as unknown as Rows;
const BY_CODE = new Map(
  [ROWS, SHORT].flatMap((rows) => Object.entries(rows).map(([name, row]) => [row.code, { name, row }] as const)),
);

/**
 * Returns the lowest format version that has all these events, so that older releases can read the batch if possible.
 */
export function eventBatchVersion(events: readonly ClusterEvent[]): number {
  const least = events.some((event) => 'requester' in event) ? REQUESTER_PREFIX.since : 1;
  return events.reduce((version, { type }) => Math.max(version, ROWS[type].since ?? 1), least);
}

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
    const short = SHORT[event.type];
    const { code, fields } = short?.fits?.(event) === true ? short : ROWS[event.type];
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
  const first = reader.u8();
  const requester = first === REQUESTER_PREFIX.code ? REQUESTER_PREFIX.read(reader) : undefined;
  const code = requester === undefined ? first : reader.u8();
  const known = BY_CODE.get(code);
  check(known !== undefined, `cluster event ${code}: unknown to this release`);
  const { name: type, row } = known;
  const fields: Record<string, unknown> = { type, ...(requester && { requester }) };
  for (const [name, field] of Object.entries(row.fields)) fields[name] = field.read(reader);
  const event = fields as unknown as ClusterEvent;
  return row.completed?.(event) ?? event;
}
