/**
 * One storage node's part in ownership: as an owner it seals and grants leases, as a candidate it is promoted, as primary
 * it renews its leases. No clock, disk or network of its own; each call may leave effects, which {@link takeEffects}
 * hands out. The host owes it
 *
 * - times of one monotonic clock, read after the input that they come with has arrived;
 * - a {@link tick} at least every 50 ms;
 * - a disk that keeps what it has acknowledged: a node that lost its disk is another node, under another id.
 */
import { absentOf, checkAssignment, type PartitionAssignment } from './assignment.js';
import { OWNERSHIP_TIMES, type OwnershipTimes } from './bounds.js';
import type { OwnershipEffect } from './effects.js';
import { Farewells } from './farewells.js';
import { LeaseGrantor, type GrantVerdict, type SealRecord } from './lease-grantor.js';
import { LeaseHolder } from './lease-holder.js';
import { decodeOwnership } from './message-decoder.js';
import type { FetchRequest, OwnershipMessage, RenewAnswer, RenewRequest, SealAnswer, SealRequest } from './messages.js';
import { Outbox } from './outbox.js';
import { Promotion, type PromotionActions, type PromotionState, type StopReason } from './promotion.js';
import { OWNERSHIP_RULES, type OwnershipRules } from './rules.js';
import { NOWHERE, type ShardLog, type TailRequest } from './shard-log.js';

export interface OwnershipOptions {
  /** This node's id, a token as in bus subjects. */
  readonly self: string;
  /** The saved epoch of each partition, as many as there are partitions; zeros at the first start. */
  readonly stored: Uint32Array;
  readonly nowMs: number;
  readonly log: ShardLog;
  readonly times?: OwnershipTimes;
  readonly rules?: OwnershipRules;
}

const NO_EFFECTS: readonly OwnershipEffect[] = [];

export class OwnershipNode {
  /** Before this time reads that must see what was committed may be answered, per partition: for the hot path. */
  readonly validUntilMs: Float64Array;
  private readonly self: string;
  private readonly log: ShardLog;
  private readonly times: OwnershipTimes;
  private readonly rules: OwnershipRules;
  private readonly grantor: LeaseGrantor;
  private readonly holder: LeaseHolder;
  private readonly outbox: Outbox;
  private readonly assigned: Uint32Array;
  private readonly promotions = new Map<number, Promotion>();
  private readonly farewells: Farewells;
  private effects: OwnershipEffect[] = [];
  private renewAtMs: number;
  private readonly actions: PromotionActions;

  constructor({ self, stored, nowMs, log, times = OWNERSHIP_TIMES, rules = OWNERSHIP_RULES }: OwnershipOptions) {
    this.self = self;
    this.log = log;
    this.times = times;
    this.rules = rules;
    this.grantor = new LeaseGrantor(stored, nowMs, times, rules);
    this.holder = new LeaseHolder(stored.length, times, rules);
    this.validUntilMs = this.holder.validUntilMs;
    this.outbox = new Outbox(self);
    this.assigned = new Uint32Array(stored.length);
    this.renewAtMs = nowMs;
    this.actions = this.promotionActions();
    this.farewells = new Farewells(times.finishMs, {
      servedEpoch: (partition) =>
        this.isServing(partition) ? this.promotions.get(partition)?.assignment.epoch : undefined,
      isAwaited: (partition) => log.isAwaited(partition),
      onBegin: (partition, epoch) => this.effects.push({ kind: 'finish', partition, epoch }),
    });
  }

  /** The partition as the coordinators' table has it. Of what is known already only the absent may be news, and that the outgoing are out; what is older is none. */
  assign(assignment: PartitionAssignment, nowMs: number): void {
    checkAssignment(assignment);
    const { partition, epoch } = assignment;
    const promotion = this.promotionOf(partition, epoch);
    promotion?.excuse(absentOf(assignment), nowMs);
    if (assignment.outgoing.length === 0) promotion?.dismissOutgoing(nowMs);
    if (epoch <= this.assigned[partition] || this.farewells.holdsBack(assignment, nowMs)) return;
    this.follow(assignment, nowMs);
  }

