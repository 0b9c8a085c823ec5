// Types for the WebAssembly global, which TypeScript declares only in its browser libraries.

export type WasmModule = object;
export type WasmImports = Record<string, Record<string, unknown>>;

export interface WasmMemory {
  readonly buffer: ArrayBuffer;
}

export interface WasmTable {
  grow(slots: number): number;
  get(slot: number): (...integers: number[]) => number;
  set(slot: number, value: unknown): void;
}

interface WasmGlobal {
  readonly Module: new (bytes: Uint8Array) => WasmModule;
  readonly Instance: new (module: WasmModule, imports: WasmImports) => { readonly exports: Record<string, unknown> };
  readonly Memory: new (size: { readonly initial: number }) => WasmMemory;
  readonly RuntimeError: new () => Error;
}

export const WASM = (globalThis as unknown as { WebAssembly: WasmGlobal }).WebAssembly;
export const PAGE_BYTES = 65_536;
