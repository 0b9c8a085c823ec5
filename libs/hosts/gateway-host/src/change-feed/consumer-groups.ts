/**
 * Consumer groups share the changes of a store. Each change goes to one consumer, and stays pending for that consumer
 * until it is acknowledged.
 */
import { type ChangeId, ChangeReader, compareIds, idPreceding } from '#libs/data/change-feed';
import {
  type FeedOutcome,
  type FeedPart,
  type FeedRequest,
  type GroupOutcome,
  type GroupRequest,
  settled,
} from '#libs/commands';
import type { TableStore } from '#libs/control/cluster';
import { concatBytes, type Task } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import type { FoundGroup, GroupEntries } from './group-entries.js';
import type { GroupState } from './group-state.js';

/** The limit on a group's unacknowledged changes. */
export const MAX_PENDING = 10_000;
/** The limit on retries after a concurrent update of the group. */
const MAX_TRIES = 32;
/** The limit on unacknowledged changes that one request reads again. */
const MAX_REDELIVERED = 64;
/** The interval at which the position of an idle group is saved. */
const SAVE_POSITION_MS = 60_000;

type ReadRequest = Extract<GroupRequest, { type: 'read' }>;

const NO_GROUP: GroupOutcome = { ok: false, reason: 'no group' };
const NOTHING: GroupOutcome = { ok: true, count: 0 };
const OVERTAKEN = 'TRYAGAIN others use the group at the same time';

export class ConsumerGroups {
  constructor(
    private readonly entries: GroupEntries,
    private readonly readFeed: (request: FeedRequest) => Task<FeedOutcome>,
    private readonly monotonicMs: () => number,
  ) {}

  /** Throws RespError if the group's state cannot be read or written. */
  *use(request: GroupRequest, isGone: () => boolean): Task<GroupOutcome> {
    const key = keyOf(request.store, request.group);
    if (request.type === 'create') return yield* this.create(key, request.store, request.after);
    if (request.type === 'destroy') return { ok: true, count: yield* this.entries.remove(key) };
    if (request.type === 'acknowledge') return yield* this.acknowledge(key, request.ids);
    if (request.after !== undefined) return yield* this.readAgain(key, request, request.after);
    return yield* this.readNew(key, request, isGone);
  }

  private *create(key: string, store: TableStore, after: ChangeId | undefined): Task<GroupOutcome> {
    yield* this.entries.prepare();
    let last = after;
    if (last === undefined) {
      const outcome = yield* this.readFeed({ ranges: [{ store, after }], count: 1, blockMs: undefined });
      if (!outcome.ok) return outcome;
      last = outcome.parts[0].upTo;
    }
    const isNew = yield* this.entries.save(key, { last, pending: [] }, undefined);
    return isNew ? { ok: true, count: 1 } : { ok: false, reason: 'exists' };
  }

  private *acknowledge(key: string, ids: readonly ChangeId[]): Task<GroupOutcome> {
    for (let tries = 0; tries <= MAX_TRIES; tries++) {
      const group = yield* this.entries.load(key);
      if (group === undefined) return NO_GROUP;
      const { last, pending } = group.state;
      const left = pending.filter(({ id }) => !ids.some((each) => compareIds(each, id) === 0));
      if (yield* this.entries.save(key, { last, pending: left }, group.tag))
        return { ok: true, count: pending.length - left.length };
    }
    throw new RespError(OVERTAKEN);
  }

  /** Blocks in intervals, because the group's position must be saved periodically even if there are no changes. */
  private *readNew(key: string, request: ReadRequest, isGone: () => boolean): Task<GroupOutcome> {
    const { store, blockMs } = request;
    const endsAtMs = blockMs === undefined ? 0 : this.monotonicMs() + (blockMs || Infinity);
    const hasTime = (): boolean => this.monotonicMs() < endsAtMs && !isGone();
    // A blocked consumer waits for its full timeout, however often it loses a race.
    for (let tries = 0; tries <= MAX_TRIES; tries = hasTime() ? 0 : tries + 1) {
      const group = yield* this.entries.load(key);
      if (group === undefined) return NO_GROUP;
      const { state, tag } = group;
      const capacity = request.isAcknowledged ? request.count : MAX_PENDING - state.pending.length;
      if (capacity <= 0) return { ok: false, reason: 'full' };
      const leftMs = Math.min(SAVE_POSITION_MS, Math.max(1, endsAtMs - this.monotonicMs()));
      const outcome = yield* this.readFeed({
        ranges: [{ store, after: state.last }],
        count: Math.min(request.count, capacity),
        blockMs: blockMs === undefined ? undefined : leftMs,
        isGone,
      });
      if (!outcome.ok && outcome.reason === 'unavailable' && hasTime()) continue;
      if (!outcome.ok) return outcome;
      const [part] = outcome.parts;
      if (part === undefined || isGone()) return NOTHING;
      if (part.count === 0) {
        yield* this.savePosition(key, group, part.upTo);
        if (!hasTime()) return NOTHING;
      } else if (yield* this.entries.save(key, taken(state, part, request), tag)) {
        return { ok: true, count: part.count, part };
      }
    }
    throw new RespError(OVERTAKEN);
  }

  /**
   * Advances the position of an idle group to `upTo`, before which there are no unread changes. Otherwise the nodes
   * would eventually trim its position, and the group would get an error although it had missed nothing. A conflict is
   * ignored, because another consumer has then saved a position.
   */
  private *savePosition(key: string, { state, tag }: FoundGroup, upTo: ChangeId): Task {
    if (upTo.ms - state.last.ms > SAVE_POSITION_MS)
      yield* settled(this.entries.save(key, { ...state, last: upTo }, tag));
  }

  private *readAgain(key: string, { store, consumer, count }: ReadRequest, after: ChangeId): Task<GroupOutcome> {
    const group = yield* this.entries.load(key);
    if (group === undefined) return NO_GROUP;
    const ranges = group.state.pending
      .filter((each) => each.consumer === consumer && compareIds(each.id, after) > 0)
      .slice(0, Math.min(count, MAX_REDELIVERED))
      .map(({ id }) => ({ store, after: idPreceding(id), until: id, isSeen: true }));
    return ranges.length === 0 ? NOTHING : joined(yield* this.readFeed({ ranges, count: 1, blockMs: undefined }));
  }
}

/** The store's id distinguishes it from a later store with the same name. */
function keyOf({ id }: TableStore, group: string): string {
  return `${id}:${group}`;
}

function taken(state: GroupState, { changes }: FeedPart, { consumer, isAcknowledged }: ReadRequest): GroupState {
  const reader = new ChangeReader();
  const pending = [...state.pending];
  let { last } = state;
  reader.open(changes);
  while (reader.advance()) {
    last = reader.id;
    if (!isAcknowledged) pending.push({ id: last, consumer });
  }
  return { last, pending };
}

function joined(outcome: FeedOutcome): GroupOutcome {
  if (!outcome.ok) return outcome;
  const { parts } = outcome;
  const count = parts.reduce((sum, part) => sum + part.count, 0);
  const last = parts.at(-1);
  if (last === undefined) return { ok: true, count: 0 };
  return {
    ok: true,
    count,
    part: {
      upTo: last.upTo,
      changes: concatBytes(parts.map(({ changes }) => changes)),
      count,
      gone: parts.flatMap(({ gone = [] }) => gone),
    },
  };
}
