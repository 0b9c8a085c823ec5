/**
 * A storage node's part of the change feed. It follows the node's log, keeps the latest changes of stores with a feed
 * in memory, and serves gateways' requests for changes. Nothing waits for it: changes that readers do not fetch in time
 * are read from the log.
 */
import {
  ANSWER_BYTES,
  ChangeExtractor,
  type ChangeId,
  type ChangeReader,
  type ChangesAnswer,
  type ChangesAsked,
  ChangeTail,
  compareIds,
  decodeChangesAsked,
  earlierId,
  encodeChangesAnswer,
  FEED_LEVELS,
  feedStartOf,
  FIRST_ID,
  firstMsAfter,
  hideValuesUpTo,
  lastIdIn,
  laterId,
  latestId,
  TAIL_BYTES,
  withoutErased,
} from '#libs/data/change-feed';
import { feedSwitchMsOf, raiseSince, type RoutingTable, type TableStore } from '#libs/control/cluster';
import { EventLogError } from '#libs/durability/event-log';
import type { EventBatch } from '#libs/data/events';
import { ByteWriter, DecodeError, NO_BYTES } from '#libs/foundation/kernel';
import type { BusMessage, TimerHandle } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import type { NodeState } from '../../context/node-state.js';
import type { StorageOptions } from '../../context/options.js';
import type { LogFollower, NodeLog } from '../../persistence/node-log.js';
import type { NodePersistence } from '../../persistence/node-persistence.js';
import type { TurnClock } from '../../persistence/turn-clock.js';
import type { NodeReplication } from '../../replication/node-replication.js';
import type { StoragePorts } from '../../context/storage-ports.js';
import type { StoreShards } from '../../stores/store-shards.js';
import { BusPublisher } from './bus-publisher.js';
import { LoggedChanges } from './logged-changes.js';
import { CommittedFeeds } from './committed-feeds.js';
import { DecidedPartitions } from './decided-partitions.js';
import { FeedPublishers } from './feed-publishers.js';
import { type Arrival, ForeignSpans } from '../../persistence/foreign-spans.js';
import { FollowedStores } from './followed-stores.js';
import type { ChangeSink } from './group-outlet.js';

export interface NodeChangesParts {
  readonly ports: StoragePorts;
  readonly subjects: Subjects;
  readonly options: StorageOptions;
  /** Assigns the times of turns. */
  readonly hybridClock: TurnClock;
  /** Undefined if the node has no log. Changes are then only in memory. */
  readonly persistence: NodePersistence | undefined;
  readonly stores: ReadonlyMap<number, StoreShards>;
  readonly state: Pick<NodeState, 'incarnation' | 'isFrozen'>;
}

/** A store's change feed, or its replay feed. */
interface Feed {
  readonly store: TableStore;
  readonly level: number;
  /** Whether the store's present changes are read from its replication groups. */
  readonly isCommitted: boolean;
  readonly tail: ChangeTail | undefined;
}

export class NodeChanges implements LogFollower {
  /** The feed levels of unreplicated stores, by id. Replicated stores use `committed`. */
  private readonly levels = new Uint8Array(0x1_0000);
  /** The stores with a feed, by id. */
  private stores: ReadonlyMap<number, TableStore> = new Map();
  private hasFeeds = false;
  private replication: NodeReplication | undefined;
  private committed: CommittedFeeds | undefined;
  private partitionCount = 0;
  private extractor: ChangeExtractor | undefined;
  private tail: ChangeTail | undefined;
  private logged: LoggedChanges | undefined;
  private readonly decided: DecidedPartitions;
  private readonly followed: FollowedStores;
  private readonly ownSpans = new ForeignSpans();
  private readonly batch = new ByteWriter();
  /** Numbers the turns in place of log tickets if the node has no log. */
  private ownToken = 0;
  /** Some changes before this id never reached the log. */
  private wholeFrom = FIRST_ID;
  private readonly log: NodeLog | undefined;
  private readonly publisher: BusPublisher | undefined;
  private readonly onChange: ((change: ChangeReader) => void) | undefined;
  private readonly publishers: FeedPublishers | undefined;

