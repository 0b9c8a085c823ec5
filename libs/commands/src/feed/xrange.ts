import { errorText } from '#libs/foundation/kernel';
import type { GatewayContext } from '../context/gateway-context.js';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, argumentText } from '../arguments/request.js';
import { INVALID_ID } from '../stream/stream-id.js';
import { feedStore } from './feed-key.js';
import { replyChanges, replyNoChanges } from './reply-changes.js';
import { idBeforeStart, idOfEnd, MAX_COUNT, refuse } from './stream-options.js';

/** XRANGE __changes__:store start end [COUNT n] */
export function readFeedRange(context: GatewayContext<'feeds'>): void {
  const { request } = context;
  const store = feedStore(context, 1);
  if (store === undefined) return;
  const after = idBeforeStart(argumentText(request, 2));
  const until = idOfEnd(argumentText(request, 3));
  if (after === undefined || until === undefined) return refuse(context, INVALID_ID);
  const hasCount = request.count > 4;
  if (hasCount && (request.count !== 6 || !argumentIs(request, 4, 'count')))
    return refuse(context, errorText('SYNTAX'));
  const count = hasCount ? integerArgument(request, 5) : MAX_COUNT;
  if (count === undefined) return refuse(context, 'ERR value is not an integer or out of range');
  if (count <= 0) return context.reply.arrayHeader(0);
  const asked = { ranges: [{ store, after, until }], count: Math.min(count, MAX_COUNT), blockMs: undefined };
  context.proceed('server', function* ({ caller }) {
    const outcome = yield* context.services.feeds.readFor(caller.session, asked);
    return (reply) => {
      if (!outcome.ok) return replyNoChanges(reply, outcome);
      const [part] = outcome.parts;
      if (part === undefined) reply.arrayHeader(0);
      else replyChanges(reply, part);
    };
  });
}
