/**
 * Compares this node's replica of one shard with those of all other owners, range by range, and heals differences. Each
 * range is digested at one position of the group. The question is sent after the records that lead to that position, so
 * an owner that has applied them is exactly there when it answers. Any other owner says so and is asked again.
 *
 * A range that differs is split into smaller ranges, until its entries are few enough to list.
 *
 * A range's digest covers only part of a large collection. After an equal range, the rest of each such collection is
 * compared in steps of the same bounded size.
 */
import { SCAN_END } from '#libs/data/engine';
import type { RepairFigures } from '#libs/durability/replication';
import { CURSOR_PREFIX_SPAN } from '#libs/foundation/kernel';
import { partitionCell } from '#libs/protocol/wire';
import type { StoreShards } from '../stores/store-shards.js';
import type { Answer, DigestAnswer, EntriesAnswer, OwnersEntry, Question } from './compare-messages.js';
import type { EntryHealer } from './entry-healer.js';
import { FROM_RANK } from './entry-digester.js';
import { compareReplicas, isSame, losersOf, type Verdict } from './compare-replicas.js';
import { MAX_RANGE_ENTRIES, type LocalReplicas, type PartlyRead } from './local-replicas.js';
import type { ShardFindings } from './shard-findings.js';

/** Ranges of at most this many entries are listed. Larger ranges that differ shrink to an eighth each time. */
const LISTED_ENTRIES = 16;
const SHRINKS_BY = 8;
/** The approximate bytes that one digest reads. */
const RANGE_BYTES = 64 * 1024;
/** The most attempts while owners are at another position. After that, the shard waits for the next pass. */
const MAX_TRIES = 20;

/** `answers` is false if an owner did not or could not answer. */
export type AskOwners = (question: Question, done: (answers: readonly Answer[] | false) => void) => void;

export interface ShardComparisonParts {
  readonly store: StoreShards;
  readonly partition: number;
  readonly round: number;
  readonly own: LocalReplicas;
  readonly healer: EntryHealer;
  readonly figures: RepairFigures;
  readonly findings: ShardFindings;
  /** Returns the group's last position, after all records up to it have been handed to replication. */
  position(): { readonly epoch: number; readonly sequence: number };
  /** Asks the other owners, always in the same order. */
  readonly ask: AskOwners;
  /** Sends a snapshot of the group to another owner, given by its 1-based index in the answers. */
  resendSnapshot(owner: number): void;
  /** Whether this node still leads the group, and its other owners are unchanged and caught up. */
  isSettled(): boolean;
  /** False if this node no longer leads the group, and while stores switch to higher replication factors. */
  mayWrite(): boolean;
}

export class ShardComparison {
  private from = 0;
  private size: number;
  private readonly fullSize: number;
  /** The end of the differing range whose parts are being compared, or 0. */
  private differsBefore = 0;
  private tries = 0;
  /** Whether the range was healed and is being compared again. */
  private isHealed = false;
  /** The collections of the last range that remain to be compared, and where the next range begins. */
  private collections: PartlyRead[] = [];
  private nextRange = 0;
  /** An owner has been sent a snapshot, after which nothing more can be compared with it. */
  private hasResent = false;
  private done: (isWhole: boolean) => void = () => undefined;

  constructor(private readonly parts: ShardComparisonParts) {
    const { engine, tier } = parts.store;
    const { entries } = engine.stats();
    const meanBytes = Math.max(
      1,
      (engine.usedBytes + engine.savedBytes + (tier?.usedBytes ?? 0)) / Math.max(1, entries + (tier?.count ?? 0)),
    );
    // A digest blocks the node while it reads values from disk, so a tiered store has short ranges.
    const [least, most] = tier === undefined ? [LISTED_ENTRIES, MAX_RANGE_ENTRIES] : [1, LISTED_ENTRIES];
    this.fullSize = Math.max(least, Math.min(most, Math.floor(RANGE_BYTES / meanBytes)));
    this.size = this.fullSize;
  }

