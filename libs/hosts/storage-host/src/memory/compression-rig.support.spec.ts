/** A storage node with a codec and a log, for stores of values that compress. */
import { encodeClusterTable, type StoreOverrides, type TableStore } from '#libs/control/cluster';
import { EntryView } from '#libs/data/engine';
import { latin1Text } from '#libs/foundation/kernel';
import { MemoryDisk } from '#libs/testing/disk-memory';
import { MemoryOrderedStores } from '#libs/testing/ordered-memory';
import { DEFLATE_CODEC } from '#libs/testing/test-ports';
import { compressible } from '../../../../../test/support/values.js';
import type { StorageHost, StorageOptions, StoreShards } from '../index.js';
import { MIB, StorageBench, SUBJECTS, type TestGateway, type TestOperation } from '../storage-bench.support.spec.js';
import { OK, storeOf } from './memory-rig.support.spec.js';

export const LIMIT = MIB / 2;
const FRAME = 50;
const MAX_WAIT_MS = 2_000;
const PERSISTENCE = { sync: 'everysec', segmentBytes: MIB, checkpointBytes: 64 * MIB } as const;

export const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
export const limited = (overrides: Partial<StoreOverrides> = {}, id = 0): TableStore =>
  storeOf('general', { policy: 'noeviction', memoryLimitBytes: LIMIT, ...overrides }, id);

export class CompressionRig {
  readonly bench: StorageBench;
  host!: StorageHost;
  gateway!: TestGateway;
  /** The values that {@link fill} has stored, by key. */
  readonly values = new Map<string, string>();
  /** The number of values that the codec has been asked to compress. */
  compressions = 0;
  private readonly runLater = (turn: () => void): void => this.bench.time.endOfTurn(turn);
  private readonly disk = new MemoryDisk({ runLater: this.runLater });
  private starts = 0;
  private keys = 0;

  constructor(stores = [limited()], options: Partial<StorageOptions> = {}, partitionCount = 2) {
    this.bench = new StorageBench(partitionCount);
    this.bench.stores = stores;
    this.bench.codec = {
      ...DEFLATE_CODEC,
      compress: (value, dictionary) => {
        this.compressions++;
        return DEFLATE_CODEC.compress(value, dictionary);
      },
    };
    this.restart(options);
  }

  restart(options: Partial<StorageOptions> = {}): void {
    const { bench, runLater } = this;
    bench.kill('s1');
    const ordered = new MemoryOrderedStores({ runLater });
    this.host = bench.node('s1', { persistence: PERSISTENCE, ...options }, this.disk, ordered);
    for (const partition of bench.partitions) partition.epoch++;
    this.define(...bench.stores);
    this.gateway = bench.gateway('s1', ++this.starts, `g${this.starts}`);
    expect(bench.startErrors).toEqual([]);
  }

  define(...stores: TableStore[]): void {
    const { bench } = this;
    bench.stores = stores;
    bench.coordinator.publish(SUBJECTS.table, encodeClusterTable(bench.makeTable()));
    bench.network.settle();
  }

  store(id = 0): StoreShards {
    return this.host.stores.get(id) as StoreShards;
  }

  wait(ms: number): void {
    this.bench.time.advance(ms);
    this.bench.network.settle();
  }

  /** Sends the operations in frames, and advances time only for those that wait. */
  send(operations: readonly TestOperation[]): string[] {
    const { replies } = this.gateway;
    replies.length = 0;
    for (let i = 0; i < operations.length; i += FRAME) {
      this.gateway.call(...operations.slice(i, i + FRAME));
      for (let ms = 0; ms < MAX_WAIT_MS && replies.length < Math.min(i + FRAME, operations.length); ms++) this.wait(1);
    }
    expect(replies).toHaveLength(operations.length);
    return replies.toSorted((a, b) => a.id - b.id).map(({ text }) => text);
  }

  run(commands: readonly (readonly string[])[], store = 0): string[] {
    return this.send(commands.map((command) => ({ command, store })));
  }

  /** Runs a command in all partitions. */
  runEverywhere(...command: string[]): string {
    const routes = this.bench.partitions.map(({ epoch }, partition) => ({ partition, epoch, generation: 0 }));
    return this.send([{ command, partition: 0, routes: routes.slice(1) }])[0];
  }

  /** Writes `count` new values, or stops after a frame of which none is accepted. Returns how many were refused. */
  fill(count = Infinity, valueOf: (seed: number) => string = compressible, store = 0): number {
    let refused = 0;
    for (let left = count, isFull = false; left > 0 && !isFull; left -= FRAME) {
      const sets = Array.from({ length: FRAME }, () => ['set', `key:${++this.keys}`, valueOf(this.keys)]);
      const replies = this.run(sets, store);
      for (const [i, [, key, value]] of sets.entries()) {
        if (replies[i] === OK) this.values.set(key, value);
        else if (replies[i].startsWith('-OOM')) refused++;
        else throw new Error(replies[i]);
      }
      isFull = !replies.includes(OK);
    }
    return refused;
  }

  /** Returns the keys that lack the value which {@link fill} gave them. */
  damagedKeys(): string[] {
    const keys = [...this.values.keys()];
    const gets = keys.map((key) => ['get', key]);
    const replies = this.bench.stores.map(({ id }) => this.run(gets, id));
    return keys.filter((key, i) => !replies.some((each) => each[i] === bulk(this.values.get(key) as string)));
  }

  /** Returns the contents of the dictionaries that entries are stored with. */
  dictionaries(): Set<string> {
    const { engine } = this.store();
    const view = new EntryView();
    const found = new Set<Uint8Array | undefined>();
    for (let partition = 0; partition < engine.partitionCount; partition++)
      engine.forEach(partition, (ref) => void found.add(engine.readStored(ref, view)?.bytes));
    return new Set([...found].flatMap((bytes) => (bytes?.length ? [latin1Text(bytes, 0, bytes.length)] : [])));
  }
}
