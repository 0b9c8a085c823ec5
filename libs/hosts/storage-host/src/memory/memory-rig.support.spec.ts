/** A test rig for a storage node with custom stores. It runs commands and checks the memory limits after each frame. */
import { storeFromPreset, type StoreOverrides, type StoreType, type TableStore } from '#libs/control/cluster';
import { EventReader, EVENT_KINDS, REMOVAL_CAUSES } from '#libs/data/events';
import { latin1Text } from '#libs/foundation/kernel';
import { StorageBench } from '../storage-bench.support.spec.js';
import type { StorageHost, StorageOptions } from '../index.js';

export const OOM = "-OOM command not allowed when used memory > 'maxmemory'.\r\n";
/** The reply of the store `default` with the policy `noeviction`. */
export const OOM_WITH_ADVICE = `${OOM.trimEnd()} The store default does not evict: delete keys or raise its memory limit.\r\n`;
export const OK = '+OK\r\n';
const FRAME = 50;
/** Matches the timeout of a gateway. */
const MAX_WAIT_MS = 2_000;

export function storeOf(type: StoreType, overrides: Partial<StoreOverrides> = {}, id = 0): TableStore {
  return { id, ...storeFromPreset(type, { name: id === 0 ? 'default' : `store${id}`, ...overrides }) };
}

export class MemoryRig {
  readonly bench: StorageBench;
  readonly host: StorageHost;
  readonly evicted: string[] = [];
  /** The largest number of entries that one turn of the node has evicted. */
  mostEvictedAtOnce = 0;
  private readonly gateway;
  /** Usage above a lowered limit may only decrease. */
  private usedBytes = 0;

  constructor(stores: readonly TableStore[], options: Partial<StorageOptions> = {}, partitionCount = 4) {
    this.bench = new StorageBench(partitionCount);
    this.bench.stores = stores;
    this.host = this.bench.node('s1', options);
    this.host.onEvents = ({ writer }) => this.note(writer.buffer, writer.length);
    this.bench.publishTable();
    this.gateway = this.bench.gateway();
  }

  run(...command: string[]): string {
    return this.runIn(0, ...command);
  }

  runIn(store: number, ...command: string[]): string {
    const [reply] = this.answersTo([{ command, store }]);
    return reply;
  }

  /** Fills a store with `count` entries of about `bytes` bytes, in frames. Returns the replies that were not OK. */
  fill(count: number, bytes = 100, prefix = 'fill', store = 0): string[] {
    const value = 'x'.repeat(bytes);
    return this.runAll(
      Array.from({ length: count }, (_, i) => ['set', `${prefix}${i}`, value]),
      store,
    ).filter((reply) => reply !== OK);
  }

  runAll(commands: readonly (readonly string[])[], store = 0): string[] {
    const replies: string[] = [];
    for (let i = 0; i < commands.length; i += FRAME) {
      const operations = commands.slice(i, i + FRAME).map((command) => ({ command, store }));
      replies.push(...this.answersTo(operations));
    }
    return replies;
  }

  define(...stores: TableStore[]): void {
    this.bench.stores = stores;
    this.bench.publishTable();
  }

  /** Advances time so that sweeps run. */
  wait(ms: number): void {
    this.bench.time.advance(ms);
    this.bench.network.settle();
    this.checkLimits();
  }

  store(id = 0) {
    const store = this.host.stores.get(id);
    if (store === undefined) throw new Error(`no store ${id}`);
    return store;
  }

  /** Sends one frame, and advances time for writes that wait for memory. */
  private answersTo(operations: readonly { readonly command: readonly string[]; readonly store: number }[]): string[] {
    const { gateway } = this;
    const before = gateway.replies.length;
    gateway.call(...operations);
    this.checkLimits();
    for (let ms = 0; ms < MAX_WAIT_MS && gateway.replies.length < before + operations.length; ms++) this.wait(1);
    return gateway.replies
      .slice(before)
      .toSorted((a, b) => a.id - b.id)
      .map(({ text }) => text);
  }

  private checkLimits(): void {
    for (const { engine, share } of this.host.stores.values()) {
      if (share.canShrink) expect(engine.usedBytes).toBeLessThanOrEqual(engine.limitBytes);
    }
    const { memory } = this.host.nodeStores;
    expect(memory.usedBytes).toBeLessThanOrEqual(Math.max(memory.limitBytes, this.usedBytes));
    this.usedBytes = memory.usedBytes;
  }

  private note(buffer: Uint8Array, length: number): void {
    const before = this.evicted.length;
    const reader = new EventReader();
    reader.open(buffer, 0, length);
    while (reader.advance()) {
      if (reader.kind !== EVENT_KINDS.entryRemoved || reader.detail !== REMOVAL_CAUSES.evicted) continue;
      this.evicted.push(latin1Text(buffer, reader.bodyOffset + 1, reader.bodyLength - 1));
    }
    this.mostEvictedAtOnce = Math.max(this.mostEvictedAtOnce, this.evicted.length - before);
  }
}
