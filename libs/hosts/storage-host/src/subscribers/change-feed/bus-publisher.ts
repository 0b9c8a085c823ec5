import { changeLine } from '#libs/commands';
import { type ChangeId, ChangeReader } from '#libs/data/change-feed';
import type { Bus } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import type { ChangeSink } from './group-outlet.js';

/** Publishes each change when it is committed, to the subscribers at that moment. */
export class BusPublisher {
  constructor(
    private readonly data: Bus,
    private readonly subjects: Subjects,
    private readonly storeName: (storeId: number) => string | undefined,
  ) {}

  /** Returns a sink for a partition of a replicated store. A new primary publishes only the changes from then on. */
  sink(closed: () => ChangeId): ChangeSink {
    return {
      begin: (done) => done(closed()),
      take: (changes, done) => {
        const reader = new ChangeReader();
        reader.open(changes);
        while (reader.advance()) this.publish(reader);
        done(true);
      },
      onLost: () => undefined,
    };
  }

  publish(change: ChangeReader): void {
    const { data } = this;
    const store = this.storeName(change.storeId);
    if (store === undefined) return;
    const line = changeLine(change, store, data.maxPayloadBytes);
    data.publish(this.subjects.changes(store, change.partition), line);
  }
}
