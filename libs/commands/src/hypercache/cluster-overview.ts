import { RespError } from '#libs/protocol/resp';
import { isGoneUnnoticed } from '../cluster/coordinators-state.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { ClusterView } from '../context/cluster-view.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { replyFields, type Field } from '../store/definition-reply.js';
import { ratioText } from '../store/statistics-reply.js';
import { StoreSummary, summariesOf } from '../store/store-summary.js';

/** CLUSTER_INFO: an overview of the nodes, the partitions and the totals of all stores. */
export const clusterOverview = defineGatewayCommand({
  id: 921,
  name: 'cluster_info',
  arity: 1,
  flags: [],
  group: 'store',
  since: 'hypercache',
  summary: 'Returns an overview of the cluster: nodes, partitions, stores, memory and hits.',
  complexity: 'O(N) where N is the number of storage nodes.',
  tips: ['nondeterministic_output'],
  run,
});

function run(context: GatewayContext): void {
  const fields = clusterFields(context.cluster);
  const stores = context.stores();
  context.proceed('server', function* ({ caller }) {
    const value = yield* caller.ask(['HC.STOREREPORT']);
    return (reply) => {
      const statistics: readonly Field[] =
        value instanceof RespError ? [['statistics_error', value.message]] : totalFields(summariesOf(value));
      replyFields(reply, [...fields, ['stores', stores.length], ...statistics]);
    };
  });
}

function clusterFields(cluster: ClusterView): Field[] {
  const { mode, clusterId, tableVersion, partitionCount } = cluster;
  // A gateway that stopped gracefully holds no data, so it does not count as missing.
  const nodes = cluster.nodes.filter(({ role, hasLeft }) => role !== 'gateway' || hasLeft !== true);
  const count = (role: string): number => nodes.filter((node) => node.role === role).length;
  const countUp = (role: string): number =>
    nodes.filter((node) => node.role === role && node.state === 'up' && !isGoneUnnoticed(cluster, node)).length;
  return [
    ['mode', mode],
    ['cluster_id', clusterId],
    ['state', cluster.coverage().state],
    ['table_version', tableVersion],
    ['partitions', partitionCount],
    ['storage_nodes', count('storage-node')],
    ['storage_nodes_up', countUp('storage-node')],
    ['gateways', count('gateway')],
    ['gateways_up', countUp('gateway')],
    ['coordinators', count('coordinator')],
    ['coordinators_up', countUp('coordinator')],
  ];
}

function totalFields(summaries: ReadonlyMap<string, StoreSummary>): Field[] {
  const all = [...summaries.values()];
  const sum = (pick: (summary: StoreSummary) => number): number =>
    all.reduce((total, summary) => total + pick(summary), 0);
  const hits = sum(({ values }) => values.hits);
  const lookups = hits + sum(({ values }) => values.misses);
  return [
    ['items', sum(({ values }) => values.items)],
    ['used_bytes', sum(({ values }) => values.used_bytes)],
    ['limit_bytes', sum(({ values }) => values.limit_bytes)],
    ['hits', hits],
    ['misses', lookups - hits],
    ['hit_ratio', ratioText(lookups === 0 ? 0 : hits / lookups)],
    ['evicted', sum(({ evicted }) => evicted)],
    ['expired', sum(({ values }) => values.expired)],
    ['refused_writes', sum(({ values }) => values.refused_writes)],
    ['items_by_store', [...summaries].map(([name, { values }]) => [name, values.items] as const)],
  ];
}
