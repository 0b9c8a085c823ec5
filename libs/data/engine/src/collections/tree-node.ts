/** Reads and changes one node of a collection's tree (node-layout.ts). One object is reused for many nodes. */
import { copyBytes } from '#libs/foundation/kernel';
import { UNIT_BYTES } from '../memory/arena.js';
import { readVarint, varintLength } from '../records/record.js';
import { COLLECTION_BOUNDS } from './collection-bounds.js';
import {
  BELOW_AT,
  CELL_BYTES_AT,
  CHILD_AT,
  COUNT_AT,
  DEAD_BYTES_AT,
  FIRST_HOLE_AT,
  HAS_KEY,
  HAS_SCORE,
  HAS_VALUE,
  HEAD_AT,
  HEADER_BYTES,
  INNER_SLOT_BYTES,
  INTEGER_SLOT_BYTES,
  keyBytesIn,
  PLAIN_SLOT_BYTES,
  SHAPE,
  slotBytesOf,
  valueBytesIn,
} from './node-layout.js';
import { SCORE_BYTES } from './score-bytes.js';
import { copyShort } from './word-access.js';

/** A scratch node holds two whole nodes, or one node and the longest cell. */
export const SCRATCH_BYTES = 2 * COLLECTION_BOUNDS.nodeBytes;
const HOLE_HEADER_BYTES = 4;
/** An insertion looks at no more holes than this. */
const MAX_HOLES_TRIED = 4;
/** Above this, the platform moves bytes faster than a loop. */
const LOOP_MOVE_BYTES = 128;

/** The part of the arena that turns addresses into memory. */
interface Segments {
  readonly bytes: readonly Uint8Array[];
  readonly views: readonly DataView[];
  readonly unitShift: number;
  readonly unitMask: number;
}

export class TreeNode {
  address = 0;
  /** The node's segment, and where the node begins and ends in it. */
  bytes: Uint8Array;
  view: DataView;
  at = 0;
  end = 0;
  shape = 0;
  slotBytes = 0;
  /** The cell of the last {@link read}. For a part that is stored outside, the offset is that of its address. */
  cellAt = 0;
  cellLength = 0;
  keyAt = 0;
  keyLength = 0;
  valueAt = 0;
  valueLength = 0;

  private readonly segments: readonly Uint8Array[];
  private readonly views: readonly DataView[];
  private readonly unitShift: number;
  private readonly unitMask: number;

  constructor({ bytes, views, unitShift, unitMask }: Segments) {
    this.segments = bytes;
    this.views = views;
    this.unitShift = unitShift;
    this.unitMask = unitMask;
    this.bytes = bytes[0];
    this.view = views[0];
  }

  /** Returns a node with its own memory, at address 0. */
  static scratch(sizeBytes = SCRATCH_BYTES): TreeNode {
    const bytes = new Uint8Array(sizeBytes);
    return new TreeNode({ bytes: [bytes], views: [new DataView(bytes.buffer)], unitShift: 0, unitMask: 0 });
  }

  open(address: number): this {
    const segment = address >>> this.unitShift;
    const view = this.views[segment];
    const at = (address & this.unitMask) * UNIT_BYTES;
    const first = view.getUint16(at, true);
    this.address = address;
    this.bytes = this.segments[segment];
    this.view = view;
    this.at = at;
    this.end = at + (first >>> 8) * UNIT_BYTES;
    this.shape = first & 0xff;
    this.slotBytes = slotBytesOf(first & 0xff);
    return this;
  }

  /** Writes an empty node to a block, and opens it. */
  create(address: number, shape: number, sizeBytes: number): this {
    const view = this.views[address >>> this.unitShift];
    const at = (address & this.unitMask) * UNIT_BYTES;
    view.setUint16(at, shape | ((sizeBytes / UNIT_BYTES) << 8), true);
    view.setInt32(at + COUNT_AT, 0);
    view.setInt32(at + DEAD_BYTES_AT, 0);
    return this.open(address);
  }

  get isInner(): boolean {
    return this.shape === SHAPE.INNER;
  }

  get count(): number {
    return this.view.getUint16(this.at + COUNT_AT, true);
  }

  /** The size of the node's block. */
  get sizeBytes(): number {
    return this.end - this.at;
  }

  /** The size of the header, the slots and their cells. */
  get neededBytes(): number {
    const { view, at } = this;
    const cellBytes = view.getUint16(at + CELL_BYTES_AT, true) - view.getUint16(at + DEAD_BYTES_AT, true);
    return HEADER_BYTES + this.slotBytes * view.getUint16(at + COUNT_AT, true) + cellBytes;
  }

