/** The layers of a shard against a plain list of versions, through merges, trims, and restarts at any write. */
import fc from 'fast-check';
import {
  encodeVersion,
  entryPrefix,
  type NewVersion,
  OLD_MARK_KEY,
  rangeOf,
  readVersionKey,
  versionKey,
} from '#libs/data/history';
import { hexText, latin1Bytes } from '#libs/foundation/kernel';
import type { OrderedEntry, OrderedStore } from '#libs/foundation/ports';
import { MemoryOrderedStores } from '#libs/testing/ordered-memory';
import { ManualTime } from '#libs/testing/test-ports';
import { asUnchecked } from '../../old-histories.support.spec.js';
import { HistoryDisk } from '../history-disk.js';
import { HistoryIndex } from '../history-index.js';
import { HistoryLoader } from '../../upkeep/history-loader.js';
import { decodeRoot } from '../history-root.js';
import { HistoryWrites } from '../history-writes.js';
import { ShardWriter } from '../shard-writer.js';
import { runTask, type Task } from '../task.js';
import { VersionChains } from '../version-chains.js';
import { compareKeys } from './merged-rows.js';
import { RunMerge } from '../../upkeep/run-merge.js';
import { ShardTrim } from '../../upkeep/shard-trim.js';
import { VersionLayers } from './version-layers.js';

const PARTITIONS = [0, 1];
const ALL = { maxEntries: 1e9, maxBytes: 1e9 };
const always = () => true;

class Node {
  /** By partition, in the order of their keys. */
  model: OrderedEntry[][] = [[], []];
  nowMs = 1_000;
  private readonly queue: (() => void)[] = [];
  private readonly stores = new MemoryOrderedStores({ runLater: (turn) => this.queue.push(turn) });
  private opened: OrderedStore | undefined;
  private sequence = 0;
  parts;

  constructor() {
    this.restart();
    this.parts.historyIndex.mark = new Uint8Array(24);
    const writes = new HistoryWrites();
    for (const partition of PARTITIONS) {
      this.store.shards[partition].sinceMs = 1;
      writes.touch(this.store, partition);
    }
    this.apply(writes);
  }

  get store() {
    return this.parts.historyIndex.stores.get(0);
  }

  /** The operations that the disk has not run are lost. */
  restart(): void {
    this.queue.length = 0;
    this.opened?.close(() => undefined);
    this.settle();
    const open = (name, done) => this.stores.open(name, (error, store) => done(error, (this.opened = store)));
    const logger = { log: () => undefined } as never;
    const disk = new HistoryDisk({ open, remove: () => undefined }, new ManualTime(), logger);
    const historyIndex = new HistoryIndex(disk);
    const layers = new VersionLayers(disk, historyIndex);
    this.parts = { disk, historyIndex, layers, chains: new VersionChains(layers, () => 1) };
    disk.open(() => undefined);
    this.settle();
    historyIndex.add(0, PARTITIONS.length);
    this.run(new HistoryLoader(disk, historyIndex, this.nowMs).load());
  }

  settle(operations = Infinity): void {
    for (let left = operations; left > 0 && this.queue.length > 0; left--) this.queue.shift()!();
  }

  run<T>(task: Task<T>, operations = Infinity): T | undefined {
    let result: T | undefined;
    runTask(task, (error, value) => {
      if (error !== undefined) throw error;
      result = value;
    });
    this.settle(operations);
    return result;
  }

  apply(writes: HistoryWrites): void {
    writes.applyTo(this.parts.disk);
    this.parts.historyIndex.recent.dropBlocks();
    this.settle();
  }

