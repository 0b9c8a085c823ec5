/**
 * How a candidate becomes primary of one partition under one epoch: it has a majority of the owners seal, fetches the log of
 * the one that is furthest, commits `EpochStarted` in a majority, then serves. The steps are those of a view change
 * (Liskov and Cowling, "Viewstamped Replication Revisited", 2012); that owners of two sets must seal while owners are being
 * replaced follows Lamport, Malkhi and Zhou, "Vertical Paxos", 2009.
 */
import { absentOf, type PartitionAssignment } from './assignment.js';
import { OWNERSHIP_BOUNDS, type OwnershipTimes } from './bounds.js';
import type { OwnershipRules } from './rules.js';
import { comparePositions, FORGOTTEN, type Position } from './shard-log.js';

export type PromotionState = 'sealing' | 'fetching' | 'starting' | 'serving' | 'given-up';

/**
 * Why a candidate or primary is none any more.
 * - `moved-on`: the coordinators have committed a later epoch;
 * - `superseded`: an owner knows a later epoch;
 * - `no-majority`: too few owners have sealed in {@link OWNERSHIP_BOUNDS.maxSealRounds} rounds;
 * - `no-tail`: nobody has given away the log that is furthest, or the candidate has no whole log itself;
 * - `not-started`: `EpochStarted` was not committed in time;
 * - `spent`: an earlier life of this process had begun this epoch.
 *
 * All but the first two need a new epoch from the coordinators.
 */
export type StopReason = 'moved-on' | 'superseded' | 'no-majority' | 'no-tail' | 'not-started' | 'spent';

/** What a promotion has done. */
export interface PromotionActions {
  askToSeal(owner: string, promotion: Promotion): void;
  fetch(from: string, upTo: Position, attempt: number, promotion: Promotion): void;
  /** `forgotten`: owners that have sealed and do not know what they had. */
  start(promotion: Promotion, forgotten: ReadonlySet<string>): void;
  serve(promotion: Promotion): void;
  /** `hasServed`: until now it was the primary. */
  giveUp(reason: StopReason, promotion: Promotion, hasServed: boolean): void;
}

export class Promotion {
  state: PromotionState = 'sealing';
  private readonly answers = new Map<string, Position>();
  /** Owners that have sealed, and whose log was damaged: they do not know what they had. */
  private readonly forgotten = new Set<string>();
  /** Owners that have sealed and did not give their log away when they were asked for it last. */
  private readonly closed = new Set<string>();
  /** This node takes everything from the owners before it. */
  private isIncomplete = false;
  private readonly asked: readonly string[];
  /** Who is asked before the others. */
  private first: string | undefined;
  private dueMs: number;
  private sealRounds = 1;
  private fetches = 0;
  private source: string | undefined;
  private absent: readonly string[];
  private asksOutgoing: boolean;

  /** Asks all owners at once, or a predecessor first; `isAlone`: there is nobody to ask, so that it serves already. */
  constructor(
    readonly assignment: PartitionAssignment,
    private readonly self: string,
    nowMs: number,
    private readonly times: OwnershipTimes,
    private readonly rules: OwnershipRules,
    private readonly actions: PromotionActions,
    isAlone = false,
  ) {
    this.absent = absentOf(assignment);
    this.asksOutgoing = assignment.outgoing.length > 0 && rules.sealsOutgoing;
    this.asked = [...new Set([...assignment.owners, ...assignment.outgoing])];
    const { predecessor = self } = assignment;
    const isSucceeding = predecessor !== self && this.asked.includes(predecessor);
    this.first = isSucceeding ? predecessor : undefined;
    this.dueMs = nowMs + (isSucceeding ? times.finishMs : times.sealRetryMs);
    if (isAlone) {
      this.state = 'serving';
      return;
    }
    if (isSucceeding) actions.askToSeal(predecessor, this);
    else for (const owner of this.asked) actions.askToSeal(owner, this);
  }

  /** An owner has sealed, and its log ends there. What it says again is what counts. */
  onSealed(owner: string, position: Position, nowMs: number): void {
    if (this.state !== 'sealing' || !this.asked.includes(owner)) return;
    this.answers.delete(owner);
    this.forgotten.delete(owner);
    if (position === FORGOTTEN) this.forgotten.add(owner);
    else this.answers.set(owner, position);
    this.closed.delete(owner);
    if (owner === this.first) this.askOthers(nowMs);
    if (this.isSealed()) this.afterSealing(nowMs);
  }

  /**
   * This node has sealed, and lacks some of what it has had. Another owner has to lead; where there is none, those before it have
   * everything: until an epoch of the present owners is served, nothing is committed without a majority of them.
   */
  onIncomplete(nowMs: number): void {
    const { owners, outgoing } = this.assignment;
    if (owners.length > 1 || outgoing.length === 0) return this.giveUp('no-tail');
    if (this.state !== 'sealing') return;
    this.answers.delete(this.self);
    this.isIncomplete = true;
    if (this.isSealed()) this.afterSealing(nowMs);
  }

  /** More owners are gone by now: see {@link PartitionAssignment.absent}. */
  excuse(absent: readonly string[], nowMs: number): void {
    this.absent = absent;
    if (this.state === 'sealing' && this.isSealed()) this.afterSealing(nowMs);
  }

