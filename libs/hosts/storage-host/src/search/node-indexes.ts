/** The search indexes of a node. It follows the cluster table, and updates the indexes in time slices between the turns. */
import { definitionOf, type NodeSearch, type OpenIndex } from '#libs/commands';
import { type EntryObserver, SCAN_END } from '#libs/data/engine';
import { ALL_DATABASES, latin1Text, hexText, latin1Bytes } from '#libs/foundation/kernel';
import type { Clock, Stemmers, TimerHandle, Timers } from '#libs/foundation/ports';
import type { OperationScope } from '../keyspace/operation-scope.js';
import type { NodeMemory } from '../memory/node-memory.js';
import type { StoreShards } from '../stores/store-shards.js';
import { LiveIndex } from './live-index.js';

const SLICE_MS = 3;
const PAUSE_MS = 1;
/** The slice of a query, and of an index with many noted keys. The latter slows the writers down. */
const LONG_SLICE_MS = 25;
/** Bounds a slice even if the clock stands still, as in the simulator. */
const STEPS_PER_MS = 200;
/** Indexing pauses unless this many documents of average size fit. */
const SPARE_DOCUMENTS = 1.5;
/** All indexes of a node together, without their vectors. It keeps them well within V8's heap. */
const MAX_HEAP_BYTES = 1024 * 1024 * 1024;

export interface NodeIndexesParts {
  readonly ports: { readonly clock: Clock; readonly timers: Timers; readonly stemmers?: Stemmers };
  readonly stores: { readonly byId: ReadonlyMap<number, StoreShards>; readonly memory: NodeMemory };
  shardTimeMs(): number;
}

export class NodeIndexes {
  private indexes: LiveIndex[] = [];
  private readonly followed = new WeakMap<StoreShards, StoreShards['definition']['indexes']>();
  private timer: TimerHandle | undefined;
  private isStopped = false;

  constructor(private readonly parts: NodeIndexesParts) {}

  /** Follows the stores' definitions, and resumes the indexes that waited for memory. */
  sweep(): void {
    const { byId } = this.parts.stores;
    if (this.indexes.length > 0)
      this.indexes = this.indexes.filter(({ store }) => byId.get(store.definition.id) === store);
    for (const store of byId.values()) this.follow(store);
    for (const index of this.indexes) if (index.isUsed) index.idleMs(this.parts.ports.clock.monotonicMs());
    if (this.indexes.some(({ backlogs }) => backlogs.size > 0)) this.wake();
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
  }

  of(scope: OperationScope): NodeSearch {
    const { store, nowMs } = scope;
    const partitions = scope.partitions.slice(0, scope.partitionCount);
    const named = (name: string): LiveIndex | undefined => {
      this.follow(store);
      return this.indexes.find((index) => index.store === store && index.definition.name === name);
    };
    return {
      monotonicMs: () => this.parts.ports.clock.monotonicMs(),
      open: (name, fingerprint) => {
        const index = named(name);
        return index?.definition.fingerprint === fingerprint ? this.open(index, partitions, nowMs) : undefined;
      },
      preparedTransactions: (name) => {
        const prefixes = named(name)?.definition.schema.prefixes ?? [''];
        const ids = new Set<string>();
        for (const [key, { stage, partition, id }] of store.transactions.locks) {
          if (
            stage === 'prepared' &&
            prefixes.some((prefix) => key.startsWith(prefix)) &&
            partitions.includes(partition)
          )
            ids.add(id);
        }
        return Array.from(ids, (id) => hexText(latin1Bytes(id)));
      },
    };
  }

  private open(index: LiveIndex, partitions: Uint16Array, nowMs: number): OpenIndex {
    const { backlogs } = index;
    index.noteExpiredFields(nowMs);
    const hasTime = this.allowance(LONG_SLICE_MS);
    const behind = (backlogs.size === 0 ? [] : [...partitions]).filter((partition) => {
      while (backlogs.has(partition) && this.hasMemory(index) && hasTime()) index.step(partition, nowMs);
      this.wake();
      return backlogs.has(partition);
    });
    for (const partition of behind) index.awaited.add(partition);
    const waits = (): OpenIndex['state'] => (this.mayGetMemory(index) ? 'behind' : 'full');
    return {
      index: index.contents,
      partitions,
      state: behind.length === 0 ? 'current' : waits(),
      unscannedCount: behind.filter((partition) => backlogs.get(partition)!.cursor !== SCAN_END).length,
      idleMs: () => index.idleMs(this.parts.ports.clock.monotonicMs()),
      noteUse: () => void (index.isUsed = true),
      isStray: strayTestOf(index.store, partitions),
      isExpired: (document) => index.isExpired(document, nowMs),
      open: (document) => index.open(document, nowMs),
    };
  }