  /** A length of 0 deletes the key. */
  write(changes: readonly { partition: number; key: number; length: number }[], isLoose = false): void {
    const writes = new HistoryWrites();
    for (const { partition, key, length } of changes) {
      const keyBuffer = latin1Bytes('k'.repeat(key % 3) + key);
      const version: NewVersion = {
        storeId: 0,
        partition,
        database: 0,
        ms: this.nowMs++,
        sequence: ++this.sequence,
        epoch: 1,
        cause: length === 0 ? 'deleted' : 'set',
        keyBuffer,
        keyOffset: 0,
        keyLength: keyBuffer.length,
        payload: new Uint8Array(length).fill(this.sequence),
        payloadOffset: 0,
        payloadLength: length,
        signatureOffset: 0,
        signatureLength: 0,
      };
      const entry = {
        key: versionKey(entryPrefix(0, partition, 0, keyBuffer, 0, keyBuffer.length), version),
        value: encodeVersion(version),
      };
      if (isLoose) {
        this.store.shards[partition].loose.add(8 + entry.key.length + entry.value.length, version.ms);
        writes.put(this.store, partition, entry);
      } else this.parts.historyIndex.recent.add(this.store, version);
      this.model[partition].push(entry);
    }
    for (const versions of this.model) versions.sort((a, b) => compareKeys(a.key, b.key));
    this.parts.historyIndex.recent.save(writes);
    this.apply(writes);
  }

  toRun(partition: number): void {
    this.parts.historyIndex.recent.pack(this.store.shards[partition]);
    this.settle();
  }

  /** Restarts on the files that release 0.5.0 would have left. */
  upgrade(): void {
    this.run(asUnchecked(this.parts));
    this.restart();
  }

  /** Returns the model without what is superseded up to a time. */
  trimmed(partition: number, horizonMs: number): OrderedEntry[] {
    const seen = new Set<string>();
    return this.model[partition].filter(({ key, value }) => {
      const { ms, prefix } = readVersionKey(key);
      if (ms > horizonMs) return true;
      const isLast = !seen.has(hexText(prefix));
      seen.add(hexText(prefix));
      return isLast && value.length > 6;
    });
  }

  read(partition: number, maxEntries = 1e9, isReverse = false): OrderedEntry[] {
    const entries: OrderedEntry[] = [];
    for (let range = rangeOf('version', 0, partition); ;) {
      const page = this.run<OrderedEntry[]>(this.parts.layers.page(range, { maxEntries, maxBytes: 1e9, isReverse }))!;
      entries.push(...page);
      if (page.length < maxEntries) return isReverse ? entries.toReversed() : entries;
      const { key } = page.at(-1)!;
      range = isReverse ? { ...range, to: key } : { ...range, from: Uint8Array.of(...key, 0) };
    }
  }

  rowsOnDisk(kind: Parameters<typeof rangeOf>[0]): readonly OrderedEntry[] {
    return this.run(this.parts.disk.page(rangeOf(kind), ALL))!;
  }
}

const summary = (entries: readonly OrderedEntry[]) =>
  entries.map(({ key, value }) => `${hexText(key)} ${value.length} ${value[1]} ${value.at(-1)}`);

const partition = fc.constantFrom(...PARTITIONS);
const length = fc.constantFrom(0, 0, 10, 10, 100, 3_000, 3_000, 60_000, 70_000);
const changes = fc.array(fc.record({ partition, key: fc.nat(12), length }), {
  minLength: 1,
  maxLength: 30,
  size: 'max',
});
/** The operations after which the process ends. */
const crashAfter = fc.option(fc.nat(25), { freq: 2, nil: undefined });
const step = fc.oneof(
  { weight: 5, arbitrary: fc.record({ type: fc.constant('write'), changes, packs: fc.boolean() }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('merge'), partition, from: fc.nat(3), crashAfter }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('trim'), partition, backMs: fc.nat(60), crashAfter }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('restart') }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('upgrade') }) },
);

function merge(node: Node, { partition, from, crashAfter }): void {
  const runs = node.store.shards[partition].runs.slice(1 + from, 5 + from);
  if (runs.length === 0) return;
  node.run(
    new RunMerge(node.parts, new ShardWriter(node.parts, node.store, partition), runs).run(always, always),
    crashAfter,
  );
  if (crashAfter !== undefined) node.restart();
}

