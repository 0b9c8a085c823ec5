import { type ChangeId, parseId } from '#libs/data/change-feed';
import { utf8Text } from '#libs/foundation/kernel';
import type { GatewayContext } from '../context/gateway-context.js';
import { argumentBytes, argumentText } from '../arguments/request.js';
import { INVALID_ID } from '../stream/stream-id.js';
import { feedStore } from './feed-key.js';
import { replyGroupFailure } from './reply-group.js';
import { refuse } from './stream-options.js';

/** XACK __changes__:store group id [id ...] */
export function acknowledgeFeed(context: GatewayContext<'feeds'>): void {
  const { request } = context;
  const store = feedStore(context, 1);
  if (store === undefined) return;
  const ids: ChangeId[] = [];
  for (let index = 3; index < request.count; index++) {
    const id = parseId(argumentText(request, index));
    if (id === undefined) return refuse(context, INVALID_ID);
    ids.push(id);
  }
  const group = utf8Text(argumentBytes(request, 2));
  context.proceed('server', function* ({ caller }) {
    const outcome = yield* context.services.feeds.useGroup(caller.session, { type: 'acknowledge', store, group, ids });
    return (reply) => {
      if (outcome.ok) reply.integer(outcome.count);
      // As in Redis, a missing group has nothing to acknowledge.
      else if (outcome.reason === 'no group') reply.integer(0);
      else replyGroupFailure(reply, outcome);
    };
  });
}