  private follow(assignment: PartitionAssignment, nowMs: number): void {
    const { partition, epoch, candidate } = assignment;
    this.assigned[partition] = epoch;
    this.stop(partition, epoch, 'moved-on');
    if (candidate !== this.self) return;
    const known = this.grantor.knownEpoch(partition);
    if (known > epoch) this.effects.push({ kind: 'stop', partition, epoch, reason: 'superseded' });
    else if (known === epoch && this.rules.isSpentByRestart) {
      this.effects.push({ kind: 'stop', partition, epoch, reason: 'spent' });
    } else this.promote(assignment, nowMs);
  }

  /** A frame from another node. DecodeError where it is not well-formed. */
  receive(frame: Uint8Array, nowMs: number): void {
    const message = decodeOwnership(frame, this.grantor.partitionCount);
    this.handle(message, nowMs);
    this.answerSeals(nowMs);
  }

  onSealsSaved(seals: readonly SealRecord[], nowMs: number): void {
    this.grantor.onSaved(seals);
    this.answerSeals(nowMs);
  }

  /** See {@link ShardLog.fetchTail}. */
  onTail(partition: number, epoch: number, attempt: number, isWhole: boolean, nowMs: number): void {
    this.promotionOf(partition, epoch)?.onTail(attempt, isWhole, nowMs);
  }

  /** Entries have come in place of the log that this node has asked for, and more may follow. */
  onTailProgress(partition: number, nowMs: number): void {
    this.promotions.get(partition)?.onTailProgress(nowMs);
  }

  /** See {@link ShardLog.appendEpochStarted}. */
  onStarted(partition: number, epoch: number): void {
    this.promotionOf(partition, epoch)?.onStarted();
  }

  /**
   * This node is the partition's sole owner, whose predecessor has handed everything over: it needs nobody's word and serves at
   * once, until it is asked to seal a later epoch. Answers false where it knows of one already.
   */
  leadAlone(partition: number, epoch: number, nowMs: number): boolean {
    const { self, times, rules, actions } = this;
    this.promotionOf(partition, epoch)?.dismissOutgoing(nowMs);
    if (epoch <= this.assigned[partition]) return this.stateOf(partition, epoch) === 'serving';
    this.farewells.drop(partition);
    this.assigned[partition] = epoch;
    this.stop(partition, epoch, 'moved-on');
    if (this.grantor.knownEpoch(partition) > epoch) return false;
    const assignment = { partition, epoch, candidate: self, owners: [self], outgoing: [] };
    this.promotions.set(partition, new Promotion(assignment, self, nowMs, times, rules, actions, true));
    return true;
  }

  /** This node does not lead the partition under this epoch any more: who is no owner, but has learnt from it, is free to seal. */
  release(partition: number, epoch: number, owners: readonly string[]): void {
    for (const owner of owners) {
      if (owner === this.self) this.grantor.release(partition, epoch);
      else this.outbox.release(owner, { partition, epoch });
    }
  }

  /** Asks another owner for its records up to `upTo`; it answers through the log, or not at all. */
  askForTail({ partition, epoch, from, upTo }: TailRequest): void {
    this.outbox.fetch(from, { partition, epoch, upTo });
  }

  /** Whether a record that the primary of this epoch has sent may be taken into the log; `unsaved`: not yet. */
  admits(partition: number, epoch: number): GrantVerdict {
    const verdict = this.grantor.admits(partition, epoch);
    this.stop(partition, this.grantor.knownEpoch(partition), 'superseded');
    return verdict;
  }

  /** Asked when a record is durable and its acknowledgement is about to leave; `granted` makes it a promise. */
  acknowledge(partition: number, epoch: number, nowMs: number): GrantVerdict {
    return this.grantor.grant(partition, epoch, nowMs);
  }

  /** An owner, maybe this one, has acknowledged an append that this node, as primary, had sent at `sentAtMs`. */
  onAcknowledged(partition: number, epoch: number, owner: string, sentAtMs: number, nowMs: number): void {
    this.holder.onPromise(partition, epoch, owner, sentAtMs, nowMs);
  }

  /** An owner has refused an append since it knows a later epoch. */
  onRefused(partition: number, sealedEpoch: number): void {
    this.stop(partition, sealedEpoch, 'superseded');
  }

