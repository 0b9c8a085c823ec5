import { changeLine } from '#libs/commands';
import type { TableStore } from '#libs/control/cluster';
import type { ChangeReader } from '#libs/data/change-feed';
import type { Bus } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import { BusSink, type BusSinkParts } from './bus-sink.js';
import type { ChangeSink } from './group-outlet.js';

/** Publishes each change when it is committed, to the subscribers at that moment. */
export class BusPublisher {
  constructor(
    private readonly data: Bus,
    private readonly subjects: Subjects,
    private readonly storeName: (storeId: number) => string | undefined,
  ) {}

  /** Returns a sink for a partition of a replicated store. */
  sink({ name }: TableStore, partition: number, parts: Pick<BusSinkParts, 'clock' | 'timers' | 'closed'>): ChangeSink {
    const { data } = this;
    const lineOf = (change: ChangeReader): Uint8Array => changeLine(change, name, data.maxPayloadBytes);
    return new BusSink({ ...parts, data, subject: this.subjects.changes(name, partition), lineOf });
  }

  publish(change: ChangeReader): void {
    const { data } = this;
    const store = this.storeName(change.storeId);
    if (store === undefined) return;
    const line = changeLine(change, store, data.maxPayloadBytes);
    data.publish(this.subjects.changes(store, change.partition), line);
  }
}
