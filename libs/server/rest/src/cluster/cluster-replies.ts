/** The REST form of the cluster. It is built from the gateway's own table, without a request to a coordinator. */
import {
  NO_NODE,
  replicationReport,
  type EventsReply as RememberedEvents,
  type ReplicationReport,
  type RoutingTable,
  type TableNode,
} from '#libs/control/cluster';
import {
  coordinatorsState,
  isGoneUnnoticed,
  type ClusterNodeView,
  type ClusterView,
  type MoveView,
  type NodeReport,
} from '#libs/commands';
import { healthReply } from './health-reply.js';
import type {
  ClusterReply,
  EventsReply,
  LeaderReply,
  MoveReply,
  NodeReply,
  PartitionReply,
} from './cluster-schemas.js';

/** Returns undefined if the table has no such node. */
export function nodeReply(view: ClusterView, routing: RoutingTable, nodeId: string): NodeReply | undefined {
  const index = routing.nodeIndexOf(nodeId);
  return index === NO_NODE ? undefined : tableNode(index, routing, view);
}

export function moveReply({ partition, source, target, replaces, bytesCopied, sinceMs, state }: MoveView): MoveReply {
  return {
    partition,
    from: source,
    to: target,
    replaces: replaces === '' ? null : replaces,
    bytes: bytesCopied,
    since: new Date(sinceMs).toISOString(),
    state,
  };
}

export function eventsReply({ firstIndex, lastIndex, notices }: RememberedEvents): EventsReply {
  return {
    first_index: firstIndex,
    last_index: lastIndex,
    events: notices.map(({ index, atMs, name, fields }) => ({
      index,
      time: new Date(atMs).toISOString(),
      name,
      fields,
    })),
  };
}

export function clusterReply(view: ClusterView, routing: RoutingTable | undefined): ClusterReply {
  const total = view.partitionCount;
  const { state, partitions: served, refusedStores } = view.coverage();
  const moving = routing === undefined ? 0 : countOf(routing.movingTo, (node) => node !== NO_NODE);
  const report = routing === undefined ? NO_REPORT : replicationReport(routing.table);
  const { wanted, possible, shortage = null, underReplicated, changing } = report;
  return {
    id: view.clusterId,
    mode: view.mode,
    state,
    refused_stores: refusedStores,
    rebalance_stopped: view.rebalanceStopped,
    coordinators: coordinatorsState(view),
    health: healthReply(view.health()),
    leader: leaderReply(view),
    table_version: view.tableVersion,
    epoch: view.currentEpoch,
    partitions: {
      total,
      served,
      unserved: total - served,
      moving,
      under_replicated: underReplicated,
      changing_owners: changing,
    },
    copies: { wanted, possible, shortage },
    nodes:
      routing === undefined
        ? view.nodes.map(viewedNode)
        : routing.nodes.map((_, index) => tableNode(index, routing, view)),
    absent: view.absent.map(({ id }) => id),
  };
}

export function leaderReply(view: ClusterView): LeaderReply {
  const leader = view.leader();
  const leaderless = view.leaderless();
  return {
    id: leader?.nodeId ?? null,
    host: leader?.host ?? null,
    raft_id: leader?.raftId ?? null,
    term: leader?.term ?? leaderless?.term ?? 0,
    leaderless_since: leaderless === undefined ? null : new Date(leaderless.sinceMs).toISOString(),
  };
}

export function partitionReplies(routing: RoutingTable): PartitionReply[] {
  const nameOf = (index: number): string => routing.nodes[index].nodeId;
  return Array.from({ length: routing.partitionCount }, (_, partition) => {
    const serving = routing.servingOf[partition];
    const { movingTo, movingFrom, outgoing } = routing.table.partitions[partition];
    return {
      partition,
      epoch: routing.epochOf[partition],
      primary: serving === NO_NODE ? null : nameOf(serving),
      owners: routing.ownersOf(partition).map(nameOf),
      outgoing: outgoing.map(nameOf),
      moving_to: movingTo === NO_NODE ? null : nameOf(movingTo),
      replaces: movingFrom === NO_NODE ? null : nameOf(movingFrom),
    };
  });
}

function tableNode(index: number, routing: RoutingTable, view: ClusterView): NodeReply {
  const node = routing.nodes[index];
  const owned = routing.table.partitions.filter(({ owners }) => owners.includes(index));
  const isNeeded = owned.length > 0 || routing.table.partitions.some(({ outgoing }) => outgoing.includes(index));
  const { host, respPort, httpPort, adminPort } = node.endpoints;
  const held = view.heldBack().find(({ nodeId }) => nodeId === node.nodeId);
  return {
    id: node.nodeId,
    role: node.role,
    state: stateOf(node, view),
    ...(held === undefined ? {} : { held_back_ms: held.forMs }),
    ...(node.status === 'draining' && !isNeeded && { drained: true }),
    self: node.nodeId === view.self.id,
    address: { host, resp_port: portOf(respPort), http_port: portOf(httpPort), admin_port: portOf(adminPort) },
    partitions: routing.partitionsOf(index).length,
    copies: owned.length,
    zone: node.zone,
    weight: node.weight,
    version: node.softwareVersion,
    ...reported(view.reportOf(node.nodeId)),
  };
}

function stateOf({ nodeId: id, role, status }: TableNode, view: ClusterView): string {
  return status === 'up' && isGoneUnnoticed(view, { id, role }) ? 'down' : status;
}

/** Used until there is a table. */
const NO_REPORT: ReplicationReport = {
  wanted: 1,
  possible: 1,
  shortage: undefined,
  underReplicated: 0,
  changing: 0,
};

function reported(report: NodeReport | undefined): Pick<NodeReply, 'capacity_bytes' | 'capabilities'> {
  return report === undefined ? {} : { capacity_bytes: report.capacityBytes, capabilities: report.capabilities };
}

function viewedNode(node: ClusterNodeView): NodeReply {
  return {
    id: node.id,
    role: node.role,
    state: node.state,
    self: node.isSelf,
    address: { host: node.host, resp_port: portOf(node.respPort), http_port: null, admin_port: null },
    partitions: node.partitionCount,
  };
}

function portOf(port: number): number | null {
  return port === 0 ? null : port;
}

function countOf(values: Int16Array, matches: (value: number) => boolean): number {
  let count = 0;
  for (const value of values) if (matches(value)) count++;
  return count;
}
