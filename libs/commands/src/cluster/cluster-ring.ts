import type { RingNodeReport } from '#libs/control/ring';
import { decimal, type ReplyData, writeData } from '../context/reply-data.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { fail } from '../context/replies.js';

/**
 * CLUSTER RING: how evenly the partitions are distributed over the storage nodes, and what still has to move. It works
 * in every mode.
 */
export const clusterRing = defineGatewayCommand({
  id: 219,
  name: 'cluster|ring',
  arity: 2,
  flags: ['stale'],
  group: 'cluster',
  since: 'hypercache',
  summary: 'Returns how evenly the partitions are distributed over the storage nodes.',
  complexity: 'O(P) where P is the number of partitions.',
  tips: ['nondeterministic_output'],
  run,
});

function run(context: GatewayContext): void {
  const ring = context.cluster.ring();
  if (ring === undefined) return void fail(context, 'CLUSTER_DOWN');
  const { underReplicated = 0, changing = 0 } = context.cluster.replication() ?? {};
  writeData(context.reply, {
    'table-version': ring.tableVersion,
    partitions: ring.partitions,
    copies: ring.copies,
    unowned: ring.unowned,
    'under-replicated': underReplicated,
    'changing-owners': changing,
    'load-factor': decimal(ring.loadFactor),
    'standard-deviation': decimal(ring.standardDeviation),
    'max-deviation-percent': decimal(ring.maxDeviation * 100),
    'primary-load-factor': decimal(ring.primaryLoadFactor),
    'max-primary-deviation-percent': decimal(ring.maxPrimaryDeviation * 100),
    'moves-active': ring.movesActive,
    'moves-pending': ring.movesPending,
    nodes: ring.nodes.map(nodeData),
    'rebalance-done-percent': context.cluster.rebalancePercent(),
  });
}

function nodeData(node: RingNodeReport): ReplyData {
  return {
    id: node.id,
    zone: node.zone,
    weight: node.weight,
    state: node.state,
    partitions: node.partitions,
    primaries: node.primaries,
    share: decimal(node.share),
    'deviation-percent': decimal(node.deviation * 100),
    'primary-deviation-percent': decimal(node.primaryDeviation * 100),
    'moves-pending': node.movesPending,
  };
}
