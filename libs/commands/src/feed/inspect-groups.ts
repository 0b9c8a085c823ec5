/** XPENDING and XINFO on a change feed. */
import { idText } from '#libs/data/change-feed';
import { latin1Bytes, utf8Bytes, utf8Text } from '#libs/foundation/kernel';
import type { GatewayContext } from '../context/gateway-context.js';
import { type ReplyData, writeData } from '../context/reply-data.js';
import { compareIds } from '../stream/stream-id.js';
import type { PendingFilter } from '../stream/claim-options.js';
import { type FeedConsumer, type GroupState, idleMsOf } from './group-state.js';
import { refuse } from './stream-options.js';
import { isExactName, updateFeedGroup, useFeedGroup } from './use-group.js';

const unchanged = (state: GroupState): GroupState => state;

/** `filter` is undefined for the summary, and a text for an error. */
export function listFeedPending(context: GatewayContext<'feeds'>, filter: PendingFilter | string | undefined): void {
  if (typeof filter === 'string') return refuse(context, filter);
  if (filter === undefined) return updateFeedGroup(context, 1, unchanged, summaryOf);
  const { nowMs } = context;
  const { start, end, minIdleMs, count } = filter;
  const owner = filter.consumer && utf8Text(latin1Bytes(filter.consumer));
  const mayOwn = isExactName(latin1Bytes(filter.consumer ?? ''));
  updateFeedGroup(context, 1, unchanged, ({ pending }) =>
    (mayOwn ? pending : [])
      .filter(({ id }) => compareIds(id, start) >= 0 && compareIds(id, end) <= 0)
      .filter((each) => each.consumer === (owner ?? each.consumer) && idleMsOf(each, nowMs) >= minIdleMs)
      .slice(0, Math.max(0, count))
      .map((each) => [idText(each.id), utf8Bytes(each.consumer), idleMsOf(each, nowMs), each.deliveries]),
  );
}

/** A feed does not count its changes, so `entries-read` and `lag` are unknown. */
export function listFeedGroups(context: GatewayContext<'feeds'>): void {
  useFeedGroup(context, 2, { type: 'list' }, (reply, { groups }) => {
    const rows = [...groups!].map(([name, { consumers, pending, last }]) => ({
      name: utf8Bytes(name),
      consumers: consumers.length,
      pending: pending.length,
      'last-delivered-id': idText(last),
      'entries-read': null,
      lag: null,
    }));
    writeData(reply, rows);
  });
}

export function listFeedConsumers(context: GatewayContext<'feeds'>): void {
  const { nowMs } = context;
  updateFeedGroup(context, 2, unchanged, (state) =>
    consumersOf(state).map(({ name, count, seenAtMs, activeAtMs }) => ({
      name: utf8Bytes(name),
      pending: count,
      idle: Math.max(0, nowMs - seenAtMs),
      inactive: activeAtMs === undefined ? -1 : Math.max(0, nowMs - activeAtMs),
    })),
  );
}

function summaryOf(state: GroupState): ReplyData {
  const { pending } = state;
  if (pending.length === 0) return [0, null, null, (reply) => reply.nullArray()];
  const owners = consumersOf(state).flatMap(({ name, count }) => (count > 0 ? [[utf8Bytes(name), String(count)]] : []));
  return [pending.length, idText(pending[0].id), idText(pending[pending.length - 1].id), owners];
}

/** Returns the consumers by name, each with the number of its pending changes. */
function consumersOf({ consumers, pending }: GroupState): (FeedConsumer & { readonly count: number })[] {
  const counts = new Map<string, number>();
  for (const { consumer } of pending) counts.set(consumer, (counts.get(consumer) ?? 0) + 1);
  return consumers
    .map((each) => ({ ...each, count: counts.get(each.name) ?? 0 }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}