  /** Whether this node is primary of the partition and a majority promises that there is no other. */
  holds(partition: number, nowMs: number): boolean {
    return this.holder.holds(partition, nowMs) && this.isServing(partition);
  }

  /** Not while it only finishes what it has begun. */
  isServing(partition: number): boolean {
    return this.promotions.get(partition)?.state === 'serving' && !this.farewells.has(partition);
  }

  /** Whether this node has begun an epoch of the partition and not given it up: nobody has anything to tell it then. */
  hasBegun(partition: number): boolean {
    const state = this.promotions.get(partition)?.state;
    return state === 'starting' || state === 'serving';
  }

  /** As a candidate or primary of the epoch; undefined where this node is neither. */
  stateOf(partition: number, epoch: number): PromotionState | undefined {
    return this.promotionOf(partition, epoch)?.state;
  }

  /** Nothing below this epoch is taken here. */
  sealedEpoch(partition: number): number {
    return this.grantor.knownEpoch(partition);
  }

  /** To be called when records may have been committed: a primary that only finishes hears now of what was held back. */
  endFarewells(nowMs: number): void {
    for (const { assignment, seal } of this.farewells.takeEnded(nowMs)) {
      if (assignment !== undefined && assignment.epoch > this.assigned[assignment.partition])
        this.follow(assignment, nowMs);
      if (seal !== undefined) this.onSeal(seal.from, seal);
      this.answerSeals(nowMs);
    }
  }

  tick(nowMs: number): void {
    this.endFarewells(nowMs);
    for (const promotion of this.promotions.values()) promotion.tick(nowMs);
    this.answerSeals(nowMs);
    if (nowMs < this.renewAtMs) return;
    this.renewAtMs = nowMs + this.times.renewMs;
    this.renew(nowMs);
  }

  /** What has come up since the last call, in order. */
  takeEffects(): readonly OwnershipEffect[] {
    const seals = this.grantor.takeUnsaved();
    if (seals.length > 0) this.effects.push({ kind: 'save', seals });
    for (const { to, frame } of this.outbox.take()) this.effects.push({ kind: 'send', to, frame });
    const { effects } = this;
    if (effects.length === 0) return NO_EFFECTS;
    this.effects = [];
    return effects;
  }

  private promotionOf(partition: number, epoch: number): Promotion | undefined {
    const promotion = this.promotions.get(partition);
    return promotion?.assignment.epoch === epoch ? promotion : undefined;
  }

  private promote(assignment: PartitionAssignment, nowMs: number): void {
    const { self, times, rules, actions } = this;
    const promotion = new Promotion(assignment, self, nowMs, times, rules, actions);
    this.promotions.set(assignment.partition, promotion);
  }

  private promotionActions(): PromotionActions {
    return {
      askToSeal: (owner, { assignment: { partition, epoch } }) => {
        if (owner === this.self) this.grantor.seal(partition, epoch, owner);
        else this.outbox.seal(owner, { partition, epoch });
      },
      fetch: (from, upTo, attempt, { assignment: { partition, epoch } }) => {
        this.log.fetchTail({ partition, epoch, from, upTo, attempt });
      },
      start: (promotion, forgotten) => {
        const { partition, epoch, owners } = promotion.assignment;
        // A copy that was begun has voided what this node had when it sealed.
        if (!this.log.isWhole(partition)) return promotion.giveUp('no-tail');
        this.holder.lead(partition, epoch, owners);
        this.log.appendEpochStarted(partition, epoch, forgotten);
      },
      serve: ({ assignment: { partition, epoch } }) => this.effects.push({ kind: 'serve', partition, epoch }),
      giveUp: (reason, { assignment: { partition, epoch, owners } }, hasServed) => {
        this.promotions.delete(partition);
        this.holder.resign(partition);
        if (hasServed) this.release(partition, epoch, owners);
        this.effects.push({ kind: 'stop', partition, epoch, reason });
      },
    };
  }

  /** Ends whatever this node is under an epoch below the one that it has heard of. */
  private stop(partition: number, epoch: number, reason: StopReason): void {
    const promotion = this.promotions.get(partition);
    if (promotion !== undefined && promotion.assignment.epoch < epoch) promotion.giveUp(reason);
  }

