/**
 * Acts on the findings of the member monitor (libs/control/membership). Suspected members are pinged and probed through
 * peers, and the resulting status changes are decided like any other cluster change.
 */
import {
  isReachable,
  type ClusterCommand,
  type ClusterTable,
  type NodeStatus,
  type TableNode,
} from '#libs/control/cluster';
import type { Prober } from '#libs/hosts/cluster-member';
import type { MonitoredMember, Verdict, MemberMonitor, ProbeRound } from '#libs/control/membership';
import { IdHolders } from './id-holders.js';
import type { LimitedLog } from '../context/limited-log.js';
import type { MemberRegistry } from './member-registry.js';
import type { CoordinatorOptions } from '../context/options.js';
import type { SickNodes } from '../sickness/sick-nodes.js';

const MEMBER_STATUSES: Readonly<Record<NodeStatus, MonitoredMember['health']>> = {
  up: 'up',
  draining: 'up',
  joining: 'up',
  suspect: 'suspect',
  down: 'down',
  left: 'left',
};

/** A peer has this many probe timeouts to reply: one for the target, and the rest for the network. */
const TIMEOUTS_PER_PEER = 2;

export interface FailureWatchParts {
  readonly options: Pick<CoordinatorOptions, 'nodeId' | 'failureDetector' | 'suspectAfterMs' | 'lostAfterMs'>;
  readonly monitor: MemberMonitor;
  readonly registry: MemberRegistry;
  readonly sickNodes: Pick<SickNodes, 'disks'>;
  readonly prober: Prober;
  readonly log: LimitedLog;
  nowMs(): number;
  traceIdOfFailure?(nodeId: string): string | undefined;
  /** Decides a command, and returns whether it was accepted. */
  apply(command: ClusterCommand): { readonly ok: boolean };
}

export class FailureWatch {
  /** The time since which most storage nodes have sent heartbeats without interruption. */
  private majoritySinceMs = Infinity;
  /** The same time for the storage nodes that are not lost. */
  private othersSinceMs = Infinity;
  readonly holders: IdHolders;

  constructor(private readonly parts: FailureWatchParts) {
    const { prober, options, monitor } = parts;
    const silentMs = monitor.silentMs.bind(monitor);
    this.holders = new IdHolders({ prober, options, silentMs, nowMs: () => parts.nowMs() });
  }

  /** Must be called several times per heartbeat interval while the bus is connected. */
  checkHealth(table: ClusterTable, nowMs: number): void {
    const { monitor } = this.parts;
    const members = this.monitoredMembers(table);
    this.majoritySinceMs = monitor.seesMajority(members, nowMs) ? Math.min(this.majoritySinceMs, nowMs) : Infinity;
    this.othersSinceMs = this.seesOthers(table, nowMs) ? Math.min(this.othersSinceMs, nowMs) : Infinity;
    const promotes = this.mayPromote(table, nowMs);
    for (const verdict of monitor.checkHealth(members, nowMs)) this.carryOut(verdict, promotes, nowMs);
    for (const { nodeId, status } of table.nodes) {
      if (promotes && isReachable(status) && this.hasHungDisk(nodeId)) this.failOverHung(nodeId, nowMs);
    }
  }

  /**
   * Returns true if replicas may be promoted, which requires heartbeats from most storage nodes for a while. This shows
   * that the coordinator itself is not cut off, and gives nodes time to return after an outage.
   */
  mayPromote(table: ClusterTable, nowMs: number): boolean {
    const { monitor, options } = this.parts;
    const isSteady = nowMs - this.majoritySinceMs >= options.suspectAfterMs;
    return isSteady && monitor.seesMajority(this.monitoredMembers(table), nowMs);
  }

  /**
   * Returns true if the silent nodes have been gone so long that the others need not wait for them. A bus outage or a
   * cluster start would be over by then.
   */
  mayDoWithoutLost(table: ClusterTable, nowMs: number): boolean {
    return nowMs - this.othersSinceMs >= this.parts.options.suspectAfterMs && this.seesOthers(table, nowMs);
  }