  constructor(private readonly parts: NodeChangesParts) {
    const { ports, subjects, options } = parts;
    const { publish, stream: limits } = options.changes;
    const { streams } = ports;
    if (limits !== undefined && streams !== undefined) {
      const read = this.read.bind(this);
      const nextArrival = (last: Arrival): Arrival | undefined => this.spans.nextArrival(last);
      const closed = (): ChangeId => this.now();
      this.publishers = new FeedPublishers({
        ...ports,
        ...options,
        streams,
        subjects,
        limits,
        read,
        closed,
        nextArrival,
      });
    } else if (publish) {
      const publisher = new BusPublisher(ports.data, subjects, (storeId) => this.stores.get(storeId)?.name);
      this.publisher = publisher;
      this.onChange = (change) => publisher.publish(change);
    }
    this.decided = new DecidedPartitions(options.nodeId, parts.state.incarnation, () => this.spans);
    this.followed = new FollowedStores(parts.stores, (partition) => !this.decided.has(partition));
    this.log = parts.persistence?.log;
    if (this.log !== undefined) this.log.follower = this;
  }

  /** Enables the feeds of replicated stores, from the next call of {@link onTable}. */
  attachReplication(replication: NodeReplication): void {
    this.replication = replication;
  }

  /** Serves gateways until the returned handle is cancelled. */
  start(): TimerHandle {
    const { ports, subjects, options } = this.parts;
    const subscriptions = [
      ports.data.subscribe(subjects.changesOf(options.nodeId), (message) => this.onAsked(message)),
      this.publishers?.subscribe(),
    ];
    const cancel = (): void => {
      for (const subscription of subscriptions) subscription?.unsubscribe();
      this.stop();
    };
    return { cancel };
  }

  /** Call this several times a second. */
  tick(nowMs: number): void {
    this.logged?.tick(nowMs);
    this.committed?.tick();
    this.followed.tick(nowMs);
    this.committed?.setFollowed(this.followed.hasReplicated);
  }

  /** Handles the end of a turn if the node has no log. */
  onTurn(events: EventBatch): void {
    if (this.log !== undefined || events.length === 0) return;
    const { wallMs, logical } = this.parts.hybridClock;
    this.onLogged(events, wallMs, logical, ++this.ownToken);
    this.onKept(this.ownToken);
  }

  onLogged(events: EventBatch, wallMs: number, logical: number, ticket: number): void {
    this.committed?.onLogged(ticket, wallMs, logical);
    this.followed.onLogged(events, wallMs, logical, ticket);
    if (!this.hasFeeds || this.extractor === undefined) return;
    const { batch } = this;
    batch.reset();
    const count = this.extractor.extract(events.writer.buffer, 0, events.length, wallMs, logical, batch);
    if (count > 0) this.tail?.add(batch.toBytes(), wallMs, logical, ticket);
  }

  onKept(ticket: number): void {
    this.committed?.onKept(ticket);
    this.followed.onKept(ticket);
    if (this.hasFeeds) this.tail?.commit(ticket, this.onChange);
  }

  onLost(ticket: number): void {
    this.tail?.drop(ticket);
    this.followed.onLost(ticket);
    this.wholeFrom = this.now();
  }

  /** Called when a group's commit position may have advanced, or this node starts to lead it. */
  onCommitted(group: number): void {
    this.committed?.onCommitted(group);
  }

  /** Call this with each table, once it has taken effect. */
  onTable(routing: RoutingTable): void {
    this.decided.onTable(routing, this.now(), this.parts.hybridClock.wallMs === 0);
    this.followStores(routing);
  }

  /** The periods in which other nodes owned this node's partitions. */
  private get spans(): ForeignSpans {
    return this.parts.persistence?.foreign.spans ?? this.ownSpans;
  }

  private stop(): void {
    this.publishers?.stop();
    this.committed?.stop();
    this.logged?.close();
    this.logged = undefined;
    this.hasFeeds = false;
  }

  /** Handles a gateway's request. A gateway that gets no answer asks again. */
  private onAsked({ payload, replyTo }: BusMessage): void {
    if (replyTo === undefined) return;
    let asked: ChangesAsked;
    try {
      asked = decodeChangesAsked(payload);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return this.warn('a malformed question for changes was dropped', error);
    }
    this.read(asked, (answer) => {
      this.parts.ports.data.publish(replyTo, encodeChangesAnswer(answer));
    });
  }

