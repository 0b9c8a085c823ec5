// The functions of the `redis` table, with the checks and error texts of Redis 7.0.

import { hash } from 'node:crypto';
import { assertNever, ByteWriter } from '#libs/foundation/kernel';
import type { ScriptHost, ScriptReply, ScriptWords } from '#libs/foundation/ports';
import { HostFailure, Interruption } from '../interruption.js';
import { STEP_COSTS } from '../step-costs.js';
import { type LuaStack, TYPE } from '../wasm/lua-stack.js';
import { CommandWords } from './command-words.js';
import type { ErrorTables } from './error-tables.js';
import type { Names } from './names.js';
import { ReplyToLua } from './reply-to-lua.js';

export const LOG_LEVELS = ['debug', 'verbose', 'notice', 'warning'] as const;
export const REPLICATION_FLAGS = { REPL_NONE: 0, REPL_AOF: 1, REPL_SLAVE: 2, REPL_REPLICA: 2, REPL_ALL: 3 } as const;

const ABANDONED = new Interruption('abandoned');
const WRONG_ARGUMENTS = 'ERR wrong number or type of arguments';
const SPACE = 0x20;

/** The host between runs and while a library loads, when no command can be called. */
export const NO_HOST: ScriptHost = { call: () => undefined, checkAccess: () => 'denied', log: () => undefined };

/** A call that the host has not answered. */
export interface OpenCall {
  /** The Lua thread that has made the call. */
  readonly state: number;
  readonly command: ScriptWords;
  readonly version: 2 | 3;
  readonly raisesErrors: boolean;
}

export class RedisFunctions {
  host = NO_HOST;
  /** The call at which the host has abandoned the run. Its command is valid until the run has ended. */
  openCall: OpenCall | undefined = undefined;
  /** The RESP version of the replies that the script receives. */
  version: 2 | 3 = 2;
  private readonly command: CommandWords;
  private readonly replies: ReplyToLua;

  constructor(
    private readonly stack: LuaStack,
    private readonly names: Names,
    private readonly errors: ErrorTables,
  ) {
    this.command = new CommandWords(stack.machine);
    this.replies = new ReplyToLua(stack, names, errors);
  }

  /** Forgets the host and releases the memory of a large command. */
  endRun(): void {
    this.host = NO_HOST;
    this.openCall = undefined;
    this.version = 2;
    this.command.trim();
  }

  /** `redis.call` if `raisesErrors`, otherwise `redis.pcall`. */
  call(state: number, raisesErrors: boolean): number {
    const fault = this.takeCommand(state);
    if (fault === undefined) return this.execute(state, this.command, raisesErrors);
    this.errors.push(state, `ERR ${fault}`);
    return raisesErrors ? this.stack.api.error(state) : 1;
  }

  /** The part of {@link call} that follows the copying of its arguments. */
  execute(state: number, command: ScriptWords, raisesErrors: boolean): number {
    const { version } = this;
    let reply: ScriptReply | undefined;
    try {
      reply = this.host.call(command, version);
    } catch (error) {
      throw new HostFailure(error);
    }
    if (reply === undefined) {
      this.openCall = { state, command, version, raisesErrors };
      throw ABANDONED;
    }
    return this.replies.push(state, reply) && raisesErrors ? this.stack.api.error(state) : 1;
  }

  /** Asks the host whether the run may go on. */
  readonly poll = (): boolean => guarded(() => this.host.mayContinue?.() !== false);

  aclCheckCommand(state: number): number {
    const fault = this.takeCommand(state);
    if (fault !== undefined) return this.errors.raise(state, fault);
    const access = guarded(() => this.host.checkAccess(this.command));
    switch (access) {
      case 'unknown-command':
        return this.errors.raise(state, 'Invalid command passed to redis.acl_check_cmd()');
      case 'wrong-arity':
        return this.errors.raise(state, 'Wrong number of args for redis.acl_check_cmd()');
      case 'allowed':
      case 'denied':
        this.stack.pushBoolean(state, access === 'allowed');
        return 1;
      default:
        return assertNever(access);
    }
  }

