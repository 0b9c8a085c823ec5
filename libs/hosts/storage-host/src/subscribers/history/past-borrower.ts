/**
 * Fetches what a store's entries were before this node had a copy of them, from owners that had one then. Records have the same times in the
 * logs of all owners, so their history up to the last record here and what this node's own log tells from there on are one.
 *
 * The shard's history is only beginning meanwhile. Where nobody has an earlier one, it begins with what is in memory.
 */
import { isUsed, type RoutingTable } from '#libs/control/cluster';
import { BOUNDS, ByteReader, concatBytes, DecodeError } from '#libs/foundation/kernel';
import type { Position } from '#libs/durability/ownership';
import type { Bus, Clock, RequestOutcome, Rng, Timers } from '#libs/foundation/ports';
import { groupOf } from '#libs/durability/replication';
import type { Subjects } from '#libs/protocol/wire';
import type { NodeState } from '../../context/node-state.js';
import type { NodeStores } from '../../node/node-stores.js';
import { fellowsOf } from '../../replication/group-roles.js';
import { type HistoryBook, HistoryWrites, type ShardHistory, type StoreHistory } from './history-book.js';
import type { HistoryDisk } from './history-disk.js';
import { readChanges } from './inherited-pasts.js';
import type { LogRecorder } from './log-recorder.js';
import { readPieceHead } from './past-copy.js';
import { decodePast, encodePastAsked } from './past-messages.js';

/** Shards whose histories arrive at once. */
const MAX_LOANS = 4;
/** Where an owner may have it, and cannot tell or is away, all are asked again so many times, and after so long. */
const MAX_TRIES = 30;
const RETRY_MS = 1_000;
const PAGE_MS = 5_000;
/** Between two pages this node rests so many times as long as the last one took, and no longer than that: operations go first. */
const REST_SHARE = 2;
const MAX_REST_MS = 50;

/** What came of a question: the owner has nothing, or cannot tell now, or its answer was taken. */
type Reaction = 'none' | 'later' | 'taken';

interface Loan {
  readonly id: number;
  readonly store: StoreHistory;
  readonly partition: number;
  readonly upTo: Position;
  /** Of the shard when this began: what ends meanwhile is of no use. */
  readonly endings: number;
  /** The first one is asked, and the others where it cannot help. */
  readonly fellows: readonly string[];
  /** Whether one of those before may have it, and could not tell. */
  readonly isUnsure: boolean;
  page: number;
  askedAtMs: number;
  /** Of the piece that is arriving. */
  parts: Uint8Array[];
}

export interface PastBorrowerParts {
  readonly data: Bus;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly rng: Rng;
  readonly subjects: Subjects;
  readonly options: { readonly nodeId: string };
  readonly disk: HistoryDisk;
  readonly book: HistoryBook;
  readonly recorder: LogRecorder;
  readonly stores: NodeStores;
  readonly state: NodeState;
  /** Whether the partition's history may have come with it. */
  isInherited(partition: number): boolean;
  /** Runs what reads what others have sent. */
  guard(action: () => void): void;
}

export class PastBorrower {
  private readonly loans = new Set<Loan>();
  private readonly tries = new WeakMap<ShardHistory, { readonly count: number; readonly notBeforeMs: number }>();

  constructor(private readonly parts: PastBorrowerParts) {}

  /** To be called several times a second. */
  step(routing: RoutingTable): void {
    for (const loan of this.loans) if (!this.isCurrent(loan)) this.loans.delete(loan);
    for (const store of this.parts.book.stores.values()) {
      for (let partition = 0; partition < store.shards.length; partition++) {
        if (this.loans.size >= MAX_LOANS) return;
        if (this.isDue(store, partition)) this.begin(store, partition, routing);
      }
    }
  }

  /** Whether others know more, or may, of what this node has copies of in the partition. */
  isWanted(partition: number): boolean {
    return [...this.parts.book.stores.values()].some((store) => this.lacksPast(store, partition));
  }

  private isCurrent(loan: Loan): boolean {
    const { store, partition, endings } = loan;
    const isKept = this.parts.book.stores.get(store.storeId) === store;
    return this.loans.has(loan) && isKept && store.shards[partition].endings === endings;
  }

  private isDue(store: StoreHistory, partition: number): boolean {
    const shard = store.shards[partition];
    if (!this.lacksPast(store, partition) || shard.pastUpTo > 0) return false;
    return this.parts.clock.monotonicMs() >= (this.tries.get(shard)?.notBeforeMs ?? 0);
  }

  /** A shard that this node has as a whole, and of which others may know more. */
  private lacksPast(store: StoreHistory, partition: number): boolean {
    const { isInherited, state } = this.parts;
    const { awaitsPast, sinceMs } = store.shards[partition];
    if (!awaitsPast || sinceMs > 0 || !state.ownership.isOwner(partition) || isInherited(partition)) return false;
    return this.lastIn(store, partition).epoch > 0;
  }

  private lastIn({ storeId }: StoreHistory, partition: number): Position {
    const { positions, factors } = this.parts.stores;
    return positions.last(groupOf(partition, factors[storeId]));
  }