  /**
   * Reads one store's changes in order, with the id up to which the answer is complete. Calls back exactly once,
   * possibly later.
   */
  read(asked: ChangesAsked, done: (answer: ChangesAnswer) => void): void {
    const { committed } = this;
    const { storeId, after, maxBytes, isReplay = false } = asked;
    const feed = isReplay ? this.replayFeedOf(storeId) : this.feedOf(storeId);
    // The requester only wants the current position.
    if (maxBytes === 0 && isReplay) {
      const led = feed?.isCommitted === true ? committed?.ledPartitions(feed.store) : undefined;
      return done({ ...this.nothing(after), earlier: [], upTo: this.now(), partitions: led ?? NO_BYTES });
    }
    if (maxBytes === 0) {
      const upTo = this.tail === undefined ? this.now() : this.tail.closed(this.parts.hybridClock.nowMs());
      return done({ ...this.nothing(after), earlier: [], upTo });
    }
    if (feed === undefined || this.parts.state.isFrozen) return done(this.nothing(after));
    const shown = (answer: ChangesAnswer): ChangesAnswer => ({
      ...answer,
      changes: this.withoutErased(storeId, answer.changes, isReplay),
    });
    if (isReplay) return this.readChanges(feed, asked, (answer) => done(shown(answer)));
    const start = feedStartOf(feed.store);
    this.readChanges(feed, asked, (answer) => {
      if (compareIds(after, start) < 0) return done({ ...this.nothing(after), first: laterId(start, answer.first) });
      const visible = shown(answer);
      hideValuesUpTo(visible.changes, feed.store.valuesAfterMs ?? 0);
      done(visible);
    });
  }

  /** Uses the present markers, because a read may have begun before the latest. */
  private withoutErased(storeId: number, changes: Uint8Array, isReplay = false): Uint8Array {
    const store = this.parts.stores.get(storeId)?.definition;
    return store === undefined ? changes : withoutErased(changes, store, isReplay);
  }

  private readChanges(feed: Feed, asked: ChangesAsked, done: (answer: ChangesAnswer) => void): void {
    const { committed } = this;
    const { after, maxBytes } = asked;
    const { store, level } = feed;
    const bounded = { ...asked, level, maxBytes: Math.min(maxBytes, ANSWER_BYTES) };
    const raise = raiseSince(store, firstMsAfter(after));
    if (committed === undefined || !feed.isCommitted)
      return this.readOwn(feed, raise?.from ?? store.replicas, bounded, done);
    if (raise === undefined) return committed.read(store, bounded, done);
    // Changes from before a raise are read as they were then. The reader's next request continues after the raise.
    const end = (answer: ChangesAnswer): void => done(endingAt(lastIdIn(raise.atMs), answer));
    if (raise.from === 1) this.readOwn(feed, 1, bounded, end);
    else committed.readBefore(store, raise, bounded, end);
  }

  /** Whether JetStream has this node's changes up to this millisecond, of the unreplicated stores that are being raised. */
  hasPublished(ms: number): boolean {
    const own = this.raising.filter(({ id }) => this.levels[id] !== FEED_LEVELS.off);
    return own.every(({ id }) => this.publishers?.hasPublished(id, ms) ?? true);
  }

  /** Whether the committed changes of the replicated stores that are being raised have all been published. */
  get hasIdleOutlets(): boolean {
    return this.raising.every(({ id }) => this.committed?.hasPublished(id) ?? true);
  }

  private get raising(): readonly TableStore[] {
    return [...this.stores.values()].filter(({ raisingTo }) => raisingTo !== undefined);
  }

  private feedOf(storeId: number): Feed | undefined {
    const store = this.stores.get(storeId);
    const isCommitted = this.committed?.has(storeId) === true;
    return store && { store, level: FEED_LEVELS[store.changes], isCommitted, tail: this.tail };
  }

  /** Returns undefined if the requester must ask again. */
  private replayFeedOf(storeId: number): Feed | undefined {
    if (this.partitionCount === 0) return undefined;
    const followed = this.followed.renew(storeId, this.now(), this.parts.ports.clock.monotonicMs());
    const isReady = this.committed?.setFollowed(this.followed.hasReplicated) ?? true;
    if (followed === undefined || !isReady) return undefined;
    const store = followed.shards.definition;
    return { store, level: FEED_LEVELS.replay, isCommitted: store.replicas > 1, tail: followed.tail };
  }

  private nothing(after: ChangeId): ChangesAnswer {
    const earlier = this.spans.earlierOwners(after);
    return { upTo: after, first: FIRST_ID, earlier, partitions: this.decided.bits, changes: NO_BYTES };
  }

