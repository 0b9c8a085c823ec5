/**
 * One storage node's part in the ownership protocol. As an owner it seals epochs and grants leases, as a candidate it
 * runs a promotion, and as primary it renews its leases. It has no clock, disk or network of its own: any call may
 * queue effects, which {@link takeEffects} returns. The host must provide:
 *
 * - times from one monotonic clock, each read after the accompanying input has arrived;
 * - a {@link tick} at least every 50 ms, or every 500 ms while {@link OwnershipNode.isSteady};
 * - a disk that keeps every acknowledged write. A node that lost its disk must rejoin under a new id.
 */
import { absentOf, checkAssignment, type PartitionAssignment } from './assignment.js';
import { type DeadlineExtension, OWNERSHIP_TIMES, type OwnershipTimes } from './bounds.js';
import type { OwnershipEffect } from './effects.js';
import { GracefulStepDowns } from './graceful-step-downs.js';
import { LeaseGrantor, type GrantVerdict, type SealRecord } from './lease-grantor.js';
import { LeaseHolder } from './lease-holder.js';
import { decodeOwnership } from './message-decoder.js';
import type { FetchRequest, OwnershipMessage, RenewAnswer, RenewRequest, SealAnswer, SealRequest } from './messages.js';
import { Outbox } from './outbox.js';
import { Promotion, type PromotionActions, type PromotionState, type StopReason } from './promotion.js';
import { RoundTrips } from './round-trips.js';
import { OWNERSHIP_RULES, type OwnershipRules } from './rules.js';
import { NOWHERE, type ShardLog, type TailRequest } from './shard-log.js';

/** Acknowledgements do not extend a lease of which this much is left. */
const FRESH_LEASE_SHARE = 3 / 4;

export interface OwnershipOptions {
  /** This node's id, which must be a valid bus subject token. */
  readonly self: string;
  /** The saved epoch of each partition; its length is the partition count. All zeros at the first start. */
  readonly stored: Uint32Array;
  readonly nowMs: number;
  readonly log: ShardLog;
  readonly times?: OwnershipTimes;
  readonly rules?: OwnershipRules;
  readonly extensionFor?: DeadlineExtension;
  /** Whether the coordinators count an owner as running. Without it, no candidate waits for a slow predecessor. */
  readonly isUp?: (owner: string) => boolean;
}

const NO_EFFECTS: readonly OwnershipEffect[] = [];

export class OwnershipNode {
  /** By partition, for the hot path: reads that must see all committed writes may be served before this time. */
  readonly validUntilMs: Float64Array;
  readonly roundTrips = new RoundTrips();
  private readonly self: string;
  private readonly log: ShardLog;
  private readonly times: OwnershipTimes;
  private readonly rules: OwnershipRules;
  private readonly extensionFor: DeadlineExtension;
  private readonly isUp: (owner: string) => boolean;
  private readonly grantor: LeaseGrantor;
  private readonly holder: LeaseHolder;
  private readonly outbox: Outbox;
  private readonly assigned: Uint32Array;
  private readonly promotions = new Map<number, Promotion>();
  /** Those of the promotions that do not serve yet. */
  private readonly unfinished = new Set<Promotion>();
  /** The releases that wait for {@link ShardLog.revokeReads}. */
  private readonly heldReleases: Parameters<OwnershipNode['release']>[] = [];
  private readonly stepDowns: GracefulStepDowns;
  private effects: OwnershipEffect[] = [];
  private renewAtMs: number;
  private readonly actions: PromotionActions;

  constructor({
    self,
    stored,
    nowMs,
    log,
    times = OWNERSHIP_TIMES,
    rules = OWNERSHIP_RULES,
    extensionFor = () => 0,
    isUp = () => false,
  }: OwnershipOptions) {
    this.self = self;
    this.log = log;
    this.times = times;
    this.rules = rules;
    this.extensionFor = extensionFor;
    this.isUp = isUp;
    this.grantor = new LeaseGrantor(stored, nowMs, times, rules);
    this.holder = new LeaseHolder(stored.length, times, rules);
    this.validUntilMs = this.holder.validUntilMs;
    this.outbox = new Outbox(self);
    this.assigned = new Uint32Array(stored.length);
    this.renewAtMs = nowMs;
    this.actions = this.promotionActions();
    this.stepDowns = new GracefulStepDowns(times.finishMs, {
      servedEpoch: (partition) =>
        this.isServing(partition) ? this.promotions.get(partition)?.assignment.epoch : undefined,
      isAwaited: (partition) => log.isAwaited(partition),
      extensionMs: (partition, atMs) => extensionFor(this.promotions.get(partition)?.assignment.owners ?? [], atMs),
      onBegin: (partition, epoch) => this.effects.push({ kind: 'finish', partition, epoch }),
    });
  }

