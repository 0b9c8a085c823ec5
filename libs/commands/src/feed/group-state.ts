/** The state of a feed's consumer group, and its encoding as the text of an entry. */
import { type ChangeId, compareIds, FIRST_ID, idText, parseId } from '#libs/data/change-feed';

/** Beyond this, a group forgets the consumer without pending changes that it has not seen for the longest time. */
const MAX_CONSUMERS = 1_000;

export interface PendingChange {
  readonly id: ChangeId;
  readonly consumer: string;
  readonly deliveredAtMs: number;
  readonly deliveries: number;
}

export interface FeedConsumer {
  readonly name: string;
  readonly seenAtMs: number;
  /** When it last received a change. */
  readonly activeAtMs?: number | undefined;
}

export interface GroupState {
  /** The last change delivered to any consumer, or a later id with no changes in between. */
  readonly last: ChangeId;
  /** The changes that were delivered but not acknowledged, in id order. */
  readonly pending: readonly PendingChange[];
  /** The one that was seen last comes last. */
  readonly consumers: readonly FeedConsumer[];
}

/** Notes a request of a consumer, which may be new. `isActive` means that it has received changes. */
export function withConsumer(state: GroupState, name: string, nowMs: number, isActive = false): GroupState {
  const activeAtMs = isActive ? nowMs : state.consumers.find((each) => each.name === name)?.activeAtMs;
  let others = state.consumers.filter((each) => each.name !== name);
  if (others.length >= MAX_CONSUMERS) {
    const owners = new Set(state.pending.map(({ consumer }) => consumer));
    const oldest = others.find((each) => !owners.has(each.name));
    others = others.filter((each) => each !== oldest);
  }
  return { ...state, consumers: [...others, { name, seenAtMs: nowMs, activeAtMs }] };
}

/** Removes the pending changes with these ids, and then adds others. */
export function withPending(
  state: GroupState,
  removed: readonly ChangeId[],
  added: readonly PendingChange[] = [],
): GroupState {
  const ids = new Set(removed.map(idText));
  const pending = [...state.pending.filter(({ id }) => !ids.has(idText(id))), ...added];
  return { ...state, pending: pending.sort((a, b) => compareIds(a.id, b.id)) };
}

export function idleMsOf({ deliveredAtMs }: PendingChange, nowMs: number): number {
  return Math.max(0, nowMs - deliveredAtMs);
}

/** Releases up to 0.7.0 read and write only `last` and the first two items of each pending change. */
interface StoredGroup {
  readonly last: string;
  readonly pending: readonly (readonly [id: string, consumer: string, deliveredAtMs?: number, deliveries?: number])[];
  readonly consumers?: readonly FeedConsumer[];
}

export function groupText({ last, pending, consumers }: GroupState): string {
  const rows = pending.map((each) => [idText(each.id), each.consumer, each.deliveredAtMs, each.deliveries] as const);
  return JSON.stringify({ last: idText(last), pending: rows, consumers } satisfies StoredGroup);
}

/** Returns undefined if the text is not a group's state, which means that something else wrote the entry. */
export function parseGroup(text: string): GroupState | undefined {
  try {
    const stored = JSON.parse(text) as StoredGroup;
    const pending = stored.pending.map(([given, consumer, deliveredAtMs, deliveries = 1]) => {
      const id = parseId(given) ?? FIRST_ID;
      return { id, consumer, deliveredAtMs: deliveredAtMs ?? id.ms, deliveries };
    });
    const consumers =
      stored.consumers ??
      Array.from(new Map(pending.map(({ consumer, id }) => [consumer, id.ms])), ([name, seenAtMs]) => ({
        name,
        seenAtMs,
      }));
    return { last: parseId(stored.last) ?? FIRST_ID, pending, consumers };
  } catch {
    return undefined;
  }
}