  /** Reads the changes that this node made in a store while it had this factor and no committed feed. */
  private readOwn(feed: Feed, factor: number, asked: ChangesAsked, done: (answer: ChangesAnswer) => void): void {
    const { storeId, after, maxBytes: bytes } = asked;
    const nothing = this.nothing(after);
    const { store, level, tail } = feed;
    const nowMs = this.parts.hybridClock.nowMs();
    if (tail === undefined) return done(nothing);
    if (compareIds(after, tail.floor) >= 0) {
      const into = new ByteWriter();
      const upTo = tail.read(after, storeId, bytes, into) ?? laterId(after, tail.closed(nowMs));
      return done({ ...nothing, upTo, first: this.wholeFrom, changes: into.written() });
    }
    const logged = this.openLogged();
    if (logged === undefined) return done({ ...nothing, first: laterId(tail.floor, this.wholeFrom) });
    const raise = raiseSince(store, firstMsAfter(after));
    const limit = raise === undefined ? tail.floor : earlierId(tail.floor, lastIdIn(raise.atMs));
    const range = { storeId, factor, level, after, limit, maxBytes: bytes };
    logged.read(range, this.parts.ports.clock.monotonicMs(), (answer) => {
      if (answer instanceof EventLogError) this.warn('changes could not be read from the log', answer);
      if (answer === undefined || answer instanceof EventLogError) return done(nothing);
      done({ ...nothing, ...answer, first: laterId(answer.first, this.wholeFrom) });
    });
  }

  private openLogged(): LoggedChanges | undefined {
    const log = this.log?.events;
    if (log === undefined) return undefined;
    this.logged ??= new LoggedChanges(log, this.partitionCount, (...at) => this.spans.isForeign(...at));
    return this.logged;
  }

  private followStores(routing: RoutingTable): void {
    const { table, partitionCount } = routing;
    if (this.partitionCount !== partitionCount) this.extractor = undefined;
    this.partitionCount = partitionCount;
    this.committed ??= this.makeCommitted(partitionCount);
    const followed = table.stores.filter(({ changes }) => changes !== 'off');
    const copied = followed.filter(({ replicas }) => this.committed !== undefined && replicas > 1);
    const own = followed.filter((store) => !copied.includes(store));
    for (const store of followed) this.passStartOf(store);
    this.stores = new Map(followed.map((store) => [store.id, store]));
    this.committed?.follow(copied);
    this.publishers?.follow(routing, own, copied.length > 0);
    this.levels.fill(FEED_LEVELS.off);
    for (const { id, changes } of own) this.levels[id] = FEED_LEVELS[changes];
    this.hasFeeds = own.length > 0;
    // The tail keeps the last changes of a store that was unreplicated.
    if (!this.hasFeeds && !followed.some(({ raises }) => raises?.[0].from === 1)) {
      this.tail = undefined;
      return;
    }
    this.extractor ??= new ChangeExtractor(partitionCount, this.levels, (partition) => !this.decided.has(partition));
    this.tail ??= new ChangeTail(TAIL_BYTES, this.now());
  }

  /** Dates this node's next changes after the start of the feed, which a coordinator's clock has given. */
  private passStartOf(store: TableStore): void {
    const { hybridClock, options } = this.parts;
    const startMs = feedSwitchMsOf(store);
    const aheadMs = startMs - hybridClock.nowMs();
    if (aheadMs > options.maxClockSkewMs)
      this.warn(`the change feed of store '${store.name}' begins only in ${aheadMs} ms, because clocks differ`);
    else if (aheadMs >= 0) hybridClock.witness(startMs + 1, 0);
  }

  private makeCommitted(partitionCount: number): CommittedFeeds | undefined {
    const { parts, replication, publisher, publishers } = this;
    const { data, clock, timers } = parts.ports;
    const { subjects } = parts;
    if (replication === undefined) return undefined;
    const closed = (): ChangeId => this.now();
    const toBus =
      publisher &&
      ((store: TableStore, partition: number): ChangeSink =>
        publisher.sink(store, partition, { clock, timers, closed }));
    const sinkOf = publishers?.sinkOf.bind(publishers) ?? toBus;
    const shown = this.withoutErased.bind(this);
    return new CommittedFeeds({ replication, partitionCount, data, subjects, clock, timers, closed, sinkOf, shown });
  }

  /** Returns the highest id that a change up to now can have. */
  private now(): ChangeId {
    const { hybridClock } = this.parts;
    const { wallMs, logical } = hybridClock;
    return latestId(wallMs, logical, hybridClock.nowMs());
  }

  private warn(message: string, error?: Error): void {
    const { ports, options } = this.parts;
    ports.logger.log('WARN', 'STORAGE_ENGINE', message, { nodeId: options.nodeId, ...(error && { error }) });
  }
}

/** Limits what an answer says to the ids up to `end`. Its changes must not be later. */
function endingAt(end: ChangeId, answer: ChangesAnswer): ChangesAnswer {
  const earlier = answer.earlier.map((owner) => ({ ...owner, until: earlierId(owner.until, end) }));
  return { ...answer, upTo: earlierId(answer.upTo, end), first: earlierId(answer.first, end), earlier };
}
