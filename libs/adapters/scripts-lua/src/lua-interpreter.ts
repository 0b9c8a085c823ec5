// Compiles and runs code in one Lua machine. Every operation starts from a memory image, so an operation may end with
// an exception at any point without affecting the next one.

import { parseLibraryShebang, parseScriptShebang, type ScriptLibrary } from '#libs/foundation/kernel';
import type {
  PossibleCall,
  ScriptHost,
  ScriptSuspension,
  ScriptResumption,
  ScriptExecution,
  ScriptWords,
} from '#libs/foundation/ports';
import { CompiledFunction } from './analysis/bytecode.js';
import { findCalls } from './analysis/call-finder.js';
import { BaseFunctions } from './api/base-functions.js';
import { ErrorTables } from './api/error-tables.js';
import { FunctionRegistry } from './api/function-registry.js';
import { LuaToReply } from './api/lua-to-reply.js';
import { createNames, type Names } from './api/names.js';
import { NO_HOST, RedisFunctions } from './api/redis-functions.js';
import type { RespOutput } from './api/resp-output.js';
import { HANDLER_INDEX, Sandbox } from './api/sandbox.js';
import { DEFAULT_MAX_STEPS, type LuaOptions } from './lua-options.js';
import { type Suspension, Suspensions } from './suspensions.js';
import { LuaMachine } from './wasm/lua-machine.js';
import { GLOBALS, LuaStack, REGISTRY } from './wasm/lua-stack.js';
import type { MemoryImage } from './wasm/memory-image.js';

/** The registry key of an EVAL script's function. */
const SCRIPT_KEY = 1;
const NO_WORDS: ScriptWords = {
  buffer: new Uint8Array(0),
  count: 0,
  offsets: new Int32Array(0),
  lengths: new Int32Array(0),
};

export interface CompiledCode {
  /** The state of the interpreter with the code loaded. */
  readonly image: MemoryImage;
  /** Undefined for an EVAL script. */
  readonly library: ScriptLibrary | undefined;
  /** The indexes of the library's functions by lower-case name. */
  readonly functionIndexes: ReadonlyMap<string, number> | undefined;
}

export class LuaInterpreter {
  readonly machine: LuaMachine;
  /** The point from which the last run can continue, if that was requested and the run was abandoned. */
  suspension: ScriptSuspension | undefined = undefined;
  private readonly suspended: Suspensions;
  private readonly stack: LuaStack;
  private readonly names: Names;
  private readonly errors: ErrorTables;
  private readonly base: BaseFunctions;
  private readonly redis: RedisFunctions;
  private readonly registry: FunctionRegistry;
  private readonly sandbox: Sandbox;
  private readonly replies: LuaToReply;
  /** The state before any code is loaded. */
  readonly emptyImage: MemoryImage;

  constructor(
    private readonly options: LuaOptions,
    output: RespOutput,
  ) {
    this.machine = new LuaMachine(options.maxMemoryBytes);
    this.stack = new LuaStack(this.machine);
    this.names = createNames(this.stack);
    this.errors = new ErrorTables(this.stack, this.names);
    this.base = new BaseFunctions(this.stack, this.names);
    this.redis = new RedisFunctions(this.stack, this.names, this.errors);
    this.registry = new FunctionRegistry(this.stack, this.errors);
    this.replies = new LuaToReply(this.stack, this.names, output);
    this.sandbox = new Sandbox(this.stack);
    this.sandbox.install({ base: this.base, redis: this.redis, registry: this.registry }, options.redisVersion);
    this.suspended = new Suspensions(this.stack, this.base, this.redis);
    this.machine.steps.poll = this.redis.poll;
    this.emptyImage = this.capture();
  }

  /** Returns the compiled script or an error text. */
  compileScript(source: Uint8Array): CompiledCode | string {
    const shebang = parseScriptShebang(source);
    if (typeof shebang === 'string') return shebang;
    this.restore(this.emptyImage, this.maxStepsOf());
    const fault = this.load(source.subarray(shebang.bodyOffset), this.names['@user_script']);
    if (fault !== undefined) return `ERR Error compiling script (new function): ${fault}`;
    this.stack.api.rawseti(this.machine.state, REGISTRY, SCRIPT_KEY);
    // A run then only replaces KEYS and ARGV, and need not add them.
    this.setGlobalWords(NO_WORDS, 0, 0);
    return { image: this.capture(), library: undefined, functionIndexes: undefined };
  }

  callsOf(script: CompiledCode): readonly PossibleCall[] | undefined {
    const { machine, stack } = this;
    this.restore(script.image, DEFAULT_MAX_STEPS);
    stack.api.rawgeti(machine.state, REGISTRY, SCRIPT_KEY);
    return findCalls(new CompiledFunction(machine, stack.functionPointer(machine.state, -1)));
  }

