/** What the commands on the consumer groups of change feeds share. */
import { equalBytes, utf8Bytes, utf8Text } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { argumentBytes, type Request } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { type ReplyData, writeData } from '../context/reply-data.js';
import { feedStore } from './feed-key.js';
import type { GroupOutcome, GroupRequest, GroupResult } from './group-request.js';
import type { GroupState } from './group-state.js';
import { replyNoChanges } from './reply-changes.js';
import { refuse } from './stream-options.js';

type Unaddressed<Request> = Request extends unknown ? Omit<Request, 'store' | 'group'> : never;

interface GroupOptions {
  /** By default, the group's name follows the key. */
  readonly groupIndex?: number;
  /** Whether a consumer's name follows that of the group. By default it does if the request has a consumer. */
  readonly hasConsumer?: boolean;
  /** The reply if the group does not exist. By default it is an error. */
  readonly ifMissing?: ReplyData;
}

/** Makes a request to a group of the feed in argument `keyIndex`, and replies to a failure. */
export function useFeedGroup(
  context: GatewayContext<'feeds'>,
  keyIndex: number,
  asked: Unaddressed<GroupRequest>,
  write: (reply: ReplyWriter, result: GroupResult) => void,
  { groupIndex = keyIndex + 1, hasConsumer = 'consumer' in asked, ifMissing }: GroupOptions = {},
): void {
  const store = feedStore(context, keyIndex);
  if (store === undefined) return;
  const names = asked.type === 'list' ? [] : hasConsumer ? [groupIndex, groupIndex + 1] : [groupIndex];
  if (!names.every((index) => isExactName(argumentBytes(context.request, index))))
    return refuse(context, 'ERR the groups and consumers of a change feed need UTF-8 names without a byte order mark');
  const group = asked.type === 'list' ? '' : nameArgument(context.request, groupIndex);
  context.proceed('server', function* ({ caller }) {
    const outcome = yield* context.services.feeds.useGroup(caller.session, { ...asked, store, group });
    return (reply) => {
      if (outcome.ok) write(reply, outcome);
      else if (outcome.reason === 'no group' && ifMissing !== undefined) writeData(reply, ifMissing);
      else replyGroupFailure(reply, outcome);
    };
  });
}

/** Like {@link useFeedGroup}, for a reply that depends on the group as it was before the change. */
export function updateFeedGroup(
  context: GatewayContext<'feeds'>,
  keyIndex: number,
  change: (state: GroupState) => GroupState,
  dataOf: (before: GroupState) => ReplyData,
  options?: GroupOptions,
): void {
  const write = (reply: ReplyWriter, { groups }: GroupResult): void =>
    writeData(reply, dataOf([...groups!.values()][0]));
  useFeedGroup(context, keyIndex, { type: 'update', change }, write, options);
}

/** The name of a group or consumer. */
export function nameArgument(request: Request, index: number): string {
  return utf8Text(argumentBytes(request, index));
}

/** Names are stored as text. One that decoding changes would become the name of another group or consumer. */
export function isExactName(name: Uint8Array): boolean {
  const stored = utf8Bytes(utf8Text(name));
  return stored.length === name.length && equalBytes(stored, 0, name, 0, name.length);
}

/** Replies with the error for a failed consumer group request. */
function replyGroupFailure(reply: ReplyWriter, outcome: Extract<GroupOutcome, { ok: false }>): void {
  switch (outcome.reason) {
    case 'no group':
      return reply.error('NOGROUP No such key or consumer group');
    case 'exists':
      return reply.error('BUSYGROUP Consumer Group name already exists');
    case 'full':
      return reply.error('BUSY the group has as many unacknowledged changes as it may have: use XACK');
    case 'too large':
      return reply.error('ERR the changes exceed one reply, so none was claimed: name fewer ids, or use JUSTID');
    default:
      return replyNoChanges(reply, outcome);
  }
}
