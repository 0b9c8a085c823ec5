/** A connection that runs commands atomically in each of the ways that programs use, and classifies the replies. */
import { errorCodeOf, ERRORS, type ErrorCode, errorText, latin1Text } from '#libs/foundation/kernel';
import { RespError, type RespValue } from '#libs/protocol/resp';
import type { OperationOutcome } from '../history.js';

export type Words = readonly string[];

/** Receives undefined if the connection closed before the reply. */
export type OnReply = (reply: RespValue | undefined) => void;

/** A simulated or real connection. */
export interface ReplyConnection {
  readonly id: number;
  readonly isOpen: boolean;
  /** Sends a pipeline, and calls back once for each command, in order. */
  send(commands: readonly Words[], onReply: OnReply): void;
}

/** A reply with its strings as text. */
export type Reply = string | number | null | readonly Reply[];

/** `replies` has one reply per command if the outcome is `ok`, and is empty otherwise. */
export type OnOutcome = (outcome: OperationOutcome, replies: readonly Reply[]) => void;

/** The ways to run a list of commands atomically. */
export const FORMS = ['multi', 'script', 'script without keys'] as const;
export type Form = (typeof FORMS)[number];

const RUN_COMMANDS = `
local replies = {}
for i, words in ipairs(cjson.decode(ARGV[1])) do replies[i] = redis.call(unpack(words)) end
return replies`;

const UNKNOWN_OUTCOMES: ReadonlySet<ErrorCode> = new Set(['TIMEOUT', 'REPLICA_TIMEOUT', 'LOG_FAILED']);

export class TransactionClient {
  /** True from WATCH until EXEC has been sent. Another transaction in between would end the watch. */
  isWatching = false;
  /** The requests without a reply. A transaction counts as one. */
  pending = 0;

  constructor(
    readonly connection: ReplyConnection,
    private readonly report: (finding: string) => void,
    private readonly count: (outcome: OperationOutcome) => void = () => undefined,
  ) {}

  /** Sends one command outside a transaction. */
  command(words: Words, onOutcome: OnOutcome): void {
    this.send([words], onOutcome);
  }

  /** The first argument of each command must be a key. */
  atomically(form: Form, commands: readonly Words[], onOutcome: OnOutcome): void {
    if (form === 'multi') return this.multi(commands, onOutcome);
    const keys = form === 'script' ? [...new Set(commands.map(([, key]) => key))] : [];
    this.script(RUN_COMMANDS, keys, [JSON.stringify(commands)], (outcome, [replies = []]) =>
      onOutcome(outcome, replies as readonly Reply[]),
    );
  }

  script(source: string, keys: Words, args: Words, onOutcome: OnOutcome): void {
    this.command(['EVAL', source, `${keys.length}`, ...keys, ...args], onOutcome);
  }

  /** An EXEC that replies nil has failed. */
  multi(commands: readonly Words[], onOutcome: OnOutcome): void {
    this.send([['MULTI'], ...commands, ['EXEC']], (outcome, replies) => {
      const results = replies.at(-1);
      if (outcome !== 'ok') onOutcome(outcome, []);
      else if (results === null) onOutcome('failed', []);
      else if (Array.isArray(results) && results.length === commands.length) onOutcome('ok', results);
      else this.report(`EXEC of ${commands.length} commands replied ${JSON.stringify(replies)}`);
    });
  }

  /**
   * Watches and reads strings. Unless that fails, calls back with their values. The callback must start a transaction.
   */
  watch(keys: Words, onValues: (values: readonly Reply[]) => void): void {
    this.isWatching = true;
    this.command(['WATCH', ...keys], (watched) =>
      this.command(watched === 'ok' ? ['MGET', ...keys] : ['PING'], (read, [values]) => {
        this.isWatching = false;
        if (watched === 'ok' && read === 'ok') onValues(values as readonly Reply[]);
        else this.command(['UNWATCH'], () => undefined);
      }),
    );
  }

  /** Sends a pipeline. The reply to its last command decides the outcome. */
  private send(commands: readonly Words[], onOutcome: OnOutcome): void {
    if (!this.connection.isOpen) return onOutcome('failed', []);
    const replies: (RespValue | undefined)[] = [];
    this.pending++;
    this.connection.send(commands, (reply) => {
      if (replies.push(reply) < commands.length) return;
      this.pending--;
      const name = commands[0][0];
      // A starting gateway refuses the queued commands, and then aborts the transaction, as Redis does.
      const isAborted = reply instanceof RespError && reply.code === 'EXECABORT';
      const loading = replies.find((each) => isAborted && each instanceof RespError && each.code === 'LOADING');
      const outcome = this.outcomeOf(name, loading ?? reply);
      this.count(outcome);
      onOutcome(outcome, outcome === 'ok' ? replies.map((each) => this.decode(name, each ?? null)) : []);
    });
  }

  /** The table of errors says which of them promise that nothing was changed. */
  private outcomeOf(name: string, reply: RespValue | undefined): OperationOutcome {
    if (!(reply instanceof RespError)) return reply === undefined ? 'unknown' : 'ok';
    const { message } = reply;
    const code = errorCodeOf(message);
    if (code !== undefined && message.startsWith(errorText(code))) {
      if (ERRORS[code].retriable || code === 'WATCH_LOST' || (code === 'NO_SUCH_KEY' && name === 'RENAMENX'))
        return 'failed';
      if (UNKNOWN_OUTCOMES.has(code)) return 'unknown';
    }
    this.report(`${name} replied -${message}`);
    return 'unknown';
  }

  private decode(name: string, value: RespValue): Reply {
    if (value instanceof Uint8Array) return latin1Text(value, 0, value.length);
    if (Array.isArray(value)) return value.map((item: RespValue) => this.decode(name, item));
    if (value === null || typeof value === 'string' || typeof value === 'number') return value;
    this.report(`the reply to ${name} contains ${value instanceof RespError ? `-${value.message}` : 'a RESP3 type'}`);
    return null;
  }
}
