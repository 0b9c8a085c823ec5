/**
 * The trees of one large collection at a time, that of {@link CollectionTrees.root}:
 *
 *     hash         hash of the field (32 bits), field -> value; a second tree if fields expire (expiry-tree.ts)
 *     set          hash of the member, member
 *     sorted set   hash of the member, member -> score; a second tree: score, member
 *     list         value by position
 *     stream       key -> value
 *
 * Except in a stream, keys are ordered by a hash first so that a scan's cursor is a number that means the same after every change, on every
 * owner and after a failover (the seed belongs to the cluster), as for keys. That costs 4 bytes per element, and keeps
 * separators short, whatever the fields have in common.
 */
import { assert, NO_BYTES } from '#libs/foundation/kernel';
import { KeyHasher } from '../index/key-hash.js';
import { VALUE_TYPE } from '../records/record.js';
import { COLLECTION_BOUNDS } from './collection-bounds.js';
import { CHANGE, type Change } from './collection-slot.js';
import { RootRecord } from './collection-value.js';
import { ElementView } from './element-view.js';
import { ExpiryTree } from './expiry-tree.js';
import { SHAPE } from './node-layout.js';
import type { TreeMemory } from './tree-memory.js';
import { ABOVE_ALL_KEYS, TreePath } from './tree-path.js';
import { TreeRemover } from './tree-remover.js';
import { TreeWriter } from './tree-writer.js';

export class CollectionTrees {
  readonly root = new RootRecord();
  /** The position at which the last lookup ended, in the tree that it searched. */
  readonly path: TreePath;
  readonly expiries: ExpiryTree;

  private readonly hasher: KeyHasher;
  private readonly writer: TreeWriter;
  private readonly remover: TreeRemover;
  /** The tree of scores has its own position, so that a member is looked up once for both trees. */
  private readonly scorePath: TreePath;
  private readonly view = new ElementView();

  constructor(
    readonly memory: TreeMemory,
    hashSeed: number,
  ) {
    this.path = new TreePath(memory);
    this.scorePath = new TreePath(memory);
    this.expiries = new ExpiryTree(memory);
    this.writer = new TreeWriter(memory);
    this.remover = new TreeRemover(memory);
    this.hasher = new KeyHasher(hashSeed);
  }

  /** Adds an element or updates its value or score, and updates the root's count. A list appends it. */
  put(element: ElementView): Change {
    const { root } = this;
    if (root.count >= COLLECTION_BOUNDS.maxElements) return CHANGE.REFUSED;
    if (root.type === VALUE_TYPE.LIST) return this.insertAt(root.count, element);
    const change = root.type === VALUE_TYPE.ZSET ? this.putMember(element) : this.putField(element);
    if (change === CHANGE.ADDED) root.count++;
    return change;
  }

  /** Inserts a list's element at this position. */
  insertAt(index: number, element: ElementView): Change {
    const { root, path, writer } = this;
    if (root.count >= COLLECTION_BOUNDS.maxElements) return CHANGE.REFUSED;
    path.root = root.tree;
    path.toGap(index, root.count);
    if (!writer.insert(path, SHAPE.LIST, element)) return CHANGE.REFUSED;
    root.tree = path.root;
    root.count++;
    return CHANGE.ADDED;
  }

  /** Replaces a list's element at this position. */
  replaceAt(index: number, element: ElementView): Change {
    const { root, path, writer } = this;
    path.root = root.tree;
    if (!path.toRank(index, root.count)) return CHANGE.NONE;
    if (!writer.replace(path, element)) return CHANGE.REFUSED;
    root.tree = path.root;
    return CHANGE.REPLACED;
  }

  /** Moves to the element with this key in the tree of elements. */
  find(key: Uint8Array, offset: number, length: number): boolean {
    const { root, path } = this;
    path.root = root.tree;
    path.head = root.type === VALUE_TYPE.STREAM ? 0 : this.hasher.hash(0, key, offset, length) >>> 0;
    return path.toKey(key, offset, length);
  }

