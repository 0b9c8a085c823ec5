/**
 * Reconciles one group of a replica whose log has diverged from this primary's. Before the replica gets a snapshot, its
 * divergent records are fetched, compared with this node's later changes, and settled key by key.
 *
 * | phase | waits for |
 * |---|---|
 * | `asking` | pages of the replica's suffix, and then the long strings of which it changes parts |
 * | `comparing` | this node's log since the last common record, filtered by the keys of the suffix |
 * | `settling` | nothing: each turn settles some keys against all their changes so far |
 */
import {
  CONFLICT_BOUNDS,
  FinalStrings,
  type KeyChange,
  KeyMoves,
  type KeyName,
  OurChanges,
  RepeatedWrites,
  type SuffixAnswer,
  type SuffixAsked,
  type SuffixBatch,
  TheirChanges,
} from '#libs/durability/conflicts';
import { EventReader } from '#libs/data/events';
import type { Position } from '#libs/durability/ownership';
import type { GroupPositions, TailOutcome, TailRead, TailVisitor } from '#libs/durability/replication';
import { noConflicts, type SettledOutcome } from '../stats/store-statistics.js';

/** The pages of this node's log that one turn reads. */
const PAGES_PER_TURN = 4;

/**
 * Why a suffix was discarded.
 * - `gone`: the replica's log does not reach back far enough, or the point of divergence is unknown.
 * - `too-long`: the suffix is too large.
 * - `no-history`: this node's log does not reach back far enough.
 * - `too-slow`: the reconciliation timed out.
 * - `collections`, `transactions`, `moves`, `relocated`: only changes of that kind are lost.
 */
export type LossReason =
  | 'collections'
  | 'transactions'
  | 'moves'
  | 'relocated'
  | 'gone'
  | 'too-long'
  | 'no-history'
  | 'too-slow';

export interface ReconciliationParts {
  readonly positions: GroupPositions;
  /** Whether the group fails over only with a majority. */
  isSafe(): boolean;
  readTail(read: TailRead, visit: TailVisitor, done: (outcome: TailOutcome) => void): void;
  /** Whether a transaction of this node has locked the key. */
  isLocked(name: KeyName): boolean;
  /** See `KeyChange.isRelocated`. */
  isRelocated(name: KeyName): boolean;
  /** Settles a key with events in the current turn. Returns undefined if its store no longer exists. */
  settle(ours: KeyChange | undefined, theirs: KeyChange): SettledOutcome | undefined;
}

export class Reconciliation {
  phase: 'asking' | 'comparing' | 'settling' | 'over' = 'asking';
  /** Set at the end if the reconciliation failed. */
  loss: LossReason | undefined;
  readonly counts = noConflicts();
  /** Why some changes were dropped while the others were settled. */
  readonly partialLosses = new Set<LossReason>();
  /** Records of operations that were never acknowledged, which are dropped. */
  unacknowledged = 0;
  /** The last record that was fetched, starting from the last common record. Unknown at first. */
  private after: Position = { epoch: 0, sequence: 0 };
  isAsked = false;
  private batches: SuffixBatch[] = [];
  private bytes = 0;
  private common: Position | undefined;
  private strings: FinalStrings | undefined;
  private ours: OurChanges | undefined;
  /** This node's last record that was compared. */
  private compared: Position = { epoch: 0, sequence: 0 };
  private isReading = false;
  private pending: [string, KeyChange][] | undefined;
  private readonly moves = new KeyMoves();
  private readonly writes = new RepeatedWrites();
  private readonly reader = new EventReader();

  constructor(
    readonly group: number,
    readonly peer: string,
    /** The replica's last record. */
    readonly last: Position,
    readonly sinceMs: number,
    private readonly parts: ReconciliationParts,
  ) {}

  /** Whether {@link step} has something to do now. */
  get wantsTurn(): boolean {
    return (this.phase === 'comparing' && !this.isReading) || this.phase === 'settling';
  }

  /** What to ask the replica next. */
  get question(): Pick<SuffixAsked, 'after' | 'maxBytes' | 'string'> {
    const { after, strings } = this;
    return { after, maxBytes: strings?.leftBytes ?? CONFLICT_BOUNDS.pageBytes, string: strings?.next };
  }

  /** Processes the answer to {@link question}. Throws DecodeError. */
  onAnswer({ outcome, common, upTo, batches }: SuffixAnswer): void {
    if (this.phase !== 'asking') return;
    if (this.strings !== undefined) {
      this.strings.add(batches.at(0)?.records.slice());
      if (this.strings.next === undefined) this.phase = 'comparing';
      return;
    }
    if (outcome === 'gone' || outcome === 'too-long') return this.giveUp(outcome);
    this.common ??= common;
    this.after = upTo;
    for (const batch of batches) {
      this.bytes += batch.records.length;
      this.batches.push({ ...batch, records: batch.records.slice() });
    }
    if (this.bytes > CONFLICT_BOUNDS.maxSuffixBytes) return this.giveUp('too-long');
    if (outcome === 'end') this.compare(this.common);
    else if (batches.length === 0) this.giveUp('gone');
  }

