/**
 * Detects from heartbeats that the coordinators have lost their data: this one is empty, and storage nodes belong to a
 * cluster. It also detects the opposite case, in which a recovery has replaced this coordinator.
 */
import {
  CLUSTER_LIMITS,
  COORDINATOR_DATA_LOST,
  type Heartbeat,
  type MemberRole,
  RECOVERY_ADVICE,
} from '#libs/control/cluster';
import { ENTRY_TYPES } from '#libs/control/raft';
import type { CoordinatorOptions } from '../context/options.js';
import type { CoordinatorGroup } from '../group/coordinator-group.js';
import { hasEvents } from '../state/commands.js';
import type { ReplicatedState } from '../state/replicated-state.js';

/** After this many heartbeat intervals, every running member has reported its present state. */
export const SETTLE_HEARTBEATS = 3;

export const LOSS_TEXT = `${COORDINATOR_DATA_LOST}: ${RECOVERY_ADVICE}`;
export const FENCED_TEXT =
  'the coordinators were recovered without this one. Remove the folder "coordinator" in its data folder, and start it again';

export class LossWatch {
  /** True while only a recovery or the return of the lost folders can give the cluster a leader. */
  awaitsRecovery = false;
  private readonly sightings = new Map<string, { readonly heartbeat: Heartbeat; readonly atMs: number }>();
  private lostSinceMs: number | undefined;

  constructor(
    private readonly options: CoordinatorOptions,
    private readonly group: CoordinatorGroup,
    private readonly replicated: ReplicatedState,
  ) {}

  /** True if the files hold no cluster state. The log counts too, because a start applies no entry without a leader. */
  get isEmpty(): boolean {
    if (this.replicated.cluster.table !== undefined) return false;
    const log = this.group.member?.log;
    if (log === undefined || log.lastIndex < log.firstIndex) return true;
    const entries = log.entries(log.firstIndex, log.lastIndex, Infinity, Infinity);
    return !entries.some(({ type, data }) => type === ENTRY_TYPES.COMMAND && hasEvents(data));
  }

  /** True while a storage node that belongs to a cluster is running. No new cluster may be founded beside it. */
  get seesCluster(): boolean {
    return this.running('storage-node').some(belongsToCluster);
  }

  /** Returns the last heartbeats of the running members with this role, except this coordinator's own. */
  running(role: MemberRole): Heartbeat[] {
    return [...this.sightings.values()].map(({ heartbeat }) => heartbeat).filter((each) => each.role === role);
  }

  /** Returns whether the sender follows coordinators that have replaced this one. */
  isFencedBy({ clusterId, fence = 0 }: Heartbeat): boolean {
    return fence > (this.replicated.cluster.table?.fence ?? 0) && clusterId === this.group.groupId && !this.isEmpty;
  }

  onHeartbeat(heartbeat: Heartbeat, atMs: number): void {
    const { nodeId } = heartbeat;
    if (nodeId === this.options.nodeId || this.replicated.cluster.table !== undefined) return;
    if (this.sightings.size < CLUSTER_LIMITS.maxNodes || this.sightings.has(nodeId))
      this.sightings.set(nodeId, { heartbeat, atMs });
  }

  tick(nowMs: number): void {
    const { downAfterMs, heartbeatMs } = this.options;
    for (const [nodeId, { atMs }] of this.sightings) if (nowMs - atMs > downAfterMs) this.sightings.delete(nodeId);
    this.lostSinceMs = this.isQuorumLost() ? (this.lostSinceMs ?? nowMs) : undefined;
    this.awaitsRecovery = nowMs - (this.lostSinceMs ?? nowMs) >= SETTLE_HEARTBEATS * heartbeatMs;
  }

  private isQuorumLost(): boolean {
    if (this.options.isStandalone || !this.isEmpty || !this.seesCluster) return false;
    const peers = this.running('coordinator');
    const empty = 1 + peers.filter(({ raft }) => raft?.isEmpty === true).length;
    return 2 * empty >= this.options.coordinators.length && !peers.some(leadsCluster);
  }
}

export function leadsCluster({ raft }: Heartbeat): boolean {
  return raft?.isLeader === true && raft.isEmpty !== true;
}

export function belongsToCluster({ tableVersion, keptClusterId = '' }: Heartbeat): boolean {
  return tableVersion > 0 || keptClusterId !== '';
}