  /** The number of elements in or below the node. */
  get elements(): number {
    const { count } = this;
    if (!this.isInner) return count;
    let elements = 0;
    for (let slot = 0; slot < count; slot++) elements += this.belowOf(slot);
    return elements;
  }

  slotAt(slot: number): number {
    return this.at + HEADER_BYTES + this.slotBytes * slot;
  }

  headOf(slot: number): number {
    if (this.slotBytes === PLAIN_SLOT_BYTES) return 0;
    const at = this.slotAt(slot) + HEAD_AT;
    return this.slotBytes === INTEGER_SLOT_BYTES ? this.view.getUint32(at, true) : this.view.getFloat64(at, true);
  }

  setHead(slot: number, head: number): void {
    const at = this.slotAt(slot) + HEAD_AT;
    if (this.slotBytes === INTEGER_SLOT_BYTES) this.view.setUint32(at, head, true);
    else if (this.slotBytes !== PLAIN_SLOT_BYTES) this.view.setFloat64(at, head, true);
  }

  childOf(slot: number): number {
    return this.view.getInt32(this.at + HEADER_BYTES + CHILD_AT + INNER_SLOT_BYTES * slot, true);
  }

  setChild(slot: number, child: number): void {
    this.view.setInt32(this.at + HEADER_BYTES + CHILD_AT + INNER_SLOT_BYTES * slot, child, true);
  }

  /** Returns the number of elements below a child. */
  belowOf(slot: number): number {
    return this.view.getUint32(this.at + HEADER_BYTES + BELOW_AT + INNER_SLOT_BYTES * slot, true);
  }

  setBelow(slot: number, below: number): void {
    this.view.setUint32(this.at + HEADER_BYTES + BELOW_AT + INNER_SLOT_BYTES * slot, below, true);
  }

  /** The score in the cell of the last {@link read}, in a node of members. */
  get score(): number {
    return this.view.getFloat64(this.valueAt, true);
  }

  /** Returns the address that a cell holds in place of a long key or value. */
  blockAt(at: number): number {
    return this.view.getInt32(at, true);
  }

  /** Locates the parts of a slot's cell. */
  read(slot: number): void {
    const { view, shape } = this;
    const start = this.end - view.getUint16(this.slotAt(slot), true);
    let at = start;
    let keyLength = 0;
    let valueLength = 0;
    if ((shape & HAS_KEY) !== 0) {
      keyLength = view.getUint8(at);
      if (keyLength >= 0x80) keyLength = readVarint(this.bytes, at, this.end);
      at += varintLength(keyLength);
    }
    if ((shape & HAS_VALUE) !== 0) {
      valueLength = view.getUint8(at);
      if (valueLength >= 0x80) valueLength = readVarint(this.bytes, at, this.end);
      at += varintLength(valueLength);
    }
    const valueAt = at + keyBytesIn(keyLength);
    this.cellAt = start;
    this.cellLength = valueAt - start + ((shape & HAS_SCORE) === 0 ? valueBytesIn(valueLength) : SCORE_BYTES);
    this.keyAt = at;
    this.keyLength = keyLength;
    this.valueAt = valueAt;
    this.valueLength = valueLength;
  }

  /**
   * Inserts a slot with space for a cell, and returns the cell's offset. The caller fills both. The node's block must
   * be large enough for them.
   */
  insert(slot: number, cellLength: number): number {
    const { view, at, end, slotBytes } = this;
    const count = view.getUint16(at + COUNT_AT, true);
    const slotsEnd = at + HEADER_BYTES + slotBytes * count;
    const gap = end - view.getUint16(at + CELL_BYTES_AT, true) - slotsEnd - slotBytes;
    let offset = gap >= 0 && view.getUint16(at + FIRST_HOLE_AT, true) !== 0 ? this.takeHole(cellLength) : 0;
    if (offset === 0) {
      if (gap < cellLength) this.compact();
      offset = view.getUint16(at + CELL_BYTES_AT, true) + cellLength;
      view.setUint16(at + CELL_BYTES_AT, offset, true);
    }
    const slotAt = at + HEADER_BYTES + slotBytes * slot;
    if (slot < count) this.moveSlots(slotAt, slotAt + slotBytes, slotsEnd - slotAt);
    view.setUint16(slotAt, offset, true);
    view.setUint16(at + COUNT_AT, count + 1, true);
    return end - offset;
  }

  /** Inserts a child whose separator is ignored or set later. */
  insertChild(slot: number, child: number, below: number): void {
    this.view.setUint8(this.insert(slot, 1), 0);
    this.setHead(slot, 0);
    this.setChild(slot, child);
    this.setBelow(slot, below);
  }

