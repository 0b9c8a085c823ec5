/**
 * Runs the scripts of one attempt on the gateway. The runtime is synchronous, so a script cannot wait for a storage node.
 * Its run ends at each new call, and continues from there once the reply has arrived. In a loop, the script first runs
 * ahead on guessed replies, and the calls that this reveals are sent as one batch. See docs/internals/transactions.md.
 */
import { errorReply, type Step, type Steps } from '#libs/commands';
import { errorText, NO_BYTES } from '#libs/foundation/kernel';
import type { Clock } from '#libs/foundation/ports';
import {
  replyBytes,
  ExecutionDeadline,
  type ExecutionLimits,
  type RunnerResult,
  type ScriptRunner,
} from '#libs/hosts/script-host';
import type { ScriptItem } from '#libs/protocol/wire';
import type { LuaBudget } from '../../context/lua-budget.js';
import { CallRecording, type Position, START } from './call-recording.js';
import type { CallSender } from './call-sender.js';
import { type Call, ReplyGuesser } from './reply-guesser.js';

/** Yielded instead of steps while the gateway has no time for Lua. */
export const AWAIT_LUA: readonly Step[] = [];

const NO_RUNTIME = 'ERR this gateway has no script runtime';
const DIVERGED = 'ERR the script made different calls when it was repeated; nothing was changed';

export interface ScriptReplayParts {
  readonly runner: Pick<ScriptRunner, 'run'> | undefined;
  readonly lua: Pick<LuaBudget, 'isSpent' | 'measure' | 'pauseMs' | 'charge'>;
  readonly storeId: number;
  readonly clock: Clock;
  readonly limits: ExecutionLimits;
  readonly maxBytes: number;
  /** Counts bytes that the attempt keeps. */
  hold(bytes: number): void;
  /** Sets the memory of the script while it waits. */
  setSuspendedBytes(bytes: number): void;
  /** Fails the attempt and returns false if it may not continue. */
  mayContinue(): boolean;
  /** Fails the attempt. */
  onKilled(): void;
}

export interface ReplayResult {
  /** If true, the reply is an error and the transaction must be aborted. */
  readonly isStopped: boolean;
  readonly reply: Uint8Array;
  readonly afterCommit: Uint8Array;
}

type Sender = Pick<CallSender, 'isBatchable' | 'send' | 'sendBatch' | 'keep'>;

/** The state of one script. */
interface Script {
  readonly item: ScriptItem;
  readonly runner: Pick<ScriptRunner, 'run'>;
  readonly sender: Sender;
  readonly guesser: ReplyGuesser;
  readonly recording: CallRecording;
  /** The position from which the next run starts. */
  latest: Position;
  /** The last position that can be used again. */
  kept: Position;
  /** True once a run has ended where it cannot continue. Later suspensions are kept, so that it never goes far back again. */
  keepsSuspensions: boolean;
  /** The time of the exact runs. */
  exactMs: number;
  /** True if the last batch has not been checked. */
  hasBatch: boolean;
}

export class ScriptReplay {
  /** All time in Lua. */
  spentMs = 0;
  /** The script that has begun and not ended, and the monotonic time of its beginning. */
  current: { readonly item: ScriptItem; readonly beganMs: number } | undefined;
  private readonly deadline: ExecutionDeadline;
  private limits: ExecutionLimits;
  /** True once a run has shown that the user is confined to one of several stores. */
  private hasConfinedUser = false;
  private isInterrupted = false;
  /** The time of the finished scripts, in total and at most. */
  private finishedMs = 0;
  private longestFinishedMs = 0;

  constructor(private readonly parts: ScriptReplayParts) {
    this.deadline = new ExecutionDeadline(parts.clock);
    this.limits = parts.limits;
  }

  /** The result's bytes are valid until the next script runs. */
  *run(item: ScriptItem, sender: Sender): Steps<ReplayResult> {
    const { runner, lua, storeId } = this.parts;
    if (runner === undefined) return stopped(NO_RUNTIME);
    if (this.isOutOfTime) return this.tooSlow();
    const script = this.begin(item, runner, sender);
    for (;;) {
      while (lua.isSpent || lua.pauseMs(storeId) > 0) yield AWAIT_LUA;
      const end = this.runExactly(script);
      if (end !== undefined) return end;
      const [next] = script.recording.newCalls;
      const batch = script.guesser.wantsBatchFrom(next) ? this.runAhead(script) : [];
      this.parts.setSuspendedBytes(bytesOf(script.latest) + (script.kept === script.latest ? 0 : bytesOf(script.kept)));
      if (batch.length > 1) yield* this.sendBatch(script, batch);
      else script.recording.record({ ...next, reply: yield* sender.send(next.item) }, false);
    }
  }