  /** The coordinators have let the owners before go: these give up what they had, and answer no more. */
  dismissOutgoing(nowMs: number): void {
    this.asksOutgoing = false;
    if (this.state === 'sealing' && this.isSealed()) this.afterSealing(nowMs);
  }

  /** The answer to a request for a tail. A source that cannot give it away counts only where another log reaches as far. */
  onTail(attempt: number, isWhole: boolean, nowMs: number): void {
    if (this.state !== 'fetching' || attempt !== this.fetches) return;
    if (isWhole) this.start(nowMs);
    else this.dropSource(nowMs);
  }

  /** Whoever was asked for its log sends its entries, which may be many: others are not asked for as long as that goes on. */
  onTailProgress(nowMs: number): void {
    if (this.state === 'fetching') this.dueMs = nowMs + this.times.fetchMs;
  }

  /** `EpochStarted` is committed in a majority. */
  onStarted(): void {
    if (this.state === 'starting') this.serve();
  }

  tick(nowMs: number): void {
    if (nowMs < this.dueMs) return;
    if (this.state === 'sealing') this.askAgain(nowMs);
    else if (this.state === 'fetching') this.dropSource(nowMs);
    else if (this.state === 'starting') this.giveUp('not-started');
  }

  giveUp(reason: StopReason): void {
    if (this.state === 'given-up') return;
    const hasServed = this.state === 'serving';
    this.state = 'given-up';
    this.actions.giveUp(reason, this, hasServed);
  }

  /** A majority of each set, and this node itself. */
  private isSealed(): boolean {
    if (this.rules.sealsItself && !this.answers.has(this.self) && !this.isIncomplete) return false;
    const { owners, outgoing } = this.assignment;
    const furthest = this.furthest()?.[1];
    if (furthest === undefined) return false;
    const isEnough = (set: readonly string[]): boolean => this.isSealedBy(set, furthest);
    if (this.isIncomplete) return isEnough(outgoing);
    return isEnough(owners) && (!this.asksOutgoing || isEnough(outgoing));
  }

  /**
   * A majority has sealed, and those who know what they had meet every majority: of two owners one does, beside another one that
   * has forgotten.
   */
  private isSealedBy(set: readonly string[], furthest: Position): boolean {
    const knowing = set.filter((owner) => isWithin(this.answers.get(owner), furthest)).length;
    const forgotten = set.filter((owner) => this.forgotten.has(owner)).length;
    const isKnown = forgotten === 0 || !this.rules.doubtsForgotten || 2 * knowing >= set.length;
    if (isKnown && knowing + forgotten >= this.rules.sealsNeeded(set.length)) return true;
    return this.assignment.absent !== undefined && this.isEnoughOfPresent(set, knowing);
  }

  /** Where those that are gone are not waited for: a majority of those that are there and know what they had. */
  private isEnoughOfPresent(set: readonly string[], knowing: number): boolean {
    const present = set.filter((owner) => !this.absent.includes(owner) && !this.forgotten.has(owner)).length;
    return present < set.length && (present === 0 || 2 * knowing > present);
  }

  /** The predecessor has finished: from now on nobody need take its records. */
  private askOthers(nowMs: number): void {
    this.dueMs = nowMs + this.times.sealRetryMs;
    for (const other of this.asked) if (other !== this.first) this.actions.askToSeal(other, this);
    this.first = undefined;
  }

  private askAgain(nowMs: number): void {
    this.first = undefined;
    if (++this.sealRounds > OWNERSHIP_BOUNDS.maxSealRounds) return this.giveUp('no-majority');
    this.dueMs = nowMs + this.times.sealRetryMs;
    for (const owner of this.asked) {
      if (!this.answers.has(owner) || this.closed.has(owner)) this.actions.askToSeal(owner, this);
    }
  }

  /** The log that all others are to be made equal to: of those that are to be had, this node's own where none is further. */
  private furthest(): [string, Position] | undefined {
    let furthest: [string, Position] | undefined;
    for (const answer of this.answers) {
      if (this.closed.has(answer[0])) continue;
      const order = furthest === undefined ? 1 : comparePositions(answer[1], furthest[1]);
      if (order > 0 || (order === 0 && answer[0] === this.self)) furthest = answer;
    }
    return furthest;
  }

  private afterSealing(nowMs: number): void {
    const furthest = this.furthest();
    if (furthest === undefined || furthest[0] === this.self || !this.rules.fetchesTail) return this.start(nowMs);
    if (++this.fetches > OWNERSHIP_BOUNDS.maxFetches) return this.giveUp('no-tail');
    this.state = 'fetching';
    this.source = furthest[0];
    this.dueMs = nowMs + this.times.fetchMs;
    this.actions.fetch(furthest[0], furthest[1], this.fetches, this);
  }

  private dropSource(nowMs: number): void {
    this.closed.add(this.source as string);
    this.state = 'sealing';
    if (this.isSealed()) return this.afterSealing(nowMs);
    this.askAgain(nowMs);
  }

  private start(nowMs: number): void {
    this.state = 'starting';
    this.dueMs = nowMs + this.times.startMs;
    this.actions.start(this, this.forgotten);
    if (!this.rules.servesOnceStarted) this.serve();
  }

  private serve(): void {
    if (this.state === 'given-up') return;
    this.state = 'serving';
    this.actions.serve(this);
  }
}

function isWithin(position: Position | undefined, end: Position): boolean {
  return position !== undefined && comparePositions(position, end) <= 0;
}
