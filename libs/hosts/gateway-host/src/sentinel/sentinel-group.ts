/**
 * Chooses the gateway that Sentinel clients see as the master. A gateway that serves them reports a rank in its
 * heartbeats, and the lowest rank is the master, so gateways that receive the same heartbeats agree. A gateway that joins
 * or returns takes a rank above all others, so the master changes only when it fails or stops. Any gateway serves any
 * key, so a short disagreement is harmless.
 */
import { type Heartbeat, isLive, type RoutingTable, type SentinelReport } from '#libs/control/cluster';
import type { GatewayBase } from '../context/gateway-base.js';

export interface SentinelMember extends SentinelReport {
  readonly nodeId: string;
  readonly host: string;
  readonly respPort: number;
}

/** The healthy gateways that serve Sentinel clients. */
export interface Roster {
  readonly master: SentinelMember;
  /** By rank, so the master is first. */
  readonly members: readonly SentinelMember[];
  /** One member for each address other than the master's. Gateways may share an address. */
  readonly replicas: readonly SentinelMember[];
}

export interface SentinelGroupParts extends GatewayBase {
  /** A gateway that sends no heartbeat for this long has failed. */
  readonly silenceMs: number;
  isConnected(): boolean;
}

interface Peer {
  readonly incarnation: number;
  readonly atMs: number;
  /** Undefined if the gateway does not serve Sentinel clients. */
  readonly member: SentinelMember | undefined;
}

export function isSameAddress(a: Pick<SentinelMember, 'host' | 'respPort'>, b: SentinelMember): boolean {
  return a.host === b.host && a.respPort === b.respPort;
}

export class SentinelGroup {
  /** Undefined while this gateway cannot name a healthy master. */
  roster: Roster | undefined;
  /** What this gateway reports in its heartbeats. */
  report: SentinelReport | undefined;
  onChange: (before: Roster | undefined, after: Roster | undefined) => void = () => undefined;
  /** The other gateways of the cluster table, by node id. */
  private readonly peers = new Map<string, Peer>();
  private port: number | undefined;
  private highestRank = 0;
  /** When this gateway last received its own heartbeat, which proves that it receives those of the others. */
  private echoAtMs: number | undefined;
  private contactSinceMs: number | undefined;
  private hasHeardAll = false;

  constructor(private readonly parts: SentinelGroupParts) {}

  /** Call this once the Redis port and the Sentinel port are open. `port` is the advertised Sentinel port. */
  join(port: number): void {
    this.port = port;
    this.update();
  }

  /** Call this before the ports close. */
  leave(): void {
    this.port = undefined;
    this.update();
  }

  onHeartbeat({ nodeId, role, incarnation, endpoints, sentinel }: Heartbeat): void {
    const { options, clock } = this.parts;
    if (options.sentinel === undefined || role !== 'gateway') return;
    const atMs = clock.monotonicMs();
    if (incarnation === this.parts.member.incarnation) {
      this.echoAtMs = atMs;
    } else if (nodeId !== options.nodeId && this.entryOf(nodeId)?.incarnation === incarnation) {
      const member = sentinel && { ...sentinel, nodeId, host: endpoints.host, respPort: endpoints.respPort };
      this.peers.set(nodeId, { incarnation, atMs, member });
      this.highestRank = Math.max(this.highestRank, sentinel?.rank ?? 0);
    }
    this.update();
  }

  /** Call this with each new table, and periodically. */
  update(): void {
    if (this.parts.options.sentinel === undefined) return;
    const nowMs = this.parts.clock.monotonicMs();
    this.contactSinceMs = this.hasContact(nowMs) ? (this.contactSinceMs ?? nowMs) : undefined;
    for (const nodeId of this.peers.keys()) if (this.entryOf(nodeId) === undefined) this.peers.delete(nodeId);
    const { contactSinceMs, roster: before } = this;
    this.hasHeardAll ||= contactSinceMs !== undefined && this.knowsAllPeers(contactSinceMs);
    this.updateReport(nowMs);
    const members = contactSinceMs !== undefined && this.hasHeardAll ? this.healthyMembers(contactSinceMs, nowMs) : [];
    if (isSameList(members, before?.members ?? [])) return;
    this.roster = rosterOf(members);
    this.onChange(before, this.roster);
  }

  /** After a stall of this process, its own heartbeat is late although the bus works. */
  private hasContact(nowMs: number): boolean {
    const { options, extensions, silenceMs, isConnected } = this.parts;
    if (options.mode === 'standalone') return true;
    if (this.echoAtMs === undefined || !isConnected()) return false;
    return nowMs - this.echoAtMs <= silenceMs + extensions.extensionFor([], nowMs);
  }

  /** A new gateway must know the ranks of the others before it takes one or names a master. */
  private knowsAllPeers(contactSinceMs: number): boolean {
    const { options, routing } = this.parts;
    const isKnown = (nodeId: string): boolean =>
      nodeId === options.nodeId || this.peers.has(nodeId) || this.isSilentSince(contactSinceMs);
    const gateways = routing()?.nodes.filter(({ role, status }) => role === 'gateway' && isLive(status));
    return gateways?.every(({ nodeId }) => isKnown(nodeId)) === true;
  }

  /** A gateway gives up its rank if the table lists it as failed, or if the others may have declared that in its absence. */
  private updateReport(nowMs: number): void {
    const { options, member, silenceMs } = this.parts;
    const isAbsent = this.contactSinceMs === undefined && nowMs - (this.echoAtMs ?? -Infinity) > silenceMs / 2;
    const port =
      this.hasHeardAll && !isAbsent && this.isListed(options.nodeId, member.incarnation) ? this.port : undefined;
    if (port === this.report?.port) return;
    this.report = port === undefined ? undefined : { port, rank: ++this.highestRank };
    member.announce();
  }

  private healthyMembers(contactSinceMs: number, nowMs: number): SentinelMember[] {
    const { options, extensions } = this.parts;
    const { nodeId: selfId, advertise } = options;
    const others = [...this.peers].flatMap(([nodeId, { incarnation, atMs, member }]) => {
      const isSilent = this.isSilentSince(Math.max(atMs, contactSinceMs)) && !extensions.isBusy(nodeId, nowMs);
      return member !== undefined && !isSilent && this.isListed(nodeId, incarnation) ? [member] : [];
    });
    const self = this.report && { ...this.report, nodeId: selfId, host: advertise.host, respPort: advertise.respPort };
    return [...others, ...(self ? [self] : [])].toSorted((a, b) => a.rank - b.rank || (a.nodeId < b.nodeId ? -1 : 1));
  }

  /** Silence is measured up to this gateway's own last heartbeat, so that its stall does not count against the others. */
  private isSilentSince(atMs: number): boolean {
    return (this.echoAtMs ?? atMs) - atMs > this.parts.silenceMs;
  }

  private isListed(nodeId: string, incarnation: number): boolean {
    const entry = this.entryOf(nodeId);
    return entry?.incarnation === incarnation && isLive(entry.status);
  }

  private entryOf(nodeId: string): RoutingTable['nodes'][number] | undefined {
    const routing = this.parts.routing();
    return routing?.nodes[routing.nodeIndexOf(nodeId)];
  }
}

function isSameList(a: readonly SentinelMember[], b: readonly SentinelMember[]): boolean {
  return a.length === b.length && a.every(({ nodeId, rank }, i) => nodeId === b[i].nodeId && rank === b[i].rank);
}

function rosterOf(members: readonly SentinelMember[]): Roster | undefined {
  const [master, ...replicas] = members.filter((each) => each === members.find((first) => isSameAddress(first, each)));
  return master && { master, members, replicas };
}
