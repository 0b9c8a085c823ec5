import type { ReplyWriter } from '#libs/protocol/resp';
import type { GatewayContext } from '../context/gateway-context.js';
import { argumentIs } from '../arguments/request.js';
import type { GroupResult } from './group-request.js';
import { NO_CHANGES } from './reply-changes.js';
import { readOptions, refuse, streamRanges } from './stream-options.js';
import { nameArgument, useFeedGroup } from './use-group.js';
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
  const [{ after }] = ranges;
  const { count, blockMs, isAcknowledged } = options;
  const asked = { type: 'read', consumer: nameArgument(request, 3), after, count, blockMs, isAcknowledged } as const;
  // As in Redis, a consumer without pending changes gets an empty list for them.
  const write = (reply: ReplyWriter, { part = NO_CHANGES }: GroupResult): void =>
    replyStreams(reply, ranges, { ok: true, parts: [part] }, after !== undefined);
  useFeedGroup(context, options.streamsAt, asked, write, { groupIndex: 2 });
}