  private handle(message: OwnershipMessage, nowMs: number): void {
    switch (message.type) {
      case 'seal':
        for (const record of message.records) {
          if (!this.farewells.holdsBackSeal({ ...record, from: message.from }, nowMs))
            this.onSeal(message.from, record);
        }
        return;
      case 'sealed':
        return this.onSealed(message.from, message.records, nowMs);
      case 'renew':
        return this.onRenew(message.from, message.round, message.records, nowMs);
      case 'granted':
        return this.onGranted(message.from, message.round, message.records, nowMs);
      case 'released':
        for (const { partition, epoch } of message.records) this.grantor.release(partition, epoch);
        return;
      case 'fetch':
        return this.onFetches(message.from, message.records);
    }
  }

  private onSeal(from: string, { partition, epoch }: SealRequest): void {
    if (!this.log.isHeld(partition)) return;
    if (this.grantor.seal(partition, epoch, from)) return this.stop(partition, epoch, 'superseded');
    const sealedEpoch = this.grantor.knownEpoch(partition);
    this.outbox.answerSeal(from, { partition, epoch, sealedEpoch, last: NOWHERE });
  }

  private answerSeals(nowMs: number): void {
    for (const { partition, epoch, to } of this.grantor.takeDue(nowMs)) {
      if (!this.log.isHeld(partition)) continue;
      const last = this.log.lastPosition(partition);
      if (to === this.self && !this.log.isWhole(partition)) this.promotionOf(partition, epoch)?.onIncomplete(nowMs);
      else if (last === undefined) continue;
      else if (to === this.self) this.promotionOf(partition, epoch)?.onSealed(to, last, nowMs);
      else this.outbox.answerSeal(to, { partition, epoch, sealedEpoch: epoch, last });
    }
  }

  /** Only who has sealed exactly this epoch gives its log away: to others it may still grow. */
  private onFetches(from: string, records: readonly FetchRequest[]): void {
    for (const { partition, epoch, upTo } of records) {
      const { grantor, log } = this;
      if (grantor.knownEpoch(partition) !== epoch || grantor.savedEpoch(partition) !== epoch) continue;
      log.lendTail({ partition, epoch, to: from, upTo });
    }
  }

  private onSealed(from: string, records: readonly SealAnswer[], nowMs: number): void {
    for (const { partition, epoch, sealedEpoch, last } of records) {
      if (sealedEpoch > epoch) this.stop(partition, sealedEpoch, 'superseded');
      else this.promotionOf(partition, epoch)?.onSealed(from, last, nowMs);
    }
  }

  private onRenew(from: string, round: number, records: readonly RenewRequest[], nowMs: number): void {
    const answers: RenewAnswer[] = [];
    for (const { partition, epoch } of records) {
      if (!this.log.isHeld(partition)) continue;
      const verdict = this.grantor.grant(partition, epoch, nowMs);
      const sealedEpoch = this.grantor.knownEpoch(partition);
      this.stop(partition, sealedEpoch, 'superseded');
      if (verdict !== 'unsaved') answers.push({ partition, epoch, sealedEpoch });
    }
    this.outbox.answerRenewals(from, round, answers);
  }

  private onGranted(from: string, round: number, records: readonly RenewAnswer[], nowMs: number): void {
    const sentAtMs = this.holder.roundStart(round);
    for (const { partition, epoch, sealedEpoch } of records) {
      if (sealedEpoch > epoch) this.stop(partition, sealedEpoch, 'superseded');
      else if (sentAtMs !== undefined) this.holder.onPromise(partition, epoch, from, sentAtMs, nowMs);
    }
  }

  private renew(nowMs: number): void {
    const round = this.holder.beginRound(nowMs);
    for (const [partition, { epoch, owners }] of this.holder.partitions()) {
      for (const owner of owners) {
        if (owner !== this.self) this.outbox.renew(owner, round, { partition, epoch });
        else if (this.grantor.grant(partition, epoch, nowMs) === 'granted') {
          this.holder.onPromise(partition, epoch, owner, nowMs, nowMs);
        }
      }
    }
  }
}
