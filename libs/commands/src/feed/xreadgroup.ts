import { utf8Text } from '#libs/foundation/kernel';
import { streamKeys } from '../table/command-row.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { argumentBytes, argumentIs } from '../arguments/request.js';
import { feedUses } from './feed-key.js';
import { replyGroupFailure } from './reply-group.js';
import { readOptions, refuse, streamRanges } from './stream-options.js';
import { replyStreams } from './xread.js';

/** XREADGROUP GROUP group consumer [COUNT n] [BLOCK ms] [NOACK] STREAMS __changes__:store id: consumers share the changes. */
export const xreadgroup = defineGatewayCommand({
  id: 962,
  name: 'xreadgroup',
  arity: -7,
  flags: ['write', 'blocking', 'movablekeys'],
  keys: streamKeys(4),
  keyAccess: [['RO', 'access']],
  group: 'stream',
  since: '5.0.0',
  uses: feedUses,
  summary: 'Returns changes of a store that no other consumer of the group has got, or those not acknowledged yet.',
  complexity: 'O(N+M) where N is the number of changes returned, and M that of the changes not acknowledged.',
  arguments: [
    {
      name: 'group-block',
      type: 'block',
      token: 'GROUP',
      arguments: [
        { name: 'group', type: 'string' },
        { name: 'consumer', type: 'string' },
      ],
    },
    { name: 'count', type: 'integer', token: 'COUNT', optional: true },
    { name: 'milliseconds', type: 'integer', token: 'BLOCK', optional: true },
    { name: 'noack', type: 'pure-token', token: 'NOACK', optional: true },
    {
      name: 'streams',
      type: 'block',
      token: 'STREAMS',
      arguments: [
        { name: 'key', type: 'key' },
        { name: 'id', type: 'string' },
      ],
    },
  ],
  tips: ['nondeterministic_output'],
  run,
});

function run(context: GatewayContext): void {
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
  context.useGroup(asked, (reply, outcome) => {
    if (!outcome.ok) return replyGroupFailure(reply, outcome);
    replyStreams(reply, ranges, { ok: true, parts: outcome.part === undefined ? [] : [outcome.part] });
  });
}
