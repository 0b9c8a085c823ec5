// Finds the parts of the heap that a run cannot write: strings, compiled functions, closures and the contents of
// read-only tables. The few functions that write to these objects, such as the garbage collector, report that they
// have run (see `CONSTANT_WRITERS`). Everything that is not listed here counts as writable.

import { chunkEnd, forEachChunk } from './heap-chunks.js';
import {
  ADDRESS,
  C_CLOSURE,
  CHUNK,
  GLOBAL_STATE,
  JSON_TABLES,
  NODE,
  OBJECT,
  PROTOTYPE,
  STATE,
  TABLE,
  VALUE,
} from './lua-binary.js';

/** Chunks, and the nodes of a table, begin at multiples of this. */
export const UNIT_BYTES = 8;

export class ConstantMemory {
  /** For each unit of the heap, 1 if it is constant. */
  private readonly units: Uint8Array;
  /** The addresses of the allocations that no run can free. */
  private readonly allocations = new Set<number>();

  /** A full collection must just have ended. `fillers` are the addresses of allocations that nothing refers to. */
  constructor(
    private readonly bytes: Uint8Array,
    private readonly integers: Int32Array,
    private readonly heapStart: number,
    fillers: readonly number[],
  ) {
    this.units = new Uint8Array((this.read(ADDRESS.topChunk) - heapStart) / UNIT_BYTES);
    const global = this.read(this.read(ADDRESS.mainState) + STATE.global);
    for (const filler of fillers) this.addAllocation(filler);
    const buckets = this.read(global + GLOBAL_STATE.strings);
    for (let i = this.read(global + GLOBAL_STATE.stringBuckets) - 1; i >= 0; i--) this.addList(buckets + 4 * i);
    this.addList(global + GLOBAL_STATE.objects);
    // Only the loading of code writes to the registry.
    this.addTable(this.read(global + GLOBAL_STATE.registry));
    this.addChunkHeaders();
  }

  has(address: number): boolean {
    const unit = this.unitOf(address);
    return unit >= 0 && unit < this.units.length && this.units[unit] === 1;
  }

  private addList(head: number): void {
    for (let object = this.read(head); object !== 0; object = this.read(object + OBJECT.next)) this.addObject(object);
  }

  private addObject(object: number): void {
    const { bytes } = this;
    switch (bytes[object + OBJECT.type]) {
      case OBJECT.types.string:
        return this.addAllocation(object);
      case OBJECT.types.prototype:
        for (const field of PROTOTYPE.arrays) this.addAllocation(this.read(object + field));
        return this.addAllocation(object);
      case OBJECT.types.closure:
        // Only the iterator of `gmatch`, which has three upvalues, replaces one. Those of Lua functions are separate objects.
        if (bytes[object + C_CLOSURE.isC] === 0 || bytes[object + C_CLOSURE.upvalueCount] <= 1) {
          this.addAllocation(object);
        }
        return;
      case OBJECT.types.userdata:
        return this.addRange(object + JSON_TABLES.start, object + JSON_TABLES.end);
      case OBJECT.types.table:
        if (this.isReadOnly(object)) this.addTable(object);
    }
  }

  private addTable(table: number): void {
    this.addAllocation(table);
    if (table === this.read(this.read(ADDRESS.mainState) + STATE.globals)) {
      // Setting KEYS and ARGV writes these fields.
      this.addWritable(table + TABLE.absentMetamethods);
      this.addWritable(table + TABLE.isReadOnly);
    }
    const nodes = this.read(table + TABLE.nodes);
    if (nodes === ADDRESS.noNodes) return;
    this.addAllocation(nodes);
    const end = nodes + (NODE.bytes << this.bytes[table + TABLE.nodeCountLog2]);
    for (let node = nodes; node < end; node += NODE.bytes) {
      // Each run replaces KEYS and ARGV, which are the only writable tables among the globals.
      const isReplaced = this.read(node + VALUE.type) === OBJECT.types.table && !this.isReadOnly(this.read(node));
      if (isReplaced) this.addWritable(node);
    }
  }

  private addAllocation(address: number): void {
    if (address === 0) return;
    this.addRange(address, chunkEnd(this.integers, address - CHUNK.headerBytes));
    this.allocations.add(address);
  }

  private addRange(start: number, end: number): void {
    this.units.fill(1, this.unitOf(start), this.unitOf(end));
  }

  private addWritable(address: number): void {
    this.units[this.unitOf(address)] = 0;
  }

  /** Allocating or freeing a chunk also writes the header of the next one. */
  private addChunkHeaders(): void {
    let followsConstant = false;
    forEachChunk(this.integers, this.heapStart, (start) => {
      const isConstant = this.allocations.has(start + CHUNK.headerBytes);
      if (isConstant && followsConstant) this.units[this.unitOf(start)] = 1;
      followsConstant = isConstant;
    });
  }

  private isReadOnly(table: number): boolean {
    return this.read(table + TABLE.isReadOnly) !== 0;
  }

  private unitOf(address: number): number {
    return Math.floor((address - this.heapStart) / UNIT_BYTES);
  }

  private read(address: number): number {
    return this.integers[address >> 2];
  }
}
