/**
 * Decides whether a gateway with a slow link to NATS leaves its load balancer. A slow gateway is better than none, so it leaves
 * only if the fault is its own and enough other gateways are well.
 */
import type { ClusterView } from '#libs/commands';
import { type Heartbeat, type RoutingTable, storageIdOf } from '#libs/control/cluster';
import type { GatewayBase } from '../context/gateway-base.js';
import { Alarm } from './alarm.js';

/** The bus has confirmed the delay before. This further time lets the heartbeats of other members report the same. */
const SLOW_SECONDS = 3;
/** The link is slow if it alone takes this share of the time from which a reply is late. */
const LINK_SHARE = 0.5;

export interface SlowLinkParts extends GatewayBase {
  readonly members: Pick<ClusterView, 'nodes' | 'isSilent'>;
}

export class SlowLink {
  /** At most one of these describes the slow link: `fault` if it fails the readiness check, and otherwise `notice`. */
  fault: string | undefined;
  notice: string | undefined;
  private readonly alarm = new Alarm(SLOW_SECONDS);
  private delayMs = 0;
  /** The members whose last heartbeat reported a slow NATS server. */
  private readonly slowMembers = new Set<string>();

  constructor(private readonly parts: SlowLinkParts) {}

  onHeartbeat({ nodeId, slowNatsServer }: Heartbeat): void {
    if (slowNatsServer === undefined) this.slowMembers.delete(nodeId);
    else if (this.parts.members.nodes.some(({ id }) => id === nodeId)) this.slowMembers.add(nodeId);
  }

  /** Call this once a second. */
  observe(routing: RoutingTable): void {
    const { options, control, logger } = this.parts;
    const delayMs = control.linkDelayMs ?? 0;
    const isSlow = delayMs >= LINK_SHARE * options.slowNodeMs;
    if (isSlow) this.delayMs = delayMs;
    this.alarm.observe(Number(isSlow));
    for (const nodeId of this.slowMembers) if (routing.nodeIndexOf(nodeId) < 0) this.slowMembers.delete(nodeId);
    const hadFault = this.fault !== undefined;
    this.fault = this.notice = undefined;
    if (this.alarm.isRaised) {
      const text = `the link to NATS is slow or loses packets: a ping took at least ${this.delayMs} ms`;
      if (this.mayLeave(routing)) this.fault = text;
      else this.notice = text;
    }
    if (this.fault !== undefined && !hadFault) logger.log('WARN', 'GATEWAY', `not ready, because ${this.fault}`);
    if (this.fault === undefined && hadFault)
      logger.log('INFO', 'GATEWAY', 'the link to NATS no longer fails the readiness check');
  }

  private mayLeave(routing: RoutingTable): boolean {
    const { members } = this.parts;
    // A cluster port belongs to its storage node, and is behind no load balancer.
    const isPort = (id: string): boolean => storageIdOf(routing.nodes[routing.nodeIndexOf(id)]) !== undefined;
    const self = members.nodes.find(({ isSelf }) => isSelf);
    if (self === undefined || routing.nodeIndexOf(self.id) < 0 || isPort(self.id)) return false;
    const listed = members.nodes.filter(({ id, isSelf, state }) => !isSelf && state === 'up' && !isPort(id));
    const heard = listed.filter(({ id }) => !members.isSilent(id));
    // If most members are silent, the link is holding up their heartbeats.
    const others = 2 * heard.length > listed.length ? heard : listed;
    const wellMinusSlow = (nodes: typeof others): number =>
      nodes.reduce((sum, { id }) => sum + (this.slowMembers.has(id) ? -1 : 1), 0);
    return wellMinusSlow(others) > 0 && wellMinusSlow(others.filter(({ role }) => role === 'gateway')) > 0;
  }
}
