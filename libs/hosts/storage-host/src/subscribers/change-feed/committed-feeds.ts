/** The feeds of stores with copies at this node: what it tells those who ask, and what it brings to the bus. */
import { type ChangeId, type ChangesAnswer, type ChangesAsked, FEED_LEVELS } from '#libs/data/change-feed';
import type { TableStore } from '#libs/control/cluster';
import type { Bus, Clock, Timers } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import { PeerRecords } from '../../replication/peer-records.js';
import type { NodeReplication } from '../../replication/node-replication.js';
import { CommittedChanges } from './committed-changes.js';
import { CommittedOutlets } from './committed-outlets.js';
import type { ChangeSink } from './group-outlet.js';
import { LedGroups } from './led-groups.js';
import { UnkeptTurns } from './unkept-turns.js';

export interface CommittedFeedsParts {
  readonly replication: NodeReplication;
  readonly partitionCount: number;
  readonly data: Bus;
  readonly subjects: Subjects;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The last id that a change until now may have. */
  closed(): ChangeId;
  /** Where a partition's changes of the store go to; undefined where they are not published. */
  readonly sinkOf: ((store: TableStore, partition: number) => ChangeSink) | undefined;
}

export class CommittedFeeds {
  private readonly unkept = new UnkeptTurns();
  private readonly changes: CommittedChanges;
  private readonly outlets: CommittedOutlets | undefined;
  /** By id. */
  private stores: ReadonlyMap<number, TableStore> = new Map();

  constructor(parts: CommittedFeedsParts) {
    const { unkept } = this;
    const { replication, partitionCount, data, subjects, clock, timers, closed, sinkOf } = parts;
    const { leadership, records } = replication;
    const peers = new PeerRecords({
      data,
      subjects,
      peersOf: (group) => leadership.othersOf(group),
      vectorOf: (group) => leadership.positions.vector(group),
    });
    const groups = new LedGroups({ leadership, records, peers, unkept, partitionCount });
    this.changes = new CommittedChanges({ groups, partitionCount, closed, nowMs: () => clock.monotonicMs() });
    if (sinkOf !== undefined) this.outlets = new CommittedOutlets({ groups, partitionCount, timers, sinkOf });
  }

  /** To be called with those stores of each table that have copies, or are to have some, and a feed. */
  follow(stores: readonly TableStore[]): void {
    this.stores = new Map(stores.map((store) => [store.id, store]));
    this.outlets?.follow(stores);
  }

  has(storeId: number): boolean {
    return this.stores.has(storeId);
  }

  /** Answers once, perhaps later. */
  read(asked: ChangesAsked, done: (answer: ChangesAnswer) => void): void {
    const store = this.stores.get(asked.storeId);
    if (store === undefined) throw new RangeError(`store ${asked.storeId} has no feed here`);
    this.changes.read({ ...asked, factor: store.replicas, level: FEED_LEVELS[store.changes] }, done);
  }

  /** A turn of this node is on its way to the log. */
  onLogged(ticket: number, wallMs: number, logical: number): void {
    if (this.stores.size > 0) this.unkept.add(ticket, wallMs, logical);
  }

  /** The log has all up to this ticket. */
  onKept(ticket: number): void {
    this.unkept.keep(ticket);
    if (this.stores.size > 0) this.outlets?.wake();
  }

  /** Something may have been committed in the group, or this node begins to lead it. */
  onCommitted(group: number): void {
    if (this.stores.size > 0) this.outlets?.wake(group);
  }

  /** To be called several times a second. */
  tick(): void {
    this.changes.tick();
  }

  stop(): void {
    this.outlets?.stop();
  }
}
