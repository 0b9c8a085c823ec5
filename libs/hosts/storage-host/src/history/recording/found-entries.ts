/**
 * Records a shard's initial state when its history begins: it scans the entries in memory in short steps. Strings and
 * packed collections count as older than everything that the log adds meanwhile, so it does not matter when each is
 * visited.
 *
 * A history from an earlier release or another node may lack the contents of large collections. Its shard is scanned for
 * those alone.
 */
import { EntryView, isCollectionRoot } from '#libs/data/engine';
import {
  BEGINNING,
  encodeVersion,
  entryPrefix,
  isLargeValue,
  type NewVersion,
  RowBuffer,
  versionKey,
  versionLength,
} from '#libs/data/history';
import { ALL_DATABASES } from '#libs/foundation/kernel';
import type { StoreShards } from '../../stores/store-shards.js';
import { FoundCollections } from './found-collections.js';
import { HistoryWrites } from '../storage/history-writes.js';
import { MAX_SHARD_BYTES } from '../storage/layers/recent-versions.js';
import { largeValueRow } from '../storage/layers/run-writer.js';
import { ShardWriter } from '../storage/shard-writer.js';
import { runTask, type Task, waitFor } from '../storage/task.js';
import type { RecordedParts } from './log-recorder.js';

/** The limits of one step: bytes read, calls of the scan and frozen views. It may overrun by a few entries. */
const STEP = { bytes: 128 * 1024, scans: 128, views: 64 };
const SCAN_ENTRIES = 32;

interface Walk {
  readonly writer: ShardWriter;
  readonly store: StoreShards;
}

export class FoundEntries {
  private readonly entry = new EntryView();
  private isBusy = false;
  /** The current step, which may cover several small shards. */
  private writes = new HistoryWrites();
  private scans = 0;
  private bytes = 0;
  /** The entries of the current shard that are in no run yet. */
  private rows = new RowBuffer();

  constructor(private readonly parts: RecordedParts) {}

  step(): void {
    if (this.isBusy || this.next() === undefined) return;
    this.isBusy = true;
    const { chains, timers } = this.parts;
    runTask(chains.lock.hold(this.walkSome()), (error) => {
      this.isBusy = false;
      if (error === undefined) timers.after(0, () => this.step());
    });
  }

  /** Walks shards until one has ended a step, so that the lock is not held for long. */
  private *walkSome(): Task {
    const { writes } = this;
    for (let walk = this.next(); walk !== undefined && writes === this.writes; walk = this.next())
      yield* this.walk(walk);
    yield* this.endStep();
  }

  /** Finds a complete shard on this node whose history has not begun, or may lack bases. Loose rows would hide new bases. */
  private next(): Walk | undefined {
    const { historyIndex, stores } = this.parts;
    const { ownership } = this.parts.state;
    for (const history of historyIndex.stores.values()) {
      const store = stores.byId.get(history.storeId);
      if (store === undefined) continue;
      const partition = history.shards.findIndex(
        ({ sinceMs, awaitsHistory, hasBases, loose, health }, each) =>
          (sinceMs === 0 ? !awaitsHistory : !hasBases && loose.bytes === 0 && health === 'sound') &&
          ownership.isOwner(each) &&
          !this.parts.isInherited(each) &&
          stores.positions.incomplete[store.groupIn(each)] === 0,
      );
      if (partition >= 0) return { store, writer: new ShardWriter(this.parts, history, partition) };
    }
    return undefined;
  }

  private *walk(walk: Walk): Task {
    const { store, writer } = walk;
    const { shard, partition } = writer;
    const { recorder, stores } = this.parts;
    const large = new FoundCollections(this.parts, store, writer);
    const hasEntries = store.count(partition) > 0 && (shard.sinceMs === 0 || store.engine.collections.usedBytes > 0);
    try {
      for (let prefix = hasEntries ? 0 : -1; prefix >= 0;) {
        prefix = this.scan(walk, prefix, large);
        if (prefix < 0 || this.rows.length > MAX_SHARD_BYTES) this.endRun(writer);
        const hasViews = large.pending >= (prefix < 0 ? 1 : STEP.views);
        if (++this.scans < STEP.scans && this.bytes < STEP.bytes && !hasViews) continue;
        yield* this.endStep();
        yield* large.write();
        if (!writer.isCurrent || stores.byId.get(writer.store.storeId) !== store) return;
      }
    } catch (error) {
      // Another walk would find the versions of this one.
      if (writer.isCurrent && shard.sinceMs === 0) recorder.end(writer.store, partition, 'damaged');
      throw error;
    } finally {
      large.end();
      this.rows = new RowBuffer();
    }
    if (shard.sinceMs === 0) this.begin(walk);
    shard.hasBases = true;
    this.writes.touch(writer.store, partition);
  }

  private begin({ store, writer }: Walk): void {
    const { stores, incidents, latestMs } = this.parts;
    const { shard, partition } = writer;
    // The new history lacks the authors that the log has defined so far.
    stores.events.signer.redefineAll();
    shard.sinceMs = latestMs();
    shard.forgottenMs = Math.min(writer.store.lastMarkerMs, shard.oldestMs - 1);
    // A partition that has never been written may have moved before its first owner had begun a history.
    if (shard.loss === 'not-supplied' && store.sequenceIn(partition) === 0) shard.loss = undefined;
    if (shard.loss !== undefined) incidents.add('HistoryLost', writer, shard.loss, shard.sinceMs);
  }

  private endRun({ store, partition }: ShardWriter): void {
    if (this.rows.length === 0) return;
    this.parts.historyIndex.recent.addRun(store, partition, this.rows, this.writes);
    this.rows = new RowBuffer();
  }

  private endStep(): Task {
    const { writes } = this;
    this.writes = new HistoryWrites();
    this.scans = this.bytes = 0;
    return waitFor((done) => writes.applyTo(this.parts.disk, [], done));
  }

  private scan({ store: { engine }, writer }: Walk, prefix: number, large: FoundCollections): number {
    const { entry } = this;
    return engine.scan(writer.partition, ALL_DATABASES, prefix, SCAN_ENTRIES, (ref) => {
      engine.read(ref, entry);
      if (isCollectionRoot(entry.buffer, entry)) large.add(entry);
      else if (writer.shard.sinceMs === 0) this.add(writer);
    });
  }

  private add({ store, partition }: ShardWriter): void {
    const { entry } = this;
    const { storeId } = store;
    const { database, buffer, keyOffset, keyLength, bodyOffset, bodyLength } = entry;
    const version: NewVersion = {
      storeId,
      partition,
      database,
      ms: BEGINNING.ms,
      sequence: BEGINNING.sequence,
      epoch: 0,
      cause: 'found',
      keyBuffer: buffer,
      keyOffset,
      keyLength,
      payload: buffer,
      payloadOffset: bodyOffset,
      payloadLength: bodyLength,
      signatureOffset: 0,
      signatureLength: 0,
    };
    this.bytes += bodyLength;
    if (!isLargeValue(versionLength(version))) return this.rows.addVersion(version);
    const key = versionKey(entryPrefix(storeId, partition, database, buffer, keyOffset, keyLength), BEGINNING);
    const value = encodeVersion(version);
    this.rows.add(key, value);
    this.writes.put(store, partition, largeValueRow({ key, value }));
  }
}
