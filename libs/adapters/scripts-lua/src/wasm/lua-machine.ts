// One instance of the Lua module: its memory layout, its limits, and images of its state.
//
// | from | contents |
// |---|---|
// | 0 | The constants and variables of the C code |
// | SCRATCH_START | Bytes on their way into Lua |
// | The end of the scratch area | The C stack, which grows down from HEAP_START |
// | HEAP_START | The heap, up to the memory limit |
//
// Between runs, the variables and the used part of the heap are the whole state. Restoring an image of them undoes
// everything that a run did, even if an exception ended it in the middle of an allocation.

import { Interruption, type InterruptionReason } from '../interruption.js';
import { STEP_COSTS } from '../step-costs.js';
import { ADDRESS, type LuaApi, MAX_C_CALLS, MAX_LUA_CALLS, STATE, WITH_OS_LIBRARY } from './lua-binary.js';
import { luaModule, STEP_HOOK_SLOT, tableFunction, THROW_HOOK_SLOT } from './lua-module.js';
import { MemoryImage } from './memory-image.js';
import type { StepExports } from './metering.js';
import { StepMeter } from './step-meter.js';
import { PAGE_BYTES, WASM, type WasmImports, type WasmMemory, type WasmTable } from './web-assembly.js';

const SCRATCH_START = PAGE_BYTES;
const SCRATCH_BYTES = 256 << 10;
/** JavaScript's own stack overflows long before a C stack of this size. Untouched pages cost no memory. */
const HEAP_START = 16 << 20;
const MAX_CHARGED_STEPS = 0x7fff_ffff;
const SYNTAX_ERROR = 3;
const MEMORY_ERROR = 4;
/** Emscripten implements `longjmp`, and so Lua's errors, by throwing this through the WebAssembly frames. */
const LONG_JUMP = Symbol('longjmp');

/** The imports for files, clocks and the package's own `redis` table, none of which a script can reach. */
const UNUSED_IMPORTS = {
  env: [
    ...['host_redis_log', 'host_sha1hex', 'host_redis_setresp', 'host_redis_call', 'host_redis_pcall'],
    ...['__assert_fail', '_abort_js', 'exit'],
    ...['__syscall_openat', '__syscall_fcntl64', '__syscall_ioctl', '__syscall_dup3'],
  ],
  wasi: ['clock_time_get', 'fd_write', 'fd_read', 'fd_close', 'fd_seek'],
};

interface LuaExports extends LuaApi, StepExports {
  readonly memory: WasmMemory;
  readonly __indirect_function_table: WasmTable;
  __wasm_call_ctors(): void;
  set_compat(flags: number): void;
  init(): number;
  alloc(bytes: number): number;
  free_mem(address: number): void;
  setThrew(threw: number, value: number): void;
  emscripten_stack_get_current(): number;
  _emscripten_stack_restore(address: number): void;
}

/** A Lua function written in JavaScript. It takes its arguments from the stack and returns the number of results. */
export type HostFunction = (state: number) => number;

export class LuaMachine {
  readonly api: LuaExports;
  readonly bytes: Uint8Array;
  readonly integers: Int32Array;
  readonly doubles: Float64Array;
  /** The main Lua thread. */
  readonly state: number;
  readonly steps: StepMeter;
  private readonly protectedFunctions: ((state: number, data: number) => void)[] = [];

  constructor(readonly memoryBytes: number) {
    // A copy has fast properties, unlike the exports object.
    this.api = { ...new WASM.Instance(luaModule(), this.imports()).exports } as unknown as LuaExports;
    const { api } = this;
    this.bytes = new Uint8Array(api.memory.buffer);
    this.integers = new Int32Array(api.memory.buffer);
    this.doubles = new Float64Array(api.memory.buffer);
    this.steps = new StepMeter(api);
    api.__indirect_function_table.grow(2);
    api.__indirect_function_table.set(
      STEP_HOOK_SLOT,
      tableFunction(() => this.steps.onExhausted(), 2, 0),
    );
    api.__indirect_function_table.set(THROW_HOOK_SLOT, tableFunction(this.beforeThrow.bind(this), 2, 0));
    this.integers[ADDRESS.heapEnd >> 2] = HEAP_START;
    this.steps.begin(Infinity);
    api._emscripten_stack_restore(HEAP_START);
    api.__wasm_call_ctors();
    api.set_compat(WITH_OS_LIBRARY);
    api.init();
    this.state = this.integers[ADDRESS.mainState >> 2];
    // The step counter replaces the package's instruction hook.
    this.bytes[this.state + STATE.hookMask] = 0;
  }

