/** A storage node with a memory store and a tiered store. Its disks complete operations in the bench's turns. */
import type { StorageCommand } from '#libs/commands';
import { storeFromPreset, type StoreOverrides, type TableStore } from '#libs/control/cluster';
import { MemoryDisk } from '#libs/testing/disk-memory';
import { MemoryOrderedStores, type OrderedFault, type StoredKeys } from '#libs/testing/ordered-memory';
import { MIB, StorageBench } from '../storage-bench.support.spec.js';
import type { StorageOptions } from '../index.js';

export const NIL = '$-1\r\n';
export const OK = '+OK\r\n';
export const text = (value: string): string => `$${value.length}\r\n${value}\r\n`;

/** The store ids. The same command can be run on both stores and compared. */
export const MEMORY = 0;
export const TIERED = 1;

export function tieredStore(overrides: Partial<StoreOverrides> = {}): TableStore {
  const fields = { name: 'tiered', memoryLimitBytes: MIB, engine: 'tiered', ...overrides } as const;
  return { id: TIERED, ...storeFromPreset('general', fields) };
}

export class TierRig {
  readonly bench: StorageBench;
  fault: OrderedFault = () => undefined;
  /** How often a value was read from disk. */
  reads = 0;
  /** Whether the disk's cache has all values. */
  isCached = false;
  private readonly disk: MemoryDisk;
  private gateways = 0;
  /** The ordered stores of s1, and the number of times that it was killed. */
  private readonly contents = new Map<string, StoredKeys>();
  private kills = 0;

  constructor(
    /** With the id of the store `default`, it replaces the memory store. */
    private readonly store = tieredStore(),
    private readonly options: Partial<StorageOptions> = {
      persistence: { sync: 'everysec', segmentBytes: MIB, checkpointBytes: 64 * MIB },
    },
    partitionCount = 4,
    extraCommands: readonly StorageCommand[] = [],
  ) {
    this.bench = new StorageBench(partitionCount, MIB, extraCommands);
    const general = storeFromPreset('general', { name: 'default', memoryLimitBytes: 256 * MIB });
    this.bench.stores = store.id === MEMORY ? [store] : [{ id: MEMORY, ...general }, store];
    this.disk = new MemoryDisk({ runLater: (turn) => this.bench.time.endOfTurn(turn) });
    this.start('s1');
    this.bench.publishTable();
  }

  start(nodeId: string): void {
    const { kills } = this;
    const ordered = new MemoryOrderedStores({
      ...(nodeId === 's1' && { contents: this.contents }),
      runLater: (turn) => this.bench.time.endOfTurn(() => kills === this.kills && turn()),
      isCached: () => this.isCached,
      fault: (operation, name) => {
        if (operation === 'get') this.reads++;
        return this.fault(operation, name);
      },
    });
    this.bench.node(nodeId, { nodeMemoryBytes: 512 * MIB, ...this.options }, this.disk, ordered);
  }

  /** Kills the process and starts another. The tier loses its unsynced values, as in a power loss. */
  kill(): void {
    this.bench.kill('s1');
    this.kills++;
    this.values.losePower(true);
    this.start('s1');
    this.bench.partitions.forEach((each) => each.epoch++);
    this.bench.publishTable();
  }

  /** Returns the replies in command order, whenever they arrive. */
  run(commands: readonly (readonly string[])[], store = this.store.id, database = 0, nodeId = 's1'): string[] {
    const gateway = this.bench.gateway(nodeId, 100, `g${++this.gateways}`);
    const ids = gateway.post(...commands.map((command) => ({ command, store, database })));
    this.bench.network.settle();
    const replies = new Map(gateway.replies.map(({ id, text: reply }) => [id, reply]));
    return ids.map((id) => replies.get(id) ?? 'no reply');
  }

  one(...command: string[]): string {
    return this.run([command])[0];
  }

  /** Returns the sorted keys of all SCAN pages. */
  scan(store = TIERED, database = 0): string[] {
    const found = new Set<string>();
    for (let cursor = '0'; ;) {
      const partition = Math.floor(Number(cursor) / 2 ** 39);
      const gateway = this.bench.gateway('s1', 100, `g${++this.gateways}`);
      const [reply] = gateway.call({ command: ['scan', cursor, 'count', '50'], store, database, partition });
      const [next, ...keys] = [...reply.matchAll(/\$\d+\r\n([^\r]*)\r\n/g)].map(([, value]) => value);
      for (const key of keys) found.add(key);
      cursor = next;
      if (cursor === '0') return [...found].toSorted();
    }
  }

  count(store = TIERED, database = 0): number {
    const all = this.bench.partitions.map(({ epoch }, partition) => ({ partition, epoch, generation: 0 }));
    const routes = all.slice(1);
    const gateway = this.bench.gateway('s1', 100, `g${++this.gateways}`);
    return Number(gateway.call({ command: ['dbsize'], store, database, partition: 0, routes })[0].slice(1));
  }

  checkpoint(): void {
    this.bench.hosts.get('s1')?.persistence?.log.checkpoints.request();
    this.bench.time.advance(1_000);
  }

  get values(): StoredKeys {
    return this.contents.get('values')!;
  }

  get tier() {
    const tier = this.bench.hosts.get('s1')?.stores.get(this.store.id)?.tier;
    if (tier === undefined) throw new Error('the store has nothing on disk');
    return tier;
  }

  get engine() {
    const engine = this.bench.hosts.get('s1')?.stores.get(this.store.id)?.engine;
    if (engine === undefined) throw new Error('there is no store');
    return engine;
  }
}

/** Returns `count` keys with distinct values of about `bytes` bytes. */
export function entries(count: number, bytes: number): readonly (readonly [key: string, value: string])[] {
  return Array.from({ length: count }, (_, i) => [`key${i}`, `${i}:${'x'.repeat(bytes + (i % 7))}`]);
}
