/** The vectors of one field, in numbered slots of a WebAssembly memory, where the SIMD functions of kernel.wat compare them. */
import { hexBytes } from '#libs/foundation/kernel';
import { SEARCH_BOUNDS } from '../bounds.js';
import type { VectorOptions } from '../language/schema.js';
import { KERNELS } from './generated/kernels.js';
import { ARRAY_TYPES, type Vector } from './vector.js';

type Distance = (a: number, b: number, bytes: number) => number;
interface Kernel {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): number };
  readonly inner: Distance;
  readonly squared: Distance;
}
/** TypeScript declares this global only in its browser libraries. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: Kernel };
};

/** The slot that holds the vector of the current query. */
export const QUERY_SLOT = 0;
const PAGE_BYTES = 65_536;
const BLOCK_BYTES = 32;
const modules: Partial<Record<VectorOptions['type'], object>> = {};

export class VectorSpace {
  readonly slotBytes: number;
  private readonly slotLength: number;
  private readonly memory: Kernel['memory'];
  private readonly measure: Distance;
  private readonly freeSlots: number[] = [];
  private numbers: Vector = new Float32Array(0);
  private slotCount = QUERY_SLOT + 1;
  private query: Vector | undefined;

  constructor(private readonly options: VectorOptions) {
    const { type, dimensions, metric } = options;
    const { exports } = new WebAssembly.Instance((modules[type] ??= new WebAssembly.Module(hexBytes(KERNELS[type]))));
    const { BYTES_PER_ELEMENT } = ARRAY_TYPES[type];
    this.slotBytes = Math.ceil((dimensions * BYTES_PER_ELEMENT) / BLOCK_BYTES) * BLOCK_BYTES;
    this.slotLength = this.slotBytes / BYTES_PER_ELEMENT;
    this.memory = exports.memory;
    this.measure = metric === 'L2' ? exports.squared : exports.inner;
  }

  get isFull(): boolean {
    return this.freeSlots.length === 0 && (this.slotCount + 1) * this.slotBytes > SEARCH_BOUNDS.maxVectorBytes;
  }

  add(vector: Vector): number {
    const slot = this.freeSlots.pop() ?? this.slotCount++;
    if (this.slotCount * this.slotLength > this.numbers.length) this.grow();
    this.numbers.set(vector, slot * this.slotLength);
    return slot;
  }

  free(slot: number): void {
    this.freeSlots.push(slot);
  }

  holds(slot: number, vector: Vector): boolean {
    const start = slot * this.slotLength;
    return vector.every((value, i) => value === this.numbers[start + i]);
  }

  setQuery(vector: Vector): void {
    if (vector !== this.query) this.numbers.set(vector, QUERY_SLOT);
    this.query = vector;
  }

  /** An overflow counts as an infinite distance, so that all distances have an order. */
  distance(a: number, b: number): number {
    const { slotBytes } = this;
    const distance = this.measure(a * slotBytes, b * slotBytes, slotBytes);
    return Number.isNaN(distance) ? Infinity : distance;
  }

  /** Pages take no memory until they are written. */
  private grow(): void {
    const { memory } = this;
    const bytes = Math.min(2 * this.slotCount * this.slotBytes, SEARCH_BOUNDS.maxVectorBytes);
    memory.grow(Math.ceil((bytes - memory.buffer.byteLength) / PAGE_BYTES));
    this.numbers = new ARRAY_TYPES[this.options.type](memory.buffer);
  }
}