  /** Returns the function pointer for `lua_pushcclosure`. */
  addFunction(run: HostFunction): number {
    const table = this.api.__indirect_function_table;
    const slot = table.grow(1);
    const charged: HostFunction = (state) => {
      this.charge(STEP_COSTS.hostFunction);
      return run(state);
    };
    table.set(slot, tableFunction(charged, 1, 1));
    return slot;
  }

  /** Returns the function pointer for {@link LuaApi.protect}. */
  addProtectedFunction(run: (state: number, data: number) => void): number {
    const table = this.api.__indirect_function_table;
    const slot = table.grow(1);
    table.set(slot, tableFunction(run, 2, 0));
    return slot;
  }

  get heapBytes(): number {
    return this.integers[ADDRESS.heapEnd >> 2] - HEAP_START;
  }

  capture(): MemoryImage {
    return new MemoryImage(this.bytes, HEAP_START);
  }

  /** Returns to the state of `image`. */
  restore(image: MemoryImage): void {
    image.restore(this.bytes);
    this.resetStack();
  }

  /** Discards the C frames that an exception has left. */
  resetStack(): void {
    this.api._emscripten_stack_restore(HEAP_START);
  }

  /** Ends the run if fewer steps are left. */
  charge(steps: number): void {
    this.api.chargeSteps(Math.min(steps, MAX_CHARGED_STEPS));
  }

  /** Charges for a value of `length` bytes that enters or leaves the interpreter. */
  chargeValue(length: number): void {
    this.charge(STEP_COSTS.value + length / STEP_COSTS.bytesPerStep);
  }

  /** Returns the address of `length` free bytes. Only one such block may be in use, until it is released. */
  borrow(length: number): number {
    if (length <= SCRATCH_BYTES) return SCRATCH_START;
    const address = length > this.memoryBytes ? 0 : this.api.alloc(length);
    if (address === 0) throw new Interruption('memory');
    return address;
  }

  release(address: number): void {
    if (address !== SCRATCH_START) this.api.free_mem(address);
  }

  /** Returns why an exception ended the interpreter, or undefined if it did not come from the interpreter. */
  reasonOf(exception: unknown): InterruptionReason | undefined {
    if (exception instanceof Interruption) return exception.reason;
    if (exception instanceof WASM.RuntimeError) return 'fault';
    return (exception as Error | undefined)?.message === 'Maximum call stack size exceeded' ? 'stack' : undefined;
  }

  private imports(): WasmImports {
    const interrupt = (reason: InterruptionReason) => (): never => {
      throw new Interruption(reason);
    };
    const unused = (names: string[]): object => Object.fromEntries(names.map((name) => [name, interrupt('fault')]));
    return {
      wasi_snapshot_preview1: { ...unused(UNUSED_IMPORTS.wasi) },
      env: {
        // Growing a memory would detach its buffer, after which V8 checks every typed array of the process on each access.
        memory: new WASM.Memory({ initial: Math.ceil((HEAP_START + this.memoryBytes) / PAGE_BYTES) }),
        ...unused(UNUSED_IMPORTS.env),
        host_redis_props: (result: number) => void this.integers.fill(0, result >> 2, (result >> 2) + 2),
        emscripten_resize_heap: interrupt('memory'),
        invoke_vii: (slot: number, state: number, data: number) => this.callProtected(slot, state, data),
        _emscripten_throw_longjmp: () => {
          throw LONG_JUMP;
        },
      },
    };
  }

  /** The `setjmp` side of Lua's protected calls. It catches Lua's errors and no other exception. */
  private callProtected(slot: number, state: number, data: number): void {
    const { api } = this;
    const stackPointer = api.emscripten_stack_get_current();
    try {
      (this.protectedFunctions[slot] ??= api.__indirect_function_table.get(slot))(state, data);
    } catch (exception) {
      if (exception !== LONG_JUMP) throw exception;
      api._emscripten_stack_restore(stackPointer);
      api.setThrew(1, 0);
    }
  }

  /** Turns Lua's own errors for exhausted memory and stacks into interruptions, so that a script cannot catch them. */
  private beforeThrow(state: number, status: number): void {
    this.charge(STEP_COSTS.error);
    if (status === MEMORY_ERROR) throw new Interruption('memory');
    const cCalls = this.integers[(state + STATE.cCalls) >> 2] & 0xffff;
    const isTooDeep = cCalls >= MAX_C_CALLS || this.integers[(state + STATE.callInfoSize) >> 2] > MAX_LUA_CALLS;
    if (isTooDeep && status !== SYNTAX_ERROR) throw new Interruption('stack');
  }
}