  /** Inserts a copy of a slot and cell of another node of the same shape. */
  insertCopy(slot: number, source: TreeNode, sourceSlot: number): void {
    source.read(sourceSlot);
    const { view } = this;
    copyShort(source.view, source.cellAt, view, this.insert(slot, source.cellLength), source.cellLength);
    const length = this.slotBytes - HEAD_AT;
    copyShort(source.view, source.slotAt(sourceSlot) + HEAD_AT, view, this.slotAt(slot) + HEAD_AT, length);
  }

  /** Appends copies of another node's slots from `from` up to `to`. */
  append(source: TreeNode, from: number, to: number): void {
    for (let slot = from, { count } = this; slot < to; slot++) this.insertCopy(count++, source, slot);
  }

  /** Copies another node of the same shape into this empty one. */
  copy(source: TreeNode): void {
    const { bytes, view, at } = source;
    if (view.getUint16(at + DEAD_BYTES_AT, true) > 0) return this.append(source, 0, source.count);
    const cellBytes = view.getUint16(at + CELL_BYTES_AT, true);
    copyBytes(bytes, at + COUNT_AT, this.bytes, this.at + COUNT_AT, source.slotAt(source.count) - at - COUNT_AT);
    copyBytes(bytes, source.end - cellBytes, this.bytes, this.end - cellBytes, cellBytes);
  }

  /** Frees the cell of the last {@link read}. Its slot must be removed next. */
  freeCell(): void {
    const { view, at, cellAt, cellLength } = this;
    const offset = this.end - cellAt;
    if (offset === view.getUint16(at + CELL_BYTES_AT, true)) {
      view.setUint16(at + CELL_BYTES_AT, offset - cellLength, true);
      return;
    }
    view.setUint16(at + DEAD_BYTES_AT, view.getUint16(at + DEAD_BYTES_AT, true) + cellLength, true);
    if (cellLength < HOLE_HEADER_BYTES) return;
    view.setInt32(cellAt, view.getUint16(at + FIRST_HOLE_AT, true) | (cellLength << 16), true);
    view.setUint16(at + FIRST_HOLE_AT, offset, true);
  }

  /** Removes the slots from `from` up to `to`, whose cells have been freed. */
  removeSlots(from: number, to: number): void {
    const { count } = this;
    if (to < count) this.moveSlots(this.slotAt(to), this.slotAt(from), this.slotBytes * (count - to));
    this.view.setUint16(this.at + COUNT_AT, count - to + from, true);
  }

  /** Removes a slot and its cell. The blocks of the cell's long parts stay allocated. */
  remove(slot: number): void {
    this.read(slot);
    this.freeCell();
    this.removeSlots(slot, slot + 1);
  }

  /** Takes a cell's space from the end of a hole, and returns its offset. Returns 0 if no hole is large enough. */
  private takeHole(cellLength: number): number {
    const { view, at, end } = this;
    let linkAt = at + FIRST_HOLE_AT;
    for (let tries = 0; tries < MAX_HOLES_TRIED; tries++) {
      const offset = view.getUint16(linkAt, true);
      if (offset === 0) break;
      const hole = view.getInt32(end - offset, true);
      const rest = (hole >>> 16) - cellLength;
      if (rest >= 0) {
        if (rest < HOLE_HEADER_BYTES) view.setUint16(linkAt, hole & 0xffff, true);
        else view.setUint16(end - offset + 2, rest, true);
        view.setUint16(at + DEAD_BYTES_AT, view.getUint16(at + DEAD_BYTES_AT, true) - cellLength, true);
        return offset - rest;
      }
      linkAt = end - offset;
    }
    return 0;
  }

  /** Turns the dead bytes into gap. */
  private compact(): void {
    compacted.create(0, this.shape, SCRATCH_BYTES).copy(this);
    this.copy(compacted);
  }

  private moveSlots(from: number, to: number, length: number): void {
    const { view } = this;
    if (length > LOOP_MOVE_BYTES) this.bytes.copyWithin(to, from, from + length);
    else if (to < from) {
      let i = 0;
      for (; i + 8 <= length; i += 8) view.setBigInt64(to + i, view.getBigInt64(from + i, true), true);
      for (; i < length; i += 2) view.setUint16(to + i, view.getUint16(from + i, true), true);
    } else {
      let i = length - 8;
      for (; i >= 0; i -= 8) view.setBigInt64(to + i, view.getBigInt64(from + i, true), true);
      for (i += 6; i >= 0; i -= 2) view.setUint16(to + i, view.getUint16(from + i, true), true);
    }
  }
}

const compacted = TreeNode.scratch();
