// Builds the globals that scripts and libraries see. All of their tables are read-only, as in Redis.

import type { HostFunction } from '../wasm/lua-machine.js';
import { GLOBALS, type LuaStack, REGISTRY } from '../wasm/lua-stack.js';
import { type BaseFunctions, withDefinedExponent, withNullPointer } from './base-functions.js';
import type { FunctionRegistry } from './function-registry.js';
import { LOG_LEVELS, type RedisFunctions, REPLICATION_FLAGS } from './redis-functions.js';
import { StructLibrary } from './struct-library.js';
import { wideFormat, wideToNumber } from './wide-integers.js';

/** The index of the message handler on the main stack, where it stays between runs. */
export const HANDLER_INDEX = 1;

/** The registry's key for the globals of a library. */
const LIBRARY_GLOBALS = 'library globals';
/** The registry's key for the globals of scripts, while those of a library are in their place. */
const SCRIPT_GLOBALS = 'script globals';

/** The values of a table's fields. Undefined removes a field. */
type Fields = Readonly<Record<string, HostFunction | string | number | undefined>>;

export interface SandboxFunctions {
  readonly base: BaseFunctions;
  readonly redis: RedisFunctions;
  readonly registry: FunctionRegistry;
}

export class Sandbox {
  private readonly state: number;

  constructor(private readonly stack: LuaStack) {
    this.state = stack.machine.state;
  }

  /** Replaces the package's globals, and leaves the message handler on the stack. */
  install(functions: SandboxFunctions, redisVersion: string): void {
    const { stack, state } = this;
    const { base, redis, registry } = functions;
    const common = commonFields(redis, redisVersion);
    const missingGlobal = { __index: (thread: number) => base.missingGlobal(thread) };

    stack.api.enablereadonlytable(state, GLOBALS, 0);
    stack.api.pushvalue(state, GLOBALS);
    this.setFields({ pcall: (thread) => base.pcall(thread) });
    this.changeTable('math', {
      random: (thread) => base.random(thread),
      randomseed: (thread) => base.randomSeed(thread),
      frexp: withDefinedExponent(stack, this.cFunction('math', 'frexp')),
    });
    this.setFields({ tostring: withNullPointer(stack, this.cFunction('tostring')) });
    this.widenIntegers();
    this.changeTable('os', { clock: (thread) => base.clock(thread) });
    this.pushTable({ ...common, ...runFields(redis), ...evalFields(stack) });
    this.storeApiTable();
    this.protect(missingGlobal);
    stack.pop(state);

    stack.pushText(state, LIBRARY_GLOBALS);
    this.pushTable({});
    this.pushTable({ ...common, register_function: (thread) => registry.register(thread) });
    this.protect(missingGlobal);
    this.storeApiTable();
    this.protect(missingGlobal);
    stack.api.rawset(state, REGISTRY);

    stack.pushFunction(state, (thread) => base.recordError(thread));
  }

  /** Switches to the globals of a loading library, which has only the restricted `redis` table. */
  enterLibrary(): void {
    const { stack, state } = this;
    stack.pushText(state, SCRIPT_GLOBALS);
    stack.api.pushvalue(state, GLOBALS);
    stack.api.rawset(state, REGISTRY);
    this.pushRegistered(LIBRARY_GLOBALS);
    stack.api.replace(state, GLOBALS);
  }

  /** Makes the globals of a loaded library forward to those of scripts, without the functions that only EVAL has. */
  finishLibrary(): void {
    const { stack, state } = this;
    this.pushRegistered(LIBRARY_GLOBALS);
    stack.api.enablereadonlytable(state, -1, 0);
    this.setFields({ redis: undefined, server: undefined });
    this.pushTable({});
    this.pushRegistered(SCRIPT_GLOBALS);
    this.changeTable('redis', { replicate_commands: undefined, breakpoint: undefined, debug: undefined });
    this.store('__index');
    this.protectWithMetatable();
    stack.pop(state);
  }

  /** Replaces the functions whose integers have 32 bits in WebAssembly. The globals are on top of the stack. */
  private widenIntegers(): void {
    const { stack } = this;
    const struct = new StructLibrary(stack);
    this.setFields({ tonumber: wideToNumber(stack, this.cFunction('tonumber')) });
    this.changeTable('string', { format: wideFormat(stack, this.cFunction('string', 'format')) });
    this.changeTable('struct', {
      pack: (thread) => struct.pack(thread),
      unpack: (thread) => struct.unpack(thread),
      size: (thread) => struct.size(thread),
    });
  }

