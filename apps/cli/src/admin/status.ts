/** `hypercache status`: the cluster on one screen. It uses only what the gateway knows, so a failed node cannot delay it. */
import type { AdminContext } from './admin-context.js';
import { isRetired, isRunning, readClusterState, totalOf, type ClusterState } from './cluster-state.js';
import { diagnose, healthOf } from './diagnosis.js';
import { EXIT_CODES } from './failures.js';
import { plural, sizeText } from './format.js';

interface RoleCount {
  readonly up: number;
  readonly total: number;
}

export async function showStatus({ gateway, output }: AdminContext): Promise<number> {
  const state = await readClusterState(gateway);
  const findings = diagnose(state);
  const status = {
    health: healthOf(findings),
    mode: state.mode,
    leader: state.leader,
    table_version: state.tableVersion,
    coordinators: countOf(state, 'coordinator'),
    storage_nodes: countOf(state, 'storage-node'),
    gateways: countOf(state, 'gateway'),
    partitions: { total: state.partitions, under_replicated: state.underReplicated, moving: state.movesActive },
    rebalance_done_percent: state.rebalancePercent,
    keys: totalOf(state.members, 'primary_keys'),
    used_bytes: totalOf(state.members, 'used_bytes'),
    limit_bytes: totalOf(state.members, 'limit_bytes'),
    stores_limit_bytes: totalOf(state.members, 'stores_limit_bytes'),
    connections: totalOf(state.members, 'connections'),
    findings,
  };
  const clusterRows = [
    ['Coordinators', `${countText(status.coordinators)}, leader ${state.leader ?? 'none'}`],
    ['Storage nodes', countText(status.storage_nodes)],
    ['Gateways', countText(status.gateways)],
    ['Partitions', `${state.partitions}, ${state.underReplicated} under-replicated, ${state.movesActive} moving`],
    ...(state.rebalancePercent === null ? [] : [['Rebalance', `${state.rebalancePercent} % done`]]),
  ];
  const rows = [
    ['Health', status.health],
    ['Mode', state.mode],
    ...(state.mode === 'cluster' ? clusterRows : []),
    ['Keys', status.keys ?? '-'],
    ['Memory', `${sizeText(status.used_bytes)} of ${sizeText(status.stores_limit_bytes)}${summedText(state)}`],
    ['Connections', status.connections ?? '-'],
  ];
  output.result(status, [
    ...rows.map(([name, value]) => `${String(name).padEnd(15)}${value}`),
    ...(findings.length === 0 ? [] : ['']),
    ...findings.map(({ severity, problem }) => `${severity}: ${problem}`),
    ...(status.health === 'ok' ? [] : ['Run "hypercache doctor" to see what to do.']),
  ]);
  if (status.storage_nodes !== null && status.storage_nodes.up < status.storage_nodes.total) {
    output.note('The key count may be partial, because a storage node is down.');
  }
  return status.health === 'ok' ? EXIT_CODES.ok : EXIT_CODES.problem;
}

/** Nodes on one host have a limit each, so the sum can exceed the host's memory. */
function summedText({ members }: ClusterState): string {
  const nodes = members.filter(({ limit_bytes: limit }) => limit !== null);
  const hosts = new Set(nodes.map(({ host }) => host)).size;
  return nodes.length < 2 ? '' : `, summed over ${nodes.length} nodes on ${plural(hosts, 'host')}`;
}

function countOf({ members }: ClusterState, role: string): RoleCount | null {
  const expected = members.filter((member) => member.role === role && !isRetired(member));
  return expected.length === 0 ? null : { up: expected.filter(isRunning).length, total: expected.length };
}

function countText(count: RoleCount | null): string {
  return count === null ? 'unknown' : `${count.up} of ${count.total} up`;
}
