/**
 * Cluster events on the message bus. Each event name has its own subject, so a subscriber receives only the events it
 * needs.
 */
import {
  decodeEventNotice,
  encodeEventNotice,
  type AnyEventNotice,
  type EventNoticeName,
  type EventBus,
  type EventNotice,
} from '#libs/control/cluster';
import { DecodeError } from '#libs/foundation/kernel';
import type { Bus, Logger } from '#libs/foundation/ports';
import { subjectsOf, type Subjects } from '#libs/protocol/wire';

export class BusEventBus implements EventBus {
  readonly counters = {
    published: new Map<EventNoticeName, number>(),
    received: new Map<EventNoticeName, number>(),
    dropped: 0,
    unknown: 0,
    malformed: 0,
    failed: 0,
  };
  private readonly subjects: Subjects;

  constructor(
    private readonly bus: Bus,
    private readonly logger: Logger,
    cluster: string,
  ) {
    this.subjects = subjectsOf(cluster);
  }

  publish(notice: AnyEventNotice, encoded = encodeEventNotice(notice)): void {
    if (this.bus.publish(this.subjects.clusterEvent(notice.name), encoded)) {
      increment(this.counters.published, notice.name);
    } else {
      this.counters.dropped++;
    }
  }

  subscribe<Name extends EventNoticeName>(name: Name, handler: (notice: EventNotice<Name>) => void): () => void {
    return this.listen(this.subjects.clusterEvent(name), (notice) => {
      if (notice.name === name) handler(notice as unknown as EventNotice<Name>);
    });
  }

  subscribeAll(handler: (notice: AnyEventNotice) => void): () => void {
    return this.listen(this.subjects.clusterEvents, handler);
  }

  private listen(subject: string, handler: (notice: AnyEventNotice) => void): () => void {
    const subscription = this.bus.subscribe(subject, (message) => this.receive(message.payload, handler));
    return () => subscription.unsubscribe();
  }

  private receive(payload: Uint8Array, handler: (notice: AnyEventNotice) => void): void {
    const notice = this.decode(payload);
    if (notice === undefined) return;
    increment(this.counters.received, notice.name);
    try {
      handler(notice);
    } catch (error) {
      this.counters.failed++;
      this.logger.log('ERROR', 'EVENT_BUS', `a handler of ${notice.name} failed`, { error });
    }
  }

  private decode(payload: Uint8Array): AnyEventNotice | undefined {
    try {
      const notice = decodeEventNotice(payload);
      if (notice === undefined) this.counters.unknown++;
      return notice;
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.counters.malformed++;
      return undefined;
    }
  }
}

function increment(counts: Map<EventNoticeName, number>, name: EventNoticeName): void {
  counts.set(name, (counts.get(name) ?? 0) + 1);
}
