/** The coordinator's metrics: members by status, and partition moves. */
import type { CoordinatorHost } from '#libs/hosts/coordinator-host';
import { isOverworked, replicationReport, type EventBus, type ReplicationReport } from '#libs/control/cluster';
import { METRICS, type MetricsRegistry } from '#libs/adapters/metrics-prom';

export function addCoordinatorMetrics(registry: MetricsRegistry, host: CoordinatorHost): void {
  registry.gauge({
    ...METRICS.members,
    labelNames: ['state'],
    read: () => {
      const counts = new Map<string, number>();
      for (const node of host.clusterTable()?.nodes ?? []) counts.set(node.status, (counts.get(node.status) ?? 0) + 1);
      return [...counts].map(([state, value]) => ({ labels: { state }, value }));
    },
  });
  registry.gauge({
    ...METRICS.memberPhi,
    labelNames: ['node'],
    read: () => host.members().map(({ node, phi }) => ({ labels: { node: node.nodeId }, value: phi })),
  });
  registry.counterBy(METRICS.memberProbes, 'outcome', () => host.monitorCounters.probes);
  registry.plainCounter(METRICS.memberFlaps, () => host.monitorCounters.holds);
  registry.plainCounter(METRICS.memberOutages, () => host.monitorCounters.outages);
  registry.plainGauge(
    METRICS.partitionMoves,
    () => host.clusterTable()?.partitions.filter(({ moveId }) => moveId !== 0).length,
  );
  registry.counterBy(METRICS.partitionMovesTotal, 'outcome', () => {
    const { movesStarted, movesFinished, movesAborted } = host.counters;
    return { started: movesStarted, finished: movesFinished, aborted: movesAborted };
  });
  addReplicationMetrics(registry, host);
  addSicknessMetrics(registry, host);
  addEventMetrics(registry, host.events);
  registry.plainGauge(
    METRICS.drainingNodes,
    () => host.clusterTable()?.nodes.filter(({ status }) => status === 'draining').length,
  );
}

function addReplicationMetrics(registry: MetricsRegistry, host: CoordinatorHost): void {
  const report = (): ReplicationReport | undefined => {
    const table = host.clusterTable();
    return table && replicationReport(table);
  };
  registry.plainGauge(METRICS.partitionsUnderReplicated, () => report()?.underReplicated);
  registry.plainGauge(METRICS.partitionsChangingOwners, () => report()?.changing);
  registry.counterBy(METRICS.primaryChanges, 'reason', () => ({
    failover: host.counters.failovers,
    handback: host.counters.handBacks,
  }));
  registry.plainCounter(METRICS.promotionsFailed, () => host.counters.failedPromotions);
}

function addSicknessMetrics(registry: MetricsRegistry, host: CoordinatorHost): void {
  registry.plainCounter(METRICS.nodeDemotions, () => host.counters.demotions);
  registry.gauge({
    ...METRICS.nodeSick,
    labelNames: ['target'],
    read: () => {
      const sick = new Set(host.sickNodes.filter((node) => !isOverworked(node)).map(({ nodeId }) => nodeId));
      const nodes = host.clusterTable()?.nodes.filter(({ role }) => role === 'storage-node') ?? [];
      return nodes.map(({ nodeId }) => ({ labels: { target: nodeId }, value: Number(sick.has(nodeId)) }));
    },
  });
}

function addEventMetrics(registry: MetricsRegistry, events: EventBus): void {
  registry.counter({
    ...METRICS.clusterEvents,
    labelNames: ['direction', 'event'],
    read: () => {
      const { published, received } = events.counters;
      return Object.entries({ published, received }).flatMap(([direction, counts]) =>
        [...counts].map(([event, value]) => ({ labels: { direction, event }, value })),
      );
    },
  });
  registry.counterBy(METRICS.clusterEventFailures, 'reason', () => {
    const { dropped, unknown, malformed, failed } = events.counters;
    return { dropped, unknown, malformed, failed };
  });
}