  /**
   * Compares the next range. Calls `next` if more remain. Otherwise calls `done`, with false if the shard was
   * abandoned.
   */
  step(next: () => void, done: (isWhole: boolean) => void): void {
    const { parts, from } = this;
    this.done = done;
    if (!parts.isSettled()) return done(false);
    const maxEntries = this.collections.length > 0 ? 1 : this.size;
    const question = { ...this.place(), kind: 'digest', from, maxEntries } as const;
    const own = parts.own.answer(question);
    const { partlyRead } = parts.own;
    if (own.kind !== 'digest') return done(false);
    parts.ask(question, (answers) => {
      if (answers === false) return done(false);
      if (answers.some(({ kind }) => kind !== 'digest')) return this.tryAgain(next);
      this.tries = 0;
      const others = answers as readonly DigestAnswer[];
      if (others.every((answer) => isSameDigest(answer, own))) {
        if (this.collections.length > 0) return this.continueCollection(partlyRead, next);
        parts.figures.compared += own.count;
        if (own.next === SCAN_END) this.compareTotals(own, others);
        this.collections = partlyRead;
        this.nextRange = own.next;
        return this.advance(next);
      }
      if (this.collections.length > 0) return this.list(from + 1, next);
      this.differsBefore = Math.max(this.differsBefore, endOf(own.next));
      if (this.size <= LISTED_ENTRIES) return this.list(endOf(own.next), next);
      this.size = Math.max(LISTED_ENTRIES, Math.floor(this.size / SHRINKS_BY));
      next();
    });
  }

  /** An owner with more entries than a scan finds has damaged keys, so its replica is replaced. */
  private compareTotals(own: DigestAnswer, others: readonly DigestAnswer[]): void {
    const { parts } = this;
    const wrong = others.flatMap(({ total }, at) => (total === own.total ? [] : [at + 1]));
    if (wrong.length === 0) return;
    parts.figures.different++;
    if (2 * wrong.length > others.length + 1) {
      parts.figures.unhealed++;
      return parts.findings.addSelf();
    }
    parts.figures.healed++;
    for (const owner of wrong) parts.resendSnapshot(owner);
  }

  private place(): { storeId: number; partition: number; round: number; epoch: number; sequence: number } {
    const { store, partition } = this.parts;
    return { storeId: store.definition.id, partition, round: this.round, ...this.parts.position() };
  }

  private get round(): number {
    return this.collections.length > 0 ? FROM_RANK + this.collections[0].rank : this.parts.round;
  }

  private tryAgain(next: () => void): void {
    if (++this.tries >= MAX_TRIES) this.done(false);
    else next();
  }

  /** Stops at the collection's original length, so that writers cannot prolong the comparison. */
  private continueCollection(partlyRead: readonly PartlyRead[], next: () => void): void {
    const [collection] = this.collections;
    collection.rank = partlyRead.find(({ prefix }) => prefix === collection.prefix)?.rank ?? Infinity;
    if (collection.rank >= Math.min(collection.count, FROM_RANK)) this.collections.shift();
    this.advance(next);
  }

  /** Leaves the current collection, or else the current range for one that begins at `to`. */
  private resume(to: number, next: () => void): void {
    if (this.collections.shift() === undefined) this.nextRange = to;
    this.advance(next);
  }

  private advance(next: () => void): void {
    const to = this.collections[0]?.prefix ?? this.nextRange;
    this.isHealed = false;
    if (to === SCAN_END) return this.done(true);
    this.from = to;
    if (to >= this.differsBefore) this.size = this.fullSize;
    next();
  }

  private list(before: number, next: () => void): void {
    const { parts, from } = this;
    if (!parts.isSettled()) return this.done(false);
    const question = { ...this.place(), kind: 'entries', from, before } as const;
    const own = parts.own.answer(question);
    parts.ask(question, (answers) => {
      if (answers === false) return this.done(false);
      const all = [own, ...answers];
      if (all.some(({ kind }) => kind !== 'entries')) return this.tryAgain(next);
      const lists = all as readonly EntriesAnswer[];
      // An owner with more entries than fit in a list reports where its list ends.
      const until = Math.min(...lists.map((list) => list.before));
      const compared = lists.map(({ entries }) => entries.filter(({ prefix }) => prefix < until));
      const verdicts = compareReplicas(compared);
      if (verdicts.length === 0) return this.resume(until, next);
      if (this.isHealed) return this.resendSnapshot(verdicts, until, next);
      this.isHealed = true;
      this.heal(verdicts, () => (this.hasResent ? this.done(true) : next()));
    });
  }

