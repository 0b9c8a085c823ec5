import type {
  Bus,
  BusHeaders,
  BusMessage,
  BusStatus,
  BusSubscription,
  BusTraffic,
  PublishOptions,
  RequestOutcome,
  SubscribeOptions,
} from './bus.js';

/** The base class of wrappers that change how a bus sends and receives. It leaves out `progress` and `linkDelayMs`. */
export abstract class ForwardingBus implements Bus {
  constructor(protected readonly bus: Bus) {}

  get status(): BusStatus {
    return this.bus.status;
  }

  get maxPayloadBytes(): number {
    return this.bus.maxPayloadBytes;
  }

  get maxSplitBytes(): number | undefined {
    return this.bus.maxSplitBytes;
  }

  get slowServer(): string | undefined {
    return this.bus.slowServer;
  }

  get isDrained(): boolean {
    return this.bus.isDrained;
  }

  get traffic(): BusTraffic {
    return this.bus.traffic;
  }

  abstract publish(subject: string, payload: Uint8Array, options?: PublishOptions): boolean;

  abstract subscribe(
    subject: string,
    handler: (message: BusMessage) => void,
    options?: SubscribeOptions,
  ): BusSubscription;

  request(
    subject: string,
    payload: Uint8Array,
    deadlineMs: number,
    onOutcome: (outcome: RequestOutcome) => void,
    headers?: BusHeaders,
  ): void {
    this.bus.request(subject, payload, deadlineMs, onOutcome, headers);
  }

  onStatus(listener: (status: BusStatus) => void): () => void {
    return this.bus.onStatus(listener);
  }
}
