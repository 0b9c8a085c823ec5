/**
 * Follows the vitals of the storage nodes, and holds the leader's decisions about them. The decisions are not in the Raft
 * log. The leader's heartbeats list them, from which the other coordinators copy them, so they survive an election.
 */
import { type BusyReport, type ClusterTable, type Heartbeat, type SickNode } from '#libs/control/cluster';
import type { PublishEvent } from '#libs/hosts/cluster-member';
import type { LimitedLog } from '../context/limited-log.js';
import type { CoordinatorOptions } from '../context/options.js';
import { decideDemotions, GOOD_STANDING, isStrained, pardoned, type Standing } from './decide-demotions.js';
import { hungDisks, NO_HUNG_DISKS } from './hung-disks.js';
import { Readings } from './readings.js';

const HEARTBEATS_PER_ROUND = 2;

export interface SickNodesParts {
  readonly options: Pick<CoordinatorOptions, 'heartbeatMs' | 'suspectAfterMs' | 'downAfterMs' | 'demoteSlowNodes'>;
  readonly log: LimitedLog;
  readonly publish: PublishEvent;
}

export class SickNodes {
  /** The demotions that this process has decided. */
  demotions = 0;
  demoted: ReadonlySet<string> = new Set();
  /** See {@link isStrained}. */
  strained: ReadonlySet<string> = new Set();
  disks = NO_HUNG_DISKS;
  private standings: ReadonlyMap<string, Standing> = new Map();
  private readonly readings: Readings;
  private readonly roundMs: number;
  private roundAtMs = -Infinity;
  /** For each hung node, when it last could not fail over. */
  private awaitedAtMs: ReadonlyMap<string, number> = new Map();

  constructor(private readonly parts: SickNodesParts) {
    this.roundMs = HEARTBEATS_PER_ROUND * parts.options.heartbeatMs;
    this.readings = new Readings(this.roundMs);
  }

  /** Records a member's heartbeat on the leader. */
  onHeartbeat(heartbeat: Heartbeat, nowMs: number): void {
    this.readings.onHeartbeat(heartbeat, nowMs);
  }

  /** Records a member's heartbeat on a follower. */
  follow(table: ClusterTable, heartbeat: Heartbeat, nowMs: number): void {
    this.readings.onHeartbeat(heartbeat, nowMs);
    if (heartbeat.raft?.isLeader !== true) return;
    const { sickNodes = [] } = heartbeat.raft;
    this.keep(new Map(sickNodes.map(({ nodeId, ...standing }) => [nodeId, { ...GOOD_STANDING, ...standing }])));
    // The first round after an election must not cover all the time before it.
    this.readings.take(table.nodes);
    this.checkDisks(table, nowMs);
  }

  onBusyReport(report: BusyReport, nowMs: number): void {
    this.readings.onBusyReport(report, nowMs);
  }

  /** Call this on the leader, several times per heartbeat interval. Returns true if a node was reinstated. */
  tick(table: ClusterTable, unfit: ReadonlySet<string>, nowMs: number): boolean {
    this.checkDisks(table, nowMs);
    if (nowMs < this.roundAtMs + this.roundMs) return false;
    this.roundAtMs = nowMs;
    const readings = this.readings.take(table.nodes);
    const before = this.demoted;
    const isEnabled = this.parts.options.demoteSlowNodes;
    this.keep(decideDemotions(this.standings, { table, isEnabled, readings, ...this.disks, unfit }));
    for (const node of this.report()) if (node.isDemoted && !before.has(node.nodeId)) this.announceDemotion(node);
    const reinstated = [...before].filter((nodeId) => this.standings.get(nodeId)?.isDemoted === false);
    for (const nodeId of reinstated) this.announceReturn(nodeId);
    return reinstated.length > 0;
  }

  /** Call this when an operator asks for a rebalance. Nodes that have recovered then need not wait. */
  pardon(): void {
    this.keep(new Map([...this.standings].map(([nodeId, standing]) => [nodeId, pardoned(standing)])));
  }

  report(): readonly SickNode[] {
    return [...this.standings].flatMap(([nodeId, { cause, isDemoted, obstacle, demotions }]) =>
      cause === undefined ? [] : [{ nodeId, cause, isDemoted, obstacle, demotions }],
    );
  }

  /** A disk gets about as long as the failure detector gives a silent node. */
  private checkDisks(table: ClusterTable, nowMs: number): void {
    const { suspectAfterMs, downAfterMs, heartbeatMs } = this.parts.options;
    const sinceMs = nowMs - downAfterMs;
    const { hung, failed } = hungDisks(
      table,
      (node) => this.readings.diskWaitMs(node, sinceMs),
      suspectAfterMs + heartbeatMs,
    );
    // When all disks resume, the nodes report it one by one. The last one gets a round to do so.
    const awaitedAtMs = (nodeId: string): number =>
      failed.has(nodeId) ? (this.awaitedAtMs.get(nodeId) ?? -Infinity) : nowMs;
    this.awaitedAtMs = new Map([...hung].map((nodeId) => [nodeId, awaitedAtMs(nodeId)]));
    this.disks = { hung, failed: new Set([...failed].filter((nodeId) => nowMs >= awaitedAtMs(nodeId) + this.roundMs)) };
  }

  private keep(standings: ReadonlyMap<string, Standing>): void {
    this.standings = standings;
    this.strained = new Set([...standings].filter(([, standing]) => isStrained(standing)).map(([nodeId]) => nodeId));
    this.demoted = new Set([...standings].filter(([, { isDemoted }]) => isDemoted).map(([nodeId]) => nodeId));
  }

  private announceDemotion({ nodeId, cause: reason }: SickNode): void {
    this.demotions++;
    const details = { event: 'NodeDemoted', reason };
    this.parts.log.log('WARN', 'MEMBERSHIP', 'a sick storage node gives up its primaries', { nodeId, details });
    this.parts.publish('NodeDemoted', { nodeId, reason });
  }

  private announceReturn(nodeId: string): void {
    const details = { event: 'NodeReinstated' };
    this.parts.log.log('INFO', 'MEMBERSHIP', 'a demoted storage node may lead again', { nodeId, details });
    this.parts.publish('NodeReinstated', { nodeId });
  }
}