  /** Storage nodes that have been silent for {@link CoordinatorOptions.lostAfterMs}. */
  lostNodes(table: ClusterTable, nowMs: number): ReadonlySet<string> {
    const { options, monitor } = this.parts;
    const gone = table.nodes.filter(
      ({ nodeId, role, status }) =>
        role === 'storage-node' && !isReachable(status) && monitor.silentMs(nodeId, nowMs) >= options.lostAfterMs,
    );
    return new Set(gone.map(({ nodeId }) => nodeId));
  }

  /** Returns true if the member is flapping and may not count as up yet. */
  isHeld(nodeId: string, nowMs: number): boolean {
    return this.parts.monitor.heldMs(nodeId, nowMs) > 0;
  }

  /** Returns true if the member counts as down, although it runs, because its disk does not respond. */
  hasHungDisk(nodeId: string): boolean {
    return this.parts.sickNodes.disks.failed.has(nodeId);
  }

  /** Records that a new process replaced a member before the old one was detected as down. */
  replaced(nodeId: string, nowMs: number): void {
    this.parts.monitor.flapped(nodeId, 'restarted', nowMs);
  }

  private seesOthers(table: ClusterTable, nowMs: number): boolean {
    const lost = this.lostNodes(table, nowMs);
    const others = this.monitoredMembers(table).filter(({ nodeId }) => !lost.has(nodeId));
    return this.parts.monitor.seesMajority(others, nowMs);
  }

  /** Returns all members except this coordinator, which does not monitor itself. */
  private monitoredMembers(table: ClusterTable): MonitoredMember[] {
    return table.nodes.filter(({ nodeId }) => nodeId !== this.parts.options.nodeId).map((node) => this.monitored(node));
  }

  private monitored(node: TableNode): MonitoredMember {
    const { nodeId, incarnation, role, status } = node;
    return {
      nodeId,
      incarnation,
      isStorageNode: role === 'storage-node',
      canProbe: role !== 'gateway' && this.parts.registry.current(node) !== undefined,
      health: MEMBER_STATUSES[status],
    };
  }

  private carryOut(verdict: Verdict, promotes: boolean, nowMs: number): void {
    if (verdict.type === 'probe') return this.probe(verdict.round);
    const { monitor, log, apply } = this.parts;
    const { nodeId, silentMs } = verdict;
    const isDown = verdict.type === 'down';
    if (!apply(isDown ? { type: 'DeclareDown', nodeId, promotes } : { type: 'Suspect', nodeId }).ok) return;
    monitor.flapped(nodeId, isDown ? 'down' : 'suspected', nowMs);
    const silence = { silentMs: Math.round(silentMs) };
    if (verdict.type === 'down') {
      const { confirmedByPeers } = verdict;
      const traceId = this.parts.traceIdOfFailure?.(nodeId);
      log.log('WARN', 'MEMBERSHIP', 'a member is down', { nodeId, traceId, details: { ...silence, confirmedByPeers } });
    } else {
      const phi = Number(verdict.phi.toFixed(1));
      log.log('WARN', 'MEMBERSHIP', 'a member is suspected', { nodeId, details: { ...silence, phi } });
    }
  }

  private failOverHung(nodeId: string, nowMs: number): void {
    const { monitor, log, apply } = this.parts;
    if (!apply({ type: 'DeclareDown', nodeId, promotes: true }).ok) return;
    monitor.flapped(nodeId, 'down', nowMs);
    const traceId = this.parts.traceIdOfFailure?.(nodeId);
    log.log('WARN', 'MEMBERSHIP', 'a member is down: its disk does not respond', { nodeId, traceId });
  }

  private probe(round: ProbeRound): void {
    const { prober, options } = this.parts;
    const timeoutMs = options.failureDetector.probeTimeoutMs;
    const { target, incarnation, peers } = round;
    const probe = { target, incarnation, timeoutMs };
    prober.ping(probe, (reached) => round.pinged(reached));
    for (const peer of peers) {
      prober.probe(peer, probe, TIMEOUTS_PER_PEER * timeoutMs, (reply) => {
        if (reply !== undefined) round.answered(peer, reply.heard);
      });
    }
  }
}
