/**
 * Chooses the feature level of a new cluster, and raises the level once all members support a higher one. From then on
 * they write data that an earlier release cannot read. Every member in the table counts, even one that is silent or has
 * left, because it may return with its old release. A coordinator that is about to be added also counts.
 */
import { CLUSTER_LIMITS, type ClusterTable, type Heartbeat, OLDEST_FEATURE_LEVEL } from '#libs/control/cluster';
import type { GroupMembers } from '../group/group-members.js';
import type { LimitedLog } from '../context/limited-log.js';
import type { MemberRegistry } from './member-registry.js';
import type { CoordinatorOptions } from '../context/options.js';
import type { StateManager } from '../state/state-manager.js';

export interface FeatureLevelsParts {
  readonly options: CoordinatorOptions;
  readonly stateManager: StateManager;
  readonly registry: MemberRegistry;
  readonly coordinators: GroupMembers;
  readonly log: LimitedLog;
}

interface Newcomer {
  readonly featureLevel: number;
  readonly lastSeenAtMs: number;
}

export class FeatureLevels {
  /** Coordinators that sent heartbeats before they were in the table. */
  private readonly newcomers = new Map<string, Newcomer>();

  constructor(private readonly parts: FeatureLevelsParts) {}

  onHeartbeat({ nodeId, role, featureLevel }: Heartbeat, nowMs: number): void {
    const isNew = !this.newcomers.has(nodeId);
    if (role !== 'coordinator' || (isNew && this.newcomers.size >= CLUSTER_LIMITS.maxNodes)) return;
    this.newcomers.set(nodeId, { featureLevel, lastSeenAtMs: nowMs });
  }

  /**
   * Returns the level of a new cluster: the highest that its founders and coordinators support. A coordinator counts with
   * its last heartbeat, even if it is not enrolled yet or has stopped. One that this process has never heard does not
   * count. It is refused later if its level is lower.
   */
  foundingLevel(founders: readonly Heartbeat[]): number {
    const { options, coordinators } = this.parts;
    const names = [...options.coordinators, ...coordinators.enrolled.keys()];
    const heard = names.flatMap((nodeId) => this.newcomers.get(nodeId) ?? []);
    const levels = [...founders, ...heard].map(({ featureLevel }) => featureLevel);
    return Math.max(OLDEST_FEATURE_LEVEL, Math.min(options.featureLevel, ...levels));
  }

  /** Must be called periodically on the leader. */
  tick(nowMs: number): void {
    const { options, stateManager, log } = this.parts;
    const { table } = stateManager.state;
    if (table === undefined || table.featureLevel >= options.featureLevel) return;
    const levels = [...this.levelsOfMembers(table), ...this.levelsOfNewcomers(table, nowMs)];
    const level = Math.min(options.featureLevel, ...levels.map(([, known]) => known));
    if (level > table.featureLevel) return void stateManager.apply({ type: 'RaiseFeatureLevel', level });
    const awaited = levels.flatMap(([nodeId, known]) => (known > table.featureLevel ? [] : [nodeId]));
    const message = `the cluster stays at feature level ${table.featureLevel}: not all members are known to work at a higher one`;
    log.log('INFO', 'COORDINATOR', message, { details: { awaited } });
  }

  private levelsOfMembers(table: ClusterTable): readonly (readonly [string, number])[] {
    return table.nodes.map((node) => [node.nodeId, this.parts.registry.current(node)?.featureLevel ?? 0]);
  }

  private levelsOfNewcomers({ nodes }: ClusterTable, nowMs: number): readonly (readonly [string, number])[] {
    const { options, coordinators } = this.parts;
    const { enrolled } = coordinators;
    for (const [nodeId, { lastSeenAtMs }] of this.newcomers) {
      if (nowMs - lastSeenAtMs >= options.downAfterMs) this.newcomers.delete(nodeId);
    }
    const names = new Set([...enrolled.keys(), ...options.coordinators.filter((name) => this.newcomers.has(name))]);
    for (const { nodeId } of nodes) names.delete(nodeId);
    return [...names].map((nodeId) => [nodeId, this.newcomers.get(nodeId)?.featureLevel ?? 0]);
  }
}
