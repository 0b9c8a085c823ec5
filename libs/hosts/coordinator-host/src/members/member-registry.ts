/** Member state that is not in the table: the last heartbeats and the failure detector's suspicion levels. */
import {
  type ClusterTable,
  type Heartbeat,
  type HeldBack,
  laterStoreId,
  type Member,
  type TableNode,
} from '#libs/control/cluster';
import type { MemberMonitor } from '#libs/control/membership';
import { Absences } from './absences.js';
import type { CoordinatorOptions } from '../context/options.js';

/** A gap of more than this many intervals without any heartbeat counts as an outage. */
const LONGEST_GAP_INTERVALS = 2;

export class MemberRegistry {
  private readonly heartbeats = new Map<string, Heartbeat>();

  private readonly absences: Absences;

  constructor(
    private readonly monitor: MemberMonitor,
    private readonly options: Pick<CoordinatorOptions, 'nodeId' | 'heartbeatMs'>,
  ) {
    this.absences = new Absences(LONGEST_GAP_INTERVALS * options.heartbeatMs);
  }

  onHeartbeat(heartbeat: Heartbeat, nowMs: number): void {
    this.heartbeats.set(heartbeat.nodeId, heartbeat);
    this.monitor.onHeartbeat(heartbeat.nodeId, nowMs);
    // This process receives its own heartbeats even when it is cut off from all others.
    if (heartbeat.nodeId !== this.options.nodeId) this.absences.onHeartbeat(heartbeat.nodeId, nowMs);
  }

  onBusy(nodeId: string, nowMs: number): void {
    this.monitor.onBusy(nodeId, nowMs);
    this.absences.onHeartbeat(nodeId, nowMs);
  }

  /** The latest store id that a storage node reports of its folder, or 0. */
  get keptStoreId(): number {
    return [...this.heartbeats.values()].reduce((id, { keptStoreId = 0 }) => laterStoreId(id, keptStoreId), 0);
  }

  /** Monitors exactly the table's members. Members that are new to this process count as seen now. */
  follow(table: ClusterTable, nowMs: number): void {
    const present = new Set(table.nodes.map((node) => node.nodeId));
    this.monitor.follow(present, nowMs);
    this.absences.follow(table);
    for (const nodeId of this.heartbeats.keys()) if (!present.has(nodeId)) this.heartbeats.delete(nodeId);
  }

  /**
   * Returns how long a member has been absent. Unlike silence, absence is not reset by a pause or a reconnection.
   * Silence is used if no other member is left to send heartbeats.
   */
  absentMs(nodeId: string, nowMs: number): number {
    return Math.max(this.absences.absentMs(nodeId), this.monitor.silentMs(nodeId, nowMs));
  }

  /** Returns the flapping members, which stay down in the table for a while even if they send heartbeats. */
  heldBack(table: ClusterTable, nowMs: number): readonly HeldBack[] {
    return table.nodes
      .filter(({ status }) => status === 'down')
      .map(({ nodeId }) => ({ nodeId, forMs: Math.ceil(this.monitor.heldMs(nodeId, nowMs)) }))
      .filter(({ forMs }) => forMs > 0);
  }

  view(node: TableNode, nowMs: number): Member {
    return {
      node,
      heartbeat: this.current(node),
      silentMs: this.monitor.silentMs(node.nodeId, nowMs),
      phi: this.monitor.phi(node.nodeId, nowMs),
    };
  }

  /** False if the node has not reported it yet. */
  lacksPersistence(nodeId: string): boolean {
    return this.heartbeats.get(nodeId)?.stats.details?.isLogging === false;
  }

  /** Returns the last heartbeat of the node's current incarnation. */
  current(node: TableNode): Heartbeat | undefined {
    const heartbeat = this.heartbeats.get(node.nodeId);
    return heartbeat?.incarnation === node.incarnation ? heartbeat : undefined;
  }
}
