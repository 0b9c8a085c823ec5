// Saves and restores scattered blocks of a WebAssembly memory. The loops are WebAssembly functions, because JavaScript needs
// longer for a few hundred short copies than for one copy of the whole heap.

import {
  ALIGNMENT,
  appendEntries,
  FUNCTION_KIND,
  FUNCTION_TYPE,
  I32,
  importMemory,
  leb,
  NO_RESULT,
  OP,
  SECTION,
  type Sections,
  VECTOR_LOAD,
  VECTOR_STORE,
  wasmName,
  writeSections,
} from './binary-format.js';
import type { MemoryRange } from './memory-image.js';
import { WASM, type WasmMemory, type WasmModule } from './web-assembly.js';

const BLOCK_BYTES = 32;
const MAX_BLOCKS = 4_096;
const ADDRESS_BYTES = 4;
const LIST_BYTES = MAX_BLOCKS * ADDRESS_BYTES;

/** Copies between the blocks whose addresses are stored from `list` to `listEnd`, and consecutive blocks at `saved`. */
type CopyBlocks = (list: number, listEnd: number, saved: number) => void;

/** The instructions that copy part of a block, without their offsets. */
export interface CopyUnit {
  readonly bytes: number;
  readonly load: readonly number[];
  readonly store: readonly number[];
}

/** The first unit that the processor supports is used. On x86-64, vectors need SSE4.1, which some virtual machines hide. */
export const COPY_UNITS: readonly CopyUnit[] = [
  {
    bytes: 16,
    load: [OP.vectorPrefix, VECTOR_LOAD, ALIGNMENT.v128],
    store: [OP.vectorPrefix, VECTOR_STORE, ALIGNMENT.v128],
  },
  { bytes: 8, load: [OP.i64Load, ALIGNMENT.i64], store: [OP.i64Store, ALIGNMENT.i64] },
];

/** Returns the addresses of the blocks that cover the ordered ranges, or undefined if a backup cannot hold them. */
export function blocksOf(ranges: readonly MemoryRange[]): Int32Array | undefined {
  const blocks: number[] = [];
  let next = 0;
  for (const { start, end } of ranges) {
    for (next = Math.max(next, start - (start % BLOCK_BYTES)); next < end; next += BLOCK_BYTES) {
      if (blocks.push(next) > MAX_BLOCKS) return undefined;
    }
  }
  return Int32Array.from(blocks);
}

export class BlockBackup {
  private readonly integers: Int32Array;
  private readonly saveBlocks: CopyBlocks;
  private readonly restoreBlocks: CopyBlocks;
  private listEnd = 0;

  /** From `start`, the memory holds the addresses of up to {@link MAX_BLOCKS} blocks, and then their contents. */
  constructor(
    memory: WasmMemory,
    private readonly start: number,
    units = COPY_UNITS,
  ) {
    const { exports } = new WASM.Instance(compile(units), { env: { memory } });
    this.integers = new Int32Array(memory.buffer);
    this.saveBlocks = exports.save as CopyBlocks;
    this.restoreBlocks = exports.restore as CopyBlocks;
  }

  /** Replaces the backup. `blocks` is a result of {@link blocksOf} with at least one block. */
  save(blocks: Int32Array): void {
    this.integers.set(blocks, this.start >> 2);
    this.listEnd = this.start + blocks.length * ADDRESS_BYTES;
    this.saveBlocks(this.start, this.listEnd, this.start + LIST_BYTES);
  }

  restore(): void {
    this.restoreBlocks(this.start, this.listEnd, this.start + LIST_BYTES);
  }
}

/** The parameters of {@link CopyBlocks}, and the address of the current block. */
const LOCALS = { list: 0, listEnd: 1, saved: 2, block: 3 } as const;

function compile(units: readonly CopyUnit[]): WasmModule {
  const binaries = units.map(assemble);
  return new WASM.Module(binaries.find((binary) => WASM.validate(binary)) ?? binaries[0]);
}

function assemble(unit: CopyUnit): Uint8Array {
  const bodies = [copyLoop(unit, LOCALS.block, LOCALS.saved), copyLoop(unit, LOCALS.saved, LOCALS.block)];
  const sections: Sections = new Map();
  appendEntries(sections, SECTION.type, [[FUNCTION_TYPE, 3, I32, I32, I32, 0]]);
  importMemory(sections);
  appendEntries(sections, SECTION.function, [[0], [0]]);
  appendEntries(
    sections,
    SECTION.export,
    ['save', 'restore'].map((name, index) => [...wasmName(name), FUNCTION_KIND, index]),
  );
  appendEntries(
    sections,
    SECTION.code,
    bodies.map((body) => [...leb(body.length), ...body]),
  );
  return writeSections(sections);
}

/** Returns the body of a {@link CopyBlocks} that copies between the addresses in two locals. */
function copyLoop({ bytes, load, store }: CopyUnit, from: number, to: number): number[] {
  const advance = (local: number, step: number): number[] => [
    OP.localGet,
    local,
    OP.i32Const,
    step,
    OP.i32Add,
    OP.localSet,
    local,
  ];
  const copy = (offset: number): number[] => [OP.localGet, to, OP.localGet, from, ...load, offset, ...store, offset];
  return [
    ...[1, 1, I32, OP.loop, NO_RESULT],
    ...[OP.localGet, LOCALS.list, OP.i32Load, ALIGNMENT.i32, 0, OP.localSet, LOCALS.block],
    ...Array.from({ length: BLOCK_BYTES / bytes }, (_, i) => copy(i * bytes)).flat(),
    ...advance(LOCALS.saved, BLOCK_BYTES),
    ...advance(LOCALS.list, ADDRESS_BYTES),
    ...[OP.localGet, LOCALS.list, OP.localGet, LOCALS.listEnd, OP.i32LtS, OP.brIf, 0, OP.end, OP.end],
  ];
}