  /**
   * If events did not heal an owner, more than its entries is corrupt, for example its index. It gets a snapshot of the
   * group.
   */
  private resendSnapshot(verdicts: readonly Verdict[], until: number, next: () => void): void {
    const wrong = new Set(verdicts.flatMap(losersOf));
    // The primary cannot be sent a snapshot. The finding is reported to operators.
    if (wrong.has(0)) return this.resume(until, next);
    for (const owner of wrong) this.parts.resendSnapshot(owner);
    this.done(true);
  }

  private heal(verdicts: readonly Verdict[], healed: () => void): void {
    const { parts } = this;
    parts.figures.different += verdicts.length;
    const healNext = (at: number): void => {
      if (at === verdicts.length) return healed();
      this.whenUnleased(() => {
        if (!parts.mayWrite()) return this.done(false);
        this.healOne(verdicts[at], (isHealed) => {
          parts.findings.add(verdicts[at], isHealed);
          parts.figures[isHealed ? 'healed' : 'unhealed']++;
          healNext(at + 1);
        });
      });
    };
    healNext(0);
  }

  private healOne(verdict: Verdict, done: (isHealed: boolean) => void): void {
    const { store, partition, healer } = this.parts;
    const { database, key, replicas, winner } = verdict;
    const isSettled = healer.settleRelocated(store, partition, database, key);
    if (isSettled !== undefined) return done(isSettled);
    if (isSame(replicas[winner], replicas[0])) {
      if (!healer.needsSnapshot(store, partition, database, key))
        return done(healer.relog(store, partition, database, key));
      this.hasResent = true;
      for (const owner of losersOf(verdict)) this.parts.resendSnapshot(owner);
      return done(true);
    }
    const right = replicas[winner];
    if (right !== undefined) return this.adopt(verdict, right, done);
    if (this.isUnchanged(verdict)) healer.remove(store, partition, database, key);
    done(true);
  }

  /** Adopts the winning version of an entry from another owner, unless a client has written it meanwhile. */
  private adopt(verdict: Verdict, right: OwnersEntry, done: (isHealed: boolean) => void): void {
    const { parts } = this;
    const { database, key, replicas } = verdict;
    const { store, partition, healer } = parts;
    const { round } = this;
    const question = { kind: 'body', storeId: store.definition.id, partition, round, database, key } as const;
    const winner = replicas.findIndex((copy) => copy !== undefined && isSame(copy, right));
    parts.ask(question, (answers) => {
      const answer = answers === false ? undefined : answers[winner - 1];
      this.whenUnleased(() => {
        if (answer?.kind !== 'body' || answer.body.length === 0 || !parts.isSettled()) return done(false);
        if (!this.isUnchanged(verdict)) return done(true);
        done(healer.settleRelocated(store, partition, database, key) ?? healer.put(store, partition, answer.body));
      });
    });
  }

  /** Clients can write while the repair waits for other owners or for gateways. */
  private isUnchanged({ database, key, replicas }: Verdict): boolean {
    const { store, partition, own } = this.parts;
    return isSame(own.entry(store, partition, database, key, this.round), replicas[0]);
  }

  private whenUnleased(change: () => void): void {
    this.parts.store.leases.whenRevoked(partitionCell(this.parts.partition), change);
  }
}

function endOf(next: number): number {
  return next === SCAN_END ? CURSOR_PREFIX_SPAN : next;
}

function isSameDigest(a: DigestAnswer, b: DigestAnswer): boolean {
  return a.next === b.next && a.count === b.count && a.high === b.high && a.low === b.low;
}
