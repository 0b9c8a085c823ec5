import { parseId } from '#libs/data/change-feed';
import { utf8Text } from '#libs/foundation/kernel';
import type { GatewayContext } from '../context/gateway-context.js';
import { argumentBytes, argumentIs, argumentText } from '../arguments/request.js';
import { INVALID_ID } from '../stream/stream-id.js';
import { feedStore } from './feed-key.js';
import { replyGroupFailure } from './reply-group.js';
import { refuse } from './stream-options.js';

/** XGROUP CREATE __changes__:store group id|$ [MKSTREAM] */
export function createFeedGroup(context: GatewayContext<'feeds'>): void {
  const { request } = context;
  const store = feedStore(context, 2);
  if (store === undefined) return;
  const isKnown = request.count === 5 || (request.count === 6 && argumentIs(request, 5, 'mkstream'));
  if (!isKnown) return refuse(context, 'ERR syntax error');
  const id = argumentText(request, 4);
  const after = id === '$' ? undefined : parseId(id);
  if (after === undefined && id !== '$') return refuse(context, INVALID_ID);
  const group = utf8Text(argumentBytes(request, 3));
  context.proceed('server', function* ({ caller }) {
    const outcome = yield* context.services.feeds.useGroup(caller.session, { type: 'create', store, group, after });
    return (reply) => {
      if (outcome.ok) reply.ok();
      else replyGroupFailure(reply, outcome);
    };
  });
}

/** XGROUP DESTROY __changes__:store group */
export function destroyFeedGroup(context: GatewayContext<'feeds'>): void {
  const store = feedStore(context, 2);
  if (store === undefined) return;
  const group = utf8Text(argumentBytes(context.request, 3));
  context.proceed('server', function* ({ caller }) {
    const outcome = yield* context.services.feeds.useGroup(caller.session, { type: 'destroy', store, group });
    return (reply) => {
      if (outcome.ok) reply.integer(outcome.count);
      else replyGroupFailure(reply, outcome);
    };
  });
}