  /** Moves to the first element whose key's hash is at least `hash`. Returns false if there is none. */
  findHash(hash: number): boolean {
    const { path } = this;
    path.root = this.root.tree;
    path.head = hash;
    path.toKey(NO_BYTES, 0, 0);
    return path.settle();
  }

  /** Returns the hash of the key at the path's position, below 2^32. */
  hashAtPath(): number {
    return this.path.leaf.headOf(this.path.slot);
  }

  /** Moves to an element by rank: by score in a sorted set, by position in a list, and by hash otherwise. */
  findRank(rank: number): boolean {
    const { root, path } = this;
    path.root = root.type === VALUE_TYPE.ZSET ? root.scores : root.tree;
    return path.toRank(rank, root.count);
  }

  /** Returns the rank that a member with this score has in the tree of scores. */
  rankOfScore(score: number, member: Uint8Array, offset: number, length: number): number {
    const { root, scorePath } = this;
    assert(!Number.isNaN(score), 'a score must be a number');
    scorePath.root = root.scores;
    scorePath.head = score;
    scorePath.toKey(member, offset, length);
    return scorePath.rank(root.count);
  }

  /** Counts the members with a lower score, or also an equal one if `inclusive`. */
  countBelowScore(score: number, inclusive: boolean): number {
    return this.rankOfScore(score, NO_BYTES, 0, inclusive ? ABOVE_ALL_KEYS : 0);
  }

  /** Fills the view with the element at the path's position in the tree of elements. */
  fill(view: ElementView): void {
    this.fillRanked(this.path, view, this.root);
  }

  /** Fills the view with the element at a path's position in a tree of that root. */
  fillRanked(path: TreePath, view: ElementView, { type, scores } = this.root): void {
    path.fill(view);
    if (type !== VALUE_TYPE.HASH || scores === 0) return;
    view.score = this.expiries.get(scores, view.keyBuffer, view.keyOffset, view.keyLength);
  }

  /** Removes the element with this key. Returns false if there is none. */
  removeKey(key: Uint8Array, offset: number, length: number): boolean {
    const { root, path, remover } = this;
    if (!this.find(key, offset, length)) return false;
    if (root.type === VALUE_TYPE.ZSET) {
      this.removeScore(key, offset, length);
    } else if (root.scores !== 0) {
      this.expiries.finish(root, key, offset, length, this.expiryOf(key, offset, length), 0);
    }
    remover.remove(path);
    root.tree = path.root;
    root.count--;
    return true;
  }

  /** Removes a list's element at this position. */
  removeAt(index: number): boolean {
    const { root, path, remover } = this;
    path.root = root.tree;
    if (!path.toRank(index, root.count)) return false;
    remover.remove(path);
    root.tree = path.root;
    root.count--;
    return true;
  }

  /** Removes `count` members of a sorted set, starting at a rank. They must exist. */
  removeMembers(rank: number, count: number): void {
    const { root, path, scorePath, remover, view } = this;
    scorePath.root = root.scores;
    scorePath.toRank(rank, root.count);
    for (let left = count; left > 0; left--) {
      scorePath.fill(view);
      assert(this.find(view.keyBuffer, view.keyOffset, view.keyLength), 'a member is in both trees');
      remover.remove(path);
      root.tree = path.root;
      scorePath.forward();
    }
    remover.removeRange(scorePath, rank, count, root.count);
    root.scores = scorePath.root;
    root.count -= count;
  }

  /** Removes `count` elements of a collection that has a single tree, starting at a rank. They must exist. */
  removeRange(rank: number, count: number): void {
    const { root, path, remover } = this;
    path.root = root.tree;
    remover.removeRange(path, rank, count, root.count);
    root.tree = path.root;
    root.count -= count;
  }

