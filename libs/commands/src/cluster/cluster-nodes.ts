import { latin1Bytes } from '#libs/foundation/kernel';
import { defineGatewayCommand } from '../table/define-command.js';
import type { AbsentMember, ClusterNodeView, ClusterView, PortShard } from '../context/cluster-view.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { announcedNodes, listedShards, rangesOf } from './announced-shards.js';
import { announcesNodes } from './cluster-mode.js';

/**
 * CLUSTER NODES: one line per gateway. The other roles do not speak RESP, so they are not listed. A configured member
 * that has not joined has a line without an address, because its role is unknown.
 */
export const clusterNodes = defineGatewayCommand({
  id: 205,
  name: 'cluster|nodes',
  arity: 2,
  flags: ['stale'],
  group: 'cluster',
  since: '3.0.0',
  summary:
    'Returns the gateways: one as the primary of all slots, and the others as replicas. A cluster port returns the cluster ports.',
  complexity: 'O(N) where N is the number of nodes.',
  tips: ['nondeterministic_output'],
  run,
});

function run(context: GatewayContext): void {
  if (!announcesNodes(context)) return;
  // A script's call has no session.
  const { session } = context as Partial<GatewayContext>;
  if (session !== undefined) session.hasListedNodes = true;
  context.reply.verbatim('txt', latin1Bytes(renderNodes(context.cluster)));
}

function renderNodes(cluster: ClusterView): string {
  const shards = listedShards(cluster);
  const nodes = new Set([...announcedNodes(shards), ...(cluster.self.zone === undefined ? [] : [cluster.self])]);
  const lines = [...nodes].map((node) => `${nodeLine(node, shards, cluster.currentEpoch)}\n`);
  return [...lines, ...cluster.absent.map(absentLine)].join('');
}

/**
 * The fields are: id, address with the bus port (there is none), flags, primary, last ping and pong, epoch, link and
 * slots. A line has one role, so a node is a replica only if it leads no shard. The zone is left out, because Lettuce
 * reads whatever follows the bus port as a host name.
 */
export function nodeLine(node: ClusterNodeView, shards: readonly PortShard[], epoch: number): string {
  const ranges = rangesOf(node, shards);
  const hasShard = shards.some((shard) => shard.primary === node);
  const primary = hasShard ? undefined : shards.find(({ replicas }) => replicas.includes(node))?.primary;
  const isPrimary = primary === undefined;
  const flags = `${node.isSelf ? 'myself,' : ''}${isPrimary ? 'master' : 'slave'}${STATE_FLAGS[node.state]}`;
  const link = node.state === 'down' ? 'disconnected' : 'connected';
  const follows = primary?.redisId ?? '-';
  const slots = ranges.map(([first, last]) => ` ${first}-${last}`).join('');
  return `${node.redisId} ${node.host}:${node.respPort}@0 ${flags} ${follows} 0 0 ${epoch} ${link}${slots}`;
}

/** Redis uses this form for a node that it knows of but has not contacted. Clients skip such a line. */
function absentLine({ redisId }: AbsentMember): string {
  return `${redisId} :0@0 handshake,noaddr - 0 0 0 disconnected\n`;
}

const STATE_FLAGS = { up: '', suspect: ',fail?', down: ',fail' } as const;
