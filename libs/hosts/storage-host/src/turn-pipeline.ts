/**
 * The ordered stages through which the events of a turn leave a storage node.
 *
 * A turn is one synchronous unit of work: a frame of operations, a slice of expiry or eviction, a cluster table, a
 * timer. It changes the stores in memory and appends one event per change to a shared batch. At the end of the turn,
 * the batch passes through these stages:
 *
 * | stage     | state of the events                                      | who acts on that state                |
 * | --------- | -------------------------------------------------------- | ------------------------------------- |
 * | applied   | in this node's memory; a crash loses them                | observer, partition moves, replicas   |
 * | durable   | in this node's WAL, as far as the sync policy promises   | replies at ONE, single-replica feeds  |
 * | committed | durable on a quorum of the owners                        | notifications, replies at QUORUM      |
 *
 * No stage blocks. `durable` starts the write and `committed` registers what waits for the quorum; the WAL and the
 * replicas confirm later. Each method below states the order that it requires. A new consumer of events belongs in
 * the earliest stage whose guarantee is enough for it.
 *
 * This code runs once per frame and must not allocate.
 */
import type { EventBatch } from '#libs/data/events';
import type { LongWork } from '#libs/foundation/ports';
import type { WaiterHints } from './blocking/waiter-hints.js';
import type { MoveSource } from './migration/move-source.js';
import type { NodeStores } from './node/node-stores.js';
import type { Durability } from './persistence/durability.js';
import type { TurnClock } from './persistence/turn-clock.js';
import type { NodeReplication } from './replication/node-replication.js';
import type { StorageStatistics } from './stats/statistics.js';
import type { NodeChanges } from './subscribers/change-feed/node-changes.js';
import type { KeyTracking } from './tracking/key-tracking.js';
import type { MessageRelay } from './transactions/message-relay.js';
import type { WatchedKeys } from './transactions/watched-keys.js';

type TurnReplication = Pick<NodeReplication, 'ship' | 'turns' | 'endTurn'>;

export interface TurnPipelineParts {
  readonly events: EventBatch;
  readonly hybridClock: Pick<TurnClock, 'advance' | 'nowMs'>;
  readonly moveSource: Pick<MoveSource, 'follow'>;
  readonly changes: Pick<NodeChanges, 'onTurn'>;
  readonly durability: Pick<Durability, 'record' | 'whenDurable'>;
  readonly stores: Pick<NodeStores, 'keyspaceEvents' | 'leases'>;
  readonly statistics: Pick<StorageStatistics, 'events' | 'eventBytes'>;
  readonly work: Pick<LongWork, 'begin' | 'end'>;
  /** Observes each batch that is not empty. The batch is reused, so the observer must copy what it keeps. */
  onEvents(events: EventBatch): void;
}

export class TurnPipeline {
  private replication: TurnReplication | undefined;
  private waiters: Pick<WaiterHints, 'onTurn' | 'endTurn'> | undefined;
  private tracking: Pick<KeyTracking, 'endTurn'> | undefined;
  private relay: Pick<MessageRelay, 'endTurn'> | undefined;
  private readonly watches: Pick<WatchedKeys, 'endTurn'>[] = [];
  private isRunning = false;
  private isDue = false;

  constructor(private readonly parts: TurnPipelineParts) {}

  /** Adds replication to the stages. Without it, an event is committed as soon as it is durable. */
  attachReplication(replication: TurnReplication): void {
    this.replication = replication;
  }

  /** Adds the hints for blocked clients. They precede the stages, because checking a key can add its expiry to the batch. */
  attachWaiters(waiters: Pick<WaiterHints, 'onTurn' | 'endTurn'>): void {
    this.waiters = waiters;
  }

  /** Adds the invalidations for client-side caches. They wait for no stage, and read the batch just before its reset. */
  attachTracking(tracking: Pick<KeyTracking, 'endTurn'>): void {
    this.tracking = tracking;
  }

  /** Adds the Pub/Sub messages of transactions, which wait for the commit as keyspace notifications do. */
  attachRelay(relay: Pick<MessageRelay, 'endTurn'>): void {
    this.relay = relay;
  }

  /** Adds WATCH, UNDO or the ages of keys, which must see every change before the batch is reset. */
  attachWatches(watches: Pick<WatchedKeys, 'endTurn'>): void {
    this.watches.push(watches);
  }

  /**
   * Runs the stages, even for an empty batch: the replies to reads and the acknowledgements to primaries depend on them.
   *
   * A stage can cause another call, for example through a callback that resumes an operation. That call only schedules
   * another pass, because a nested pass would send and log the same batch twice.
   */
  endTurn(): void {
    this.isDue = true;
    if (this.isRunning) return;
    this.isRunning = true;
    this.parts.work.begin('records');
    try {
      while (this.isDue) {
        this.isDue = false;
        this.parts.stores.leases.flush();
        this.waiters?.onTurn(this.parts.events);
        this.applied();
        this.durable();
        this.committed();
        this.tracking?.endTurn();
        for (let i = 0; i < this.watches.length; i++) this.watches[i].endTurn();
        this.waiters?.endTurn();
        this.startNextTurn();
      }
    } finally {
      this.parts.work.end();
      this.isRunning = false;
    }
  }

  /**
   * Timestamps the batch and gives it to the consumers that need no durability.
   *
   * The clock must advance first. The replicas, the WAL and the change feed each read the timestamp from it, and all
   * must read the same one, so that a change has the same id on every owner and after a restart.
   *
   * The replicas receive the batch before the local WAL does, so that their writes overlap with the local one. This is
   * safe because the primary counts towards the quorum only after its own WAL confirms the write.
   */
  private applied(): void {
    const { events, hybridClock, moveSource } = this.parts;
    if (events.length > 0) {
      hybridClock.advance(hybridClock.nowMs());
      this.parts.onEvents(events);
    }
    moveSource.follow(events);
    this.replication?.ship(events);
  }

  /**
   * Appends the batch to the WAL, which holds the turn's replies until the write is durable and then informs the change
   * feed. On a node without a WAL, `onTurn` informs the feed at once instead.
   *
   * This stage must follow `ship`, which adds the batch to the replication backlog: the feed of a replicated store reads
   * its changes from there.
   */
  private durable(): void {
    const { events, changes, durability } = this.parts;
    changes.onTurn(events);
    durability.record(events);
  }

  /**
   * Queues the turn's keyspace notifications and Pub/Sub messages until the batch is committed.
   *
   * This stage must follow `record`, because `whenDurable` waits only for what the WAL has already received. It must
   * follow `ship`, which determines the sequence numbers that the quorum has to reach. Otherwise a client could be
   * notified of a change that a crash or a failover then undoes.
   */
  private committed(): void {
    const { stores, durability } = this.parts;
    const commits = this.replication?.turns ?? durability;
    stores.keyspaceEvents?.endTurn(commits);
    this.relay?.endTurn(commits);
  }

  /**
   * Empties the batch, which every stage above reads, and then lets replication advance.
   *
   * Replication must follow `record`, because it asks the WAL when this node may acknowledge the batch. It must follow
   * the reset, because it can append events (a resolved conflict, the start of an epoch) that have passed no stage yet.
   * Those events form the next turn.
   */
  private startNextTurn(): void {
    const { events, statistics } = this.parts;
    statistics.events += events.count;
    statistics.eventBytes += events.length;
    events.reset();
    this.replication?.endTurn();
    if (events.length > 0) this.isDue = true;
  }
}
