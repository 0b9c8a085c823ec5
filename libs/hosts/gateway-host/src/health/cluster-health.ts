/**
 * The health of the cluster as one gateway sees it. Requests are sampled on each sweep, and the conditions are updated
 * once a second. Only a slow link of this gateway affects its readiness.
 */
import type { BusyNode, ClusterView, HealthView } from '#libs/commands';
import {
  type BusyReport,
  type Heartbeat,
  isOverworked,
  type RoutingTable,
  portIdOf,
  type SickNode,
} from '#libs/control/cluster';
import type { LongScript } from '#libs/foundation/ports';
import { LONG_SCRIPT_MS } from '#libs/hosts/cluster-member';
import type { GatewayBase } from '../context/gateway-base.js';
import type { NodeLinks } from '../in-flight/node-links.js';
import { Alarm } from './alarm.js';
import type { HealthAnnouncer } from './health-announcer.js';
import { NodeSymptoms, type Symptoms } from './node-symptoms.js';
import { SlowLink } from './slow-link.js';

const INTERVAL_MS = 1_000;
/** A sweep that is later means that this gateway was stalled itself, so replies may be waiting to be read. */
const MAX_LATE_MS = 75;
/** Longer than a failover, so that a crashed node is reported as down rather than slow. */
const SLOW_SECONDS = 5;
/** Longer than an election. It starts to count once the heartbeats are overdue. */
const MISSING_SECONDS = 3;
/** A stall counts for at most this long, so that a single pause raises no alarm. */
const MAX_STALL_SECONDS = 3;
/** Less stalled time in an interval is normal for a busy node. */
const MIN_STALL_SECONDS = 0.25;

/** A long script is named for longer than the alarms that it raises. */
const SCRIPT_NAMED_MS = 20_000;

/** The internal command that carries every step of a transaction. */
const TRANSACTION_COMMAND = 'hc.tx';

const HEALTHY: HealthView = {
  state: 'ok',
  slowNodes: [],
  laggingReplicas: [],
  refusingDisks: [],
  downNodes: [],
  missingCoordinators: [],
  isSplit: false,
  busyNodes: [],
  overdueSyncs: [],
  sickNodes: [],
};

class MemberAlarms {
  readonly late = new Alarm(SLOW_SECONDS);
  readonly stalled = new Alarm(SLOW_SECONDS);
  readonly lagging = new Alarm(SLOW_SECONDS);
  readonly disk = new Alarm(1);
  readonly missing = new Alarm(MISSING_SECONDS);
  isSyncOverdue = false;

  /** `symptoms` is undefined for a node that is down. Its raised alarms then stay, because it has not recovered. */
  observe(symptoms: Symptoms | undefined): void {
    const { late, stalled, lagging, disk } = this;
    this.isSyncOverdue = symptoms?.isSyncOverdue === true;
    if (symptoms === undefined) {
      for (const alarm of [late, stalled, lagging, disk]) if (!alarm.isRaised) alarm.observe(0);
      return;
    }
    const stalledSeconds = Math.min(symptoms.stalledMs / 1000, MAX_STALL_SECONDS);
    late.observe(Number(symptoms.isLate));
    stalled.observe(stalledSeconds < MIN_STALL_SECONDS ? 0 : stalledSeconds);
    lagging.observe(Number(symptoms.isLagging));
    disk.observe(Number(symptoms.refusesWrites));
  }
}

export interface ClusterHealthParts extends GatewayBase {
  readonly links: NodeLinks;
  readonly members: Pick<ClusterView, 'nodes' | 'leader' | 'isSilent'>;
  readonly announcer: HealthAnnouncer;
  /** Whether both of the gateway's bus connections are up. */
  isConnected(): boolean;
  /** Receives the nodes that replica reads should avoid. */
  onSickNodes(nodeIds: ReadonlySet<string>): void;
}

export class ClusterHealth {
  readonly link: SlowLink;
  private current = HEALTHY;
  private routing: RoutingTable | undefined;
  private readonly symptoms: NodeSymptoms;
  private readonly alarms = new Map<string, MemberAlarms>();
  private readonly split = new Alarm(MISSING_SECONDS);
  private sickNodes: readonly SickNode[] = [];
  private readonly scripts = new Map<string, LongScript>();
  private sweptAtMs = -Infinity;
  private dueAtMs = 0;

  constructor(private readonly parts: ClusterHealthParts) {
    this.symptoms = new NodeSymptoms(parts.options);
    this.link = new SlowLink(parts);
  }

  /** The conditions of the last interval, with the members that are busy now. */
  view(nowMs: number): HealthView {
    const reports = this.parts.extensions.busy(nowMs);
    // A storage node's report also counts for its cluster port, which is the same process.
    const ports = new Set(reports.map(({ nodeId }) => portIdOf(nodeId)));
    const busyNodes = reports.filter(({ nodeId }) => !ports.has(nodeId)).map((report) => this.busyNodeOf(report));
    this.followScripts(nowMs);
    const longScripts = Array.from(this.scripts, ([nodeId, { script }]) => [nodeId, script] as const);
    return { ...this.current, longScripts, busyNodes: busyNodes.toSorted((a, b) => (a.nodeId < b.nodeId ? -1 : 1)) };
  }

  onTable(routing: RoutingTable): void {
    this.routing = routing;
    this.symptoms.onTable(routing);
    for (const nodeId of this.alarms.keys()) if (routing.nodeIndexOf(nodeId) < 0) this.alarms.delete(nodeId);
  }

