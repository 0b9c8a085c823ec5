/** The state that `hypercache inspect node` shows: each process's own view, without keys, values or secrets. */
import type { ClusterTable } from '#libs/control/cluster';
import type { CoordinatorHost } from '#libs/hosts/coordinator-host';
import type { GatewayHost } from '#libs/hosts/gateway-host';
import type { StorageHost, StoreShards } from '#libs/hosts/storage-host';
import type { ServiceContext } from '../service-context.js';

export function processState(context: ServiceContext, table: ClusterTable | undefined): object {
  const { health, settings, control, data } = context;
  const { rss, heapUsed, heapTotal, arrayBuffers } = process.memoryUsage();
  // The views of secret settings are masked.
  const changed = settings.views().filter(({ value, defaultValue }) => value !== defaultValue);
  return {
    node: context.nodeId,
    role: context.role,
    version: context.softwareVersion,
    health: { ready: health.ready, reasons: [...health.reasons(), ...health.limitations()] },
    process: {
      pid: process.pid,
      node_version: process.version,
      uptime_seconds: Math.floor(process.uptime()),
      cpu_ms: context.processUsage.cpuMs(),
      rss_bytes: rss,
      heap_used_bytes: heapUsed,
      heap_total_bytes: heapTotal,
      array_buffer_bytes: arrayBuffers,
    },
    bus: { control: control.status, data: data.status, dropped: control.traffic.dropped + data.traffic.dropped },
    table: table === undefined ? null : tableState(table),
    settings: changed.map(({ path, value, origin }) => ({ path, value, origin })),
  };
}

function tableState({ clusterId, tableVersion, featureLevel, partitions, nodes }: ClusterTable): object {
  return {
    cluster_id: clusterId,
    version: tableVersion,
    feature_level: featureLevel,
    partitions: partitions.length,
    nodes: nodes.map(({ nodeId, role, status }) => ({ node: nodeId, role, status })),
  };
}

export function gatewayState(host: GatewayHost): object {
  const links = [...host.nodeTraffic()].map(([node, { latencyCounts, latencySumSeconds, errors }]) => {
    const frames = latencyCounts.reduce((sum, count) => sum + count, 0);
    return { node, frames, errors, mean_latency_ms: Number(((latencySumSeconds * 1_000) / (frames || 1)).toFixed(3)) };
  });
  return { requires_login: host.requiresLogin, links };
}

export function storageState(host: StorageHost): object {
  const partitions = Array.from({ length: host.routing?.partitionCount ?? 0 }, (_, partition) => partition);
  const served = partitions.filter((partition) => host.ownership.isServing(partition));
  const others = partitions.filter(
    (partition) => host.ownership.isOwner(partition) && !host.ownership.isServing(partition),
  );
  return {
    incarnation: host.incarnation,
    primary_partitions: rangesText(served),
    replica_partitions: rangesText(others),
    stores: [...host.stores.values()].map(storeState),
    log: logState(host),
    replicas: host.replicas().map((replica) => ({
      node: replica.nodeId,
      lag_ms: Math.round(replica.lagMs),
      groups_behind: replica.behind,
      sent_bytes: replica.sentBytes,
    })),
  };
}

function storeState({ definition, engine, pressure }: StoreShards): object {
  const { entries, usedBytes, limitBytes } = engine.stats();
  return { store: definition.name, keys: entries, used_bytes: usedBytes, limit_bytes: limitBytes, pressure };
}

function logState({ persistence }: StorageHost): object | null {
  const report = persistence?.log.report;
  if (report === undefined) return null;
  const { writtenBytes, pendingBytes, behindBytes, syncs, failures, checkpoints } = report;
  const bytes = { written_bytes: writtenBytes, pending_bytes: pendingBytes, bytes_since_checkpoint: behindBytes };
  return { ...bytes, syncs, failures, checkpoints };
}

export function coordinatorState(host: CoordinatorHost): object {
  const status = host.raft?.status;
  if (status === undefined) return { raft: null };
  const { id, role, term, vote, leader, commit, applied, firstIndex, configuration } = status;
  const { voters, learners } = configuration;
  return {
    event_index: host.agreed.eventIndex,
    raft: { id, role, term, vote, leader, first_index: firstIndex, commit, applied, voters, learners },
  };
}

/** Formats ascending numbers as `0-3,7`. */
export function rangesText(numbers: readonly number[]): string {
  const ranges: [first: number, last: number][] = [];
  for (const number of numbers) {
    const range = ranges.at(-1);
    if (range?.[1] === number - 1) range[1] = number;
    else ranges.push([number, number]);
  }
  return ranges.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join(',');
}