  /** Returns the C function at a path of keys from the table on top of the stack. */
  private cFunction(...path: string[]): HostFunction {
    const { stack, state } = this;
    for (const key of path) {
      stack.pushText(state, key);
      stack.api.rawget(state, -2);
    }
    const found = stack.cFunction(state, -1);
    stack.pop(state, path.length);
    return found;
  }

  private pushRegistered(key: string): void {
    this.stack.pushText(this.state, key);
    this.stack.api.rawget(this.state, REGISTRY);
  }

  private pushTable(fields: Fields): void {
    this.stack.api.createtable(this.state, 0, Object.keys(fields).length);
    this.setFields(fields);
  }

  /** Sets fields of the table on top of the stack. */
  private setFields(fields: Fields): void {
    const { stack, state } = this;
    for (const [key, value] of Object.entries(fields)) {
      if (typeof value === 'function') stack.pushFunction(state, value);
      else if (typeof value === 'string') stack.pushText(state, value);
      else if (typeof value === 'number') stack.pushNumber(state, value);
      else stack.pushNil(state);
      this.store(key);
    }
  }

  /** Pops a value into a field of the table below it. */
  private store(key: string): void {
    this.stack.pushText(this.state, key);
    this.stack.api.insert(this.state, -2);
    this.stack.api.rawset(this.state, -3);
  }

  /** Pops a table into the fields `redis` and `server` of the table below it, and makes it read-only. */
  private storeApiTable(): void {
    const { stack, state } = this;
    stack.api.enablereadonlytable(state, -1, 1);
    stack.pushText(state, 'server');
    stack.api.pushvalue(state, -2);
    stack.api.rawset(state, -4);
    this.store('redis');
  }

  /** Sets fields of a read-only table, which is the field `key` of the table on top of the stack. */
  private changeTable(key: string, fields: Fields): void {
    const { stack, state } = this;
    stack.pushText(state, key);
    stack.api.rawget(state, -2);
    stack.api.enablereadonlytable(state, -1, 0);
    this.setFields(fields);
    stack.api.enablereadonlytable(state, -1, 1);
    stack.pop(state);
  }

  /** Gives the table on top of the stack a metatable, and makes both read-only. */
  private protect(metamethods: Fields): void {
    this.pushTable(metamethods);
    this.protectWithMetatable();
  }

  private protectWithMetatable(): void {
    const { api } = this.stack;
    api.enablereadonlytable(this.state, -1, 1);
    api.setmetatable(this.state, -2);
    api.enablereadonlytable(this.state, -1, 1);
  }
}

/** The fields of `redis` that are also available while a library loads. */
function commonFields(redis: RedisFunctions, redisVersion: string): Fields {
  const [major = 0, minor = 0, patch = 0] = redisVersion.split('.').map(Number);
  return {
    log: (state) => redis.log(state),
    ...Object.fromEntries(LOG_LEVELS.map((level, index) => [`LOG_${level.toUpperCase()}`, index])),
    REDIS_VERSION: redisVersion,
    REDIS_VERSION_NUM: (major << 16) | (minor << 8) | patch,
  };
}

function runFields(redis: RedisFunctions): Fields {
  return {
    call: (state) => redis.call(state, true),
    pcall: (state) => redis.call(state, false),
    acl_check_cmd: (state) => redis.aclCheckCommand(state),
    error_reply: (state) => redis.errorReply(state),
    status_reply: (state) => redis.statusReply(state),
    sha1hex: (state) => redis.sha1Hex(state),
    setresp: (state) => redis.setResp(state),
    set_repl: (state) => redis.setRepl(state),
    ...REPLICATION_FLAGS,
  };
}

/** The functions that only EVAL scripts have. They behave as in Redis when no debugger is attached. */
function evalFields(stack: LuaStack): Fields {
  const returning =
    (value: boolean): HostFunction =>
    (state) => {
      stack.pushBoolean(state, value);
      return 1;
    };
  return { replicate_commands: returning(true), breakpoint: returning(false), debug: () => 0 };
}
