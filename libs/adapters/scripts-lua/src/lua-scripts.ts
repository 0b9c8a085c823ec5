// The Scripts port. It creates the interpreter at the first use, caches compiled code, and turns the ways in which a
// run can end into outcomes and replies.

import { assert, assertNever, type ScriptLibrary } from '#libs/foundation/kernel';
import type {
  PossibleCall,
  ScriptCode,
  ScriptHost,
  ScriptOutcome,
  ScriptResult,
  ScriptResumption,
  ScriptExecution,
  Scripts,
} from '#libs/foundation/ports';
import { trimLineBreaks } from './api/error-tables.js';
import { MAX_REPLY_LEVELS } from './api/lua-to-reply.js';
import { RespOutput } from './api/resp-output.js';
import { CompiledCache } from './compiled-cache.js';
import { HostFailure, type InterruptionReason } from './interruption.js';
import { type CompiledCode, LuaInterpreter } from './lua-interpreter.js';
import { LUA_DEFAULTS, type LuaOptions } from './lua-options.js';

/** Leaves space for an error reply under the smallest memory limit. */
const MIN_REPLY_BYTES = 4 << 20;

export class LuaScripts implements Scripts {
  private readonly options: LuaOptions;
  private readonly cache: CompiledCache;
  private readonly output: RespOutput;
  private interpreter: LuaInterpreter | undefined = undefined;
  private isBusy = false;

  constructor(options: Partial<LuaOptions> = {}) {
    this.options = { ...LUA_DEFAULTS, ...options };
    this.cache = new CompiledCache(this.options.compiledCacheBytes);
    this.output = new RespOutput(Math.max(this.options.maxMemoryBytes, MIN_REPLY_BYTES));
  }

  get usedBytes(): number {
    return (this.interpreter?.emptyImage.bytes ?? 0) + this.cache.usedBytes;
  }

  check(code: ScriptCode): string | undefined {
    const compiled = this.compileOnly(() => this.compiled(code, false));
    return typeof compiled === 'string' ? compiled : undefined;
  }

  callsOf(code: ScriptCode): readonly PossibleCall[] | undefined {
    const compiled = this.compileOnly(() => this.compiled(code, false));
    const interpreter = this.started();
    return typeof compiled === 'string' || typeof interpreter === 'string' ? undefined : interpreter.callsOf(compiled);
  }

  loadLibrary(code: ScriptCode, log?: ScriptHost['log']): ScriptLibrary | string {
    const compiled = this.compileOnly(() => this.compiled(code, true, log));
    return typeof compiled === 'string' ? compiled : compiled.library!;
  }

  run(run: ScriptExecution, host: ScriptHost, resumption?: ScriptResumption): ScriptResult {
    this.enter();
    this.output.reset();
    try {
      const compiled = this.compiled(run.code, run.functionName !== undefined);
      if (typeof compiled === 'string') return this.failed('raised', compiled);
      const interpreter = this.started();
      const error = typeof interpreter === 'string' ? interpreter : interpreter.run(compiled, run, host, resumption);
      if (error === undefined) return { outcome: 'returned', reply: this.output };
      return this.failed('raised', error);
    } catch (exception) {
      const reason = this.recover(exception);
      if (reason !== 'abandoned') return this.failed('stopped', this.limitError(reason));
      return { outcome: 'abandoned', reply: this.output, suspension: this.interpreter?.suspension };
    } finally {
      this.isBusy = false;
    }
  }

  private enter(): void {
    assert(!this.isBusy, 'The host of a script must not call the script runtime');
    this.isBusy = true;
  }

  private compileOnly(compile: () => CompiledCode | string): CompiledCode | string {
    this.enter();
    try {
      return compile();
    } catch (exception) {
      const reason = this.recover(exception);
      return this.limitError(reason === 'abandoned' ? 'fault' : reason);
    } finally {
      this.isBusy = false;
    }
  }

  private compiled(code: ScriptCode, isLibrary: boolean, log?: ScriptHost['log']): CompiledCode | string {
    const cached = this.cache.get(code.sha);
    if (cached !== undefined && isLibrary === (cached.library !== undefined)) return cached;
    const interpreter = this.started();
    if (typeof interpreter === 'string') return interpreter;
    const compiled = isLibrary ? interpreter.compileLibrary(code.source, log) : interpreter.compileScript(code.source);
    if (typeof compiled !== 'string') this.cache.add(code.sha, compiled);
    return compiled;
  }

  /** Returns the interpreter, or an error text if its binary is missing or its memory cannot be reserved. */
  private started(): LuaInterpreter | string {
    try {
      return (this.interpreter ??= new LuaInterpreter(this.options, this.output));
    } catch (error) {
      return `ERR The Lua runtime cannot start: ${error instanceof Error ? error.message.split('\n')[0] : 'no memory'}`;
    }
  }

  /** Returns why the interpreter was interrupted. Rethrows an exception of the host. */
  private recover(exception: unknown): InterruptionReason {
    if (exception instanceof HostFailure) throw exception.error;
    const reason = this.interpreter?.machine.reasonOf(exception);
    if (reason === undefined) throw exception;
    // WebAssembly memory cannot shrink, and a fault may have damaged memory that images do not cover.
    if (reason === 'memory' || reason === 'fault') this.interpreter = undefined;
    return reason;
  }

  private failed(outcome: ScriptOutcome, error: string): ScriptResult {
    this.output.reset();
    this.output.line('-', trimLineBreaks(error));
    return { outcome, reply: this.output };
  }

  private limitError(reason: Exclude<InterruptionReason, 'abandoned'>): string {
    switch (reason) {
      case 'steps':
        return `ERR Script stopped: it exceeded the limit of ${this.interpreter?.machine.steps.limit} steps (scripts.max_steps)`;
      case 'memory':
        return `ERR Script stopped: it exceeded the limit of ${this.options.maxMemoryBytes} bytes (scripts.max_memory)`;
      case 'stack':
        return 'ERR Script stopped: stack overflow';
      case 'reply-depth':
        return `ERR Script stopped: its reply is nested more than ${MAX_REPLY_LEVELS} levels deep`;
      case 'fault':
        return 'ERR Script stopped: the Lua interpreter failed';
      default:
        return assertNever(reason);
    }
  }
}