  /** Returns the loaded library or an error text. */
  compileLibrary(source: Uint8Array, log: ScriptHost['log'] = NO_HOST.log): CompiledCode | string {
    const shebang = parseLibraryShebang(source);
    if (typeof shebang === 'string') return shebang;
    const { state, api } = this.machine;
    this.restore(this.emptyImage, this.maxStepsOf());
    this.sandbox.enterLibrary();
    const fault = this.load(source.subarray(shebang.bodyOffset), this.names['@user_function']);
    if (fault !== undefined) return `ERR Error compiling function: ${fault}`;
    this.redis.host = { ...NO_HOST, log };
    this.registry.open();
    try {
      if (api.pcall(state, 0, 0) !== 0) return `ERR Error registering functions: ${this.errors.describe(state)}`;
      const functions = this.registry.close();
      if (functions.length === 0) return 'ERR No functions registered';
      api.settop(state, HANDLER_INDEX);
      this.sandbox.finishLibrary();
      const functionIndexes = new Map(functions.map(({ name }, index) => [name.toLowerCase(), index]));
      return { image: this.capture(), library: { name: shebang.name, functions }, functionIndexes };
    } finally {
      this.registry.close();
      this.redis.endRun();
    }
  }

  /** Runs a script or a function and writes its reply. If it raises an error, returns the text and writes nothing. */
  run(code: CompiledCode, run: ScriptExecution, host: ScriptHost, resumption?: ScriptResumption): string | undefined {
    const { state, api } = this.machine;
    const functionIndex =
      run.functionName === undefined ? 0 : code.functionIndexes?.get(run.functionName.toLowerCase());
    if (functionIndex === undefined) return 'ERR Function not found';
    this.base.errorFrame = undefined;
    this.redis.host = host;
    try {
      const status =
        resumption?.from === undefined
          ? this.start(code, run, functionIndex)
          : this.suspended.resume(resumption.from as Suspension, resumption.keepsFrom, this.maxStepsOf(run));
      if (status !== 0) return this.describeError(code.library?.functions[functionIndex].name ?? run.code.sha);
      if (this.stack.size(state) !== HANDLER_INDEX + 1) api.settop(state, HANDLER_INDEX + 1);
      this.replies.write(run.version, this.redis.version);
      return undefined;
    } finally {
      this.suspension = resumption?.suspends === true ? this.suspended.suspend() : undefined;
      this.redis.endRun();
    }
  }

  /** Returns the status of the script's protected call. */
  private start(code: CompiledCode, run: ScriptExecution, functionIndex: number): number {
    const { state, api } = this.machine;
    this.restore(code.image, this.maxStepsOf(run));
    this.base.generator.seed(run.seed);
    api.rawgeti(state, REGISTRY, SCRIPT_KEY + functionIndex);
    const argumentCount =
      code.library === undefined
        ? this.setGlobalWords(run.words, run.firstKey, run.keyCount)
        : this.pushWordArguments(run);
    return api.pcall(state, argumentCount, HANDLER_INDEX);
  }

  private restore(image: MemoryImage, maxSteps: number): void {
    this.suspended.vacate();
    this.machine.steps.begin(maxSteps);
    this.machine.restore(image);
  }

  private maxStepsOf(run?: ScriptExecution): number {
    return this.options.maxSteps ?? run?.maxSteps ?? DEFAULT_MAX_STEPS;
  }

  /** Pushes the compiled function. Returns the compiler's message if the source is invalid. */
  private load(source: Uint8Array, chunkName: number): string | undefined {
    const { machine, stack } = this;
    const address = machine.borrow(source.length);
    machine.bytes.set(source, address);
    const status = stack.api.loadbuffer(machine.state, address, source.length, stack.nameAddress(chunkName));
    machine.release(address);
    return status === 0 ? undefined : stack.text(machine.state, -1);
  }

  private capture(): MemoryImage {
    this.stack.collectGarbage();
    return this.machine.capture();
  }

  /** Sets KEYS and ARGV for a script. Returns the number of its arguments. */
  private setGlobalWords(words: ScriptWords, firstKey: number, keyCount: number): number {
    const { state, api } = this.machine;
    this.stack.setGlobalsReadOnly(false);
    this.stack.pushName(state, this.names.KEYS);
    this.pushWords(words, firstKey, firstKey + keyCount);
    api.rawset(state, GLOBALS);
    this.stack.pushName(state, this.names.ARGV);
    this.pushWords(words, firstKey + keyCount, words.count);
    api.rawset(state, GLOBALS);
    this.stack.setGlobalsReadOnly(true);
    return 0;
  }

  /** Pushes the keys and the arguments for a function. Returns the number of its arguments. */
  private pushWordArguments({ words, firstKey, keyCount }: ScriptExecution): number {
    this.pushWords(words, firstKey, firstKey + keyCount);
    this.pushWords(words, firstKey + keyCount, words.count);
    return 2;
  }

  private pushWords(words: ScriptWords, start: number, end: number): void {
    const { state, api } = this.machine;
    api.createtable(state, end - start, 0);
    for (let index = start; index < end; index++) {
      this.stack.pushBytes(state, words.buffer, words.offsets[index], words.lengths[index]);
      this.stack.setElement(state, index - start + 1);
    }
  }

  private describeError(scriptName: string): string {
    const text = this.errors.describe(this.machine.state);
    const frame = this.base.errorFrame;
    return frame === undefined ? text : `${text} script: ${scriptName}, on ${frame.source}:${frame.line}.`;
  }
}