  private begin(store: StoreHistory, partition: number, routing: RoutingTable): void {
    const { options, stores } = this.parts;
    const mayAsk = isUsed('lentHistories', routing.table.featureLevel);
    const fellows = mayAsk ? fellowsOf(routing, partition, stores.factors[store.storeId], options.nodeId) : [];
    const reachable = fellows.filter((node) => routing.reachable[node] === 1);
    const ids = reachable.map((node) => routing.nodes[node].nodeId);
    this.ask(store, partition, ids, reachable.length < fellows.length);
  }

  /** `isUnsure`: one of those before may have it, and could not tell. */
  private ask(store: StoreHistory, partition: number, fellows: readonly string[], isUnsure: boolean): void {
    const { recorder, rng } = this.parts;
    const shard = store.shards[partition];
    // What came from one before, and what the log has told since, are of no use without the rest.
    if (shard.bytes > 0) recorder.end(store, partition);
    if (fellows.length === 0) return this.giveUp(shard, isUnsure);
    const upTo = this.lastIn(store, partition);
    shard.pastUpTo = upTo.sequence;
    const asked = { id: rng.nextU32(), store, partition, upTo, endings: shard.endings, fellows, isUnsure };
    const loan = { ...asked, page: 0, askedAtMs: 0, parts: [] };
    this.loans.add(loan);
    this.askPage(loan);
  }

  /** For now, where somebody may have it. */
  private giveUp(shard: ShardHistory, isUnsure: boolean): void {
    const count = 1 + (this.tries.get(shard)?.count ?? 0);
    shard.pastUpTo = 0;
    shard.awaitsPast = isUnsure && count < MAX_TRIES;
    if (!shard.awaitsPast) this.tries.delete(shard);
    else this.tries.set(shard, { count, notBeforeMs: this.parts.clock.monotonicMs() + RETRY_MS });
  }

  private askPage(loan: Loan): void {
    const { clock, data, subjects } = this.parts;
    const { id, page, store, partition, upTo, fellows } = loan;
    const question = encodePastAsked({ loan: id, page, storeId: store.storeId, partition, upTo });
    loan.page++;
    loan.askedAtMs = clock.monotonicMs();
    data.request(subjects.pastOf(fellows[0]), question, PAGE_MS, (outcome) => this.onAnswer(loan, outcome));
  }

  private onAnswer(loan: Loan, outcome: RequestOutcome): void {
    if (!this.isCurrent(loan)) return;
    // One that does not read is as good as none.
    let answer = (outcome.ok ? 'none' : 'later') as Reaction;
    this.parts.guard(() => {
      if (outcome.ok) answer = this.take(loan, outcome.message.payload);
    });
    if (answer === 'taken') return;
    this.loans.delete(loan);
    this.ask(loan.store, loan.partition, loan.fellows.slice(1), loan.isUnsure || answer === 'later');
  }

  /** Throws DecodeError. */
  private take(loan: Loan, payload: Uint8Array): Reaction {
    const { outcome, bytes } = decodePast(payload);
    if (outcome === 'none' || outcome === 'later') return outcome;
    loan.parts.push(bytes.slice());
    if (loan.parts.reduce((sum, part) => sum + part.length, 0) > BOUNDS.maxAssemblyBytes) {
      throw new DecodeError('a piece of a history is too large');
    }
    if (outcome === 'part') this.rest(loan);
    else this.takePiece(loan);
    return 'taken';
  }

  private takePiece(loan: Loan): void {
    const { store, partition } = loan;
    const reader = new ByteReader(concatBytes(loan.parts));
    const { storeId, reachMs } = readPieceHead(reader);
    if (storeId !== store.storeId) throw new DecodeError('a history is of another store');
    loan.parts = [];
    this.parts.disk.apply(readChanges(reader, store, partition).finish(), () => {
      if (reachMs === 0) this.rest(loan);
      else this.settle(loan, reachMs);
    });
  }

  private rest(loan: Loan): void {
    const { clock, timers } = this.parts;
    const tookMs = clock.monotonicMs() - loan.askedAtMs;
    timers.after(Math.min(REST_SHARE * tookMs, MAX_REST_MS), () => {
      if (this.isCurrent(loan)) this.askPage(loan);
    });
  }

  /** All of it is here. What it tells of is not to be read in the log again after a restart, so the log's reader has to be further. */
  private settle(loan: Loan, reachMs: number): void {
    const { disk, recorder, timers } = this.parts;
    const { store, partition } = loan;
    if (!this.isCurrent(loan)) return;
    // A log that fails forgets who waits.
    const late = timers.after(PAGE_MS, () => this.settle(loan, reachMs));
    recorder.whenCaughtUp(() => {
      late.cancel();
      if (!this.isCurrent(loan)) return;
      this.loans.delete(loan);
      const shard = store.shards[partition];
      this.tries.delete(shard);
      shard.pastUpTo = 0;
      shard.sinceMs = reachMs;
      const writes = new HistoryWrites();
      writes.touch(store, partition);
      disk.apply(writes.finish(), () => undefined);
    });
  }
}