  log(state: number): number {
    const { stack } = this;
    const count = stack.size(state);
    if (count < 2) return this.errors.raise(state, 'redis.log() requires two arguments or more.');
    if (stack.api.isnumber(state, 1) === 0)
      return this.errors.raise(state, 'First argument must be a number (log level).');
    const level = LOG_LEVELS[Math.trunc(stack.api.tonumber(state, 1))];
    if (level === undefined) return this.errors.raise(state, 'Invalid debug level.');
    stack.machine.charge(STEP_COSTS.logLine);
    const message = new ByteWriter();
    for (let index = 2; index <= count; index++) {
      if (!stack.isStringOrNumber(state, index)) continue;
      const part = stack.stringBytes(state, index);
      stack.machine.charge(part.length * STEP_COSTS.logByte);
      if (index > 2) message.u8(SPACE);
      message.bytes(part);
    }
    guarded(() => this.host.log(level, message.written()));
    return 0;
  }

  setResp(state: number): number {
    if (this.stack.size(state) !== 1) return this.errors.raise(state, 'redis.setresp() requires one argument.');
    const version = Math.trunc(this.stack.api.tonumber(state, 1));
    if (version !== 2 && version !== 3) return this.errors.raise(state, 'RESP version must be 2 or 3.');
    this.version = version;
    return 0;
  }

  /** Only checks its argument. The changes of a script are always logged and replicated. */
  setRepl(state: number): number {
    if (this.stack.size(state) !== 1) return this.errors.raise(state, 'redis.set_repl() requires one argument.');
    const flags = Math.trunc(this.stack.api.tonumber(state, 1));
    if (flags >= 0 && flags <= REPLICATION_FLAGS.REPL_ALL) return 0;
    return this.errors.raise(state, 'Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.');
  }

  sha1Hex(state: number): number {
    const { stack } = this;
    if (stack.size(state) !== 1) return this.errors.raise(state, 'wrong number of arguments');
    const bytes = stack.stringBytes(state, 1);
    stack.machine.charge(STEP_COSTS.hash);
    stack.pushText(state, hash('sha1', bytes));
    return 1;
  }

  errorReply(state: number): number {
    this.errors.push(state, this.hasOneString(state) ? this.stack.text(state, 1).replace(/^-/, '') : WRONG_ARGUMENTS);
    return 1;
  }

  statusReply(state: number): number {
    const { stack } = this;
    if (this.hasOneString(state)) {
      stack.beginRecord(state, this.names.ok);
      stack.api.pushvalue(state, 1);
      stack.api.rawset(state, -3);
    } else {
      this.errors.push(state, WRONG_ARGUMENTS);
    }
    return 1;
  }

  private hasOneString(state: number): boolean {
    return this.stack.size(state) === 1 && this.stack.type(state, 1) === TYPE.string;
  }

  /** Copies and pops the arguments of the current call. Returns an error message if they are not a command. */
  private takeCommand(state: number): string | undefined {
    const { stack, command } = this;
    const count = stack.size(state);
    if (count === 0) return 'Please specify at least one argument for this redis lib call';
    command.begin(count);
    for (let index = 1; index <= count; index++) {
      const type = stack.type(state, index);
      if (type === TYPE.string) {
        command.addString(stack.stringStart(state, index), stack.stringLength(state, index));
      } else if (type === TYPE.number) {
        const value = stack.number(state, index);
        if (Number.isSafeInteger(value)) command.addInteger(value);
        else {
          stack.machine.charge(STEP_COSTS.fraction);
          command.addFraction(value);
        }
      } else {
        this.chargeCommand(count);
        return 'Lua redis lib command arguments must be strings or integers';
      }
    }
    this.chargeCommand(count);
    stack.pop(state, count);
    return undefined;
  }

  private chargeCommand(argumentCount: number): void {
    const byteSteps = this.command.bytes / STEP_COSTS.bytesPerStep;
    this.stack.machine.charge(STEP_COSTS.command + argumentCount * STEP_COSTS.argument + byteSteps);
  }
}

function guarded<Result>(callHost: () => Result): Result {
  try {
    return callHost();
  } catch (error) {
    throw new HostFailure(error);
  }
}
