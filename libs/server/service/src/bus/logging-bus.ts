/** Wraps a bus and logs each message at TRACE: its subject, frame type and size, but never its payload or headers. */
import {
  type Bus,
  type BusHeaders,
  type BusMessage,
  type BusSubscription,
  ForwardingBus,
  type Logger,
  type PublishOptions,
  type RequestOutcome,
  type SubscribeOptions,
} from '#libs/foundation/ports';
import { unlessMalformed } from '#libs/foundation/kernel';
import { FRAME_TYPES, readFrameType } from '#libs/protocol/wire';

const FRAME_NAMES = new Map<number, string>(Object.entries(FRAME_TYPES).map(([name, type]) => [type, name]));

export class LoggingBus extends ForwardingBus {
  constructor(
    bus: Bus,
    private readonly logger: Logger,
  ) {
    super(bus);
  }

  get linkDelayMs(): number | undefined {
    return this.bus.linkDelayMs;
  }

  get progress(): Bus['progress'] {
    return this.bus.progress;
  }

  publish(subject: string, payload: Uint8Array, options?: PublishOptions): boolean {
    const isSent = this.bus.publish(subject, payload, options);
    if (this.isOn) this.log(isSent ? 'message sent' : 'message not sent', subject, payload);
    return isSent;
  }

  subscribe(subject: string, handler: (message: BusMessage) => void, options?: SubscribeOptions): BusSubscription {
    const receive = (message: BusMessage): void => {
      if (this.isOn)
        this.log(message.noResponders ? 'no responders' : 'message received', message.subject, message.payload);
      handler(message);
    };
    return this.bus.subscribe(subject, receive, options);
  }

  override request(
    subject: string,
    payload: Uint8Array,
    deadlineMs: number,
    onOutcome: (outcome: RequestOutcome) => void,
    headers?: BusHeaders,
  ): void {
    if (!this.isOn) return this.bus.request(subject, payload, deadlineMs, onOutcome, headers);
    this.log('request sent', subject, payload);
    const receive = (outcome: RequestOutcome): void => {
      if (outcome.ok) this.log('reply received', subject, outcome.message.payload);
      else this.logger.log('TRACE', 'EVENT_BUS', 'request failed', { details: { subject, reason: outcome.reason } });
      onOutcome(outcome);
    };
    this.bus.request(subject, payload, deadlineMs, receive, headers);
  }

  private get isOn(): boolean {
    return this.logger.isEnabled('TRACE', 'EVENT_BUS');
  }

  private log(message: string, subject: string, payload: Uint8Array): void {
    const details = { subject, frame: frameNameOf(payload), bytes: payload.length };
    this.logger.log('TRACE', 'EVENT_BUS', message, { details });
  }
}

/** Returns undefined for a message without the frame envelope, such as a heartbeat. */
function frameNameOf(payload: Uint8Array): string | undefined {
  return unlessMalformed(() => FRAME_NAMES.get(readFrameType(payload)));
}