function trim(node: Node, { partition, backMs, crashAfter }): void {
  const horizonMs = node.nowMs - backMs;
  const trimmed = node.trimmed(partition, horizonMs);
  node.toRun(partition);
  const writer = new ShardWriter(node.parts, node.store, partition);
  const before = writer.shard.runs.at(0)?.id;
  node.run(
    new ShardTrim(node.parts, writer, { horizonMs, runs: writer.shard.runsUpTo(horizonMs) }).run(always),
    crashAfter,
  );
  if (crashAfter !== undefined) node.restart();
  // After a crash, the trim has happened completely or not at all.
  const hasHappened = crashAfter === undefined || node.read(partition).length !== node.model[partition].length;
  if (hasHappened) node.model[partition] = trimmed;
  else if (trimmed.length < node.model[partition].length)
    expect(node.store.shards[partition].runs.at(0)?.id).toBe(before);
}

it('reads as one sorted list, and leaves no pages behind', () => {
  const steps = fc.array(step, { minLength: 5, maxLength: 25, size: 'max' });
  const property = fc.property(changes, steps, fc.integer({ min: 1, max: 9 }), (transferred, all, maxEntries) => {
    const node = new Node();
    node.write(transferred, true);
    for (const each of all) {
      if (each.type === 'write') {
        node.write(each.changes);
        if (each.packs) node.toRun(each.changes[0].partition);
      } else if (each.type === 'merge') merge(node, each);
      else if (each.type === 'trim') trim(node, each);
      else if (each.type === 'upgrade') node.upgrade();
      else node.restart();
      for (const at of PARTITIONS) expect(summary(node.read(at))).toEqual(summary(node.model[at]));
    }
    for (const at of PARTITIONS) {
      for (const isReverse of [false, true])
        expect(summary(node.read(at, maxEntries, isReverse))).toEqual(summary(node.model[at]));
    }
    expect(node.store.bytes).toBe(
      node.model.flat().reduce((sum, { key, value }) => sum + 8 + key.length + value.length, 0),
    );
    node.write(PARTITIONS.flatMap((at) => Array.from({ length: 13 }, (_, key) => ({ partition: at, key, length: 0 }))));
    for (const at of PARTITIONS) trim(node, { partition: at, backMs: 0, crashAfter: undefined });
    const kinds = ['version', 'page', 'block', 'garbage', 'value'] as const;
    expect(kinds.filter((kind) => node.rowsOnDisk(kind).length > 0)).toEqual([]);
  });
  fc.assert(property, { numRuns: 40 });
});

it('keeps few blocks, although one shard is idle', () => {
  const node = new Node();
  node.write([{ partition: 0, key: 1, length: 10 }]);
  for (let i = 0; i < 60; i++)
    node.write(Array.from({ length: 8 }, (_, key) => ({ partition: 1, key, length: 60_000 })));
  expect(node.rowsOnDisk('block').length).toBeLessThan(3);
  node.restart();
  for (const at of PARTITIONS) expect(summary(node.read(at))).toEqual(summary(node.model[at]));
});

it('ignores its layers once an earlier release has used the history', () => {
  const node = new Node();
  node.write([{ partition: 0, key: 1, length: 70_000 }]);
  node.toRun(0);
  node.write([{ partition: 0, key: 2, length: 10 }]);
  const mark = new Uint8Array(24).fill(7);
  // That release discards what it knows, and saves its own mark.
  node.parts.disk.dropRange(rangeOf('shard'));
  node.parts.disk.apply([{ key: OLD_MARK_KEY, value: mark }], () => undefined);
  node.settle();
  node.restart();
  expect((['oldMark', 'page', 'block', 'value'] as const).flatMap((kind) => node.rowsOnDisk(kind))).toEqual([]);
  expect(node.rowsOnDisk('mark').map(({ value }) => decodeRoot(value).mark)).toEqual([mark]);
});
