/** Tracks the leading coordinator from the coordinators' heartbeats. If two claim to lead, the higher term wins. */
import type { Heartbeat, HeldBack } from '#libs/control/cluster';
import type { LeaderlessView, LeaderView } from '#libs/commands';
import type { Clock } from '#libs/foundation/ports';

/** The number of heartbeats that a member may miss before it counts as silent. A silent leader counts as no leader. */
export const MISSED_HEARTBEATS = 4;

export class LeaderReport {
  private leader: LeaderView | undefined;
  private heldBack: readonly HeldBack[] = [];
  private lastSeenAtMs = 0;
  /** The term of the last leader. */
  private term = 0;
  /** The wall-clock time of the last heartbeat from a leader. */
  private ledAtMs: number;
  /** The other cluster whose leader most recently sent a heartbeat. */
  private foreign: { readonly clusterId: string; readonly atMs: number } | undefined;
  private dataLostAtMs = -Infinity;

  constructor(
    private readonly clock: Clock,
    private readonly heartbeatMs: number,
  ) {
    this.ledAtMs = clock.wallMs();
  }

  onHeartbeat({ nodeId, endpoints, raft }: Heartbeat): void {
    if (raft === undefined) return;
    const { term } = raft;
    if (!raft.isLeader) {
      if (this.leader?.nodeId === nodeId && term >= this.leader.term) this.leader = undefined;
      return;
    }
    if (this.current !== undefined && term < this.current.term) return;
    this.leader = { nodeId, host: endpoints.host, raftId: raft.raftId, term };
    this.heldBack = raft.heldBack ?? [];
    this.lastSeenAtMs = this.clock.monotonicMs();
    this.term = term;
    this.ledAtMs = this.clock.wallMs();
  }

  /** Handles a heartbeat from a coordinator that waits for a recovery. */
  onDataLost(): void {
    this.dataLostAtMs = this.clock.monotonicMs();
  }

  /** Handles a heartbeat from a coordinator of another cluster, which never counts as this cluster's leader. */
  onForeignHeartbeat({ clusterId, raft }: Heartbeat): void {
    if (raft?.isLeader === true) this.foreign = { clusterId, atMs: this.clock.monotonicMs() };
  }

  /**
   * The id of another cluster with the same name, if it has a leader and this cluster has none. Requests for the leader
   * then reach only the other cluster.
   */
  get foreignClusterId(): string | undefined {
    const { current, foreign } = this;
    return current === undefined && foreign !== undefined && this.isRecent(foreign.atMs)
      ? foreign.clusterId
      : undefined;
  }

  /** The leader, or undefined if no leader has sent a heartbeat recently. */
  get current(): LeaderView | undefined {
    return this.isRecent(this.lastSeenAtMs) ? this.leader : undefined;
  }

  get leaderless(): LeaderlessView | undefined {
    if (this.current !== undefined) return undefined;
    return {
      sinceMs: Math.floor(this.ledAtMs),
      term: this.term,
      ...(this.isRecent(this.dataLostAtMs) && { isDataLost: true }),
    };
  }

  /** The members that are held back for flapping, each with the time until it is readmitted. */
  get held(): readonly HeldBack[] {
    const elapsedMs = this.clock.monotonicMs() - this.lastSeenAtMs;
    return this.current === undefined
      ? []
      : this.heldBack
          .map(({ nodeId, forMs }) => ({ nodeId, forMs: Math.ceil(forMs - elapsedMs) }))
          .filter(({ forMs }) => forMs > 0);
  }

  private isRecent(atMs: number): boolean {
    return this.clock.monotonicMs() - atMs <= MISSED_HEARTBEATS * this.heartbeatMs;
  }
}
