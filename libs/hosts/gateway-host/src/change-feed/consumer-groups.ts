/**
 * Consumer groups share the changes of a store. Each change goes to one consumer, and stays pending for that consumer
 * until it is acknowledged.
 */
import { type ChangeId, ChangeReader, compareIds, idPreceding, idText } from '#libs/data/change-feed';
import {
  type FeedOutcome,
  type FeedPart,
  type FeedRequest,
  type GroupClaim,
  type GroupOutcome,
  type GroupRequest,
  type GroupState,
  type PendingChange,
  settled,
  withConsumer,
  withPending,
} from '#libs/commands';
import type { TableStore } from '#libs/control/cluster';
import { assertNever, concatBytes, NO_BYTES, type Task } from '#libs/foundation/kernel';
import type { Clock } from '#libs/foundation/ports';
import { RespError } from '#libs/protocol/resp';
import type { FoundGroup, GroupEntries } from './group-entries.js';

/** The limit on a group's unacknowledged changes. */
export const MAX_PENDING = 10_000;
/** The limit on retries after a concurrent update of the group. */
const MAX_TRIES = 32;
/** The limit on unacknowledged changes that one request reads again. */
const MAX_REDELIVERED = 64;
/** The interval at which the position of an idle group is saved. */
const SAVE_POSITION_MS = 60_000;
/** The precision with which a group notes the reads of a consumer that gets no changes. */
const SAVE_SEEN_MS = 1_000;

type ReadRequest = Extract<GroupRequest, { type: 'read' }>;

const NO_GROUP: GroupOutcome = { ok: false, reason: 'no group' };
const NOTHING = { ok: true, count: 0 } as const;
const OVERTAKEN = 'TRYAGAIN others use the group at the same time';

export class ConsumerGroups {
  constructor(
    private readonly entries: GroupEntries,
    private readonly readFeed: (request: FeedRequest) => Task<FeedOutcome>,
    private readonly clock: Clock,
  ) {}

  /** Throws RespError if the group's state cannot be read or written. */
  *use(request: GroupRequest, isGone: () => boolean): Task<GroupOutcome> {
    const key = keyOf(request.store, request.group);
    switch (request.type) {
      case 'create':
        return yield* this.create(key, request.store, request.after);
      case 'destroy':
        return { ok: true, count: yield* this.entries.remove(key) };
      case 'list':
        return yield* this.list(request.store);
      case 'update': {
        const before = yield* this.update(key, request.change);
        return before === undefined ? NO_GROUP : { ...NOTHING, groups: new Map([[request.group, before]]) };
      }
      case 'claim':
        return yield* this.claim(key, request.store, request, 'drop');
      case 'read':
        if (request.after === undefined) return yield* this.readNew(key, request, isGone);
        return yield* this.claim(key, request.store, redelivery(request, request.after, this.nowMs), 'keep');
      default:
        return assertNever(request);
    }
  }

  private get nowMs(): number {
    return Math.floor(this.clock.wallMs());
  }

  private *create(key: string, store: TableStore, after: ChangeId | undefined): Task<GroupOutcome> {
    yield* this.entries.prepare();
    let last = after;
    if (last === undefined) {
      const outcome = yield* this.readFeed({ ranges: [{ store, after }], count: 1, blockMs: undefined });
      if (!outcome.ok) return outcome;
      last = outcome.parts[0].upTo;
    }
    const isNew = yield* this.entries.save(key, { last, pending: [], consumers: [] }, undefined);
    if (isNew) yield* this.entries.checkCount(keyOf(store, ''), key);
    return isNew ? { ok: true, count: 1 } : { ok: false, reason: 'exists' };
  }

  private *list(store: TableStore): Task<GroupOutcome> {
    const prefix = keyOf(store, '');
    const groups = new Map<string, GroupState>();
    for (const key of (yield* this.entries.keysWith(prefix)).sort()) {
      const group = yield* this.entries.load(key);
      if (group !== undefined) groups.set(key.slice(prefix.length), group.state);
    }
    return { ...NOTHING, groups };
  }

  /** Returns the state that was changed, or undefined if the group does not exist. */
  private *update(key: string, change: (state: GroupState) => GroupState): Task<GroupState | undefined> {
    for (let tries = 0; tries <= MAX_TRIES; tries++) {
      const group = yield* this.entries.load(key);
      if (group === undefined) return undefined;
      const next = change(group.state);
      if (next === group.state || (yield* this.entries.save(key, next, group.tag))) return group.state;
    }
    throw new RespError(OVERTAKEN);
  }

