/**
 * The runtime of gateway commands that reply later. Such a command is a task that returns its reply, or throws RespError.
 * Each step runs in the caller's store and database, at its level, with it as the author, and in its trace. No step begins
 * once the caller is gone, has lost its rights, or has had its store dropped.
 */
import type { ChangeOutcome, ClusterChange, ConsistencyLevel, IndexEdit, TableStore } from '#libs/control/cluster';
import { allTasks, classifyError, errorCodeOf, errorText, latin1Bytes, type Task } from '#libs/foundation/kernel';
import type { Words } from '#libs/protocol/rdb';
import { type ReplyWriter, RespError, type RespValue, type RespVersion } from '#libs/protocol/resp';
import type { Request } from '../arguments/request.js';
import type { Cursors } from '../search/cursor-table.js';
import type { Use } from '../table/request-uses.js';
import type { ClientSession } from './client-session.js';

/** A step is repeated for this long after its first failure. That covers failovers, and histories that are starting. */
const MAX_RETRY_MS = 20_000;
export const RETRY_DELAY_MS = 200;
export const CONNECTION_CLOSED = 'ERR the connection was closed';

export type WriteReply = (reply: ReplyWriter) => void;

export const OK: WriteReply = (reply) => reply.ok();

/**
 * Where the steps of a command run, and what ends it.
 * - `store`: in the selected store and database. A gateway that stops lets the command finish.
 * - A store: in that one. As in the following cases, no step begins once the gateway stops.
 * - `server`: the command uses no store.
 * - `process`: nor does it end with its connection.
 */
export type ProcedureScope = 'store' | TableStore | 'server' | 'process';

export interface StepRules {
  /** When the step is repeated after a transient error. The router waits for a failover in any case. */
  readonly repeats: 'always' | 'if-not-executed' | 'never';
  /** A further error that is transient for this step. */
  readonly awaits?: RegExp | undefined;
  /** Makes WAIT and the connection's reads from replicas allow for the step. */
  readonly writes?: boolean;
  /** Defaults to the caller's database. */
  readonly database?: number;
}

/** A connection of the command's own, for WATCH and MULTI. It must be closed. */
export interface Conversation {
  /** Returns one reply for each command, in RESP2. */
  send(commands: readonly Words[]): Task<readonly RespValue[]>;
  /** Makes the current and all later calls of {@link send} throw. */
  fail(error: string): void;
  close(): void;
}

/** The client of a command, and what the gateway does for it. */
export interface ProcedureCaller {
  readonly request: Request;
  readonly session: ClientSession;
  readonly user: string;
  readonly protocol: RespVersion;
  readonly database: number;
  /** Undefined for the store's level. */
  readonly consistency: ConsistencyLevel | undefined;
  readonly cursors: Cursors;
  /** The store in the latest cluster table, or undefined if it has been dropped. */
  store(): TableStore | undefined;
  /**
   * Returns the error if the user may not run the command with these further uses. `isQuiet` keeps it out of ACL LOG.
   * `database` defaults to the caller's.
   */
  refusal(uses: readonly Use[], isQuiet?: boolean, database?: number): string | undefined;
  /** Returns those of the keys that the user may now write with this command. */
  writableKeys(keys: readonly Uint8Array[]): readonly Uint8Array[];
  /** Returns the error once the client has disconnected, or the gateway stops. */
  cancellation(): string | undefined;
  /** True once the client has closed its side of the connection. It may still be waiting for the reply. */
  hasEndedInput(): boolean;
  /** Runs a command without ACL rules. The value is RESP3. */
  send(words: readonly Uint8Array[], writes: boolean, database?: number): Task<RespValue>;
  /** Runs a command of the gateway's own in the store `default`, whatever becomes of the client. */
  ask(words: Words): Task<RespValue>;
  connect(): Conversation;
  /** Applies changes atomically. On success, this gateway's cluster table already contains them. */
  change(...changes: readonly ClusterChange[]): Task<ChangeOutcome>;
  changeIndex(edit: IndexEdit): Task<ChangeOutcome>;
  /** Adds a marker for the request's database to the store, and logs who asked for it. */
  forgetHistory(pattern: string, atMs: number): Task<ChangeOutcome>;
  /** Writes a warning to the gateway's log. */
  warn(message: string): void;
  monotonicMs(): number;
  pause(delayMs: number): Task;
}

export class Procedure {
  constructor(readonly caller: ProcedureCaller) {}

  get store(): TableStore {
    const store = this.caller.store();
    if (store === undefined) throw new RespError(`${errorText('UNKNOWN_STORE')}: it was dropped; SELECT another one`);
    return store;
  }

  /** Throws if the command must end. */
  check(): void {
    const error = this.caller.cancellation() ?? (this.store && this.caller.refusal([]));
    if (error !== undefined) throw new RespError(error);
  }

  /** Runs a command as a step, and throws its error. Texts have one character per byte. */
  *run(words: Words, rules: StepRules): Task<RespValue> {
    const bytes = words.map((word) => (typeof word === 'string' ? latin1Bytes(word) : word));
    return yield* this.step(rules, () => this.caller.send(bytes, rules.writes === true, rules.database));
  }

  /** Runs a step whose attempts may differ. An attempt returns or throws its error. */
  *step<T>({ repeats, awaits }: StepRules, attempt: () => Task<T | RespError>): Task<T> {
    for (let endMs: number | undefined; ; yield* this.caller.pause(RETRY_DELAY_MS)) {
      this.check();
      const result = yield* settled(attempt());
      if (!(result instanceof RespError)) return result;
      const { outcome, isTransient } = classifyError(errorCodeOf(result.message));
      const isSafe = repeats === 'always' || (repeats === 'if-not-executed' && outcome !== 'unknown');
      const nowMs = this.caller.monotonicMs();
      endMs ??= nowMs + MAX_RETRY_MS;
      if (!isSafe || !(isTransient || awaits?.test(result.message)) || nowMs >= endMs) throw result;
    }
  }
}

/** Returns the task's error reply instead of throwing it. */
export function* settled<T>(task: Task<T>): Task<T | RespError> {
  try {
    return yield* task;
  } catch (error) {
    if (error instanceof RespError) return error;
    throw error;
  }
}

/** Throws the value if it is an error reply. */
export function accepted(value: RespValue): RespValue {
  if (value instanceof RespError) throw value;
  return value;
}

/** Works on `count` items, `width` at a time. After an error it begins no more, and throws once the others have ended. */
export function* inParallel(count: number, width: number, work: (index: number) => Task): Task {
  let next = 0;
  let failure: RespError | undefined;
  function* lane(): Task {
    while (next < count && failure === undefined) {
      const result = yield* settled(work(next++));
      if (result instanceof RespError) failure ??= result;
    }
  }
  yield* allTasks(Array.from({ length: Math.min(count, width) }, lane));
  if (failure !== undefined) throw failure;
}
