/** The collection types that the contract covers, and a small cluster with one collection in it. */
import type { TableStore } from '#libs/control/cluster';
import { VALUE_TYPE } from '#libs/data/engine';
import { latin1Bytes } from '#libs/foundation/kernel';
import { MemoryDisk } from '#libs/testing/disk-memory';
import { DEFAULT_STORE, MIB, type PartitionPlan, StorageBench } from '../storage-bench.support.spec.js';
import { contents, PARTITION, storeOf } from './collections.support.spec.js';

/** Commands are written without their key. */
export interface ContractType {
  readonly name: string;
  /** The reply of TYPE, for a module type. */
  readonly moduleType?: string;
  /** For a type that is never packed. */
  readonly isAlwaysLarge?: true;
  /** Creates an empty value, for a type whose size does not follow from its elements. */
  create?(elements: number): string[];
  /** The least memory of a value, if it is not that of its elements' text. */
  leastBytes?(elements: number): number;
  /** How many times an element holds the usual text. */
  readonly textCopies?: number;
  /** Adds the elements with these numbers, which only grow. */
  add(ids: readonly number[]): string[][];
  /** Removes one element, where `id` is the oldest that remains. */
  remove(id: number): string[];
  /** The notifications of {@link add} and {@link remove}. */
  readonly notifications: readonly string[];
}

export const textOf = (id: number): string => `${id}`.padEnd(240, '.');

export const CONTRACT_TYPES: readonly ContractType[] = [
  {
    name: 'hash',
    add: (ids) => [['hset', ...ids.flatMap((id) => [`f${id}`, textOf(id)])]],
    remove: (id) => ['hdel', `f${id}`],
    notifications: ['hset', 'hdel'],
  },
  {
    name: 'hash with field expiry',
    add: (ids) => [['hsetex', 'ex', '9999', 'fields', `${ids.length}`, ...ids.flatMap((id) => [`f${id}`, textOf(id)])]],
    remove: (id) => ['hdel', `f${id}`],
    notifications: ['hset', 'hexpire', 'hdel'],
  },
  {
    name: 'list',
    add: (ids) => [['rpush', ...ids.map(textOf)]],
    remove: () => ['lpop'],
    notifications: ['rpush', 'lpop'],
  },
  {
    name: 'set',
    add: (ids) => [['sadd', ...ids.map(textOf)]],
    remove: () => ['spop'],
    notifications: ['sadd', 'spop'],
  },
  {
    name: 'sorted set',
    add: (ids) => [['zadd', ...ids.flatMap((id) => [`${id}`, textOf(id)])]],
    remove: () => ['zremrangebyrank', '0', '0'],
    notifications: ['zadd', 'zremrangebyrank'],
  },
  {
    name: 'stream',
    add: (ids) => ids.map((id) => ['xadd', `${id}-1`, 'f', textOf(id)]),
    remove: (id) => ['xtrim', 'minid', `${id + 1}`],
    notifications: ['xadd', 'xtrim'],
  },
  {
    name: 'Bloom filter',
    moduleType: 'MBbloom--',
    create: (elements) => ['bf.reserve', '0.000001', elements < 10 ? '100' : `${80 * elements}`],
    leastBytes: (elements) => (elements < 10 ? 300 : 150 * elements),
    add: (ids) => [['bf.madd', ...ids.map(textOf)]],
    remove: (id) => ['bf.add', `nothing can be removed ${id}`],
    notifications: ['bloom.add', 'bloom.add'],
  },
  {
    name: 'JSON document',
    moduleType: 'ReJSON-RL',
    create: () => ['json.set', '$', '[]'],
    // A change logs several pages, which lengthens the chunks of a copy. Longer elements keep the chunks many.
    textCopies: 3,
    add: (ids) => [['json.arrappend', '$', ...ids.map((id) => JSON.stringify(textOf(id).repeat(3)))]],
    remove: () => ['json.del', '$[0]'],
    notifications: ['json.arrappend', 'json.del'],
  },
  {
    // It stands for all sketches, and its decay is random.
    name: 'Top-K list',
    moduleType: 'TopK-TYPE',
    isAlwaysLarge: true,
    create: (elements) => ['topk.reserve', `${elements}`, '400', '4', '0.9'],
    textCopies: 3,
    add: (ids) => [['topk.incrby', ...ids.flatMap((id) => [textOf(id), `${id}`])]],
    remove: (id) => ['topk.add', textOf(id)],
    notifications: ['topk.incrby', 'topk.add'],
  },
];

export const NODES = ['s1', 's2', 's3'];
const OPTIONS = {
  persistence: { sync: 'always', segmentBytes: MIB, checkpointBytes: 64 * MIB },
  moveChunkBytes: 8 * 1024,
} as const;
export const CHUNK_BYTES = OPTIONS.moveChunkBytes;
/** A copy that has not finished after this many writes counts as stalled. */
const MAX_WRITES = 400;

export class ContractRig {
  readonly bench = new StorageBench(2);
  readonly key = this.bench.keyIn(PARTITION);
  primary = 's1';
  /** Writes that were made while a node had a frozen collection. */
  overlappingWrites = 0;
  private readonly disks = new Map<string, MemoryDisk>();
  private gateway = this.bench.gateway();
  private epoch = 0;
  private added = 0;
  private removed = 0;
  private writes = 0;

