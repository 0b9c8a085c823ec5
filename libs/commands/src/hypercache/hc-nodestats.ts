import { encodeMemberStats } from '#libs/control/cluster';
import { integerArgument } from '../arguments/number-arguments.js';
import { defineStorageCommand } from '../table/define-command.js';

/** HC.NODESTATS: the storage nodes' part of INFO. Unlike a heartbeat, the reply reflects all earlier operations. */
export const hcNodestats = defineStorageCommand({
  id: 933,
  name: 'hc.nodestats',
  arity: -1,
  route: 'all',
  merge: 'nodes',
  flags: ['admin', 'noscript'],
  ignoresEntries: true,
  group: 'store',
  since: 'hypercache',
  summary: 'Returns the id of each storage node and its statistics, as a protobuf MemberStats message.',
  complexity: 'O(N) where N is the number of stores.',
  arguments: [{ name: 'store-id', type: 'integer', optional: true }],
  tips: ['nondeterministic_output'],
  execute: ({ request, reply, nodeId, nodeStats }) => {
    reply.arrayHeader(2);
    reply.bulkText(nodeId);
    reply.bulk(encodeMemberStats(nodeStats(request.count > 1 ? integerArgument(request, 1) : undefined)));
    return 'done';
  },
});
