/**
 * Runs the scripts of one attempt on the gateway. The runtime is synchronous, so a script cannot wait for a storage node.
 * Its run is abandoned at each new call, and repeated with the recorded replies once the reply has arrived. A script
 * with n calls therefore runs up to n + 1 times, each in another turn of the event loop.
 */
import { errorReply, type Step, type Steps } from '#libs/commands';
import { errorText } from '#libs/foundation/kernel';
import type { Clock, ScriptResult } from '#libs/foundation/ports';
import type { ScriptRunner } from '#libs/hosts/script-host';
import type { CommandItem, ScriptItem } from '#libs/protocol/wire';
import type { LuaBudget } from '../context/lua-budget.js';
import type { TransactionOptions } from '../context/options.js';
import { CallRecording } from './call-recording.js';

/** The calls of one script. */
export const MAX_SCRIPT_CALLS = 10_000;
/** The recorded calls that the runs of one script may repeat. This allows 1,400 calls if no reply can be guessed. */
const MAX_REPEATED_CALLS = 1_000_000;
/** All runs of an attempt together may take this multiple of `transactions.max_run_ms`. */
export const REPLAY_TIME_FACTOR = 10;
/** Yielded instead of steps while the gateway has no time for Lua. */
export const AWAIT_LUA: readonly Step[] = [];

const NO_BYTES = new Uint8Array(0);
const NO_RUNTIME = 'ERR this gateway has no script runtime';
const DIVERGED = 'ERR the script made different calls when it was repeated; nothing was changed';
const TOO_MANY_CALLS = 'ERR the script calls too many commands for keys in several partitions; nothing was changed';

export interface ScriptReplayParts {
  readonly runner: Pick<ScriptRunner, 'run'> | undefined;
  readonly lua: Pick<LuaBudget, 'isSpent' | 'measure'>;
  readonly clock: Clock;
  readonly limits: TransactionOptions;
  /** Counts bytes that are kept until the attempt ends. */
  hold(bytes: number): void;
}

export interface ReplayResult {
  /** If true, the reply is an error and the transaction must be aborted. */
  readonly isStopped: boolean;
  readonly reply: Uint8Array;
  readonly afterCommit: Uint8Array;
}

export class ScriptReplay {
  private spentMs = 0;
  private slowRuns = 0;
  /** The time of the last run of each finished script, in total and at most. */
  private finishedMs = 0;
  private longestFinishedMs = 0;

  constructor(private readonly parts: ScriptReplayParts) {}

  /** The result's bytes are valid until the next script runs. */
  *run(item: ScriptItem, call: (item: CommandItem) => Steps): Steps<ReplayResult> {
    const { runner, lua, clock, hold } = this.parts;
    if (runner === undefined) return stopped(NO_RUNTIME);
    if (this.isOutOfTime) return stopped(errorText('TRANSACTION_TOO_SLOW'));
    const recording = new CallRecording(Math.floor(clock.wallMs()));
    for (;;) {
      while (lua.isSpent) yield AWAIT_LUA;
      recording.beginRun();
      const beganMs = clock.monotonicMs();
      const result = lua.measure(() => runner.run(item, recording));
      const end = this.endOf(result, recording, clock.monotonicMs() - beganMs);
      if (end !== undefined) return end;
      // A wrong guess has probably sent the script into an endless loop.
      if (result.outcome === 'stopped') recording.mayGuess = false;
      for (const next of recording.newCalls) {
        if (recording.count >= MAX_SCRIPT_CALLS) return stopped(TOO_MANY_CALLS);
        hold(next.item.command.length);
        if (!recording.record(next, yield* call(next.item))) break;
      }
    }
  }

  /** As on a storage node, the scripts of a transaction share `maxRunMs`. One run is exempt, as it may include a pause. */
  private get isOutOfTime(): boolean {
    const { maxRunMs } = this.parts.limits;
    return this.finishedMs - this.longestFinishedMs > maxRunMs || this.spentMs > REPLAY_TIME_FACTOR * maxRunMs;
  }

  /** Returns undefined if the script has to run again. */
  private endOf({ outcome, reply }: ScriptResult, recording: CallRecording, runMs: number): ReplayResult | undefined {
    const { maxBytes, maxRunMs } = this.parts.limits;
    const isFinal = recording.newCalls.length === 0;
    this.spentMs += runMs;
    if (isFinal && outcome === 'stopped')
      return { isStopped: true, reply: new Uint8Array(reply), afterCommit: NO_BYTES };
    if (recording.hasDiverged) return stopped(DIVERGED);
    if (recording.published.length > maxBytes) return stopped(errorText('TRANSACTION_TOO_LARGE'));
    if (isFinal) {
      this.finishedMs += runMs;
      this.longestFinishedMs = Math.max(this.longestFinishedMs, runMs);
      return { isStopped: false, reply, afterCommit: recording.published.written() };
    }
    if (recording.repeated > MAX_REPEATED_CALLS) return stopped(TOO_MANY_CALLS);
    if (runMs > maxRunMs && outcome !== 'stopped') this.slowRuns++;
    // One slow run may be a pause of the process, or the start of the Lua runtime.
    const isTooSlow = this.slowRuns > 1 || this.isOutOfTime;
    return isTooSlow ? stopped(errorText('TRANSACTION_TOO_SLOW')) : undefined;
  }
}

function stopped(text: string): ReplayResult {
  return { isStopped: true, reply: errorReply(text), afterCommit: NO_BYTES };
}