  /** An index keeps its contents as long as its name and definition stay the same. */
  private follow(store: StoreShards): void {
    const { indexes: listed } = store.definition;
    if (listed === this.followed.get(store)) return;
    this.followed.set(store, listed);
    const unused = new Map(
      this.indexes.filter((index) => index.store === store).map((index) => [index.definition.name, index]),
    );
    const after = (listed ?? []).map((wanted) => {
      const index = unused.get(wanted.name);
      if (index === undefined || !equalWords(index.definition.definition, wanted.definition))
        return new LiveIndex(definitionOf(wanted), store, this.parts.stores.memory, this.parts.ports.stemmers);
      unused.delete(wanted.name);
      return index;
    });
    for (const index of unused.values()) index.close();
    this.indexes = [...this.indexes.filter((index) => index.store !== store), ...after];
    // A tiered store has no indexes, and its tier observes the engine.
    store.engine.observer = after.length === 0 ? store.tier : this.observerOf(after);
  }

  private observerOf(indexes: readonly LiveIndex[]): EntryObserver {
    return {
      onChanged: (partition, buffer, header, isRemoved) => {
        let key: string | undefined;
        for (const index of indexes) {
          if (!index.covers(buffer, header)) continue;
          key ??= latin1Text(buffer, header.keyOffset, header.keyLength);
          index.onChanged(partition, key, isRemoved ? undefined : header.type);
          this.wake();
        }
      },
      onCleared: (partition, database) => {
        if (database !== 0 && database !== ALL_DATABASES) return;
        for (const index of indexes) index.onCleared(partition);
        this.wake();
      },
    };
  }

  private wake(): void {
    if (!this.isStopped) this.timer ??= this.parts.ports.timers.after(PAUSE_MS, () => this.slice());
  }

  /** The indexes take turns. Graphs come last, because queries do not wait for them. */
  private slice(): void {
    this.timer = undefined;
    const nowMs = this.parts.shardTimeMs();
    const isHurried = this.indexes.some((index) => index.isHurried && this.hasMemory(index));
    const hasTime = this.allowance(isHurried ? LONG_SLICE_MS : SLICE_MS);
    for (const step of [
      (index: LiveIndex) => this.advance(index, nowMs),
      ({ contents }: LiveIndex) => contents.linkOne(),
    ]) {
      for (let busy = this.indexes; busy.length > 0; busy = busy.filter(step)) if (!hasTime()) return this.wake();
    }
  }

  private advance(index: LiveIndex, nowMs: number): boolean {
    const hasPurged = index.purge();
    const partition = index.nextPartition;
    if (partition === undefined || !this.hasMemory(index)) return hasPurged;
    index.step(partition, nowMs);
    return true;
  }

  private allowance(durationMs: number): () => boolean {
    const { clock } = this.parts.ports;
    const endMs = clock.monotonicMs() + durationMs;
    let steps = durationMs * STEPS_PER_MS;
    return () => steps-- > 0 && clock.monotonicMs() < endMs;
  }

  private hasMemory(index: LiveIndex): boolean {
    return this.isWithinBounds(index) && index.freeBytes + index.reservedBytes > SPARE_DOCUMENTS * index.documentBytes;
  }

  /** Whether the index has memory, or eviction can free some. */
  private mayGetMemory(index: LiveIndex): boolean {
    const { policy, evictionScope } = index.store.definition;
    return policy !== 'noeviction' && evictionScope === 'all' ? this.isWithinBounds(index) : this.hasMemory(index);
  }

  private isWithinBounds({ contents }: LiveIndex): boolean {
    return (
      !contents.isFull && this.indexes.reduce((sum, each) => sum + each.contents.usage.heapBytes, 0) <= MAX_HEAP_BYTES
    );
  }
}

function strayTestOf({ homes }: StoreShards, partitions: Uint16Array): OpenIndex['isStray'] {
  if (homes === undefined || !partitions.some((partition) => homes.mayHaveStrays(partition))) return undefined;
  return (partition, key) =>
    homes.mayHaveStrays(partition) && homes.isStray(partition, latin1Bytes(key), 0, key.length);
}

function equalWords(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((word, i) => word === b[i]);
}
