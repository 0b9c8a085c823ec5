/** XCLAIM and XAUTOCLAIM on a change feed. A text in place of their options is an error. */
import { type ChangeId, FIRST_ID, idText } from '#libs/data/change-feed';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { GatewayContext } from '../context/gateway-context.js';
import { writeData } from '../context/reply-data.js';
import type { Claim, ClaimScan } from '../stream/claim-options.js';
import { compareIds } from '../stream/stream-id.js';
import type { GroupClaim, GroupResult } from './group-request.js';
import { idleMsOf } from './group-state.js';
import { NO_CHANGES, replyChanges } from './reply-changes.js';
import { refuse } from './stream-options.js';
import { nameArgument, useFeedGroup } from './use-group.js';

/** Each claimed change is a separate read from the storage nodes. */
const MAX_SCANNED_CHANGES = 1_000;
/** XCLAIM has no cursor, so it takes as many ids as a group can have pending. */
const MAX_NAMED_CHANGES = 10_000;

export function claimChanges(context: GatewayContext<'feeds'>, claim: Claim | string): void {
  if (typeof claim === 'string') return refuse(context, claim);
  if (claim.ids.length > MAX_NAMED_CHANGES)
    return refuse(context, `ERR XCLAIM on a change feed takes at most ${MAX_NAMED_CHANGES} ids`);
  const ids = claim.ids.map(({ ms, sequence }) => ({ ms: Number(ms), sequence: Number(sequence) }));
  const choose: GroupClaim['choose'] = ({ pending, last }) => {
    const pendingIds = new Set(pending.map(({ id }) => idText(id)));
    return [...new Map(ids.map((id) => [idText(id), id])).values()].filter(
      (id) => pendingIds.has(idText(id)) || (claim.isForced && compareIds(id, last) <= 0),
    );
  };
  const ifTooLarge = claim.isIdOnly ? 'ids' : 'none';
  useFeedGroup(context, 1, { type: 'claim', choose, ifTooLarge, ...deliveryOf(context, claim) }, (reply, result) =>
    replyClaimed(reply, result, claim.isIdOnly),
  );
}

export function claimIdleChanges(context: GatewayContext<'feeds'>, scan: ClaimScan | string): void {
  if (typeof scan === 'string') return refuse(context, scan);
  const { nowMs } = context;
  const count = Math.min(scan.count, MAX_SCANNED_CHANGES);
  let cursor: ChangeId = FIRST_ID;
  const choose: GroupClaim['choose'] = ({ pending }) => {
    const idle = pending.filter(
      (each) => compareIds(each.id, scan.start) >= 0 && idleMsOf(each, nowMs) >= scan.minIdleMs,
    );
    cursor = idle.at(count)?.id ?? FIRST_ID;
    return idle.slice(0, count).map(({ id }) => id);
  };
  const delivery = deliveryOf(context, { ...scan, deliveredAtMs: nowMs, deliveries: -1, isForced: false });
  useFeedGroup(context, 1, { type: 'claim', choose, ...delivery }, (reply, result) => {
    reply.arrayHeader(3);
    reply.bulkText(idText(result.firstLeft ?? cursor));
    replyClaimed(reply, result, scan.isIdOnly);
    writeData(reply, (result.part?.gone ?? []).map(idText));
  });
}

function deliveryOf(
  { request, nowMs }: GatewayContext,
  claim: Omit<Claim, 'ids' | 'lastId'>,
): Omit<GroupClaim, 'choose'> {
  const consumer = nameArgument(request, 3);
  const { minIdleMs, deliveredAtMs, isForced, isIdOnly } = claim;
  return {
    consumer,
    deliver: (id, pending) => {
      if (pending === undefined ? !isForced : idleMsOf(pending, nowMs) < minIdleMs) return undefined;
      const counted = (pending?.deliveries ?? 1) + (isIdOnly ? 0 : 1);
      const deliveries = claim.deliveries >= 0 ? Math.min(Number(claim.deliveries), Number.MAX_SAFE_INTEGER) : counted;
      return { id, consumer, deliveredAtMs, deliveries };
    },
  };
}

function replyClaimed(reply: ReplyWriter, { part = NO_CHANGES, ids = [] }: GroupResult, isIdOnly: boolean): void {
  if (isIdOnly) writeData(reply, ids.map(idText));
  else replyChanges(reply, { ...part, gone: [] });
}