  /** Blocks in intervals, because the group's position must be saved periodically even if there are no changes. */
  private *readNew(key: string, request: ReadRequest, isGone: () => boolean): Task<GroupOutcome> {
    const { store, blockMs, consumer } = request;
    let isSeen = false;
    const endsAtMs = blockMs === undefined ? 0 : this.clock.monotonicMs() + (blockMs || Infinity);
    const hasTime = (): boolean => this.clock.monotonicMs() < endsAtMs && !isGone();
    // A blocked consumer waits for its full timeout, however often it loses a race.
    for (let tries = 0; tries <= MAX_TRIES; tries = hasTime() ? 0 : tries + 1) {
      const group = yield* this.entries.load(key);
      if (group === undefined) return NO_GROUP;
      const { state, tag } = group;
      isSeen ||= state.consumers.some(
        ({ name, seenAtMs }) => name === consumer && this.nowMs - seenAtMs < SAVE_SEEN_MS,
      );
      if (!isSeen) {
        isSeen = true;
        // A full store must not keep a consumer from waiting.
        yield* settled(this.update(key, (latest) => withConsumer(latest, consumer, this.nowMs)));
        continue;
      }
      const capacity = request.isAcknowledged ? request.count : MAX_PENDING - state.pending.length;
      if (capacity <= 0) return { ok: false, reason: 'full' };
      const leftMs = Math.min(SAVE_POSITION_MS, Math.max(1, endsAtMs - this.clock.monotonicMs()));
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
      } else if (yield* this.entries.save(key, taken(state, part, request, this.nowMs), tag)) {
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

  /** Reads the changes before it writes the group, so that it cannot lose a race for as long as the reads take. */
  private *claim(key: string, store: TableStore, claim: GroupClaim, trimmed: 'keep' | 'drop'): Task<GroupOutcome> {
    const group = yield* this.entries.load(key);
    if (group === undefined) return NO_GROUP;
    const chosen = claim.choose(group.state);
    if (chosen.length === 0) return NOTHING;
    const ranges = chosen.map((id) => ({ store, after: idPreceding(id), until: id, isSeen: true }));
    const isIdOnly = claim.ifTooLarge === 'ids';
    const parts: FeedPart[] = [];
    do {
      const outcome = yield* this.readFeed({ ranges: ranges.slice(parts.length), count: 1, blockMs: undefined });
      if (!outcome.ok) return outcome;
      for (const part of outcome.parts) parts.push(isIdOnly ? { ...part, changes: NO_BYTES } : part);
    } while (isIdOnly && parts.length < chosen.length);
    const firstLeft = chosen.at(parts.length);
    if (firstLeft !== undefined && claim.ifTooLarge === 'none') return { ok: false, reason: 'too large' };
    const partOf = new Map(parts.map((part, at) => [chosen[at], part]));
    const gone = parts.flatMap((part) => part.gone ?? []);
    let delivered: PendingChange[] = [];
    const before = yield* this.update(key, (state) => {
      const pending = new Map(state.pending.map((each) => [idText(each.id), each]));
      const found = chosen.filter((_, at) => at < parts.length && parts[at].count > 0);
      delivered = found.flatMap((id) => claim.deliver(id, pending.get(idText(id))) ?? []);
      const removed = [...delivered.map(({ id }) => id), ...(trimmed === 'drop' ? gone : [])];
      return withConsumer(withPending(state, removed, delivered), claim.consumer, this.nowMs, delivered.length > 0);
    });
    if (before === undefined) return NO_GROUP;
    const ids = delivered.map(({ id }) => id);
    const changes = concatBytes(ids.map((id) => partOf.get(id)!.changes));
    return {
      ok: true,
      count: ids.length,
      ids,
      firstLeft,
      part: { upTo: before.last, changes, count: ids.length, gone },
    };
  }
}

/** The store's id distinguishes it from a later store with the same name. */
function keyOf({ id }: TableStore, group: string): string {
  return `${id}:${group}`;
}

function taken(state: GroupState, { changes }: FeedPart, request: ReadRequest, nowMs: number): GroupState {
  const { consumer, isAcknowledged } = request;
  const reader = new ChangeReader();
  const pending = [...state.pending];
  let { last } = state;
  reader.open(changes);
  while (reader.advance()) {
    last = reader.id;
    if (!isAcknowledged) pending.push({ id: last, consumer, deliveredAtMs: nowMs, deliveries: 1 });
  }
  return withConsumer({ ...state, last, pending }, consumer, nowMs, true);
}

/** A consumer's claim of its own pending changes. */
function redelivery({ consumer, count }: ReadRequest, after: ChangeId, nowMs: number): GroupClaim {
  return {
    consumer,
    choose: ({ pending }) =>
      pending
        .filter((each) => each.consumer === consumer && compareIds(each.id, after) > 0)
        .slice(0, Math.min(count, MAX_REDELIVERED))
        .map(({ id }) => id),
    deliver: (id, pending) =>
      pending?.consumer === consumer
        ? { id, consumer, deliveredAtMs: nowMs, deliveries: pending.deliveries + 1 }
        : undefined,
  };
}
