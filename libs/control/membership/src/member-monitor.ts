/**
 * Detects failed members from heartbeats, probes and time alone. The monitor suspects a member whose silence is
 * improbable (phi accrual) and probes it through peers (SWIM). It declares the member down if the peers cannot reach it
 * either, or if it has replied to no one for a long time. Silence does not count if heartbeats could not have been
 * received: it is reset after a pause of this process, when most members go silent at once, and while the bus is stalled.
 */
import { assert } from '#libs/foundation/kernel';
import { FlapDamping, type Flap } from './flap-damping.js';
import { membershipFaults, type MembershipOptions, type MembershipTuning } from './options.js';
import { OutageGuard } from './outage-guard.js';
import { PhiDetector } from './phi-detector.js';
import type { ProbeOutcome, ProbeRound } from './probe-round.js';
import { ProbeRounds, type RandomNumbers } from './probe-rounds.js';

/** A member as listed in the cluster table. */
export interface MonitoredMember {
  readonly nodeId: string;
  readonly incarnation: number;
  readonly isStorageNode: boolean;
  /** Whether the member can probe others on request. Only members that are up are asked. */
  readonly canProbe: boolean;
  readonly health: 'up' | 'suspect' | 'down' | 'left';
}

/** An action for the caller to carry out. The next check repeats an action that was not carried out. */
export type Verdict =
  | { readonly type: 'suspect'; readonly nodeId: string; readonly phi: number; readonly silentMs: number }
  | { readonly type: 'down'; readonly nodeId: string; readonly silentMs: number; readonly confirmedByPeers: boolean }
  /** Ping the target, ask the peers to do the same, and pass the results to the round. */
  | { readonly type: 'probe'; readonly round: ProbeRound };

/** Totals since the monitor was created. */
export interface MonitorCounters {
  readonly probes: Readonly<Record<ProbeOutcome, number>>;
  readonly holds: number;
  readonly outages: number;
}

/** The probe state of a silent member. */
interface Suspicion {
  /** When a probe last reached the member. */
  aliveAtMs: number;
  nextRoundMs: number;
  /** True if the peers of the last round could not reach the member either. */
  isConfirmed: boolean;
}

/** A gap of more than this many intervals between two checks means that this process paused. */
const LONGEST_GAP_INTERVALS = 1.25;

export class MemberMonitor {
  private readonly options: MembershipOptions;
  private readonly detector: PhiDetector;
  private readonly damping: FlapDamping;
  private readonly rounds: ProbeRounds;
  private readonly guard: OutageGuard;
  private readonly suspicions = new Map<string, Suspicion>();
  /** The members that have reported that they are busy since their last heartbeat. They cannot probe others. */
  private readonly busy = new Set<string>();
  private checkedAtMs = -Infinity;

  constructor(options: MembershipOptions, rng: RandomNumbers) {
    const settings = { ...options };
    const faults = membershipFaults(settings);
    assert(faults.length === 0, faults.join('; '));
    this.options = settings;
    this.detector = new PhiDetector(settings);
    this.damping = new FlapDamping(settings);
    this.rounds = new ProbeRounds(settings, rng);
    this.guard = new OutageGuard(settings.intervalMs);
  }

  /** Applies new options from the next check on. The caller must have validated them together. */
  tune(tuning: MembershipTuning): void {
    Object.assign(this.options, tuning);
  }

  /** Monitors exactly these members. New members count as seen at `nowMs`. */
  follow(nodeIds: ReadonlySet<string>, nowMs: number): void {
    // Remove members first, because the number of slots is limited and any number of members may have been replaced at
    // once.
    for (const nodeId of this.detector.watched()) if (!nodeIds.has(nodeId)) this.forget(nodeId);
    for (const nodeId of nodeIds) if (!this.detector.isWatched(nodeId)) this.detector.watch(nodeId, nowMs);
  }

  /** Records a member's heartbeat. */
  onHeartbeat(nodeId: string, nowMs: number): void {
    this.detector.onHeartbeat(nodeId, nowMs);
    this.busy.delete(nodeId);
    if (this.suspicions.delete(nodeId)) this.rounds.cancel(nodeId);
  }

  /** Records that the bus has returned a heartbeat of this process, which shows that it works. */
  onEcho(nowMs: number): void {
    this.guard.onEcho(nowMs);
  }

  /** Records a member's report that it is alive but busy. */
  onBusy(nodeId: string, nowMs: number): void {
    if (!this.detector.isWatched(nodeId)) return;
    this.detector.onBusy(nodeId, nowMs);
    this.busy.add(nodeId);
    if (this.suspicions.delete(nodeId)) this.rounds.cancel(nodeId);
  }

  /** Records that a member was suspected, declared down or restarted. Frequent flaps delay its readmission. */
  flapped(nodeId: string, flap: Flap, nowMs: number): void {
    if (this.detector.isWatched(nodeId)) this.damping.flapped(nodeId, flap, nowMs);
  }

  /** Returns how long flap damping still prevents the member from being marked up; 0 if it does not. */
  heldMs(nodeId: string, nowMs: number): number {
    return this.damping.heldMs(nodeId, nowMs);
  }

  /** Treats every member as seen at `nowMs`. Call it after a period in which heartbeats could not be received. */
  resetSilence(nowMs: number): void {
    this.detector.resetSilence(nowMs);
    this.rounds.cancelAll();
    this.suspicions.clear();
  }

  phi(nodeId: string, nowMs: number): number {
    return this.detector.phi(nodeId, nowMs);
  }

