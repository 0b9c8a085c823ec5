import { utf8Text } from '#libs/foundation/kernel';
import type { GatewayContext } from '../context/gateway-context.js';
import { argumentBytes, argumentIs } from '../arguments/request.js';
import { replyGroupFailure } from './reply-group.js';
import { readOptions, refuse, streamRanges } from './stream-options.js';
import { replyStreams } from './xread.js';

/** XREADGROUP GROUP group consumer [COUNT n] [BLOCK ms] [NOACK] STREAMS __changes__:store id */
export function readFeedAsGroup(context: GatewayContext<'feeds'>): void {
  const { request } = context;
  if (!argumentIs(request, 1, 'group')) return refuse(context, 'ERR syntax error');
  const options = readOptions(context, 4);
  if (options === undefined) return;
  const ranges = streamRanges(context, options.streamsAt, '>');
  if (ranges === undefined) return;
  if (ranges.length > 1) return refuse(context, 'ERR XREADGROUP reads one store at a time');
  const [{ store, after }] = ranges;
  const { count, blockMs, isAcknowledged } = options;
  const [group, consumer] = [2, 3].map((index) => utf8Text(argumentBytes(request, index)));
  const asked = { type: 'read', store, group, consumer, after, count, blockMs, isAcknowledged } as const;
  context.proceed('server', function* ({ caller }) {
    const outcome = yield* context.services.feeds.useGroup(caller.session, asked);
    return (reply) => {
      if (!outcome.ok) return replyGroupFailure(reply, outcome);
      replyStreams(reply, ranges, { ok: true, parts: outcome.part === undefined ? [] : [outcome.part] });
    };
  });
}
