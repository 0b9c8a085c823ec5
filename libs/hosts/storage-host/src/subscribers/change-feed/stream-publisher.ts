/**
 * Publishes this node's changes of one store to JetStream. It reads them like any other feed reader, so it catches up
 * from the log after an outage and never delays writes.
 */
import {
  ANSWER_BYTES,
  type ChangeId,
  type ChangesAnswer,
  type ChangesAsked,
  compareIds,
  FIRST_ID,
  laterId,
} from '#libs/data/change-feed';
import type { Timers } from '#libs/foundation/ports';
import { type Arrival, NO_ARRIVAL } from '../../persistence/foreign-spans.js';
import type { ChangeStream } from './change-stream.js';
import { linesByPartition, PartitionPublisher } from './partition-publisher.js';

const IDLE_MS = 10;
const RETRY_MS = 500;

export interface StreamPublisherParts {
  readonly api: ChangeStream;
  readonly timers: Timers;
  readonly storeId: number;
  readonly store: string;
  /** No other node has published changes after this id. */
  readonly since: ChangeId;
  readonly maxMessageBytes: number;
  subjectOf(partition: number): string;
  read(asked: ChangesAsked, done: (answer: ChangesAnswer) => void): void;
  /** Returns the first arrival of partitions from other nodes after `last`. */
  nextArrival(last: Arrival): Arrival | undefined;
  /** Calls back once the earlier owners have published their changes up to the arrival. */
  whenOthersHave(arrival: Arrival, done: () => void): void;
  /** Changes were removed from the log before they could be published. */
  onLost(first: ChangeId): void;
}

export class StreamPublisher {
  private readonly partitions = new Map<number, PartitionPublisher>();
  /** All changes up to this id are in the stream. */
  position: ChangeId = FIRST_ID;
  /** The last arrival whose earlier owners have finished publishing. */
  private awaited = NO_ARRIVAL;
  private isStopped = false;

  constructor(private readonly parts: StreamPublisherParts) {}

  /** Publishes all changes, skipping those that the stream already has. */
  start(): void {
    this.resume();
  }

  stop(): void {
    this.isStopped = true;
  }

  /** Call this when partitions may have changed owners. */
  forget(): void {
    for (const partition of this.partitions.values()) partition.forget();
  }

  private resume(): void {
    if (this.isStopped) return;
    const { storeId, read, timers, onLost, nextArrival, whenOthersHave } = this.parts;
    read({ storeId, after: this.position, maxBytes: ANSWER_BYTES }, ({ first, upTo, changes }) => {
      if (compareIds(first, this.position) > 0 && compareIds(this.position, FIRST_ID) > 0) onLost(first);
      const isIdle = changes.length === 0;
      // On a node without a log, the changes from before this process are gone.
      const end = isIdle ? laterId(upTo, first) : upTo;
      const arrival = nextArrival(this.awaited);
      if (arrival !== undefined && compareIds(arrival.until, end) <= 0)
        this.publish(changes, arrival.until, () => whenOthersHave(arrival, () => this.resumeAfter(arrival)));
      else this.publish(changes, end, () => (isIdle ? void timers.after(IDLE_MS, () => this.resume()) : this.resume()));
    });
  }

  private resumeAfter({ until, nodeIds }: Arrival): void {
    const earlier = compareIds(until, this.awaited.until) === 0 ? this.awaited.nodeIds : [];
    this.awaited = { until, nodeIds: new Set([...earlier, ...nodeIds]) };
    this.resume();
  }

  /** Publishes those of the changes that are not later than `end`. */
  private publish(changes: Uint8Array, end: ChangeId, done: () => void): void {
    const { store, maxMessageBytes, timers } = this.parts;
    const byPartition = linesByPartition(changes, store, maxMessageBytes);
    let left = byPartition.size;
    let isDone = true;
    const finish = (): void => {
      if (!isDone) return void timers.after(RETRY_MS, () => this.resume());
      this.position = laterId(this.position, end);
      done();
    };
    if (left === 0) return finish();
    for (const [partition, lines] of byPartition) {
      const due = lines.filter(({ id }) => compareIds(id, end) <= 0);
      this.publisherOf(partition).publish(due, (isPublished) => {
        isDone &&= isPublished;
        if (--left === 0) finish();
      });
    }
  }

  private publisherOf(partition: number): PartitionPublisher {
    const known = this.partitions.get(partition);
    if (known !== undefined) return known;
    const { api, subjectOf, since, maxMessageBytes } = this.parts;
    const made = new PartitionPublisher(api, subjectOf(partition), since, maxMessageBytes);
    this.partitions.set(partition, made);
    return made;
  }
}