  private begin(item: ScriptItem, runner: Script['runner'], sender: Sender): Script {
    const { clock, hold } = this.parts;
    const guesser = new ReplyGuesser();
    const recording = new CallRecording({
      nowMs: Math.floor(clock.wallMs()),
      guesser,
      isBatchable: (command, request, call) => sender.isBatchable(command, request, call),
      mayContinue: () => !(this.isInterrupted ||= this.deadline.isExceeded() || !this.parts.mayContinue()),
      onConfinedUser: () => this.onConfinedUser(),
      hold,
    });
    this.current = { item, beganMs: clock.monotonicMs() };
    const progress = { latest: START, kept: START, keepsSuspensions: false, exactMs: 0, hasBatch: false };
    return { item, runner, sender, guesser, recording, ...progress };
  }

  private onConfinedUser(): void {
    this.hasConfinedUser = true;
    this.limits = this.parts.limits.confined ?? this.limits;
    this.deadline.shorten(this.limits.runMs);
  }

  private tooSlow(): ReplayResult {
    return stopped(errorText(this.limits === this.parts.limits ? 'TRANSACTION_TOO_SLOW' : 'SCRIPT_TOO_SLOW'));
  }

  /** As on a storage node, the scripts of a transaction share their time. One is exempt, as it may include a stall. */
  private get isOutOfTime(): boolean {
    const { scriptsMs, luaMs } = this.limits;
    return this.isInterrupted || this.finishedMs - this.longestFinishedMs > scriptsMs || this.spentMs > luaMs;
  }

  /** Returns undefined if the script has made a new call. */
  private runExactly(script: Script): ReplayResult | undefined {
    const { recording } = script;
    const { spentMs } = this;
    const { outcome, reply, suspended } = this.runFromLatest(script, false);
    script.exactMs += this.spentMs - spentMs;
    if (script.hasBatch) this.endBatch(script);
    if (outcome === 'stopped') return { isStopped: true, reply: replyBytes(reply).slice(), afterCommit: NO_BYTES };
    if (this.isInterrupted) return this.tooSlow();
    if (recording.hasDiverged) return stopped(DIVERGED);
    if (recording.published.length > this.parts.maxBytes) return stopped(errorText('TRANSACTION_TOO_LARGE'));
    if (outcome !== 'abandoned') return this.finish(script, replyBytes(reply));
    script.latest = suspended === undefined ? script.kept : recording.positionOf(suspended);
    script.keepsSuspensions ||= suspended === undefined;
    return this.isOutOfTime ? this.tooSlow() : undefined;
  }

  private finish({ recording, exactMs }: Script, reply: Uint8Array): ReplayResult {
    this.current = undefined;
    this.finishedMs += exactMs;
    this.longestFinishedMs = Math.max(this.longestFinishedMs, exactMs);
    this.parts.setSuspendedBytes(0);
    recording.forgetAll();
    return { isStopped: false, reply, afterCommit: recording.published.written() };
  }

  /** Returns the script's next call, and those that follow if the guesses are good enough. */
  private runAhead(script: Script): readonly Call[] {
    const { outcome, isKilled = false } = this.runFromLatest(script, true);
    if (isKilled) this.parts.onKilled();
    // A wrong guess may have sent the script into a loop that allocates memory.
    if (outcome === 'stopped') script.guesser.giveUp();
    return script.recording.newCalls;
  }

  private runFromLatest(script: Script, isAhead: boolean): RunnerResult {
    const { lua, clock, storeId } = this.parts;
    const { item, runner, recording, latest } = script;
    const keepsFrom = isAhead || script.keepsSuspensions || latest === script.kept;
    if (keepsFrom) recording.forgetBefore((script.kept = latest));
    recording.beginRun(latest, isAhead);
    this.deadline.begin(this.limits.runMs);
    const beganMs = clock.monotonicMs();
    const result = lua.measure(() =>
      runner.run(item, recording, { from: latest.suspended, keepsFrom, suspends: !isAhead }),
    );
    this.spentMs += clock.monotonicMs() - beganMs;
    if (this.hasConfinedUser) lua.charge(storeId, beganMs);
    return result;
  }

  private *sendBatch(script: Script, calls: readonly Call[]): Steps<void> {
    const replies = yield* script.sender.sendBatch(calls.map(({ item }) => item));
    script.recording.batch = replies.map((reply, nth) => ({ item: calls[nth].item, shape: calls[nth].shape, reply }));
    script.hasBatch = true;
    // The batch has exceeded a limit. Single calls show whether the script itself does.
    if (replies.length < calls.length) script.guesser.giveUp();
  }

  private endBatch(script: Script): void {
    const { recording, sender, guesser } = script;
    const { batch, confirmed } = recording;
    sender.keep(confirmed);
    guesser.onBatch(confirmed, batch.slice(confirmed));
    recording.batch = [];
    recording.confirmed = 0;
    script.hasBatch = false;
  }
}

function bytesOf({ suspended }: Position): number {
  return suspended?.suspension.bytes ?? 0;
}

function stopped(text: string): ReplayResult {
  return { isStopped: true, reply: errorReply(text), afterCommit: NO_BYTES };
}