  /** `nodes` are started, and the first `store.replicas` of them own the partitions. */
  constructor(
    private readonly type: ContractType,
    private readonly elements: number,
    nodes: readonly string[],
    store: Partial<TableStore> = {},
  ) {
    this.bench.stores = [{ ...DEFAULT_STORE, ...store }];
    for (const node of nodes) this.start(node);
    const owners = nodes.slice(0, store.replicas ?? 0);
    this.lead('s1', { owners });
    this.fill();
  }

  /** Adds the rig's number of elements to a key. */
  fill(key = this.key): void {
    const ids = Array.from({ length: this.elements }, () => ++this.added);
    const creation = this.type.create === undefined ? [] : [this.type.create(this.elements)];
    this.run(...[...creation, ...this.type.add(ids)].map(([name, ...rest]) => [name, key, ...rest]));
  }

  /** Runs commands on the primary, and expects no error. */
  run(...commands: readonly string[][]): string[] {
    const replies = this.gateway.call(...commands);
    expect(replies.filter((reply) => /^[+:$*]/.test(reply))).toHaveLength(commands.length);
    return replies;
  }

  /** Returns commands that add one element and remove another. */
  nextChange(): string[][] {
    const commands = [...this.type.add([++this.added]), this.type.remove(++this.removed)];
    return commands.map(([name, ...rest]) => [name, this.key, ...rest]);
  }

  /** Changes the collection between any two steps of a checkpoint and any two chunks of a transfer, until `isDone`. */
  writeUntil(isDone: () => boolean): void {
    const { network, time } = this.bench;
    const isFrozen = (): boolean => [...this.disks.keys()].some((node) => this.collections(node).frozenCount > 0);
    const write = (): void => {
      if (isDone() || ++this.writes > MAX_WRITES) return;
      if (isFrozen()) this.overlappingWrites++;
      this.gateway.post(...this.nextChange(), ['pexpireat', this.key, `${4_000_000_000_000 + this.writes}`]);
    };
    const repeat = (): void => {
      write();
      if (!isDone() && this.writes <= MAX_WRITES) time.after(isFrozen() ? 0 : 50, repeat);
    };
    network.rule = ({ payload }) => {
      if (payload.length >= CHUNK_BYTES) write();
      return 'deliver';
    };
    // A checkpoint's first step must not be the last one before the next write.
    time.afterEach = () => {
      network.settle();
      if (isFrozen()) write();
      network.settle();
    };
    repeat();
    this.waitUntil(isDone);
    network.rule = () => 'deliver';
    time.afterEach = () => network.settle();
    expect(this.writes).toBeLessThan(MAX_WRITES);
  }

  waitUntil(isDone: () => boolean): void {
    for (let steps = 0; steps < 400 && !isDone(); steps++) this.bench.time.advance(25);
    expect(isDone()).toBe(true);
  }

  /** Starts a process of a node on its disk. */
  start(node: string): void {
    const { bench, disks } = this;
    const disk = disks.get(node) ?? new MemoryDisk({ runLater: (turn) => bench.time.endOfTurn(turn) });
    disks.set(node, disk);
    bench.node(node, OPTIONS, disk);
    expect(bench.startErrors).toEqual([]);
  }

  /** Kills a node and starts it again. It has only what its disk holds until the next table. */
  restart(node: string): void {
    this.bench.kill(node);
    this.start(node);
  }

  /** Makes a node the primary in a new epoch. */
  lead(owner: string, plan: PartitionPlan = {}): void {
    const { bench } = this;
    this.epoch++;
    for (const partition of [0, PARTITION]) bench.plan(partition, { ...plan, owner, epoch: this.epoch });
    bench.publishTable();
    this.waitUntil(() => this.host(owner).ownership.isServing(PARTITION));
    this.primary = owner;
    this.gateway = bench.gateway(owner, 1, `g${this.epoch + 1}`);
  }

  host(node: string) {
    const host = this.bench.hosts.get(node);
    if (host === undefined) throw new Error(`no node ${node}`);
    return host;
  }

  store(node: string) {
    return storeOf(this.host(node));
  }

  collections(node: string) {
    return this.store(node).engine.collections;
  }

  entry(node: string, key = this.key) {
    const entry = this.store(node).entries.collectionEntry();
    entry.bind(PARTITION, 0, latin1Bytes(key), 0, key.length);
    return entry;
  }

  /** Returns the engine's count of hashes with expiring fields, and the number that a scan finds. */
  expiringHashes(node: string): [counted: number, found: number] {
    const { engine } = this.store(node);
    const entry = engine.collectionEntry();
    let found = 0;
    engine.forEach(PARTITION, (ref) => {
      engine.read(ref, entry);
      const { type, buffer, valueOffset, valueLength } = entry;
      if (type === VALUE_TYPE.HASH && engine.collections.hashes.nextExpiryMs(buffer, valueOffset, valueLength) !== 0)
        found++;
    });
    return [engine.expiringHashes.count(PARTITION), found];
  }

  /** Returns the key's type, expiry, stamp and elements in a node's memory. */
  state(node: string, key = this.key): string {
    const { isPresent, buffer, valueOffset } = this.entry(node, key);
    if (!isPresent) return 'absent';
    const stamp = this.collections(node).stampOf(buffer, valueOffset);
    return JSON.stringify({ stamp, ...(contents(this.store(node), key) as object), version: 0 }).replaceAll(
      /\.+/g,
      '.',
    );
  }
}
