/**
 * The field expiries of a large hash. They are in a second tree, so a field without an expiry costs nothing. Each
 * expiring field has two cells:
 *
 * | key                   | value      | purpose                              |
 * | --------------------- | ---------- | ------------------------------------ |
 * | 0, expiry u48, field  | empty      | Lists the fields in order of expiry. |
 * | 1, field              | expiry u48 | Gives the expiry of a field.         |
 */
import { assert, ByteWriter } from '#libs/foundation/kernel';
import type { RootRecord } from './collection-value.js';
import { ElementView } from './element-view.js';
import { SHAPE } from './node-layout.js';
import { EXPIRY_BYTES, readFieldExpiry, writeFieldExpiry } from './score-bytes.js';
import type { TreeMemory } from './tree-memory.js';
import { TreePath } from './tree-path.js';
import { TreeRemover } from './tree-remover.js';
import { TreeWriter } from './tree-writer.js';

const BY_TIME = 0;
const BY_FIELD = 1;
const TIME_PREFIX_BYTES = 1 + EXPIRY_BYTES;

export class ExpiryTree {
  private readonly path: TreePath;
  private readonly writer: TreeWriter;
  private readonly remover: TreeRemover;
  private readonly key = new ByteWriter();
  private readonly time = new Uint8Array(EXPIRY_BYTES);
  private readonly cell = new ElementView();

  constructor(memory: TreeMemory) {
    this.path = new TreePath(memory);
    this.writer = new TreeWriter(memory);
    this.remover = new TreeRemover(memory);
  }

  /** Returns the expiry of a field, or 0. `tree` is the root record's `scores`. */
  get(tree: number, field: Uint8Array, offset: number, length: number): number {
    if (tree === 0 || !this.toField(tree, field, offset, length)) return 0;
    this.path.fill(this.cell);
    return readFieldExpiry(this.cell.valueBuffer, this.cell.valueOffset);
  }

  /** Counts the fields that expire at or before a time. */
  countUpTo(tree: number, timeMs: number): number {
    if (tree === 0) return 0;
    this.toTime(tree, Math.floor(timeMs) + 1, this.time, 0, 0);
    return this.path.rank();
  }

  /** Shows the field with this rank in order of expiry as the view's key and score. The field must exist. */
  read(tree: number, rank: number, view: ElementView): void {
    const { path } = this;
    path.root = tree;
    assert(path.toRank(rank), 'an expiring field has this rank');
    path.fill(view);
    view.keyOffset += TIME_PREFIX_BYTES;
    view.keyLength -= TIME_PREFIX_BYTES;
    view.score = readFieldExpiry(view.keyBuffer, view.keyOffset - EXPIRY_BYTES);
  }

  /**
   * The first step of changing a field's expiry from `oldMs` to `newMs`, where 0 means none. It does everything that can
   * need memory. Returns false, with nothing changed, if there is too little. Otherwise call {@link finish}.
   */
  prepare(root: RootRecord, field: Uint8Array, offset: number, length: number, oldMs: number, newMs: number): boolean {
    if (newMs === 0) return true;
    this.toTime(root.scores, newMs, field, offset, length);
    if (!this.put(root, false, 0)) return false;
    if (oldMs !== 0 || this.putField(root, field, offset, length, newMs)) return true;
    this.removeTime(root, field, offset, length, newMs);
    return false;
  }

  /** Completes the change. With the two times exchanged, it undoes {@link prepare} instead. */
  finish(root: RootRecord, field: Uint8Array, offset: number, length: number, oldMs: number, newMs: number): void {
    if (oldMs === 0) return;
    this.removeTime(root, field, offset, length, oldMs);
    if (newMs !== 0) {
      assert(this.putField(root, field, offset, length, newMs), 'an expiry takes the place of an expiry');
      return;
    }
    assert(this.toField(root.scores, field, offset, length), 'an expiring field has both of its cells');
    this.remove(root);
  }

  private putField(root: RootRecord, field: Uint8Array, offset: number, length: number, timeMs: number): boolean {
    const exists = this.toField(root.scores, field, offset, length);
    writeFieldExpiry(this.time, 0, timeMs);
    return this.put(root, exists, EXPIRY_BYTES);
  }

  private removeTime(root: RootRecord, field: Uint8Array, offset: number, length: number, timeMs: number): void {
    assert(this.toTime(root.scores, timeMs, field, offset, length), 'an expiring field has both of its cells');
    this.remove(root);
  }

  /** Puts the key that was looked up last where the path is. */
  private put(root: RootRecord, replace: boolean, valueLength: number): boolean {
    const { path, key, cell, writer } = this;
    cell.keyBuffer = key.buffer;
    cell.keyOffset = 0;
    cell.keyLength = key.length;
    cell.valueBuffer = this.time;
    cell.valueOffset = 0;
    cell.valueLength = valueLength;
    if (!(replace ? writer.replace(path, cell) : writer.insert(path, SHAPE.PAIRS, cell))) return false;
    root.scores = path.root;
    return true;
  }

  private remove(root: RootRecord): void {
    this.remover.remove(this.path);
    root.scores = this.path.root;
  }

  private toField(tree: number, field: Uint8Array, offset: number, length: number): boolean {
    this.key.reset();
    this.key.u8(BY_FIELD);
    return this.toKey(tree, field, offset, length);
  }

  private toTime(tree: number, timeMs: number, field: Uint8Array, offset: number, length: number): boolean {
    const { key } = this;
    key.reset();
    key.reserve(TIME_PREFIX_BYTES);
    key.buffer[0] = BY_TIME;
    writeFieldExpiry(key.buffer, 1, timeMs);
    key.length = TIME_PREFIX_BYTES;
    return this.toKey(tree, field, offset, length);
  }

  /** Appends the field to the key's prefix, and moves the path there. */
  private toKey(tree: number, field: Uint8Array, offset: number, length: number): boolean {
    const { key, path } = this;
    key.bytes(field, offset, length);
    path.root = tree;
    return path.toKey(key.buffer, 0, key.length);
  }
}
