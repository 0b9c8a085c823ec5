/**
 * A cuckoo filter (Fan and others, "Cuckoo Filter: Practically Better Than Bloom", 2014) with fingerprints of one byte, as
 * in Redis. A full filter adds a layer, whose pages follow those of the last one.
 *
 * The bucket counts are powers of two that never decrease. Two items that collide in a layer therefore collide in all
 * earlier ones, so a deletion that searches the newest layer first never takes another item's only fingerprint.
 */
import type { Request } from '../../arguments/request.js';
import { ItemHash } from '../../bloom/item-hash.js';
import type { Keyspace } from '../../context/storage-context.js';
import { MAX_PAGES, numberInKey, Sketch } from '../base/sketch.js';

/** The fields of the header. BUCKETS is their number in the first layer. */
export const BUCKETS = 0;
export const BUCKET_SIZE = 1;
export const MAX_KICKS = 2;
export const EXPANSION = 3;
export const LAYERS = 4;
export const ITEMS = 5;
export const DELETED = 6;

export const LIMITS = { capacity: 2 ** 30, bucketSize: 255, kicks: 65_535, expansion: 32_768, layers: 32 } as const;
const MAX_LAYER_BUCKETS = 2 ** 31;
/** A page has as many buckets as fit in this, or one. */
const PAGE_BYTES = 64;
const FINGERPRINTS = 255;
const EMPTY = 0;
const NOT_FOUND = -1;
/** The searches of a layer that one compaction makes. */
const MAX_COMPACTION_SEARCHES = 1_000_000;

export interface CuckooSettings {
  readonly capacity: number;
  readonly bucketSize: number;
  readonly kicks: number;
  readonly expansion: number;
}

export class CuckooFilter extends Sketch {
  /** The size of all buckets. */
  bucketBytes = 0;
  private bucketSize = 0;
  private pageBuckets = 0;
  private layerCount = 0;
  private readonly layerBuckets = new Float64Array(LIMITS.layers);
  private readonly firstPages = new Float64Array(LIMITS.layers);
  private readonly hash = new ItemHash();
  /** The current item. Its first bucket in a layer is the low bits of `home`. */
  private fingerprint = 0;
  private home = 0;

  constructor() {
    super(DELETED + 1);
  }

  reserve({ capacity, bucketSize, kicks, expansion }: CuckooSettings): void {
    this.create([powerOfTwo(Math.floor(capacity / bucketSize)), bucketSize, kicks, powerOfTwo(expansion), 1]);
  }

  /** Makes an argument the item of the following calls. */
  select({ buffer, offsets, lengths }: Request, index: number): this {
    const { hash } = this;
    hash.absorb(buffer, offsets[index], lengths[index]);
    hash.beginLayer(0);
    this.fingerprint = 1 + hash.next(FINGERPRINTS);
    this.home = hash.next(MAX_LAYER_BUCKETS);
    return this;
  }

  has(): boolean {
    return this.find(this.fingerprint) !== NOT_FOUND;
  }

  count(): number {
    let count = 0;
    for (let layer = 0; layer < this.layerCount; layer++)
      count += this.countIn(this.bucketAt(layer, this.home)) + this.countIn(this.bucketAt(layer, this.otherBucket()));
    return count;
  }

  /** Returns false if the filter is full and cannot grow. */
  add(keyspace: Keyspace): boolean {
    const isAdded = this.put(this.find(EMPTY)) || this.kick(keyspace) || (this.grow() && this.put(this.find(EMPTY)));
    if (isAdded) this.set(ITEMS, this.get(ITEMS) + 1);
    return isAdded;
  }

  remove(): boolean {
    if (!this.put(this.find(this.fingerprint), EMPTY)) return false;
    this.set(ITEMS, Math.max(0, this.get(ITEMS) - 1));
    this.set(DELETED, this.get(DELETED) + 1);
    return true;
  }

  /** Moves fingerprints from the last layers to free slots of earlier ones, and drops the layers that become empty. */
  compact(): void {
    const work = { searches: 0, lastFilledLayer: 0 };
    // A layer that has received fingerprints is kept, because its stored pages do not show them yet.
    while (this.layerCount - 1 > work.lastFilledLayer && this.emptyLastLayer(work)) {
      this.set(LAYERS, this.layerCount - 1);
      this.layOut();
    }
    if (this.get(DELETED) > 0) this.set(DELETED, 0);
  }

  protected override layOut(): void {
    this.bucketSize = this.get(BUCKET_SIZE);
    this.pageBuckets = Math.max(1, Math.floor(PAGE_BYTES / this.bucketSize));
    this.pageBytes = this.pageBuckets * this.bucketSize;
    this.layerCount = this.get(LAYERS);
    this.pageCount = 0;
    this.bucketBytes = 0;
    for (let layer = 0, buckets = this.get(BUCKETS); layer < this.layerCount; layer++, buckets *= this.get(EXPANSION)) {
      this.layerBuckets[layer] = buckets;
      this.firstPages[layer] = this.pageCount;
      this.pageCount += Math.ceil(buckets / this.pageBuckets);
      this.bucketBytes += buckets * this.bucketSize;
    }
  }

