// The runtime for EVAL scripts and function libraries. It is synchronous and keeps no state between runs: the result
// of a run depends only on its ScriptExecution and on the replies of its ScriptHost.

import type { ScriptLibrary } from '#libs/foundation/kernel';

/** The code of a script or a library, including its shebang line. */
export interface ScriptCode {
  /** The SHA1 of `source` in lower-case hex. It identifies the compiled code in the runtime's cache. */
  readonly sha: string;
  /** Read only if the compiled code is not cached. */
  readonly source: Uint8Array;
}

/** Words as byte ranges of one buffer. */
export interface ScriptWords {
  readonly buffer: Uint8Array;
  readonly count: number;
  readonly offsets: Int32Array;
  readonly lengths: Int32Array;
}

/** One RESP reply, as a range of a buffer. */
export interface ScriptReply {
  readonly buffer: Uint8Array;
  readonly offset: number;
  readonly length: number;
}

export interface ScriptExecution {
  readonly code: ScriptCode;
  /** The function to call if `code` is a library, or undefined if it is an EVAL script. */
  readonly functionName: string | undefined;
  /** The keys are the `keyCount` words from index `firstKey`, and the arguments are all later words. */
  readonly words: ScriptWords;
  readonly firstKey: number;
  readonly keyCount: number;
  /** The RESP version of the client, in which the reply is written. */
  readonly version: 2 | 3;
  /** A 32-bit seed for `math.random`. */
  readonly seed: number;
  /** The limit on steps, which may be Infinity. A limit in the runtime's own options takes precedence. */
  readonly maxSteps?: number | undefined;
}

/** The state of a run at a call that its host has not answered. Only the runtime that created it can use it. */
export interface ScriptSuspension {
  /** The memory that the state may need. */
  readonly bytes: number;
}

export interface ScriptResumption {
  /** The run continues from this suspension by making its call again. Undefined starts the script from its beginning. */
  readonly from: ScriptSuspension | undefined;
  /** Whether `from` will be used again, which costs a copy of the script's memory. */
  readonly keepsFrom: boolean;
  /** Whether the result should have a suspension. */
  readonly suspends: boolean;
}

/** The levels of `redis.log`. */
export type ScriptLogLevel = 'debug' | 'verbose' | 'notice' | 'warning';

export type ScriptAccess = 'allowed' | 'denied' | 'unknown-command' | 'wrong-arity';

/**
 * The services that a running script can use. A `command` has at least one word, and is valid
 * only until the method returns. The methods must not call the runtime. An exception ends the run and reaches its
 * caller.
 */
export interface ScriptHost {
  /**
   * Executes a command for `redis.call` or `redis.pcall`. Returns exactly one reply in the given RESP version, which
   * the runtime reads before it calls the host again. Returning undefined abandons the run.
   */
  call(command: ScriptWords, version: 2 | 3): ScriptReply | undefined;
  /** Answers `redis.acl_check_cmd`. */
  checkAccess(command: ScriptWords): ScriptAccess;
  log(level: ScriptLogLevel, message: Uint8Array): void;
  /** Called at fixed numbers of steps, about once per millisecond. Returning false abandons the run. */
  mayContinue?(): boolean;
}

/**
 * | outcome | meaning | reply | the script's changes |
 * |---|---|---|---|
 * | returned | The script returned a value, which may be an error table. | The value | Kept |
 * | raised | The script raised an error or does not compile. | An error | Kept |
 * | stopped | The script exceeded a limit. | An error | Discarded |
 * | abandoned | The host abandoned the run. | Empty | Discarded |
 */
export type ScriptOutcome = 'returned' | 'raised' | 'stopped' | 'abandoned';

export interface ScriptResult {
  readonly outcome: ScriptOutcome;
  /** Finished RESP bytes, valid until the next call of the runtime. */
  readonly reply: ScriptReply;
  /** Set on request, if the run was abandoned at a call from which it can continue. */
  readonly suspension?: ScriptSuspension | undefined;
}

/** A `redis.call` or `redis.pcall` in a script's code. */
export interface PossibleCall {
  /** The command's name, as it is written. */
  readonly name: string;
  /** For each further argument, whether it is certain to be one of the script's declared keys. */
  readonly areKeys: readonly boolean[];
  /** True if the last of them stands for any number of arguments, as `unpack` returns them. */
  readonly repeatsLast: boolean;
}

/** Errors are Latin-1 text that begins with its prefix (`ERR …`). */
export interface Scripts {
  /** The memory of the interpreter's state and of the compiled code. */
  readonly usedBytes?: number;
  /** Compiles an EVAL script. Returns the error, or undefined if the script and its shebang are valid. */
  check(code: ScriptCode): string | undefined;
  /** Returns all calls that an EVAL script can make, or undefined if its code does not show them. */
  callsOf(code: ScriptCode): readonly PossibleCall[] | undefined;
  /** Runs the top level of a library. Returns what it registered, or the error. `log` receives `redis.log`. */
  loadLibrary(code: ScriptCode, log?: ScriptHost['log']): ScriptLibrary | string;
  /** Runs a script or a function. The code is compiled first if it is not cached. */
  run(run: ScriptExecution, host: ScriptHost, resumption?: ScriptResumption): ScriptResult;
}
