/**
 * Replaces what a shard's history has so far by another owner's history. That arrives as one run, which readers see only after
 * the commit. What the log adds meanwhile stays, and a version that both have counts once.
 */
import { type Cleared, clearedKey, garbageKey, type KeyRange, pagesOf, rangeOf } from '#libs/data/history';
import { DecodeError } from '#libs/foundation/kernel';
import type { OrderedEntry } from '#libs/foundation/ports';
import type { HistoryDisk } from '../history-disk.js';
import type { HistoryIndex } from '../history-index.js';
import { HistoryWrites } from '../history-writes.js';
import type { ShardWriter } from '../shard-writer.js';
import type { Task } from '../task.js';
import { Extent, type Run } from './extent.js';
import { compareKeys } from './merged-rows.js';
import { RunWriter } from './run-writer.js';

export class FetchedRun {
  private readonly output: RunWriter;
  private readonly pages: KeyRange;
  private readonly clears: Cleared[] = [];
  private readonly replaced: { readonly runs: readonly Run[]; readonly clears: readonly Cleared[] };
  private lastKey: Uint8Array = new Uint8Array(0);
  private hasWritten = false;

  /** The other history must include every change that this one has now. */
  constructor(
    private readonly parts: { readonly disk: HistoryDisk; readonly historyIndex: HistoryIndex },
    private readonly writer: ShardWriter,
  ) {
    const { recent } = parts.historyIndex;
    const { shard, store } = writer;
    if (shard.recent !== undefined) {
      const writes = new HistoryWrites();
      recent.toRun(shard.recent, writes);
      writes.applyTo(parts.disk);
      recent.dropBlocks();
    }
    this.replaced = { runs: shard.runs, clears: [...shard.clears] };
    this.output = new RunWriter(store.storeId, recent.nextRun++);
    this.pages = pagesOf(store.storeId, this.output.run.id);
    shard.fetch = 'asked';
  }

  /** Throws DecodeError. */
  add(versions: readonly OrderedEntry[], clears: readonly Cleared[], done: () => void): void {
    for (const version of versions) {
      if (compareKeys(version.key, this.lastKey) <= 0)
        throw new DecodeError('the versions of a history are out of order');
      this.lastKey = version.key;
      this.output.add(version);
    }
    this.clears.push(...clears);
    this.writer.shard.fetch = 'arriving';
    this.hasWritten = true;
    // The pages are marked as garbage until the commit, so that a restart removes them.
    this.parts.disk.apply([{ key: garbageKey(this.pages), value: this.pages.to }, ...this.output.take()], done);
  }

  /** The caller must hold the lock of the readers of chains. */
  *commit(sinceMs: number): Task {
    const { output, replaced, parts } = this;
    const { store, partition, shard } = this.writer;
    const writes = new HistoryWrites();
    output.endPage();
    for (const write of output.take()) writes.putOther(write);
    writes.putOther({ key: garbageKey(this.pages), value: undefined });
    for (const cleared of replaced.clears)
      writes.putOther({ key: clearedKey(store.storeId, partition, cleared), value: undefined });
    shard.clears = shard.clears.filter((cleared) => !replaced.clears.includes(cleared));
    for (const cleared of this.clears) writes.putCleared(store, partition, cleared);
    const runs = [...(output.run.extent.bytes > 0 ? [output.run] : []), ...shard.runs.slice(replaced.runs.length)];
    const garbage = replaced.runs.map(({ id }) => pagesOf(store.storeId, id));
    if (shard.loose.bytes > 0) garbage.push(rangeOf('version', store.storeId, partition));
    Object.assign(shard, { runs, sinceMs, loose: new Extent(), hasBases: false, layout: shard.layout + 1 });
    this.hasWritten = false;
    writes.touch(store, partition);
    writes.applyTo(parts.disk, garbage);
    yield* parts.disk.whenWritten(parts.disk.lastTicket);
  }

  /** Removes the run unless it was committed. */
  end(): void {
    if (this.writer.isCurrent) this.writer.shard.fetch = 'none';
    if (this.hasWritten) this.parts.disk.discard([this.pages]);
    this.hasWritten = false;
  }
}
