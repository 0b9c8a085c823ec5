import type { CoordinatorHost } from '#libs/hosts/coordinator-host';
import { METRICS, type MetricsRegistry } from '#libs/adapters/metrics-prom';

/** The coordinator's Raft metrics. They are 0 while it has no group. */
export function addRaftMetrics(registry: MetricsRegistry, host: CoordinatorHost): void {
  registry.plainGauge(METRICS.raftTerm, () => host.raft?.status.term);
  registry.plainGauge(METRICS.raftIsLeader, () => Number(host.isLeading));
  registry.plainGauge(METRICS.raftQuorum, () => Number(host.knowsLeader));
  registry.plainGauge(METRICS.raftVoters, () => host.raft?.status.configuration.voters.length);
  registry.plainGauge(METRICS.raftCommitIndex, () => host.raft?.status.commit);
  registry.plainGauge(METRICS.raftAppliedIndex, () => host.raft?.status.applied);
  registry.plainCounter(METRICS.raftElections, () => host.raft?.counters.elections ?? 0);
  registry.counterBy(METRICS.raftDroppedMessages, 'reason', () => {
    const { raft } = host;
    if (raft === undefined) return {};
    const { misaddressed, contradictions, overflows } = raft.counters;
    return { ...raft.dropped, misaddressed, contradictions, overflows };
  });
}
