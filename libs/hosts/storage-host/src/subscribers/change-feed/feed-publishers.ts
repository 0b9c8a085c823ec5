/** Publishes the changes of this node's stores durably to JetStream. */
import { type ChangeId, FIRST_ID, idText } from '#libs/data/change-feed';
import type { RoutingTable, TableStore } from '#libs/control/cluster';
import type { BusSubscription, Clock, Logger, StreamLimits, Streams } from '#libs/foundation/ports';
import { ChangeStream } from './change-stream.js';
import type { ChangeSink } from './group-outlet.js';
import { linesByPartition, PartitionPublisher } from './partition-publisher.js';
import { PublishedPositions, type PublishedPositionsParts } from './published-positions.js';
import { StreamPublisher, type StreamPublisherParts } from './stream-publisher.js';

const REOPEN_MS = 5_000;
/** The minimum interval between two log lines about a failing stream. */
const FAULT_LOG_MS = 60_000;
/** The bytes of a message that are reserved for its headers. */
const HEADER_BYTES = 256;

export interface FeedPublishersParts
  extends Omit<PublishedPositionsParts, 'positionOf'>, Pick<StreamPublisherParts, 'read' | 'nextArrival'> {
  readonly streams: Streams;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly cluster: string;
  readonly limits: StreamLimits;
  /** Returns the highest id that a change up to now can have. */
  closed(): ChangeId;
}

export class FeedPublishers {
  private readonly api: ChangeStream;
  private readonly publishers = new Map<number, StreamPublisher>();
  private readonly positions: PublishedPositions;
  private stores: readonly TableStore[] = [];
  private state: 'closed' | 'opening' | 'open' | 'stopped' = 'closed';
  private faultLoggedAtMs = -Infinity;

  constructor(private readonly parts: FeedPublishersParts) {
    this.api = new ChangeStream(parts.streams, `HC_${parts.cluster}_changes`, {
      onMissing: () => {
        if (this.state === 'open') this.open();
      },
      onFault: (reason) => this.logFault(reason),
    });
    const positionOf = (storeId: number): ChangeId => this.publishers.get(storeId)?.position ?? FIRST_ID;
    this.positions = new PublishedPositions({ ...parts, positionOf });
  }

  /** Serves other nodes' requests for this node's published position. */
  subscribe(): BusSubscription {
    return this.positions.subscribe();
  }

  /**
   * Call this for each table, with its unreplicated stores that have a feed. `hasOthers` is true if a replicated store
   * has one.
   */
  follow(routing: RoutingTable, stores: readonly TableStore[], hasOthers: boolean): void {
    this.stores = stores;
    this.positions.follow(routing);
    for (const publisher of this.publishers.values()) publisher.forget();
    if (this.state === 'open') this.adjust();
    else if (this.state === 'closed' && (stores.length > 0 || hasOthers)) this.open();
  }

  /** Whether the stream has this node's changes of an unreplicated store up to this millisecond. */
  hasPublished(storeId: number, ms: number): boolean {
    return (this.publishers.get(storeId)?.position.ms ?? 0) > ms;
  }

  /** Returns a sink for a partition of a replicated store. A new primary continues after the stream's last change. */
  sinkOf({ name }: TableStore, partition: number): ChangeSink {
    const { subjects, closed } = this.parts;
    const publisher = new PartitionPublisher(
      this.api,
      subjects.changes(name, partition),
      closed(),
      this.maxMessageBytes,
    );
    return {
      begin: (done) => publisher.lastId(done),
      take: (changes, done) => {
        const lines = linesByPartition(changes, name, this.maxMessageBytes).get(partition) ?? [];
        publisher.publish(lines, done);
      },
      onLost: (first) => this.logLost(name, first),
    };
  }

  stop(): void {
    this.state = 'stopped';
    this.positions.stop();
    for (const publisher of this.publishers.values()) publisher.stop();
  }

  private open(): void {
    const { subjects, limits, timers } = this.parts;
    this.state = 'opening';
    this.api.open(subjects.allChanges, limits, (fault) => {
      if (this.state === 'stopped') return;
      if (fault === undefined) {
        this.state = 'open';
        return this.adjust();
      }
      this.logFault(fault);
      timers.after(REOPEN_MS, () => {
        if (this.state !== 'stopped') this.open();
      });
    });
  }

  private adjust(): void {
    const wanted = new Set(this.stores.map(({ id }) => id));
    for (const [id, publisher] of this.publishers) {
      if (wanted.has(id)) continue;
      publisher.stop();
      this.publishers.delete(id);
    }
    for (const store of this.stores) {
      if (this.publishers.has(store.id)) continue;
      const publisher = this.publisherOf(store);
      this.publishers.set(store.id, publisher);
      publisher.start();
    }
  }

  private publisherOf({ id, name }: TableStore): StreamPublisher {
    const { subjects, closed } = this.parts;
    return new StreamPublisher({
      ...this.parts,
      whenOthersHave: ({ nodeIds, until }, done) => this.whenPublished([...nodeIds], id, until, done),
      api: this.api,
      storeId: id,
      store: name,
      since: closed(),
      maxMessageBytes: this.maxMessageBytes,
      subjectOf: (partition) => subjects.changes(name, partition),
      onLost: (first) => this.logLost(name, first),
    });
  }

  private whenPublished([nodeId, ...others]: string[], storeId: number, until: ChangeId, done: () => void): void {
    if (nodeId === undefined) return done();
    this.positions.whenPublished(nodeId, storeId, until, () => this.whenPublished(others, storeId, until, done));
  }

  private get maxMessageBytes(): number {
    return this.parts.data.maxPayloadBytes - HEADER_BYTES;
  }

  private logFault(reason: string): void {
    const nowMs = this.parts.clock.monotonicMs();
    if (this.state === 'stopped' || nowMs - this.faultLoggedAtMs < FAULT_LOG_MS) return;
    this.faultLoggedAtMs = nowMs;
    this.warn(`changes wait for JetStream: ${reason}`);
  }

  private logLost(store: string, first: ChangeId): void {
    this.warn(`changes of store '${store}' before ${idText(first)} were gone before JetStream took them`);
  }

  private warn(message: string): void {
    const { logger, nodeId } = this.parts;
    logger.log('WARN', 'STORAGE_ENGINE', message, { nodeId });
  }
}
