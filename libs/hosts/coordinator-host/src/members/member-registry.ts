/** What is known of members beyond the table: their last heartbeats, and how suspicious their silence is. */
import type { ClusterTable, Heartbeat, HeldBack, Member, TableNode } from '#libs/control/cluster';
import type { MemberMonitor } from '#libs/control/membership';
import { Absences } from './absences.js';
import type { CoordinatorOptions } from '../context/options.js';

/** Heartbeats that may be missing before time counts as one in which nobody could be heard. */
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

  heard(heartbeat: Heartbeat, nowMs: number): void {
    this.heartbeats.set(heartbeat.nodeId, heartbeat);
    this.monitor.heard(heartbeat.nodeId, nowMs);
    // This process hears itself also where it hears nobody else.
    if (heartbeat.nodeId !== this.options.nodeId) this.absences.heard(heartbeat.nodeId, nowMs);
  }

  /** Watches exactly the table's members; those that are new to this process count as heard now. */
  follow(table: ClusterTable, nowMs: number): void {
    const present = new Set(table.nodes.map((node) => node.nodeId));
    this.monitor.follow(present, nowMs);
    this.absences.follow(table);
    for (const nodeId of this.heartbeats.keys()) if (!present.has(nodeId)) this.heartbeats.delete(nodeId);
  }

  startAfresh(nowMs: number): void {
    this.monitor.startAfresh(nowMs);
  }

  silentMs(nodeId: string, nowMs: number): number {
    return this.monitor.silentMs(nodeId, nowMs);
  }

  /**
   * For how long a member that is gone has been so: unlike silence it goes on where that has to begin anew. Silence counts where nobody else is
   * left to be heard.
   */
  absentMs(nodeId: string, nowMs: number): number {
    return Math.max(this.absences.absentMs(nodeId), this.monitor.silentMs(nodeId, nowMs));
  }

  /** Members that are gone for the table, and stay so for a while whatever they do: they have come and gone too often. */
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

  /** The last heartbeat of the process that the table counts as the node. */
  current(node: TableNode): Heartbeat | undefined {
    const heartbeat = this.heartbeats.get(node.nodeId);
    return heartbeat?.incarnation === node.incarnation ? heartbeat : undefined;
  }
}