  giveUp(reason: LossReason): void {
    if (!this.hasNothingToLose()) this.loss = reason;
    this.finish();
  }

  /** Call this only when all events of the turn have been moved to the log. */
  step(): void {
    for (let pages = 0; this.phase === 'comparing' && !this.isReading && pages < PAGES_PER_TURN; pages++)
      this.readOwn();
    if (this.phase !== 'settling') return;
    // Changes since the last step must be compared too.
    if (!this.isUpToDate) this.phase = 'comparing';
    else this.settleSome();
  }

  /** Whether the whole suffix is known and unacknowledged. A `safe` group has no minority epochs unless one was seen. */
  private hasNothingToLose(): boolean {
    if (this.phase !== 'comparing' || this.pending !== undefined || !this.parts.isSafe()) return false;
    return this.unsettled().length === 0 && this.partialLosses.size === 0;
  }

  private compare(common: Position): void {
    const theirs = new TheirChanges();
    this.fold(theirs);
    if (theirs.byName.size === 0 && !theirs.hasTransaction) return this.finish();
    for (const { records } of this.batches) {
      this.moves.add(records);
      this.writes.addTheirs(records);
    }
    this.compared = common;
    this.ours = new OurChanges(theirs.byName);
    this.strings = new FinalStrings(theirs.byName);
    if (this.strings.next === undefined) this.phase = 'comparing';
  }

  private get isUpToDate(): boolean {
    const { epoch, sequence } = this.compared;
    return this.parts.positions.isAt(this.group, epoch, sequence);
  }

  private readOwn(): void {
    const { group, ours, compared: after } = this;
    if (this.isUpToDate) return void (this.phase = 'settling');
    this.isReading = true;
    const visit: TailVisitor = (records, offset, length, wallMs, logical) => {
      if (this.phase !== 'comparing') return;
      ours?.add(records, offset, length, wallMs, logical);
      this.writes.addOurs(records, offset, length);
      this.compared = this.endOf(records, offset, length);
    };
    this.parts.readTail({ group, after, maxBytes: CONFLICT_BOUNDS.pageBytes, request: 0 }, visit, (outcome) => {
      this.isReading = false;
      if (outcome !== 'read' && this.phase === 'comparing') this.giveUp('no-history');
    });
  }

  private settleSome(): void {
    const { ours, parts, counts, moves } = this;
    ours?.end();
    this.pending ??= this.unsettled();
    for (const [name, change] of this.pending.splice(0, CONFLICT_BOUNDS.keysPerTurn)) {
      // A repeat has arrived since the changes were summed up.
      if ([...change.writes].some(({ state }) => state === 'repeated')) {
        counts.ours++;
        moves.reject(name);
        continue;
      }
      if (parts.isLocked(change.name)) change.involvesTransaction = true;
      change.isRelocated = parts.isRelocated(change.name);
      change.isStranded = moves.isStranded(name);
      this.strings?.complete(name, change);
      const outcome = parts.settle(ours?.byName.get(name), change);
      if (outcome !== undefined) counts[outcome]++;
      if (outcome === 'dropped') this.partialLosses.add(reasonOf(change));
      if (outcome === 'dropped' || outcome === 'ours' || outcome === 'no-room') moves.reject(name);
    }
    if (this.pending.length === 0) this.finish();
  }

  /** Omits changes that another replica has contributed meanwhile, and changes that were never acknowledged. */
  private unsettled(): [string, KeyChange][] {
    const theirs = new TheirChanges(this.ours, this.writes);
    this.fold(theirs);
    this.unacknowledged = theirs.unacknowledged;
    if (theirs.hasTransaction) this.partialLosses.add('transactions');
    this.batches = [];
    this.rejectDoubtfulTargets(theirs);
    return this.moves.inOrder(theirs.byName);
  }

  /** A key can be both a source and a target, as in a swap. Targets that may fail are therefore found before any key changes. */
  private rejectDoubtfulTargets(theirs: TheirChanges): void {
    const { moves, ours, parts } = this;
    for (const name of moves.targets()) {
      const change = theirs.byName.get(name);
      const isContested = change === undefined || ours?.byName.has(name) === true;
      if (isContested || change.isNeverAdopted || parts.isLocked(change.name) || parts.isRelocated(change.name))
        moves.reject(name);
    }
  }

  private fold(changes: TheirChanges): void {
    for (const { records, wallMs, logical } of this.batches) changes.add(records, 0, records.length, wallMs, logical);
    changes.end();
  }

  private endOf(records: Uint8Array, offset: number, length: number): Position {
    const { reader } = this;
    reader.open(records, offset, length);
    while (reader.advance());
    return { epoch: reader.epoch, sequence: reader.sequence };
  }

  private finish(): void {
    this.phase = 'over';
    this.batches = [];
    this.pending = undefined;
    this.ours = this.strings = undefined;
  }
}

/** Returns why a change was dropped. */
function reasonOf({ involvesTransaction, isRelocated, isStranded, state }: KeyChange): LossReason {
  if (isRelocated) return 'relocated';
  if (involvesTransaction) return 'transactions';
  return isStranded && state !== 'collection' ? 'moves' : 'collections';
}
