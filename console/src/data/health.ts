/** Judges the cluster and its stores. The gateway's own verdict covers only its nodes. */
import type { Cluster, Store, StoreStatistics } from '../api/replies.js';
import { counted } from './format.js';

/** The stores are those that the user may see. */
export interface Observed {
  readonly cluster: Cluster;
  readonly stores: readonly Store[];
  readonly statistics: readonly StoreStatistics[];
}

export function clusterState({ cluster, stores, statistics }: Observed): string {
  const { state, health, refused_stores: refused, partitions } = cluster;
  if (state !== 'ok') return state;
  const isImpaired =
    refused.length > 0 ||
    partitions.under_replicated > 0 ||
    stores.some(({ outage }) => outage) ||
    statistics.some((each) => each.health === 'full');
  return health.state === 'ok' && isImpaired ? 'degraded' : health.state;
}

/** Returns the worst that is known. `pressure` is undefined without current statistics, and `cluster` without the right to it. */
export function storeHealth(
  store: Store,
  pressure: string | undefined,
  cluster: Cluster | undefined,
): string | undefined {
  const isShort = store.replicas > (cluster?.copies.possible ?? Infinity);
  return store.outage ?? (isShort && (pressure === 'ok' || pressure === 'pressure') ? 'under-replicated' : pressure);
}

export function clusterProblems({ cluster, stores, statistics }: Observed): string[] {
  if (cluster.isWithoutNats)
    return [
      'This gateway has lost its connection to NATS, so the state of the other nodes is unknown. Check NATS and the network.',
    ];
  const storesThatAre = (state: Store['outage']) =>
    stores.filter(({ outage }) => outage === state).map(({ name }) => name);
  const { health, partitions, copies } = cluster;
  const named = (label: string, names: readonly string[]) => names.length > 0 && `${label}: ${names.join(', ')}.`;
  const partly = (label: string, count: number) => count > 0 && `${label}: ${counted(count, 'partition')}.`;
  return [
    health.split && 'This gateway cannot reach a quorum of coordinators. They, NATS or the network may be down.',
    partly('Not served', partitions.total - partitions.served),
    named('Unavailable stores', [...new Set([...cluster.refused_stores, ...storesThatAre('unavailable')])]),
    named('Stores that refuse writes', storesThatAre('read-only')),
    named(
      'Full stores',
      statistics.filter((each) => each.health === 'full').map(({ store }) => store),
    ),
    named('Down', health.down_nodes),
    named('Missing coordinators', health.missing_coordinators),
    named('Cannot write their log', health.refusing_disks),
    named(
      'Busy',
      health.busy_nodes.map(({ id, work }) => `${id} (${work})`),
    ),
    named('Slow', health.slow_nodes),
    named(
      'Sick',
      health.sick_nodes.map(
        ({ id, cause, demoted, obstacle }) => `${id} (${cause}, ${demoted ? 'demoted' : `not demoted: ${obstacle}`})`,
      ),
    ),
    named('Overdue syncs', health.overdue_syncs),
    named('Lagging replicas', health.lagging_replicas),
    partly('Under-replicated', partitions.under_replicated),
    copies.possible < copies.wanted &&
      `Stores require ${copies.wanted} replicas, and the cluster can hold only ${copies.possible}.`,
    named('Never joined', cluster.absent),
    cluster.rebalance_stopped && 'Rebalancing is stopped.',
  ].filter((text) => text !== false);
}
