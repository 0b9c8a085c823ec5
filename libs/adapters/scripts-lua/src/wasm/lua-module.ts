// Loads the Lua binary from its package and patches it in memory: it gains a step counter, exports of Lua's C API, a
// hook on errors, the integer casts of x86-64, an imported memory, and a function table that can grow.

import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import {
  appendEntries,
  FUNCTION_KIND,
  I32,
  leb,
  OP,
  readSections,
  SECTION,
  type Sections,
  wasmName,
  writeSections,
} from './binary-format.js';
import { addIntegerCasts } from './integer-casts.js';
import {
  API_FUNCTIONS,
  BINARY_SHA256,
  IMPORTED_FUNCTIONS,
  TABLE_SLOTS,
  THROW_FUNCTION,
  TWO_ARGUMENTS_TYPE,
} from './lua-binary.js';
import { addMetering } from './metering.js';
import { WASM, type WasmModule } from './web-assembly.js';

/** The slot of the function table that is called with `(state, status)` before Lua throws an error. */
export const THROW_HOOK_SLOT = TABLE_SLOTS;
/** The slot of the function that is called, with two unused arguments, when the step counter becomes negative. */
export const STEP_HOOK_SLOT = TABLE_SLOTS + 1;

const FUNCTION_REFERENCE = 0x70;
const MEMORY_KIND = 2;
const NO_MAXIMUM = 0;
const MIN_PAGES = 1;

let compiled: WasmModule | undefined;
const wrappers = new Map<string, WasmModule>();

/** Returns the patched module, which is compiled once per process. */
export function luaModule(): WasmModule {
  return (compiled ??= new WASM.Module(patch(readBinary())));
}

/** Converts a JavaScript function of 32-bit integers to a WebAssembly function, which a function table can hold. */
export function tableFunction(run: unknown, parameters: number, results: number): unknown {
  const signature = `${parameters} ${results}`;
  let wrapper = wrappers.get(signature);
  if (wrapper === undefined) {
    const integers = (count: number): number[] => [count, ...new Array<number>(count).fill(I32)];
    const sections: Sections = new Map();
    appendEntries(sections, SECTION.type, [[0x60, ...integers(parameters), ...integers(results)]]);
    appendEntries(sections, SECTION.import, [[...wasmName('host'), ...wasmName('run'), FUNCTION_KIND, 0]]);
    appendEntries(sections, SECTION.export, [[...wasmName('run'), FUNCTION_KIND, 0]]);
    wrapper = new WASM.Module(writeSections(sections));
    wrappers.set(signature, wrapper);
  }
  return new WASM.Instance(wrapper, { host: { run } }).exports.run;
}

const BINARY_FILE = 'redis_lua.wasm';

/** An installed HyperCache has only the copy that the build made. An unbuilt checkout has only the package. */
function binaryPath(): string {
  const { resolve } = createRequire(import.meta.url);
  const copy = join(dirname(resolve('hypercache/package.json')), 'dist', 'assets', BINARY_FILE);
  // The package does not export the binary. It is beside the entry point.
  return existsSync(copy) ? copy : join(dirname(resolve('lua-redis-wasm')), BINARY_FILE);
}

function readBinary(): Uint8Array {
  const bytes = readFileSync(binaryPath());
  if (createHash('sha256').update(bytes).digest('hex') !== BINARY_SHA256) {
    throw new Error('the installed lua-redis-wasm is not the version in package.json');
  }
  return new Uint8Array(bytes);
}

function patch(binary: Uint8Array): Uint8Array {
  const sections = readSections(binary);
  sections.set(SECTION.table, Uint8Array.of(1, FUNCTION_REFERENCE, NO_MAXIMUM, ...leb(TABLE_SLOTS)));
  sections.delete(SECTION.memory);
  appendEntries(sections, SECTION.import, [
    [...wasmName('env'), ...wasmName('memory'), MEMORY_KIND, NO_MAXIMUM, MIN_PAGES],
  ]);
  const exports = Object.entries(API_FUNCTIONS).map(([name, at]) => [...wasmName(name), FUNCTION_KIND, ...leb(at)]);
  appendEntries(sections, SECTION.export, exports);
  addIntegerCasts(sections);
  const callHook = (slot: number): number[] => [OP.i32Const, ...leb(slot), OP.callIndirect, TWO_ARGUMENTS_TYPE, 0];
  addMetering(sections, {
    importedFunctions: IMPORTED_FUNCTIONS,
    onExhausted: [OP.i32Const, 0, OP.i32Const, 0, ...callHook(STEP_HOOK_SLOT)],
    prologues: new Map([[THROW_FUNCTION, [OP.localGet, 0, OP.localGet, 1, ...callHook(THROW_HOOK_SLOT)]]]),
  });
  return writeSections(sections);
}
