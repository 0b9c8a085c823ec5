/**
 * Tells the timeouts of a process by how much to extend their deadlines because a member is busy, or because this process
 * was stalled and has not read its input yet. A wait has expired if `nowMs >= deadlineMs + extensionMs(nowMs)`.
 *
 * Most waits follow every member, not only their direct peer, because waits form chains: a request waits for a lock, whose
 * holder waits for another primary, which waits for a busy replica. The price is that a lost message is noticed later
 * while any member is busy. Failure detection and leases never use this class.
 */
import type { BusyReport, Heartbeat, RoutingTable } from '#libs/control/cluster';
import type { Bus, Clock, RequestOutcome } from '#libs/foundation/ports';
import { BUSY_TIMES } from './bounds.js';

/** A longer gap between two ticks means that this process was stalled. */
const STALL_MS = 250;

/**
 * After a stall, deadlines stay extended for one request timeout, so that the peer can work through what has queued up.
 * This grace period grows by the length of the stall, up to this many timeouts, because long work has much to replicate.
 */
const MAX_EXTRA_GRACE_TIMEOUTS = 2.5;
/** A gateway's grace period is longer by this share of a timeout, so that a node's definite error arrives first. */
const GATEWAY_MARGIN_SHARE = 0.25;

export interface ExtensionLimits {
  /** The most that a deadline is extended. With 0, none is. */
  readonly maxPauseMs: number;
  readonly requestTimeoutMs: number;
}

interface BusyMember {
  readonly report: BusyReport;
  readonly reportedAtMs: number;
  /** The end of the grace period. */
  readonly untilMs: number;
  isFinished: boolean;
}

export class DeadlineExtensions {
  /** By node id. It holds only members of the cluster table. */
  private readonly members = new Map<string, BusyMember>();
  /** The end of the latest grace period of any member, and of this process's own stall. */
  private membersUntilMs = -Infinity;
  private ownUntilMs = -Infinity;
  private tickedAtMs = Infinity;

  /**
   * `limits` may be replaced at run time. A standalone server loses no messages, so there a late reply always means that
   * the process is slow.
   */
  constructor(
    public limits: ExtensionLimits = { maxPauseMs: 60_000, requestTimeoutMs: 2_000 },
    private readonly isStandalone = false,
  ) {}

  /** Call this as often as {@link BUSY_TIMES} says. `isQuiet` applies to the time until the next call. */
  onTick(nowMs: number, isQuiet = false): void {
    const gapMs = nowMs - this.tickedAtMs;
    if (gapMs > STALL_MS) this.ownUntilMs = Math.max(this.ownUntilMs, this.graceEndMs(nowMs, gapMs));
    this.tickedAtMs = isQuiet ? nowMs + BUSY_TIMES.quietTickMs - BUSY_TIMES.tickMs : nowMs;
  }

  /** The caller must have checked that the cluster table lists the report's process. */
  onReport(report: BusyReport, nowMs: number): void {
    const before = this.members.get(report.nodeId)?.untilMs ?? -Infinity;
    const untilMs = Math.max(before, this.graceEndMs(nowMs, report.busyMs));
    this.members.set(report.nodeId, { report, reportedAtMs: nowMs, untilMs, isFinished: false });
    this.membersUntilMs = Math.max(this.membersUntilMs, untilMs);
  }

  /** A heartbeat comes from the main thread, so it shows that the process has finished the work that it reported. */
  onHeartbeat({ nodeId, incarnation }: Heartbeat): void {
    const member = this.members.get(nodeId);
    if (member?.report.incarnation === incarnation) member.isFinished = true;
  }

  /** Keeps deadlines extended while a member works through the requests that queued up during a stall. */
  onBacklogProgress(atMs: number): void {
    this.membersUntilMs = Math.max(this.membersUntilMs, atMs + this.limits.requestTimeoutMs);
  }

  onTable(routing: RoutingTable): void {
    for (const nodeId of this.members.keys()) if (routing.nodeIndexOf(nodeId) < 0) this.members.delete(nodeId);
  }

  /** Returns the current extension of deadlines. */
  extensionMs(nowMs: number, waiter: 'node' | 'gateway' = 'node'): number {
    const { maxPauseMs, requestTimeoutMs } = this.limits;
    if (maxPauseMs === 0) return 0;
    const marginMs = waiter === 'gateway' ? GATEWAY_MARGIN_SHARE * requestTimeoutMs : 0;
    if (this.wasStalled(nowMs, marginMs)) return this.isStandalone ? Infinity : maxPauseMs;
    return this.isStandalone || nowMs < this.membersUntilMs + marginMs ? maxPauseMs : 0;
  }

  /** Like {@link extensionMs}, for a wait that depends only on this process and on these members. */
  extensionFor(nodeIds: readonly string[], nowMs: number): number {
    const isPaused = (nodeId: string): boolean => nowMs < (this.members.get(nodeId)?.untilMs ?? -Infinity);
    return this.wasStalled(nowMs, 0) || nodeIds.some(isPaused) ? this.limits.maxPauseMs : 0;
  }

  isBusy(nodeId: string, nowMs: number): boolean {
    return nowMs - (this.members.get(nodeId)?.reportedAtMs ?? -Infinity) < BUSY_TIMES.reportValidMs;
  }

  /** Returns the member's last report, until that work has finished or its grace period has ended. */
  unfinishedWorkOf(nodeId: string, nowMs: number): BusyReport | undefined {
    const member = this.members.get(nodeId);
    return member !== undefined && !member.isFinished && nowMs < member.untilMs ? member.report : undefined;
  }

  /** Returns the last report of each member that is busy now. */
  busy(nowMs: number): readonly BusyReport[] {
    return [...this.members.values()].map(({ report }) => report).filter(({ nodeId }) => this.isBusy(nodeId, nowMs));
  }

  /** A timer or the end of a long turn can come before the tick that would notice the stall. */
  private wasStalled(nowMs: number, marginMs: number): boolean {
    return nowMs < this.ownUntilMs + marginMs || nowMs - this.tickedAtMs > STALL_MS;
  }

  private graceEndMs(nowMs: number, pauseMs: number): number {
    const { requestTimeoutMs } = this.limits;
    return nowMs + requestTimeoutMs + Math.min(pauseMs, MAX_EXTRA_GRACE_TIMEOUTS * requestTimeoutMs);
  }
}

/** A request to one member that may be repeated. */
export interface RepeatableRequest {
  readonly nodeId: string;
  readonly subject: string;
  readonly payload: Uint8Array;
  readonly timeoutMs: number;
}

/** Sends a request, and repeats it after each timeout for as long as its deadline is extended. */
export function requestWithExtensions(
  { bus, clock, extensions }: { readonly bus: Bus; readonly clock: Clock; readonly extensions: DeadlineExtensions },
  { nodeId, subject, payload, timeoutMs }: RepeatableRequest,
  onOutcome: (outcome: RequestOutcome) => void,
): void {
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  const send = (): void =>
    bus.request(subject, payload, timeoutMs, (outcome) => {
      const nowMs = clock.monotonicMs();
      const extensionMs = !outcome.ok && outcome.reason === 'timeout' ? extensions.extensionFor([nodeId], nowMs) : 0;
      if (extensionMs > 0 && nowMs < deadlineMs + extensionMs) send();
      else onOutcome(outcome);
    });
  send();
}
