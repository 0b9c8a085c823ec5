/**
 * Sends a group's current primary the records that only this node has: those it wrote or received before it was cut
 * off, and those from before the primary had a replica. The primary requests them page by page before it replaces this
 * node's data. No state is kept between requests.
 */
import {
  BATCH_HEAD_BYTES,
  CONFLICT_BOUNDS,
  decodeSuffixAsked,
  encodeSuffixAnswer,
  lastCommon,
  type SuffixAnswer,
  type SuffixAsked,
  type SuffixBatch,
  type SuffixOutcome,
} from '#libs/durability/conflicts';
import { ABSENT, EntryView, VALUE_TYPE } from '#libs/data/engine';
import { EventReader, roleOfKind } from '#libs/data/events';
import { DecodeError, NO_BYTES } from '#libs/foundation/kernel';
import { comparePositions, NOWHERE, type Position } from '#libs/durability/ownership';
import { type GroupPositions, partitionOf, type TailStart, type TailVisitor } from '#libs/durability/replication';
import type { GroupRecords } from '../replication/group-records.js';
import type { StoreShards } from '../stores/store-shards.js';

const GONE: SuffixAnswer = { outcome: 'gone', common: NOWHERE, upTo: NOWHERE, batches: [] };
/** The size of a reply without batches. */
const HEAD_BYTES = 64;

export interface SuffixSenderParts {
  readonly positions: GroupPositions;
  readonly maxPayloadBytes: number;
  readonly records: Pick<GroupRecords, 'find' | 'read'>;
  readonly stores: ReadonlyMap<number, StoreShards>;
}

export class SuffixSender {
  constructor(private readonly parts: SuffixSenderParts) {}

  /** Throws DecodeError if the request is malformed. Otherwise replies exactly once, possibly later. */
  answer(question: Uint8Array, reply: (frame: Uint8Array) => void): void {
    const asked = decodeSuffixAsked(question);
    const { positions } = this.parts;
    if (asked.group >= positions.groupCount) throw new DecodeError(`group ${asked.group}, which there is not`);
    if (asked.string !== undefined) return reply(encodeSuffixAnswer(this.stringAnswer(asked, asked.string)));
    if (asked.sinceMs !== undefined) return this.answerBefore(asked, asked.sinceMs, reply);
    const common = asked.after.epoch > 0 ? asked.after : lastCommon(positions.vector(asked.group), asked.vector);
    if (common === undefined) reply(encodeSuffixAnswer(GONE));
    else this.read(asked, common, reply);
  }

  private stringAnswer(
    { group, after, maxBytes }: SuffixAsked,
    name: NonNullable<SuffixAsked['string']>,
  ): SuffixAnswer {
    const { positions, stores, maxPayloadBytes } = this.parts;
    const engine = stores.get(name.storeId)?.engine;
    if (engine === undefined || !positions.isAt(group, after.epoch, after.sequence)) return GONE;
    const ref = engine.find(partitionOf(group), name.database, name.key, 0, name.key.length);
    if (ref === ABSENT) return GONE;
    const entry = new EntryView();
    engine.read(ref, entry);
    const { type, buffer, valueOffset, valueLength } = entry;
    const fits = valueLength <= Math.min(maxBytes, maxPayloadBytes - HEAD_BYTES - BATCH_HEAD_BYTES);
    if (type !== VALUE_TYPE.STRING || !fits) return GONE;
    const records = buffer.subarray(valueOffset, valueOffset + valueLength);
    return { outcome: 'end', common: after, upTo: after, batches: [{ wallMs: 0, logical: 0, records }] };
  }

  /** Two logs that share a record also share all records before it. */
  private answerBefore(asked: SuffixAsked, sinceMs: number, reply: (frame: Uint8Array) => void): void {
    const { group, vector, after } = asked;
    const { positions, records } = this.parts;
    const shared = lastCommon(positions.vector(group), vector);
    if (shared === undefined || comparePositions(shared, vector[0]) < 0) return reply(encodeSuffixAnswer(GONE));
    if (sinceMs === 0) return this.read(asked, after, reply);
    records.find(group, sinceMs, (start) => {
      if (start.wholeFromMs >= sinceMs) reply(encodeSuffixAnswer(goneBefore(start)));
      else this.read(asked, start.after, reply);
    });
  }

  private read({ group, maxBytes }: SuffixAsked, common: Position, reply: (frame: Uint8Array) => void): void {
    const { positions, maxPayloadBytes } = this.parts;
    const batches: SuffixBatch[] = [];
    let leftBytes = maxPayloadBytes - HEAD_BYTES;
    let isFull = false;
    const visit: TailVisitor = (records, offset, length, wallMs, logical) => {
      if (isFull) return;
      const fitting = fittingLength(records, offset, length, leftBytes - BATCH_HEAD_BYTES);
      isFull = fitting < length;
      leftBytes -= BATCH_HEAD_BYTES + fitting;
      if (fitting > 0) batches.push({ wallMs, logical, records: records.slice(offset, offset + fitting) });
    };
    const pageBytes = Math.min(maxBytes, CONFLICT_BOUNDS.pageBytes);
    this.parts.records.read({ group, after: common, maxBytes: pageBytes, request: 0 }, visit, (found) => {
      const upTo = endOf(batches) ?? common;
      const isEnd = comparePositions(upTo, positions.last(group)) >= 0;
      const outcome: SuffixOutcome =
        found !== 'read' ? 'gone' : isFull && batches.length === 0 ? 'too-long' : isEnd ? 'end' : 'more';
      reply(encodeSuffixAnswer({ outcome, common, upTo, batches }));
    });
  }
}

/**
 * Returns the length of the first records that fit in `maxBytes`, each with its notes. A page may end between joined records,
 * because it is never applied to a replica.
 */
function fittingLength(records: Uint8Array, offset: number, length: number, maxBytes: number): number {
  if (length <= maxBytes) return length;
  const reader = new EventReader();
  reader.open(records, offset, length);
  let fitting = 0;
  while (reader.advance() && reader.recordOffset - offset <= maxBytes) {
    if (roleOfKind(reader.kind) !== 'note') fitting = reader.recordOffset - offset;
  }
  return fitting;
}

/** Builds the reply that the requested range is incomplete, with the time from which the log is complete. */
function goneBefore({ after, wholeFromMs }: TailStart): SuffixAnswer {
  if (wholeFromMs === Infinity) return GONE;
  const since = { wallMs: wholeFromMs, logical: 0, records: NO_BYTES };
  return { outcome: 'gone', common: after, upTo: after, batches: [since] };
}

function endOf(batches: readonly SuffixBatch[]): Position | undefined {
  const last = batches.at(-1);
  if (last === undefined) return undefined;
  const reader = new EventReader();
  reader.open(last.records);
  while (reader.advance());
  return { epoch: reader.epoch, sequence: reader.sequence };
}
