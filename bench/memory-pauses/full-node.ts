/**
 * A full store that is managed as in a storage node. At the highest pressure level, a set evicts the memory that it
 * needs. After each frame, background eviction removes the excess over the eviction threshold. Every frame holds one
 * set, so the set waits for exactly its share of the evictions.
 */
import { CommandTable } from '#libs/commands';
import { storeFromPreset } from '#libs/control/cluster';
import { encodeEntryBody, VALUE_TYPE } from '#libs/data/engine';
import { EVENT_KINDS, EventBatch } from '#libs/data/events';
import { partitionShift, slotOfKey } from '#libs/foundation/kernel';
import { NodeStores, STORAGE_DEFAULTS, StorageStatistics, StoreShards } from '#libs/hosts/storage-host';
import { Xorshift } from '../lib/xorshift.js';
import { DIGITS_AT, KEY_BYTES, keyOf, writeDigits } from '../memory/load-template.js';
import { LARGEST_VALUE_BYTES, MEAN_VALUE_BYTES, PARTITIONS, randomValueBytes } from '../memory/mixed-store.js';

const HASH_SEED = 20_260_101;
const RANDOM_SEED = 20_260_103;
/** The number of keys to draw from, per key that fits into the store. */
const KEYS_PER_SLOT = 4;
/** The number of sets per simulated millisecond, which is the shortest TTL. */
const SETS_PER_MS = 100;
/** The length of a storage node's background time slice. */
const SLICE_MS = 2;

/** Cluster options that memory management does not use. */
const NO_CLUSTER = {
  cluster: 'none',
  nodeId: 'none',
  softwareVersion: '',
  advertise: { host: '', adminPort: 0 },
  zone: '',
  weight: 1,
};

export class FullNode {
  private readonly events = new EventBatch();
  private readonly stores: NodeStores;
  private readonly store: StoreShards;
  private readonly rng = new Xorshift(RANDOM_SEED);
  private readonly keys: number;
  private readonly key = Buffer.from(keyOf(0), 'latin1');
  private value = Buffer.alloc(LARGEST_VALUE_BYTES, 'v');
  private partition = 0;
  private bodyAt = 0;
  private bodyLength = 0;
  /** Whether a large value is waiting for memory, or has got it and must be stored and removed before the next one. */
  private isWaiting = false;
  private isDisplaced = false;
  private sets = 0;

  /** The store is empty until {@link fill} is called. */
  constructor(
    private readonly limitBytes: number,
    private readonly beganAtMs: number,
    private readonly drawValueBytes: (rng: Xorshift) => number = randomValueBytes,
    private readonly meanValueBytes = MEAN_VALUE_BYTES,
    private readonly expires = false,
  ) {
    const options = { ...STORAGE_DEFAULTS, ...NO_CLUSTER, nodeMemoryBytes: limitBytes };
    this.stores = new NodeStores(
      this.events,
      new StorageStatistics(0),
      options,
      {
        clock: { monotonicMs: () => performance.now() },
        logger: { isEnabled: () => false, log: () => undefined },
      },
      new CommandTable([]),
    );
    this.store = new StoreShards(
      { id: 0, ...storeFromPreset('general', { name: 'full' }) },
      PARTITIONS,
      HASH_SEED,
      limitBytes,
    );
    this.keys = Math.ceil((KEYS_PER_SLOT * limitBytes) / (meanValueBytes + KEY_BYTES));
    for (let partition = 0; partition < PARTITIONS; partition++) this.store.setRole(partition, true, true);
    this.stores.memory.awaited.onCapacity = () => (this.isWaiting = false);
    this.stores.memory.add(this.store);
    this.stores.memory.balance();
  }

  /** The share of the limit that live entries and their index use. */
  get liveShare(): number {
    const { usedBytes, reclaimableBytes } = this.store.engine;
    return (usedBytes - reclaimableBytes) / this.limitBytes;
  }

  private get nowMs(): number {
    return this.beganAtMs + Math.floor(this.sets / SETS_PER_MS);
  }

  /**
   * Draws an expiry within the time needed to write the store's capacity, so that half of the stored entries have
   * expired.
   */
  private drawExpiry(): number {
    if (!this.expires) return 0;
    const capacity = this.limitBytes / (this.meanValueBytes + KEY_BYTES);
    return this.nowMs + 1 + this.rng.below(Math.ceil(capacity / SETS_PER_MS));
  }

  /** Sets until twice the limit has been written. */
  fill(): void {
    for (let written = 0; written < 2 * this.limitBytes; written += this.bodyLength) {
      this.draw();
      this.set();
    }
  }

  /** Stores the large value whose memory was freed, then replaces it with as many short entries as fit. */
  refill(valueBytes: number): void {
    if (!this.isDisplaced) return;
    this.isDisplaced = false;
    this.draw(valueBytes);
    this.set();
    const { engine, marks } = this.store;
    const ref = engine.find(this.partition, 0, this.key, 0, KEY_BYTES);
    if (ref !== 0) engine.applyRemove(this.partition, ref);
    while (engine.usedBytes < marks.evictBytes) {
      this.draw();
      this.set();
    }
  }

  /**
   * Makes one storage node call that frees memory for a large value: either the evictions of one turn, or one time
   * slice.
   */
  displace(valueBytes: number): void {
    const { stores, store, nowMs } = this;
    const { memory } = stores;
    if (this.isWaiting) {
      const endMs = performance.now() + SLICE_MS;
      memory.awaited.retry(memory.shrinkSlice(nowMs, () => performance.now() >= endMs));
    } else if (memory.awaited.make(store, valueBytes + KEY_BYTES, nowMs) === 'later') {
      this.isWaiting = true;
      memory.awaited.add('large', store, valueBytes + KEY_BYTES);
    } else {
      this.isDisplaced = true;
    }
    memory.awaited.endTurn();
    this.events.reset();
  }

  /** Encodes the event of a random entry, as a storage node does before the entry is stored. */
  draw(valueBytes = this.drawValueBytes(this.rng)): void {
    const { events, key, rng } = this;
    if (valueBytes > this.value.length) this.value = Buffer.alloc(valueBytes, 'v');
    const { value } = this;
    const number = rng.below(this.keys);
    writeDigits(key, DIGITS_AT, number);
    this.partition = slotOfKey(key, 0, KEY_BYTES) >>> partitionShift(PARTITIONS);
    const sequence = this.store.nextSequence(this.partition);
    const expiresAtMs = this.drawExpiry();
    this.bodyAt = events.begin(EVENT_KINDS.entrySet, 0, 0, this.partition, sequence);
    this.bodyLength = encodeEntryBody(
      events.writer,
      0,
      VALUE_TYPE.STRING,
      expiresAtMs,
      key,
      0,
      KEY_BYTES,
      value,
      0,
      valueBytes,
    );
  }

  /** Stores the drawn entry, and does the work that follows a frame. */
  set(): void {
    const { events, store, stores, partition, bodyAt, bodyLength, nowMs } = this;
    const { buffer } = events.writer;
    this.sets++;
    const isUnderPressure = store.engine.usedBytes >= store.marks.backPressureBytes;
    if (!isUnderPressure && store.entries.set(partition, 0, buffer, bodyAt, bodyLength, nowMs)) {
      events.end();
    } else {
      events.cancel();
      if (stores.pressured.set(store, partition, buffer, bodyAt, bodyLength, nowMs) !== 'made') {
        throw new Error('nothing may be evicted');
      }
    }
    stores.memory.relieve(store, nowMs);
    events.reset();
  }
}
