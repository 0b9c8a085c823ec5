import { encodeMissed } from '#libs/protocol/wire';
import type { GatewayLink } from './gateway-link.js';

/** Notifies gateways of messages that the bus has lost, so that they can retry operations before those time out. */
export class MissedNotices {
  /** This process's incarnation. Undefined while it is no member. */
  private node: number | undefined;

  onTable(isMember: boolean, incarnation: number): void {
    this.node = isMember ? incarnation : undefined;
  }

  /** Call this when the link has accepted a frame, before any reply to it. `after` is the previous frame's sequence. */
  onAccepted(link: GatewayLink, after: number): void {
    if (link.lastSequence !== ((after + 1) >>> 0 || 1)) this.send(link, after);
  }

  onReconnect(links: Iterable<GatewayLink>): void {
    for (const link of links) this.send(link, link.lastSequence);
  }

  private send(link: GatewayLink, after: number): void {
    const { node } = this;
    if (node === undefined) return;
    link.transmit(encodeMissed({ node, link: link.incarnation, after, before: link.lastSequence }));
  }
}
