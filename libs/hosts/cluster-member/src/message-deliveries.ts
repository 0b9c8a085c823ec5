/**
 * Sends the Pub/Sub messages of transactions to gateways, and waits for their acknowledgements. NATS orders messages only
 * per sender, so an acknowledgement is the only proof that a later message from another sender cannot overtake them.
 */
import { isReachable, type RoutingTable } from '#libs/control/cluster';
import { BOUNDS } from '#libs/foundation/kernel';
import type { Bus } from '#libs/foundation/ports';
import { DELIVERY_HEADER_BYTES, type Subjects } from '#libs/protocol/wire';

/** A gateway that does not acknowledge within this time is not awaited again until it does. */
export const DELIVERY_TIMEOUT_MS = 500;

export class MessageDeliveries {
  private readonly lagging = new Set<string>();

  constructor(
    private readonly bus: Bus,
    private readonly subjects: Subjects,
    /** Called for a delivery that has certainly not arrived. */
    private readonly onUndelivered?: (gatewayId: string) => void,
  ) {}

  /** The size limit of the commands in one delivery, and therefore of a message that can be relayed. */
  get maxBytes(): number {
    return Math.min(this.bus.maxPayloadBytes, BOUNDS.maxFrameBytes) - DELIVERY_HEADER_BYTES;
  }

  /**
   * Calls back once the gateways have received the delivery and all earlier messages of this sender, immediately if no
   * gateway is awaited. Nothing is sent again.
   */
  send(gatewayIds: readonly string[], delivery: Uint8Array, done: () => void): void {
    const { bus, subjects, lagging } = this;
    let left = 1;
    for (const gatewayId of gatewayIds) {
      const isAwaited = !lagging.has(gatewayId);
      if (isAwaited) left++;
      bus.request(subjects.relayedMessages(gatewayId), delivery, DELIVERY_TIMEOUT_MS, (outcome) => {
        if (!outcome.ok && outcome.reason === 'timeout') lagging.add(gatewayId);
        else lagging.delete(gatewayId);
        if (!outcome.ok && outcome.reason !== 'timeout') this.onUndelivered?.(gatewayId);
        if (isAwaited && --left === 0) done();
      });
    }
    if (--left === 0) done();
  }

  /** Returns the ids of the gateways, and forgets those that have left. One that is down may only be stalled, so it is not awaited. */
  gatewaysIn(routing: RoutingTable | undefined): string[] {
    const gateways = (routing?.nodes ?? []).filter(({ role, status }) => role === 'gateway' && status !== 'left');
    for (const { nodeId, status } of gateways) if (!isReachable(status)) this.lagging.add(nodeId);
    const gatewayIds = gateways.map(({ nodeId }) => nodeId);
    for (const gatewayId of this.lagging) if (!gatewayIds.includes(gatewayId)) this.lagging.delete(gatewayId);
    return gatewayIds;
  }
}
