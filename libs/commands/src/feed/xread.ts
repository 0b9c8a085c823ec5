import type { ReplyWriter } from '#libs/protocol/resp';
import type { FeedOutcome, FeedRange } from './feed-request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { feedKey } from './feed-key.js';
import { replyChanges, replyNoChanges } from './reply-changes.js';
import { readOptions, streamRanges } from './stream-options.js';

/** XREAD [COUNT n] [BLOCK ms] STREAMS __changes__:store [...] id [...] */
export function readFeeds(context: GatewayContext<'feeds'>): void {
  const options = readOptions(context, 1);
  if (options === undefined) return;
  const ranges = streamRanges(context, options.streamsAt, '$');
  if (ranges === undefined) return;
  const { count, blockMs } = options;
  context.proceed('server', function* ({ caller }) {
    const outcome = yield* context.services.feeds.readFor(caller.session, { ranges, count, blockMs });
    return (reply) => replyStreams(reply, ranges, outcome);
  });
}

/**
 * Writes the streams that have changes, each with its key. The reply is a map in RESP3, and nil if there are no
 * changes, unless `showsEmpty` is set.
 */
export function replyStreams(
  reply: ReplyWriter,
  ranges: readonly FeedRange[],
  outcome: FeedOutcome,
  showsEmpty = false,
): void {
  if (!outcome.ok) return replyNoChanges(reply, outcome);
  const parts = outcome.parts.map((part, at) => ({ part, store: ranges[at].store }));
  const found = parts.filter(({ part: { count, gone = [] } }) => showsEmpty || count + gone.length > 0);
  if (found.length === 0) return reply.nullArray();
  const isMap = reply.version === 3;
  if (isMap) reply.mapHeader(found.length);
  else reply.arrayHeader(found.length);
  for (const { part, store } of found) {
    if (!isMap) reply.arrayHeader(2);
    reply.bulkText(feedKey(store));
    replyChanges(reply, part);
  }
}
