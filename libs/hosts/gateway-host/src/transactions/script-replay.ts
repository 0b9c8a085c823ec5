/**
 * Runs the scripts of one attempt on the gateway. The runtime is synchronous, so a script cannot wait for a storage node.
 * Its run is abandoned at each new call, and repeated with the recorded replies once the reply has arrived. A script
 * with n calls therefore runs n + 1 times, each in another turn of the event loop.
 */
import { errorReply, type Steps, type StorageCommand } from '#libs/commands';
import { ByteWriter, equalBytes, errorText } from '#libs/foundation/kernel';
import type { Clock } from '#libs/foundation/ports';
import type { ScriptEnvironment, ScriptRunner } from '#libs/hosts/script-host';
import type { RequestScanner } from '#libs/protocol/resp';
import type { CommandItem, ScriptItem } from '#libs/protocol/wire';
import type { TransactionOptions } from '../context/options.js';

/** The calls of one script. The work of its runs grows with the square of this number. */
export const MAX_SCRIPT_CALLS = 2_000;
/** All runs of an attempt together may take this multiple of `transactions.max_run_ms`. */
export const REPLAY_TIME_FACTOR = 10;

const NO_BYTES = new Uint8Array(0);
const NO_RUNTIME = 'ERR this gateway has no script runtime';
const DIVERGED = 'ERR the script made different calls when it was repeated; nothing was changed';
const TOO_MANY_CALLS = `ERR a script whose keys are in several partitions may call at most ${MAX_SCRIPT_CALLS} commands; nothing was changed`;

export interface ScriptReplayParts {
  readonly runner: Pick<ScriptRunner, 'run'> | undefined;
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

interface RecordedCall {
  readonly item: CommandItem;
  readonly reply: Uint8Array;
}

export class ScriptReplay {
  private spentMs = 0;

  constructor(private readonly parts: ScriptReplayParts) {}

  /** The result's bytes are valid until the next script runs. */
  *run(item: ScriptItem, call: (item: CommandItem) => Steps): Steps<ReplayResult> {
    const { runner, clock, limits, hold } = this.parts;
    if (runner === undefined) return stopped(NO_RUNTIME);
    const recording = new Recording(Math.floor(clock.wallMs()));
    for (;;) {
      recording.rewind();
      const beganMs = clock.monotonicMs();
      const { outcome, reply } = runner.run(item, recording);
      const runMs = clock.monotonicMs() - beganMs;
      this.spentMs += runMs;
      if (outcome === 'stopped') return { isStopped: true, reply: Uint8Array.from(reply), afterCommit: NO_BYTES };
      if (recording.isReplaying) return stopped(DIVERGED);
      if (recording.published.length > limits.maxBytes) return stopped(errorText('TRANSACTION_TOO_LARGE'));
      const { next } = recording;
      if (next === undefined) return { isStopped: false, reply, afterCommit: recording.published.written() };
      if (recording.calls.length >= MAX_SCRIPT_CALLS) return stopped(TOO_MANY_CALLS);
      if (runMs > limits.maxRunMs || this.spentMs > REPLAY_TIME_FACTOR * limits.maxRunMs) {
        return stopped(errorText('TRANSACTION_TOO_SLOW'));
      }
      hold(next.command.length);
      recording.calls.push({ item: next, reply: yield* call(next) });
    }
  }
}

function stopped(text: string): ReplayResult {
  return { isStopped: true, reply: errorReply(text), afterCommit: NO_BYTES };
}

/** Answers the calls that a script has made before, and abandons its run at the first other one. */
class Recording implements ScriptEnvironment {
  readonly calls: RecordedCall[] = [];
  /** The commands for after the commit, from the current run. */
  readonly published = new ByteWriter();
  /** The new call at which the current run was abandoned. */
  next: CommandItem | undefined;
  private position = 0;

  constructor(readonly nowMs: number) {}

  /** True until the run has repeated all recorded calls. */
  get isReplaying(): boolean {
    return this.position < this.calls.length;
  }

  rewind(): void {
    this.position = 0;
    this.next = undefined;
    this.published.reset();
  }

  call(_command: StorageCommand, request: RequestScanner, database: number, version: 2 | 3): Uint8Array | undefined {
    const { buffer, commandOffset, commandLength } = request;
    const isResp3 = version === 3;
    if (!this.isReplaying) {
      const command = new Uint8Array(buffer.subarray(commandOffset, commandOffset + commandLength));
      this.next = { kind: 'command', database, isResp3, command };
      return undefined;
    }
    const { item, reply } = this.calls[this.position];
    if (item.database !== database || item.isResp3 !== isResp3 || item.command.length !== commandLength)
      return undefined;
    if (!equalBytes(item.command, 0, buffer, commandOffset, commandLength)) return undefined;
    this.position++;
    return reply;
  }

  afterCommit(command: Uint8Array): void {
    this.published.bytes(command);
  }
}