  /** Returns the time since the member's last heartbeat; 0 if the member is not monitored. */
  silentMs(nodeId: string, nowMs: number): number {
    return this.detector.silentMs(nodeId, nowMs);
  }

  get busyMembers(): ReadonlySet<string> {
    return this.busy;
  }

  get counters(): MonitorCounters {
    return { probes: this.rounds.outcomes, holds: this.damping.holds, outages: this.guard.outages };
  }

  /**
   * Whether a majority of the storage nodes that have not left is sending heartbeats on time. Without that majority no
   * owner may be promoted, because this process may be the one that is cut off.
   */
  seesMajority(members: readonly MonitoredMember[], nowMs: number): boolean {
    const storageNodes = members.filter(({ isStorageNode, health }) => isStorageNode && health !== 'left');
    const seen = storageNodes.filter(({ nodeId }) => this.detector.isSeen(nodeId) && !this.isSuspicious(nodeId, nowMs));
    return seen.length * 2 > storageNodes.length;
  }

  /** Checks all members and returns the actions to take. Call it several times per interval while the bus is up. */
  checkHealth(members: readonly MonitoredMember[], nowMs: number): readonly Verdict[] {
    if (nowMs - this.checkedAtMs > LONGEST_GAP_INTERVALS * this.options.intervalMs) this.resetSilence(nowMs);
    this.checkedAtMs = nowMs;
    const inUse = members.filter(({ health }) => health === 'up' || health === 'suspect');
    const silent = inUse.filter(({ nodeId }) => this.isSuspicious(nodeId, nowMs));
    if (this.isOutage(inUse, silent, nowMs)) {
      this.resetSilence(nowMs);
      return [];
    }
    this.rounds.ended(nowMs, (round, outcome) => this.onRoundEnded(round.target, outcome, nowMs));
    if (silent.length === 0) return [];
    const isSafe = this.seesMajority(members, nowMs);
    return silent.flatMap((member) => this.checkSilent(member, members, isSafe, nowMs));
  }

  private checkSilent(
    member: MonitoredMember,
    members: readonly MonitoredMember[],
    seesMajority: boolean,
    nowMs: number,
  ): Verdict[] {
    const { nodeId, health } = member;
    const { suspectAfterMs, downAfterMs } = this.options;
    const silentMs = this.detector.silentMs(nodeId, nowMs);
    const suspicion = this.suspicionOf(nodeId);
    const confirmedByPeers = suspicion.isConfirmed && seesMajority && silentMs >= suspectAfterMs;
    if (confirmedByPeers || Math.min(silentMs, nowMs - suspicion.aliveAtMs) >= downAfterMs) {
      return [{ type: 'down', nodeId, silentMs, confirmedByPeers }];
    }
    const verdicts: Verdict[] = [];
    if (health === 'up') verdicts.push({ type: 'suspect', nodeId, phi: this.phi(nodeId, nowMs), silentMs });
    const round = nowMs >= suspicion.nextRoundMs ? this.beginRound(member, members, nowMs) : undefined;
    if (round !== undefined) verdicts.push({ type: 'probe', round });
    return verdicts;
  }

  private beginRound(
    target: MonitoredMember,
    members: readonly MonitoredMember[],
    nowMs: number,
  ): ProbeRound | undefined {
    const peers = members.filter(
      ({ nodeId, canProbe, health }) =>
        canProbe &&
        health === 'up' &&
        nodeId !== target.nodeId &&
        !this.busy.has(nodeId) &&
        !this.isSuspicious(nodeId, nowMs),
    );
    const ids = peers.map(({ nodeId }) => nodeId);
    return this.rounds.begin(target.nodeId, target.incarnation, ids, nowMs);
  }

  private onRoundEnded(nodeId: string, outcome: ProbeOutcome, nowMs: number): void {
    const suspicion = this.suspicionOf(nodeId);
    suspicion.nextRoundMs = nowMs + this.options.intervalMs;
    suspicion.isConfirmed = outcome === 'silent';
    if (outcome === 'alive') suspicion.aliveAtMs = nowMs;
  }

  private isOutage(inUse: readonly MonitoredMember[], silent: readonly MonitoredMember[], nowMs: number): boolean {
    const silentIds = new Set(silent.map(({ nodeId }) => nodeId));
    const seen = inUse.filter(({ nodeId }) => this.detector.isSeen(nodeId) && !silentIds.has(nodeId));
    const silentSinceMs = silent.map(({ nodeId }) => nowMs - this.detector.silentMs(nodeId, nowMs));
    return this.guard.isOutage(inUse.length, seen.length, silentSinceMs) || this.guard.isStalled(seen.length, nowMs);
  }

  private isSuspicious(nodeId: string, nowMs: number): boolean {
    const { phiThreshold, suspectAfterMs } = this.options;
    return this.detector.silentMs(nodeId, nowMs) >= suspectAfterMs || this.detector.phi(nodeId, nowMs) >= phiThreshold;
  }

  private suspicionOf(nodeId: string): Suspicion {
    const known = this.suspicions.get(nodeId);
    if (known !== undefined) return known;
    const fresh = { aliveAtMs: -Infinity, nextRoundMs: -Infinity, isConfirmed: false };
    this.suspicions.set(nodeId, fresh);
    return fresh;
  }

  private forget(nodeId: string): void {
    this.detector.forget(nodeId);
    this.busy.delete(nodeId);
    this.damping.forget(nodeId);
    this.rounds.cancel(nodeId);
    this.suspicions.delete(nodeId);
  }
}
