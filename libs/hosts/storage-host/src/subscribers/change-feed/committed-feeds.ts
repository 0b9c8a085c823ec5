/** This node's feeds of replicated stores: it serves readers' requests and publishes to the bus. */
import { type ChangeId, type ChangesAnswer, lastIdIn } from '#libs/data/change-feed';
import type { FactorRaise, TableStore } from '#libs/control/cluster';
import { groupOf, partitionOf } from '#libs/durability/replication';
import type { Bus, Clock, Timers } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import { PeerRecords } from '../../replication/peer-records.js';
import type { NodeReplication } from '../../replication/node-replication.js';
import { type CommittedAsked, CommittedChanges } from './committed-changes.js';
import { CommittedOutlets } from './committed-outlets.js';
import { FormerGroups } from './former-groups.js';
import type { ChangeSink } from './group-outlet.js';
import { LedGroups } from './led-groups.js';
import { addPartition, noPartitions } from './partition-bits.js';
import { PendingTurns } from './pending-turns.js';

export interface CommittedFeedsParts {
  readonly replication: NodeReplication;
  readonly partitionCount: number;
  readonly data: Bus;
  readonly subjects: Subjects;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Returns the highest id that a change up to now can have. */
  closed(): ChangeId;
  /** Returns the sink for a store's changes in a partition. Undefined if changes are not published. */
  readonly sinkOf: ((store: TableStore, partition: number) => ChangeSink) | undefined;
  /** Returns a store's changes without its erased values. */
  shown(storeId: number, changes: Uint8Array): Uint8Array;
}

type LevelAsked = Omit<CommittedAsked, 'factor'>;

export class CommittedFeeds {
  private readonly pendingTurns = new PendingTurns();
  private readonly groups: LedGroups;
  private readonly changes: CommittedChanges;
  /** The readers of changes from before a raise, by store id, present factor and former factor. */
  private readonly former = new Map<string, CommittedChanges>();
  private readonly outlets: CommittedOutlets | undefined;
  /** By id. */
  private stores: ReadonlyMap<number, TableStore> = new Map();
  private isFollowed = false;

  constructor(private readonly parts: CommittedFeedsParts) {
    const { pendingTurns } = this;
    const { replication, partitionCount, data, subjects, clock, timers, closed, sinkOf, shown } = parts;
    const { leadership, records } = replication;
    const peers = new PeerRecords({
      data,
      subjects,
      peersOf: (group) => leadership.othersOf(group),
      vectorOf: (group) => leadership.positions.vector(group),
    });
    const groups = new LedGroups({ leadership, records, peers, pendingTurns, partitionCount });
    this.groups = groups;
    this.changes = new CommittedChanges({ groups, partitionCount, closed, nowMs: () => clock.monotonicMs() });
    if (sinkOf !== undefined) this.outlets = new CommittedOutlets({ groups, partitionCount, timers, sinkOf, shown });
  }

  /** Call this for each table, with its stores that have a feed and a replication factor above one. */
  follow(stores: readonly TableStore[]): void {
    this.stores = new Map(stores.map((store) => [store.id, store]));
    this.outlets?.follow(stores);
    for (const name of this.former.keys()) if (!this.stores.has(Number.parseInt(name))) this.former.delete(name);
  }

  /** Sets whether a replicated store's replay feed is being read. Returns false if such a read has to wait. */
  setFollowed(isFollowed: boolean): boolean {
    this.isFollowed = isFollowed;
    return this.parts.replication.keepBacklog(isFollowed);
  }

  has(storeId: number): boolean {
    return this.stores.has(storeId);
  }

  /** Returns a bit for each partition of the store that this node certainly leads, or undefined if there is none. */
  ledPartitions(store: TableStore): Uint8Array | undefined {
    const led = this.groups.of(store.replicas).filter((group) => this.groups.isCertain(group));
    if (led.length === 0) return undefined;
    const partitions = noPartitions(this.parts.partitionCount);
    for (const group of led) addPartition(partitions, partitionOf(group));
    return partitions;
  }

  /** Calls back exactly once, possibly later. */
  read(store: TableStore, asked: LevelAsked, done: (answer: ChangesAnswer) => void): void {
    this.changes.read({ ...asked, factor: store.replicas }, done);
  }

  /** As {@link read}, for the changes that a store had with a former factor above one. */
  readBefore(store: TableStore, raise: FactorRaise, asked: LevelAsked, done: (answer: ChangesAnswer) => void): void {
    const name = [store.id, store.replicas, raise.from].join(' ');
    const changes = this.former.get(name) ?? this.openFormer(store.replicas, raise);
    this.former.set(name, changes);
    changes.read({ ...asked, factor: raise.from }, done);
  }

  /** Whether every committed change of the store has been published. */
  hasPublished(storeId: number): boolean {
    return this.outlets?.isIdle(storeId) ?? true;
  }

  /** Called when a turn of this node has been appended to the log. */
  onLogged(ticket: number, wallMs: number, logical: number): void {
    if (this.stores.size > 0 || this.isFollowed) this.pendingTurns.add(ticket, wallMs, logical);
  }

  /** Called when the log is durable up to this ticket. */
  onKept(ticket: number): void {
    this.pendingTurns.keep(ticket);
    if (this.stores.size > 0) this.outlets?.wake();
  }

  /** Called when the group's commit position may have advanced, or this node starts to lead it. */
  onCommitted(group: number): void {
    if (this.stores.size > 0) this.outlets?.wake(group);
  }

  /** Call this several times a second. */
  tick(): void {
    this.changes.tick();
    for (const changes of this.former.values()) changes.tick();
  }

  stop(): void {
    this.outlets?.stop();
  }

  private openFormer(factor: number, raise: FactorRaise): CommittedChanges {
    const { replication, partitionCount, data, subjects, clock } = this.parts;
    const { leadership, records } = replication;
    const peersOf = (group: number): Iterable<string> => leadership.othersOf(groupOf(partitionOf(group), factor));
    const peers = new PeerRecords({ data, subjects, peersOf, vectorOf: () => [] });
    const groups = new FormerGroups({ leadership, records, peers, raise, led: () => this.groups.of(factor) });
    const closed = (): ChangeId => lastIdIn(raise.atMs);
    return new CommittedChanges({ groups, partitionCount, closed, nowMs: () => clock.monotonicMs() });
  }
}