  /** Releases the collection. Its memory is freed in steps. */
  drop(): void {
    this.memory.drop(this.root.tree);
    this.memory.drop(this.root.scores);
    this.root.clear(this.root.type);
  }

  /** Not for a sorted set. Returns 0 for anything but an expiring hash field. */
  private expiryOf(key: Uint8Array, offset: number, length: number): number {
    return this.expiries.get(this.root.scores, key, offset, length);
  }

  /** Puts an element that is not a sorted set's. A hash field gets the element's score as its expiry. */
  private putField(element: ElementView): Change {
    const { root, expiries } = this;
    const { keyBuffer, keyOffset, keyLength } = element;
    const oldMs = root.scores === 0 ? 0 : this.expiryOf(keyBuffer, keyOffset, keyLength);
    const newMs = root.type === VALUE_TYPE.HASH ? element.score : 0;
    if (oldMs === newMs) return this.putKey(element);
    if (!expiries.prepare(root, keyBuffer, keyOffset, keyLength, oldMs, newMs)) return CHANGE.REFUSED;
    const change = this.putKey(element);
    if (change === CHANGE.REFUSED) expiries.finish(root, keyBuffer, keyOffset, keyLength, newMs, oldMs);
    else expiries.finish(root, keyBuffer, keyOffset, keyLength, oldMs, newMs);
    return change;
  }

  private putKey(element: ElementView): Change {
    const { root, path, writer } = this;
    const { type } = root;
    const isFound = this.find(element.keyBuffer, element.keyOffset, element.keyLength);
    if (isFound && type === VALUE_TYPE.SET) return CHANGE.NONE;
    const shape = type === VALUE_TYPE.SET ? SHAPE.KEYS : type === VALUE_TYPE.HASH ? SHAPE.FIELDS : SHAPE.PAIRS;
    if (!(isFound ? writer.replace(path, element) : writer.insert(path, shape, element))) return CHANGE.REFUSED;
    root.tree = path.root;
    return isFound ? CHANGE.REPLACED : CHANGE.ADDED;
  }

  private putMember(element: ElementView): Change {
    const { keyBuffer, keyOffset, keyLength } = element;
    if (!this.find(keyBuffer, keyOffset, keyLength)) return this.addMember(element);
    const { path } = this;
    if (path.leaf.score === element.score) return CHANGE.NONE;
    if (!this.addScore(element)) return CHANGE.REFUSED;
    this.removeScore(keyBuffer, keyOffset, keyLength);
    assert(this.writer.replace(path, element), 'a score takes the place of a score');
    return CHANGE.REPLACED;
  }

  private addMember(element: ElementView): Change {
    const { root, path } = this;
    if (!this.writer.insert(path, SHAPE.MEMBERS, element)) return CHANGE.REFUSED;
    root.tree = path.root;
    if (this.addScore(element)) return CHANGE.ADDED;
    this.find(element.keyBuffer, element.keyOffset, element.keyLength);
    this.remover.remove(path);
    root.tree = path.root;
    return CHANGE.REFUSED;
  }

  private addScore(element: ElementView): boolean {
    const { root, scorePath } = this;
    assert(!Number.isNaN(element.score), 'a score must be a number');
    scorePath.root = root.scores;
    scorePath.head = element.score + 0;
    scorePath.toKey(element.keyBuffer, element.keyOffset, element.keyLength);
    if (!this.writer.insert(scorePath, SHAPE.SCORES, element)) return false;
    root.scores = scorePath.root;
    return true;
  }

  /** Removes the member that {@link find} has found from the tree of scores. */
  private removeScore(member: Uint8Array, offset: number, length: number): void {
    const { root, scorePath } = this;
    scorePath.root = root.scores;
    scorePath.head = this.path.leaf.score;
    assert(scorePath.toKey(member, offset, length), 'a member is in both trees');
    this.remover.remove(scorePath);
    root.scores = scorePath.root;
  }
}
