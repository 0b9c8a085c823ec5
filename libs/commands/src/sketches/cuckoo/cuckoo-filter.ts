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
import { integerIn, MAX_PAGES, numberInKey, Sketch } from '../base/sketch.js';

export const LIMITS = { capacity: 2 ** 30, bucketSize: 255, kicks: 65_535, expansion: 32_768, layers: 32 } as const;
const FIELDS = {
  /** Their number in the first layer. */
  buckets: integerIn(2, LIMITS.capacity),
  bucketSize: integerIn(1, LIMITS.bucketSize),
  kicks: integerIn(1, LIMITS.kicks),
  expansion: integerIn(0, LIMITS.expansion),
  layers: integerIn(1, LIMITS.layers),
  items: integerIn(0),
  deleted: integerIn(0),
};
const MAX_LAYER_BUCKETS = 2 ** 31;
/** A page has as many buckets as fit in this, or one. */
const PAGE_BYTES = 64;
const FINGERPRINTS = 255;
const EMPTY = 0;
const NOT_FOUND = -1;
/** The searches of a layer that one compaction makes. */
const MAX_COMPACTION_SEARCHES = 1_000_000;

export const DEFAULTS = { capacity: 1024, bucketSize: 2, kicks: 20, expansion: 1 };

class CuckooFilter extends Sketch<keyof typeof FIELDS> {
  /** The size of all buckets. */
  bucketBytes = 0;
  private bucketSize = 0;
  private pageBuckets = 0;
  private readonly layerBuckets = new Float64Array(LIMITS.layers);
  private readonly firstPages = new Float64Array(LIMITS.layers);
  private readonly hash = new ItemHash();
  /** The current item. Its first bucket in a layer is the low bits of `home`. */
  private fingerprint = 0;
  private home = 0;
  /** The progress of a compaction. */
  private searches = 0;
  private lastFilledLayer = 0;

  reserve({ capacity, bucketSize, kicks, expansion }: typeof DEFAULTS): void {
    const buckets = powerOfTwo(Math.floor(capacity / bucketSize));
    this.create({ buckets, bucketSize, kicks, expansion: powerOfTwo(expansion), layers: 1 });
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
    for (let layer = 0; layer < this.head.layers; layer++)
      count += this.countIn(this.bucketAt(layer, this.home)) + this.countIn(this.bucketAt(layer, this.otherBucket()));
    return count;
  }

  /** Returns false if the filter is full and cannot grow. */
  add(keyspace: Keyspace): boolean {
    const isAdded = this.put(this.find(EMPTY)) || this.kick(keyspace) || (this.grow() && this.put(this.find(EMPTY)));
    if (isAdded) this.head.items++;
    return isAdded;
  }

  remove(): boolean {
    if (!this.put(this.find(this.fingerprint), EMPTY)) return false;
    this.head.items = Math.max(0, this.head.items - 1);
    this.head.deleted++;
    return true;
  }

  /** Moves fingerprints from the last layers to free slots of earlier ones, and drops the layers that become empty. */
  compact(): void {
    this.searches = this.lastFilledLayer = 0;
    // A layer that has received fingerprints is kept, because its stored pages do not show them yet.
    for (; this.head.layers - 1 > this.lastFilledLayer && this.emptyLastLayer(); this.layOut()) this.head.layers--;
    if (this.head.deleted > 0) this.head.deleted = 0;
  }

  protected override layOut(): void {
    this.bucketSize = this.head.bucketSize;
    this.pageBuckets = Math.max(1, Math.floor(PAGE_BYTES / this.bucketSize));
    this.pageBytes = this.pageBuckets * this.bucketSize;
    this.pageCount = this.bucketBytes = 0;
    for (
      let layer = 0, buckets = this.head.buckets;
      layer < this.head.layers;
      layer++, buckets *= this.head.expansion
    ) {
      this.layerBuckets[layer] = buckets;
      this.firstPages[layer] = this.pageCount;
      this.pageCount += Math.ceil(buckets / this.pageBuckets);
      this.bucketBytes += buckets * this.bucketSize;
    }
  }

  protected override hasConsistentHeader(): boolean {
    const { buckets, expansion, layers } = this.head;
    const arePowers = buckets === powerOfTwo(buckets) && expansion === powerOfTwo(expansion);
    return arePowers && integerIn(1, MAX_LAYER_BUCKETS)(buckets * expansion ** (layers - 1));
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
    for (let layer = this.head.layers - 1; layer >= 0 && at === NOT_FOUND; layer--) at = this.findIn(layer, value);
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
    const layer = this.head.layers - 1;
    const path: number[] = [];
    for (let left = this.head.kicks; left > 0; left--) {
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
    const buckets = this.layerBuckets[this.head.layers - 1] * this.head.expansion;
    if (buckets === 0 || buckets > MAX_LAYER_BUCKETS || this.head.layers === LIMITS.layers) return false;
    if (this.pageCount + Math.ceil(buckets / this.pageBuckets) > MAX_PAGES) return false;
    this.head.layers++;
    this.layOut();
    return true;
  }

  private emptyLastLayer(): boolean {
    const firstPage = this.firstPages[this.head.layers - 1];
    let isEmpty = true;
    for (const { keyBuffer, keyOffset } of this.storedPages(firstPage)) {
      const number = numberInKey(keyBuffer, keyOffset);
      if (number >= this.pageCount) break;
      if (this.searches >= MAX_COMPACTION_SEARCHES) return false;
      const pageAt = this.page(number);
      for (let slot = 0; slot < this.pageBytes; slot++) {
        this.fingerprint = this.copies.buffer[pageAt + slot];
        this.home = (number - firstPage) * this.pageBuckets + Math.floor(slot / this.bucketSize);
        if (this.fingerprint === EMPTY) continue;
        if (this.moveToEarlierLayer()) this.put(pageAt + slot, EMPTY);
        else isEmpty = false;
      }
    }
    return isEmpty;
  }

  private moveToEarlierLayer(): boolean {
    for (let layer = 0; layer < this.head.layers - 1; layer++) {
      this.searches++;
      if (!this.put(this.findIn(layer, EMPTY))) continue;
      this.lastFilledLayer = Math.max(this.lastFilledLayer, layer);
      return true;
    }
    return false;
  }
}

export const filter = new CuckooFilter(FIELDS);

/** Rounds up to a power of two, except 0. */
function powerOfTwo(value: number): number {
  return value <= 1 ? value : 2 ** (32 - Math.clz32(value - 1));
}