  onHeartbeat(heartbeat: Heartbeat): void {
    this.symptoms.onHeartbeat(heartbeat);
    this.link.onHeartbeat(heartbeat);
    if (heartbeat.raft === undefined || heartbeat.nodeId !== this.parts.members.leader()?.nodeId) return;
    this.sickNodes = heartbeat.raft.sickNodes ?? [];
    const avoided = this.sickNodes.filter((node) => !isOverworked(node) && node.obstacle !== 'disabled');
    this.parts.onSickNodes(new Set(avoided.map(({ nodeId }) => nodeId)));
  }

  sweep(nowMs: number, intervalMs: number): void {
    const { routing } = this;
    const wasStalled = nowMs - this.sweptAtMs > intervalMs + MAX_LATE_MS;
    this.sweptAtMs = nowMs;
    this.followScripts(nowMs);
    if (routing === undefined || wasStalled) return;
    this.symptoms.sample(this.parts.links.byNode, nowMs);
    if (nowMs < this.dueAtMs) return;
    this.dueAtMs = nowMs + INTERVAL_MS;
    this.observe(routing);
    this.link.observe(routing);
    this.report(routing);
  }

  private followScripts(nowMs: number): void {
    for (const { nodeId, script, busyMs } of this.parts.extensions.busy(nowMs))
      if (script !== undefined && busyMs >= LONG_SCRIPT_MS) this.scripts.set(nodeId, { script, atMs: nowMs });
    const own = this.parts.member.work.lastLongScript?.();
    const node = own && this.routing?.nodes.find(({ role }) => role === 'storage-node');
    if (own !== undefined && node !== undefined) this.scripts.set(node.nodeId, own);
    for (const [nodeId, { atMs }] of this.scripts) if (nowMs > atMs + SCRIPT_NAMED_MS) this.scripts.delete(nodeId);
  }

  private busyNodeOf({ nodeId, work, commandId, busyMs }: BusyReport): BusyNode {
    const command = work === 'command' ? this.parts.commands.byId(commandId)?.name.toLowerCase() : undefined;
    return { nodeId, work: command === TRANSACTION_COMMAND ? 'transaction' : (command ?? work), busyMs };
  }

  private observe(routing: RoutingTable): void {
    const { members, isConnected } = this.parts;
    this.split.observe(Number(!isConnected() || members.leader() === undefined));
    const running = members.nodes.filter(({ id, state }) => state !== 'down' && !members.isSilent(id));
    const runningIds = new Set(running.map(({ id }) => id));
    const symptoms = this.symptoms.take(routing, runningIds);
    // Without a bus every member looks bad.
    if (!isConnected()) return;
    for (const { id, role } of members.nodes) {
      if (role === 'gateway') continue;
      const alarms = this.alarms.get(id) ?? new MemberAlarms();
      this.alarms.set(id, alarms);
      if (role === 'storage-node') alarms.observe(symptoms.get(id));
      else alarms.missing.observe(Number(!runningIds.has(id)));
    }
  }

  private report(routing: RoutingTable): void {
    const { members, announcer } = this.parts;
    const before = this.current;
    const after = this.summarize(routing);
    this.current = after;
    announcer.announceChanges(before, after, (nodeId) => routing.nodeIndexOf(nodeId) >= 0);
    if (after.isSplit === before.isSplit) return;
    if (!after.isSplit) return announcer.announceMerge();
    const silent = members.nodes.filter(({ id, isSelf, state }) => !isSelf && state !== 'down' && members.isSilent(id));
    announcer.announceSplit(silent.map(({ id }) => id));
  }

  private summarize(routing: RoutingTable): HealthView {
    const { members, isConnected } = this.parts;
    const named = (isRaised: (alarms: MemberAlarms) => boolean): string[] =>
      [...this.alarms].flatMap(([nodeId, alarms]) => (isRaised(alarms) ? [nodeId] : [])).toSorted();
    // Without a leader the cluster table does not record failures.
    const isUnrecorded = isConnected() && members.leader() === undefined;
    const down = members.nodes.filter(
      ({ id, role, state }) => role === 'storage-node' && (state === 'down' || (isUnrecorded && members.isSilent(id))),
    );
    const lists = {
      slowNodes: named(({ late, stalled }) => late.isRaised || stalled.isRaised),
      laggingReplicas: named(({ lagging }) => lagging.isRaised),
      refusingDisks: named(({ disk }) => disk.isRaised),
      downNodes: down.flatMap(({ id, hasLeft }) => (hasLeft === true && !isOwner(routing, id) ? [] : [id])).toSorted(),
      missingCoordinators: named(({ missing }) => missing.isRaised),
      overdueSyncs: named(({ isSyncOverdue }) => isSyncOverdue),
    };
    const isSplit = this.split.isRaised;
    const { sickNodes } = this;
    const isDegraded =
      isSplit || !sickNodes.every(isOverworked) || Object.values(lists).some((list) => list.length > 0);
    return { state: isDegraded ? 'degraded' : 'ok', ...lists, isSplit, busyNodes: [], sickNodes };
  }
}

/** A node that left after it was drained owns no partitions, and is not missed. */
function isOwner(routing: RoutingTable, nodeId: string): boolean {
  const index = routing.nodeIndexOf(nodeId);
  for (let partition = 0; partition < routing.partitionCount; partition++) {
    if (routing.ownersOf(partition).includes(index)) return true;
  }
  return false;
}
