/**
 * Publishes the changes of one partition of a replicated store to the bus, unless nobody subscribes to them. Encoding a change
 * costs more than making it. NATS reports a request that no subscriber has received, so a change is sometimes sent as one.
 * That report holds for all earlier changes too, which are skipped. No subscriber misses a change made after it subscribed.
 */
import { type ChangeId, ChangeReader, compareIds, FIRST_ID } from '#libs/data/change-feed';
import type { Bus, Clock, Timers } from '#libs/foundation/ports';
import type { ChangeSink } from './group-outlet.js';

/** Subscribers do not reply, so a request without a report counts as received after this time. */
const REPORT_TIMEOUT_MS = 250;
/** The intervals between requests, with and without subscribers. */
const HEARD_INTERVAL_MS = 5_000;
const UNHEARD_INTERVAL_MS = 50;

export interface BusSinkParts {
  readonly data: Bus;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly subject: string;
  lineOf(change: ChangeReader): Uint8Array;
  /** Returns the highest id that a change up to now can have. */
  closed(): ChangeId;
}

export class BusSink implements ChangeSink {
  private readonly reader = new ChangeReader();
  /** False if the last request had no subscriber. Changes then wait for the outcome of the next. */
  private isHeard = true;
  private askAtMs = -Infinity;
  /** The changes up to this id were made when the subject had no subscriber. */
  private unheardUpTo = FIRST_ID;

  constructor(private readonly parts: BusSinkParts) {}

  /** A new primary publishes only the changes from then on. */
  begin(done: (after: ChangeId) => void): void {
    done(this.parts.closed());
  }

  take(changes: Uint8Array, done: (isTaken: boolean) => void): void {
    this.reader.open(changes);
    this.continue(done);
  }

  onLost(): void {}

  private continue(done: (isTaken: boolean) => void): void {
    const { data, clock, timers, subject, lineOf } = this.parts;
    const { reader } = this;
    const nowMs = clock.monotonicMs();
    while (reader.advance()) {
      if (compareIds(reader, this.unheardUpTo) <= 0) continue;
      if (!this.isHeard) {
        const ask = (): void => this.ask(() => this.continue(done));
        return nowMs >= this.askAtMs ? ask() : void timers.after(this.askAtMs - nowMs, ask);
      }
      if (nowMs >= this.askAtMs) this.ask(() => undefined);
      else data.publish(subject, lineOf(reader));
    }
    done(true);
  }

  /** Sends the reader's change as a request. */
  private ask(onOutcome: () => void): void {
    const { data, clock, subject, lineOf, closed } = this.parts;
    const upTo = closed();
    this.askAtMs = clock.monotonicMs() + HEARD_INTERVAL_MS;
    data.request(subject, lineOf(this.reader), REPORT_TIMEOUT_MS, (outcome) => {
      this.isHeard = outcome.ok || outcome.reason !== 'no-responders';
      if (!this.isHeard) {
        this.unheardUpTo = upTo;
        this.askAtMs = clock.monotonicMs() + UNHEARD_INTERVAL_MS;
      }
      onOutcome();
    });
  }
}