  protected override hasValidHeader(): boolean {
    const [buckets, expansion] = [this.get(BUCKETS), this.get(EXPANSION)];
    return (
      this.isInteger(BUCKETS, 2, LIMITS.capacity) &&
      this.isInteger(BUCKET_SIZE, 1, LIMITS.bucketSize) &&
      this.isInteger(MAX_KICKS, 1, LIMITS.kicks) &&
      this.isInteger(EXPANSION, 0, LIMITS.expansion) &&
      this.isInteger(LAYERS, 1, expansion === 0 ? 1 : LIMITS.layers) &&
      this.isInteger(ITEMS, 0) &&
      this.isInteger(DELETED, 0) &&
      [buckets, expansion].every((value) => value === powerOfTwo(value)) &&
      buckets * expansion ** (this.get(LAYERS) - 1) <= MAX_LAYER_BUCKETS
    );
  }

  /** The distance is odd, so an item's two buckets always differ. */
  private otherBucket(): number {
    return this.home ^ ((Math.imul(this.fingerprint, 0x9e3779b1) << 1) | 1);
  }

  /** Returns the offset in `copies` of the bucket that the low bits of `position` choose. */
  private bucketAt(layer: number, position: number): number {
    const bucket = position & (this.layerBuckets[layer] - 1);
    const page = Math.floor(bucket / this.pageBuckets);
    return this.page(this.firstPages[layer] + page) + (bucket - page * this.pageBuckets) * this.bucketSize;
  }

  /** Returns the offset of a slot with this value in the item's buckets, searching the newest layer first. */
  private find(value: number): number {
    let at = NOT_FOUND;
    for (let layer = this.layerCount - 1; layer >= 0 && at === NOT_FOUND; layer--) at = this.findIn(layer, value);
    return at;
  }

  private findIn(layer: number, value: number): number {
    const at = this.slotOf(this.bucketAt(layer, this.home), value);
    return at === NOT_FOUND ? this.slotOf(this.bucketAt(layer, this.otherBucket()), value) : at;
  }

  private slotOf(bucketAt: number, value: number): number {
    const { buffer } = this.copies;
    for (let at = bucketAt; at < bucketAt + this.bucketSize; at++) if (buffer[at] === value) return at;
    return NOT_FOUND;
  }

  private countIn(bucketAt: number): number {
    const { buffer } = this.copies;
    let count = 0;
    for (let at = bucketAt; at < bucketAt + this.bucketSize; at++) if (buffer[at] === this.fingerprint) count++;
    return count;
  }

  private put(at: number, value = this.fingerprint): boolean {
    if (at === NOT_FOUND) return false;
    this.copies.buffer[at] = value;
    this.touch(at);
    return true;
  }

  /** Makes room in the last layer by moving fingerprints to their other buckets. If that fails, all move back. */
  private kick(keyspace: Keyspace): boolean {
    const { home } = this;
    const layer = this.layerCount - 1;
    const path: number[] = [];
    for (let left = this.get(MAX_KICKS); left > 0; left--) {
      const at = this.bucketAt(layer, this.home) + keyspace.randomBelow(this.bucketSize);
      path.push(at);
      this.swap(at);
      this.home = this.otherBucket();
      if (!this.put(this.slotOf(this.bucketAt(layer, this.home), EMPTY))) continue;
      for (const changed of path) this.touch(changed);
      return true;
    }
    while (path.length > 0) this.swap(path.pop()!);
    this.home = home;
    return false;
  }

  private swap(at: number): void {
    const { buffer } = this.copies;
    const evicted = buffer[at];
    buffer[at] = this.fingerprint;
    this.fingerprint = evicted;
  }

  private grow(): boolean {
    const buckets = this.layerBuckets[this.layerCount - 1] * this.get(EXPANSION);
    if (buckets === 0 || buckets > MAX_LAYER_BUCKETS || this.layerCount === LIMITS.layers) return false;
    if (this.pageCount + Math.ceil(buckets / this.pageBuckets) > MAX_PAGES) return false;
    this.set(LAYERS, this.layerCount + 1);
    this.layOut();
    return true;
  }

  private emptyLastLayer(work: CompactionWork): boolean {
    const firstPage = this.firstPages[this.layerCount - 1];
    let isEmpty = true;
    for (const { keyBuffer, keyOffset } of this.storedPages(firstPage)) {
      const number = numberInKey(keyBuffer, keyOffset);
      if (number >= this.pageCount) break;
      if (work.searches >= MAX_COMPACTION_SEARCHES) return false;
      const pageAt = this.page(number);
      for (let slot = 0; slot < this.pageBytes; slot++) {
        this.fingerprint = this.copies.buffer[pageAt + slot];
        this.home = (number - firstPage) * this.pageBuckets + Math.floor(slot / this.bucketSize);
        if (this.fingerprint === EMPTY) continue;
        if (this.moveToEarlierLayer(work)) this.put(pageAt + slot, EMPTY);
        else isEmpty = false;
      }
    }
    return isEmpty;
  }

  private moveToEarlierLayer(work: CompactionWork): boolean {
    for (let layer = 0; layer < this.layerCount - 1; layer++) {
      work.searches++;
      if (!this.put(this.findIn(layer, EMPTY))) continue;
      work.lastFilledLayer = Math.max(work.lastFilledLayer, layer);
      return true;
    }
    return false;
  }
}

interface CompactionWork {
  searches: number;
  lastFilledLayer: number;
}

/** Rounds up to a power of two, except 0. */
function powerOfTwo(value: number): number {
  return value <= 1 ? value : 2 ** (32 - Math.clz32(value - 1));
}
