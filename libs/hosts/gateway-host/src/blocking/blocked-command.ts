/**
 * The state machine of one blocking command at its gateway. It has at most one attempt in flight that can take elements, so it never
 * takes them from two keys. Probes take nothing, and overlap. An attempt whose outcome is unknown is repeated under the same number before any other is made.
 * A move or stream read across partitions takes its elements in a transaction instead; see `SpanningCommand`.
 */
import { type ClientWait, isNilReply, type Request, type StorageCommand, wordsOf } from '#libs/commands';
import { BOUNDS, classifyError, errorCodeOf, errorText, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { decodeReply, encodeCommand, RequestScanner } from '#libs/protocol/resp';
import { type AttemptMode, BLOCKED_REPLY, READY_REPLY, splitResult } from '#libs/protocol/wire';
import { errorWord } from '../context/error-word.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import { errorLine } from '../sessions/reply-sink.js';
import type { SpanningCommand } from './spanning-command.js';

const PLUS = 0x2b;
const MINUS = 0x2d;
const FAILOVER_ERRORS = new Set(['TRYAGAIN', 'TIMEOUT']);
const NO_REPLY = new Uint8Array(0);
const NIL = { 2: latin1Bytes('*-1\r\n'), 3: latin1Bytes('_\r\n') } as const;
const SCANNER = new RequestScanner();

/** Parses a command that the gateway has encoded itself. The result is valid until the next call. */
export function requestOf(bytes: Uint8Array): Request {
  SCANNER.scan(bytes, 0, bytes.length);
  return SCANNER;
}

/** One request of the command's plan, or the request that undoes its result. */
export class Target {
  /** True once a primary has registered it. */
  isChecked = false;
  /** True once its first attempt has ended, even with an error. */
  isTried = false;
  isHinted = false;
  /** True once a probe has found nothing to take, and has therefore resolved the arguments. */
  isPinned = false;
  /** The probe that checks it together with other targets: before its first attempt, or before an attempt at a later one. */
  probe: 'none' | 'sent' | 'answered' = 'none';
  /** True from when the earlier targets are probed again on its behalf, until its own next attempt or probe. */
  isCandidate = false;
  /** When the next attempt is due. 0 means at once. */
  dueAtMs = 0;

  constructor(
    readonly index: number,
    public bytes: Uint8Array,
    public partitions: readonly number[],
  ) {}
}

export interface OpenAttempt {
  readonly target: Target;
  readonly mode: AttemptMode;
  readonly number: number;
  /** For an undo: the expiry that the key had at the pop. */
  readonly expiresAtMs?: number | undefined;
}

export interface BlockedCommandHost {
  nextNumber(): number;
  /** Sends the attempt, whose reply goes to {@link BlockedCommand.onReply}. Returns false if it must be sent later. */
  send(blocked: BlockedCommand, attempt: OpenAttempt): boolean;
  /** Runs the request as a transaction, whose reply goes to {@link BlockedCommand.onTransactionReply}. */
  transact(blocked: BlockedCommand, request: Request): void;
  /** Returns the request with the present partitions of its keys, if the store's prefixes have changed since the last call. */
  replan(blocked: BlockedCommand): BlockedRequest | undefined;
  partitionsOf(blocked: BlockedCommand, target: Target): readonly number[];
  /** Asks for a call of {@link BlockedCommand.step} at the end of the turn. */
  schedule(blocked: BlockedCommand): void;
  /** Called once, with the client's reply. It is empty if the client has left. */
  answer(blocked: BlockedCommand, reply: Uint8Array): void;
  /** Called when no attempt will follow. `loss` says why elements may have been lost. */
  release(blocked: BlockedCommand, loss?: string): void;
  /** How long an unknown outcome or an undo is retried. */
  readonly recoveryMs: number;
  /** True while CLIENT PAUSE forbids new attempts that write. */
  readonly isPaused: boolean;
}

export interface BlockedRequest {
  readonly session: GatewaySession;
  readonly command: StorageCommand;
  /** A copy of the client's request. */
  readonly request: Request;
  readonly targets: readonly Target[];
  /** Set if the keys are in several partitions. The targets then only watch them. */
  readonly spanning?: SpanningCommand | undefined;
  readonly deadlineMs: number;
}

export class BlockedCommand implements ClientWait {
  /** When {@link step} has something to do, unless an event comes first. */
  wakeAtMs = 0;
  private inFlight: OpenAttempt | undefined;
  /** The attempt that must be repeated: its outcome is unknown, or it is an undo that has not succeeded yet. */
  private unresolved: { readonly attempt: OpenAttempt; readonly sinceMs: number; retryAtMs: number } | undefined;
  /** The reply that ends the wait unless an attempt in flight has a result. */
  private ending: Uint8Array | undefined;
  /** The last error that did not end the wait. */
  private failure: Uint8Array | undefined;
  /** The targets before the latest candidate, until all have answered their probes. */
  private preferred: readonly Target[] | undefined;
  private untried: number;
  private isAnswered = false;
  private isReleased = false;

  constructor(
    public asked: BlockedRequest,
    private readonly host: BlockedCommandHost,
  ) {
    this.untried = asked.targets.length;
  }

  get isWaiting(): boolean {
    return this.untried === 0;
  }

  /** True while an attempt must be repeated, or undone. */
  get isUnresolved(): boolean {
    return this.unresolved !== undefined;
  }

  get isEnding(): boolean {
    return this.ending !== undefined;
  }

  /** A client that has only closed its sending side still gets elements that are available at once, as in Redis. */
  private get hasLeft(): boolean {
    const { session, spanning } = this.asked;
    return session.isClosed || (session.pacing.hasEndedInput && this.isWaiting && spanning?.isDue !== true);
  }

  interrupt(error?: string): boolean {
    if (this.isEnding) return false;
    this.ending = error === undefined ? NIL[this.asked.session.protocol] : errorLine(error);
    this.host.schedule(this);
    return true;
  }

  onClientLeft(): void {
    this.host.schedule(this);
  }

  onHint(index: number): void {
    const target = this.asked.targets.at(index);
    if (target === undefined) return;
    target.isHinted = true;
    this.makeDue(target);
  }

  makeDue(target: Target): void {
    target.dueAtMs = 0;
    this.host.schedule(this);
  }

  step(nowMs: number): void {
    const { unresolved, asked } = this;
    const { spanning } = asked;
    this.wakeAtMs = Infinity;
    if (this.hasLeft) this.answer(NO_REPLY);
    if (this.inFlight !== undefined || spanning?.isRunning === true) return;
    if (unresolved !== undefined) return this.recover(unresolved, nowMs);
    if (this.isAnswered || this.ending !== undefined) return this.finish(this.ending ?? NO_REPLY);
    const replanned = this.host.replan(this);
    if (replanned !== undefined) {
      this.asked = replanned;
      this.untried = replanned.targets.filter(({ isTried }) => !isTried).length;
      return this.step(nowMs);
    }
    const isPaused = this.host.isPaused && asked.command.flags.includes('write');
    if (spanning !== undefined && this.isWaiting && !isPaused && this.startTransaction(spanning, nowMs)) return;
    const endMs = this.endMs();
    const isOverdue = nowMs >= endMs && (isPaused || !asked.targets.some(({ isCandidate }) => isCandidate));
    if (this.isWaiting && isOverdue) return this.finish(this.timeoutError() ?? NIL[asked.session.protocol]);
    if (isPaused) {
      this.wakeAtMs = 0;
      return;
    }
    // A renewal during this pause would only bring another hint, and keep later waiters from proceeding.
    if (spanning?.isDue === true && this.isWaiting) {
      this.wakeAtMs = Math.min(spanning.retryAtMs, endMs);
      return;
    }
    if (this.preferred?.some(({ probe }) => probe !== 'answered') === true) return this.sendProbes(this.preferred);
    this.preferred = undefined;
    const target = this.nextTarget();
    if (target.probe === 'sent') return;
    if (this.probesFrom(target)) return this.sendProbes(asked.targets.slice(target.index));
    if (target.dueAtMs > nowMs) {
      this.wakeAtMs = Math.min(target.dueAtMs, endMs);
      return;
    }
    const mode = this.modeFor(target);
    if (mayTake(mode) && target.index > 0 && !target.isCandidate) return this.probeBefore(target);
    this.send({ target, mode, number: this.host.nextNumber() });
  }

  /** The reply is valid during the call only. */
  onReply(attempt: OpenAttempt, reply: Uint8Array, nowMs: number): void {
    const { target } = attempt;
    if (attempt === this.inFlight) this.inFlight = undefined;
    else {
      if (this.isReleased || this.asked.targets[target.index] !== target) return;
      target.probe = 'answered';
      if (this.asked.spanning === undefined) return this.onProbed(target, reply, nowMs);
    }
    if (reply[0] === MINUS) this.onError(attempt, reply, nowMs);
    else if (attempt.mode === 'undo') this.release();
    else if (reply[0] === PLUS) this.onRegistered(attempt.target, reply, nowMs);
    else this.onResult(attempt.target, reply, nowMs);
  }

  /** The reply is valid during the call only. */
  onTransactionReply(reply: Uint8Array, nowMs: number): void {
    const spanning = this.asked.spanning!;
    spanning.isRunning = false;
    if (isNilReply(reply)) spanning.isDue = false;
    else if (this.mayRepeatAfter(reply)) {
      this.failure = reply.slice();
      spanning.isDue = true;
      spanning.retryAtMs = nowMs + BOUNDS.attemptDelayMs;
    } else return this.finish(reply);
    this.host.schedule(this);
  }

  /** No shard keeps the reply of a transaction, so a write whose outcome is unknown ends with its error. */
  private mayRepeatAfter(reply: Uint8Array): boolean {
    if (reply[0] !== MINUS) return false;
    const kind = errorKind(latin1Text(reply, 1, reply.length - 3));
    return kind === 'transient' || (kind === 'unknown' && !this.asked.command.flags.includes('write'));
  }

  /** Returns false if no transaction is due. A hinted target stays due, so it renews its registration afterwards. */
  private startTransaction(spanning: SpanningCommand, nowMs: number): boolean {
    const { targets, deadlineMs } = this.asked;
    const isHinted = nowMs < deadlineMs && targets.some((target) => target.isHinted);
    if ((!spanning.isDue && !isHinted) || nowMs < spanning.retryAtMs) return false;
    for (const target of targets) target.isHinted = false;
    spanning.isRunning = true;
    this.host.transact(this, spanning.request);
    return true;
  }

  private modeFor(target: Target): AttemptMode {
    if (this.asked.spanning !== undefined) return target.isPinned ? 'renew' : 'probe';
    return target.isChecked ? (target.isHinted ? 'take' : 'renew') : 'first';
  }

  /** The first pass follows the client's order. Later, the target that is due first is next, and ties keep that order. */
  private nextTarget(): Target {
    const { targets } = this.asked;
    if (!this.isWaiting)
      return targets.find((each) => !each.isTried || (each.isHinted && each.dueAtMs === 0)) as Target;
    return targets.reduce((first, each) => (each.dueAtMs < first.dueAtMs ? each : first));
  }

  /** A pop tries its first key alone, so that a busy queue costs one round trip. */
  private probesFrom({ index, probe }: Target): boolean {
    return probe === 'none' && (this.asked.spanning === undefined ? index > 0 : this.untried > 1);
  }

  /** The write that has filled the candidate's key may have filled an earlier one too, since that was found empty. */
  private probeBefore(candidate: Target): void {
    Object.assign(candidate, { isCandidate: true, dueAtMs: 0 });
    this.preferred = this.asked.targets.slice(0, candidate.index);
    for (const target of this.preferred) target.probe = 'none';
    this.sendProbes(this.preferred);
  }

  private sendProbes(targets: readonly Target[]): void {
    for (const target of targets) {
      if (this.isReleased) return;
      if (target.probe !== 'none') continue;
      Object.assign(target, { probe: 'sent', isCandidate: false, dueAtMs: Infinity });
      if (this.host.send(this, { target, mode: 'probe', number: this.host.nextNumber() })) continue;
      Object.assign(target, { probe: 'none', dueAtMs: 0 });
      this.wakeAtMs = 0;
      return;
    }
  }

  /** Only a key that is known to be empty needs no attempt of its own. */
  private onProbed(target: Target, reply: Uint8Array, nowMs: number): void {
    const line = latin1Text(reply, 1, reply.length - 3);
    target.isChecked ||= line === BLOCKED_REPLY;
    if (line === BLOCKED_REPLY) return this.endAttempt(target, nowMs + BOUNDS.waiterRenewalMs);
    target.isHinted ||= line === READY_REPLY;
    if (reply[0] === PLUS || ['final', 'refused'].includes(errorKind(line))) return this.makeDue(target);
    this.failure = reply.slice();
    this.endAttempt(target, nowMs + BOUNDS.attemptDelayMs);
  }

  private send(attempt: OpenAttempt): void {
    const { target } = attempt;
    const { isHinted, dueAtMs } = target;
    this.inFlight = attempt;
    target.isCandidate = false;
    if (this.asked.spanning === undefined) target.isHinted = false;
    target.dueAtMs = this.wakeAtMs = Infinity;
    if (this.host.send(this, attempt)) return;
    this.inFlight = undefined;
    Object.assign(target, { isHinted, dueAtMs });
    this.wakeAtMs = 0;
  }

  /** Once the wait is over, the attempt only asks for its kept reply, so that it takes nothing new. */
  private recover(unresolved: NonNullable<BlockedCommand['unresolved']>, nowMs: number): void {
    const { attempt, sinceMs, retryAtMs } = unresolved;
    const hasExpired = nowMs >= sinceMs + this.host.recoveryMs;
    if (hasExpired || nowMs >= sinceMs + BOUNDS.maxUnknownPopWaitMs) this.answer(errorLine(errorText('TIMEOUT')));
    if (hasExpired) return this.release('its partition was unavailable or full for too long');
    this.wakeAtMs = retryAtMs;
    if (nowMs < retryAtMs) return;
    const isOver = this.isAnswered || this.ending !== undefined || nowMs >= this.asked.deadlineMs;
    this.send(isOver && attempt.mode !== 'undo' ? { ...attempt, mode: 'renew' } : attempt);
  }

  private onRegistered(target: Target, reply: Uint8Array, nowMs: number): void {
    const { spanning, targets } = this.asked;
    const [status, ...pinned] = latin1Text(reply, 1, reply.length - 3).split(' ');
    if (pinned.length > 0) {
      target.bytes = encodeCommand([...wordsOf(requestOf(target.bytes)).slice(0, -pinned.length), ...pinned]);
      spanning?.pin(target.index, targets.length, latin1Bytes(pinned[0]));
    }
    const isReady = status === READY_REPLY;
    if (isReady && spanning !== undefined) spanning.isDue = true;
    this.unresolved = undefined;
    target.isChecked = true;
    target.isPinned = status === BLOCKED_REPLY;
    // If the transaction then finds nothing, a ready target is probed again.
    this.endAttempt(target, isReady ? nowMs : nowMs + BOUNDS.waiterRenewalMs);
  }

  private onResult(target: Target, result: Uint8Array, nowMs: number): void {
    const { reply, expiresAtMs } = splitResult(result);
    if (this.hasLeft) this.answer(NO_REPLY);
    const form = this.asked.command.blocking;
    if (!this.isAnswered || form?.undo === undefined) return this.finish(reply);
    const words = form.undo(requestOf(target.bytes), decodeReply(reply));
    const undo = new Target(target.index, encodeCommand(words), target.partitions);
    if (undo.partitions.length > 1) undo.partitions = this.host.partitionsOf(this, undo);
    const attempt = { target: undo, mode: 'undo', number: this.host.nextNumber(), expiresAtMs } as const;
    this.unresolved = { attempt, sinceMs: nowMs, retryAtMs: 0 };
    this.host.schedule(this);
  }

  private onError(attempt: OpenAttempt, reply: Uint8Array, nowMs: number): void {
    const { target, mode } = attempt;
    const line = latin1Text(reply, 1, reply.length - 3);
    const kind = mode === 'undo' && line.startsWith('OOM ') ? 'transient' : errorKind(line);
    const retryAtMs = nowMs + BOUNDS.attemptDelayMs;
    if (kind === 'final' || (kind === 'refused' && this.unresolved === undefined)) {
      return this.finish(reply, mode === 'undo' ? line : undefined);
    }
    // This partition has no reply of the attempt, so it never ran here.
    if (errorCodeOf(line) === 'KEY_MOVING') {
      if (mode === 'undo') target.partitions = this.host.partitionsOf(this, target);
      else this.unresolved = undefined;
    }
    const mayHaveTaken =
      kind === 'unknown' && mode !== 'renew' && mode !== 'probe' && this.asked.command.flags.includes('write');
    if (mayHaveTaken) this.unresolved ??= { attempt, sinceMs: nowMs, retryAtMs };
    if (this.unresolved !== undefined) {
      this.unresolved.retryAtMs = retryAtMs;
      return this.host.schedule(this);
    }
    this.failure = reply.slice();
    target.isHinted ||= mode === 'take';
    this.endAttempt(target, retryAtMs);
  }

  private endAttempt(target: Target, dueAtMs: number): void {
    if (!target.isTried) this.untried--;
    target.isTried = true;
    target.dueAtMs = Math.min(target.dueAtMs, dueAtMs);
    this.host.schedule(this);
  }

  /** Nil would claim that the keys were empty, so a key that could never be checked gives its error instead. */
  private timeoutError(): Uint8Array | undefined {
    const { targets, spanning } = this.asked;
    const isEmpty = spanning?.isDue !== true && targets.every(({ isChecked }) => isChecked);
    return isEmpty ? undefined : this.failure;
  }

  /** A timeout that is shorter than a failover waits for the new primary, because workers such as Celery's exit on an error. */
  private endMs(): number {
    const error = this.timeoutError();
    const mayPass = error !== undefined && FAILOVER_ERRORS.has(errorWord(error, 0, error.length));
    return this.asked.deadlineMs + (mayPass ? BOUNDS.maxUnknownPopWaitMs : 0);
  }

  private finish(reply: Uint8Array, loss?: string): void {
    this.answer(reply);
    this.release(loss);
  }

  private release(loss?: string): void {
    this.isReleased = true;
    this.host.release(this, loss);
  }

  private answer(reply: Uint8Array): void {
    if (this.isAnswered) return;
    this.isAnswered = true;
    this.host.answer(this, reply);
  }
}

/**
 * - `unknown`: the attempt may have been executed.
 * - `transient`: it was not executed, and the partition may be available soon.
 * - `refused`: it was not executed, and the primary did not look for its kept reply.
 * - `final`: the command itself failed.
 */
function errorKind(line: string): 'unknown' | 'transient' | 'refused' | 'final' {
  const code = errorCodeOf(line);
  const { outcome, isTransient } = classifyError(code);
  // These come from the command's own run, which another attempt would only repeat.
  if (code === 'INTERNAL' || line.startsWith('OOM ')) return 'final';
  if (outcome !== 'not-executed') return outcome;
  return isTransient ? 'transient' : 'refused';
}

function mayTake(mode: AttemptMode): boolean {
  return mode === 'first' || mode === 'take';
}