  /**
   * Applies a partition's assignment from the coordinators' table. For an epoch that is already assigned, only the
   * absent owners and the removal of the outgoing owners can be new. Older epochs are ignored.
   */
  assign(assignment: PartitionAssignment, nowMs: number): void {
    checkAssignment(assignment);
    const { partition, epoch } = assignment;
    const promotion = this.promotionOf(partition, epoch);
    promotion?.excuse(absentOf(assignment), nowMs);
    if (assignment.outgoing.length === 0) promotion?.dismissOutgoing(nowMs);
    if (epoch <= this.assigned[partition] || this.stepDowns.holdsBack(assignment, nowMs)) return;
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

  /** Handles a frame from another node. Throws DecodeError if it is malformed. */
  receive(frame: Uint8Array, nowMs: number): void {
    const message = decodeOwnership(frame, this.grantor.partitionCount);
    this.handle(message, nowMs);
    this.answerSeals(nowMs);
  }

  /** Whether sealing this epoch would need a write. The host may make that write in advance, once the epoch is committed. */
  needsSaving(partition: number, epoch: number): boolean {
    return this.grantor.savedEpoch(partition) < epoch;
  }

  onSealsSaved(seals: readonly SealRecord[], nowMs: number): void {
    this.grantor.onSaved(seals);
    this.answerSeals(nowMs);
  }

  /** See {@link ShardLog.fetchTail}. */
  onTail(partition: number, epoch: number, attempt: number, isWhole: boolean, nowMs: number): void {
    this.promotionOf(partition, epoch)?.onTail(attempt, isWhole, nowMs);
  }

  /** Reports that snapshot entries have arrived in place of the requested log tail, and that more may follow. */
  onTailProgress(partition: number, nowMs: number): void {
    this.promotions.get(partition)?.onTailProgress(nowMs);
  }

  /** See {@link ShardLog.appendEpochStarted}. */
  onStarted(partition: number, epoch: number): void {
    this.promotionOf(partition, epoch)?.onStarted();
  }

  /**
   * Makes this node serve immediately as the partition's sole owner, after its predecessor has transferred everything.
   * It needs no other node's seal, and serves until it is asked to seal a later epoch. Returns false if it already
   * knows a later epoch.
   */
  leadAlone(partition: number, epoch: number, nowMs: number): boolean {
    const { self, times, rules, actions } = this;
    this.promotionOf(partition, epoch)?.dismissOutgoing(nowMs);
    if (epoch <= this.assigned[partition]) return this.stateOf(partition, epoch) === 'serving';
    this.stepDowns.drop(partition);
    this.assigned[partition] = epoch;
    this.stop(partition, epoch, 'moved-on');
    if (this.grantor.knownEpoch(partition) > epoch) return false;
    const assignment = { partition, epoch, candidate: self, owners: [self], outgoing: [] };
    this.promotions.set(partition, new Promotion(assignment, self, nowMs, times, rules, actions, true));
    return true;
  }

  /**
   * Notifies these nodes that this node no longer leads the partition in this epoch, so that they may seal immediately.
   * This also frees nodes that are not owners but replicated from it as learners. It first waits until no gateway
   * answers reads in this node's place.
   */
  release(partition: number, epoch: number, owners: readonly string[]): void {
    if (!this.revokeReads(partition)) return void this.heldReleases.push([partition, epoch, owners]);
    for (const owner of owners) {
      if (owner === this.self) this.grantor.release(partition, epoch);
      else this.outbox.release(owner, { partition, epoch });
    }
  }

  /** Requests another owner's records up to `upTo`. The reply arrives through the log, if at all. */
  askForTail({ partition, epoch, from, upTo }: TailRequest): void {
    this.outbox.fetch(from, { partition, epoch, upTo });
  }

  /** Checks whether a record from this epoch's primary may be appended to the log. `unsaved` means not yet. */
  admits(partition: number, epoch: number): GrantVerdict {
    const verdict = this.grantor.admits(partition, epoch);
    this.stop(partition, this.grantor.knownEpoch(partition), 'superseded');
    return verdict;
  }

  /**
   * Call when a record is durable, just before acknowledging it. With `granted`, the acknowledgement grants a lease.
   */
  acknowledge(partition: number, epoch: number, nowMs: number): GrantVerdict {
    return this.grantor.grant(partition, epoch, nowMs);
  }

  /** Records that an owner, possibly this node, acknowledged an append that this node sent as primary at `sentAtMs`. */
  onAcknowledged(partition: number, epoch: number, owner: string, sentAtMs: number, nowMs: number): void {
    // Under load, every frame would extend the leases of many partitions by a few milliseconds.
    if (this.holder.holds(partition, sentAtMs + this.times.leaseMs * FRESH_LEASE_SHARE)) return;
    this.holder.onPromise(partition, epoch, owner, sentAtMs, nowMs);
  }

  /** Records that an owner rejected an append because it knows a later epoch. */
  onRefused(partition: number, sealedEpoch: number): void {
    this.stop(partition, sealedEpoch, 'superseded');
  }

  /** Whether this node is the partition's primary and holds leases from a majority, so that no other primary exists. */
  holds(partition: number, nowMs: number): boolean {
    return this.holder.holds(partition, nowMs) && this.isServing(partition);
  }

  /** Whether this node serves the partition as primary. False while it is only finishing pending work to step down. */
  isServing(partition: number): boolean {
    return this.promotions.get(partition)?.state === 'serving' && !this.stepDowns.has(partition);
  }

  /**
   * Whether this node has begun an epoch of the partition and still leads it, so that it needs no records from others.
   */
  hasBegun(partition: number): boolean {
    const state = this.promotions.get(partition)?.state;
    return state === 'starting' || state === 'serving';
  }

  /** Returns this node's state as candidate or primary of the epoch, or undefined if it is neither. */
  stateOf(partition: number, epoch: number): PromotionState | undefined {
    return this.promotionOf(partition, epoch)?.state;
  }

  /** Returns the lowest epoch whose records this node accepts. */
  sealedEpoch(partition: number): number {
    return this.grantor.knownEpoch(partition);
  }

  /**
   * Completes graceful step-downs whose pending work is done, and processes the assignments and seal requests that they
   * deferred. Call it whenever records may have been committed, or leases on reads may have ended.
   */
  finishStepDowns(nowMs: number): void {
    for (const release of this.heldReleases.splice(0)) this.release(...release);
    this.answerSeals(nowMs);
    for (const { assignment, seal } of this.stepDowns.takeEnded(nowMs)) {
      if (assignment !== undefined && assignment.epoch > this.assigned[assignment.partition])
        this.follow(assignment, nowMs);
      if (seal !== undefined) this.onSeal(seal.from, seal);
      this.answerSeals(nowMs);
    }
  }

  /** Whether no promotion, step-down or seal is in progress. Only lease renewals then depend on {@link tick}. */
  get isSteady(): boolean {
    return (
      this.unfinished.size === 0 && this.stepDowns.isEmpty && this.grantor.isSteady && this.heldReleases.length === 0
    );
  }

  /** Whether {@link takeEffects} would return any. */
  get hasEffects(): boolean {
    return this.effects.length > 0 || !this.outbox.isEmpty || this.grantor.hasUnsaved;
  }

  tick(nowMs: number): void {
    this.finishStepDowns(nowMs);
    for (const promotion of this.unfinished) promotion.tick(nowMs, this.extensionFor);
    this.answerSeals(nowMs);
    if (nowMs < this.renewAtMs) return;
    this.renewAtMs = nowMs + this.times.renewMs;
    this.roundTrips.expire(nowMs);
    this.renew(nowMs);
  }

  /** Returns the effects queued since the last call, in order. */
  takeEffects(): readonly OwnershipEffect[] {
    const seals = this.grantor.takeUnsaved();
    if (seals.length > 0) this.effects.push({ kind: 'save', seals });
    for (const { to, frame } of this.outbox.take()) this.effects.push({ kind: 'send', to, frame });
    const { effects } = this;
    if (effects.length === 0) return NO_EFFECTS;
    this.effects = [];
    return effects;
  }

  /** Returns only the queued changes of this node's role in one partition. */
  takeEffectsOf(partition: number): readonly OwnershipEffect[] {
    const isOwn = (effect: OwnershipEffect): boolean => 'partition' in effect && effect.partition === partition;
    const own = this.effects.filter(isOwn);
    if (own.length > 0) this.effects = this.effects.filter((effect) => !isOwn(effect));
    return own;
  }

  /** A sole owner has promised nothing, so only this delays its seal. */
  private readonly revokeReads = (partition: number): boolean => this.log.revokeReads?.(partition) ?? true;

  private promotionOf(partition: number, epoch: number): Promotion | undefined {
    const promotion = this.promotions.get(partition);
    return promotion?.assignment.epoch === epoch ? promotion : undefined;
  }

  private promote(assignment: PartitionAssignment, nowMs: number): void {
    const { self, times, rules, actions } = this;
    const promotion = new Promotion(assignment, self, nowMs, times, rules, actions);
    this.promotions.set(assignment.partition, promotion);
    if (promotion.state !== 'serving') this.unfinished.add(promotion);
  }

  private promotionActions(): PromotionActions {
    return {
      askToSeal: (owner, { assignment: { partition, epoch } }) => {
        if (owner === this.self) this.grantor.seal(partition, epoch, owner);
        else this.outbox.seal(owner, { partition, epoch });
      },
      mayStillServe: (owner, { assignment }) => this.isUp(owner) && !this.grantor.isReleased(assignment.partition),
      fetch: (from, upTo, attempt, { assignment: { partition, epoch } }) => {
        this.log.fetchTail({ partition, epoch, from, upTo, attempt });
      },
      start: (promotion, forgotten) => {
        const { partition, epoch, owners } = promotion.assignment;
        // A snapshot transfer has discarded the data that this node had when it sealed.
        if (!this.log.isWhole(partition)) return promotion.giveUp('no-tail');
        this.holder.lead(partition, epoch, owners);
        this.log.appendEpochStarted(partition, epoch, forgotten, promotion.isMinority);
      },
      serve: (promotion) => {
        const { partition, epoch } = promotion.assignment;
        this.unfinished.delete(promotion);
        this.effects.push({ kind: 'serve', partition, epoch });
      },
      giveUp: (reason, promotion, hasServed) => {
        const { partition, epoch, owners } = promotion.assignment;
        this.unfinished.delete(promotion);
        this.promotions.delete(partition);
        this.holder.resign(partition);
        if (hasServed) this.release(partition, epoch, owners);
        this.effects.push({ kind: 'stop', partition, epoch, reason });
      },
    };
  }

  /** Ends this node's role as candidate or primary in any epoch below the given one. */
  private stop(partition: number, epoch: number, reason: StopReason): void {
    const promotion = this.promotions.get(partition);
    if (promotion !== undefined && promotion.assignment.epoch < epoch) promotion.giveUp(reason);
  }

  private handle(message: OwnershipMessage, nowMs: number): void {
    switch (message.type) {
      case 'seal':
        for (const record of message.records) {
          if (!this.stepDowns.holdsBackSeal({ ...record, from: message.from }, nowMs))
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
    if (this.grantor.isSteady) return;
    for (const { partition, epoch, to } of this.grantor.takeDue(nowMs, this.revokeReads)) {
      if (!this.log.isHeld(partition)) continue;
      const last = this.log.lastPosition(partition);
      if (to === this.self && !this.log.isWhole(partition)) this.promotionOf(partition, epoch)?.onIncomplete(nowMs);
      else if (to === this.self) this.promotionOf(partition, epoch)?.onSealed(to, last, nowMs);
      else this.outbox.answerSeal(to, { partition, epoch, sealedEpoch: epoch, last });
    }
  }

  /** An owner sends its log only if it has sealed exactly this epoch. Otherwise the log may still grow. */
  private onFetches(from: string, records: readonly FetchRequest[]): void {
    for (const { partition, epoch, upTo } of records) {
      const { grantor, log } = this;
      if (grantor.knownEpoch(partition) !== epoch || grantor.savedEpoch(partition) < epoch) continue;
      log.sendTail({ partition, epoch, to: from, upTo });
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
    if (sentAtMs !== undefined) this.roundTrips.note(from, sentAtMs, nowMs);
    for (const { partition, epoch, sealedEpoch } of records) {
      if (sealedEpoch > epoch) this.stop(partition, sealedEpoch, 'superseded');
      else if (sentAtMs !== undefined) this.holder.onPromise(partition, epoch, from, sentAtMs, nowMs);
    }
  }

  private renew(nowMs: number): void {
    const round = this.holder.beginRound(nowMs);
    for (const led of this.holder.partitions()) {
      const { partition, epoch, owners } = led;
      for (const owner of owners) {
        if (owner !== this.self) this.outbox.renew(owner, round, led);
        else if (this.grantor.grant(partition, epoch, nowMs) === 'granted') {
          this.holder.onPromise(partition, epoch, owner, nowMs, nowMs);
        }
      }
    }
  }
}
