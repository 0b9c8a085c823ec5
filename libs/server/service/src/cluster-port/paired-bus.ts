import {
  type Bus,
  type BusMessage,
  type BusSubscription,
  ForwardingBus,
  type PublishOptions,
  type SubscribeOptions,
} from '#libs/foundation/ports';

/**
 * The data bus of one of two hosts that share a process. Frames for the other host use the in-process bus, and all other
 * messages the cluster's bus, whose status and size limits apply to both.
 */
export class PairedBus extends ForwardingBus {
  constructor(
    remote: Bus,
    private readonly local: Bus,
    private readonly isLocal: (subject: string) => boolean,
  ) {
    super(remote);
  }

  override get isDrained(): boolean {
    return this.local.isDrained && this.bus.isDrained;
  }

  publish(subject: string, payload: Uint8Array, options?: PublishOptions): boolean {
    return (this.isLocal(subject) ? this.local : this.bus).publish(subject, payload, options);
  }

  subscribe(subject: string, handler: (message: BusMessage) => void, options?: SubscribeOptions): BusSubscription {
    const both = [this.bus, this.local].map((bus) => bus.subscribe(subject, handler, options));
    return { subject, unsubscribe: () => both.forEach((each) => each.unsubscribe()) };
  }
}
