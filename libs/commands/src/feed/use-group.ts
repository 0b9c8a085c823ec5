/** What the commands on the consumer groups of change feeds share. */
import { utf8Text } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { argumentBytes, type Request } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { type ReplyData, writeData } from '../context/reply-data.js';
import { feedStore } from './feed-key.js';
import type { GroupOutcome, GroupRequest, GroupResult } from './group-request.js';
import type { GroupState } from './group-state.js';
import { replyNoChanges } from './reply-changes.js';

type Unaddressed<Request> = Request extends unknown ? Omit<Request, 'store' | 'group'> : never;

interface GroupOptions {
  /** By default, the group's name follows the key. */
  readonly groupIndex?: number;
  /** The reply if the group does not exist. By default it is an error. */
  readonly ifMissing?: ReplyData;
}

/** Makes a request to a group of the feed in argument `keyIndex`, and replies to a failure. */
export function useFeedGroup(
  context: GatewayContext<'feeds'>,
  keyIndex: number,
  asked: Unaddressed<GroupRequest>,
  write: (reply: ReplyWriter, result: GroupResult) => void,
  { groupIndex = keyIndex + 1, ifMissing }: GroupOptions = {},
): void {
  const store = feedStore(context, keyIndex);
  if (store === undefined) return;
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

/** Replies with the error for a failed consumer group request. */
function replyGroupFailure(reply: ReplyWriter, outcome: Extract<GroupOutcome, { ok: false }>): void {
  switch (outcome.reason) {
    case 'no group':
      return reply.error('NOGROUP No such key or consumer group');
    case 'exists':
      return reply.error('BUSYGROUP Consumer Group name already exists');
    case 'full':
      return reply.error('BUSY the group has as many unacknowledged changes as it may have: use XACK');
    default:
      return replyNoChanges(reply, outcome);
  }
}
