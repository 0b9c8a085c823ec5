/** Replaces adjacent runs of a shard by one new run. Readers see the old ones until the commit, which is one write. */
import { garbageKey, type KeyRange, pagesOf, rangeOf, valueKey } from '#libs/data/history';
import type { OrderedEntry } from '#libs/foundation/ports';
import type { HistoryDisk } from '../history-disk.js';
import type { HistoryIndex } from '../history-index.js';
import { HistoryWrites } from '../history-writes.js';
import type { ShardWriter } from '../shard-writer.js';
import { type Task, TaskLock } from '../task.js';
import { Extent, type Run } from './extent.js';
import type { LayerRow } from './merged-rows.js';
import { RunWriter } from './run-writer.js';
import type { VersionLayers } from './version-layers.js';

/** The output that is written in one step. */
const STEP_BYTES = 256 * 1024;

export interface RunMergeParts {
  readonly disk: HistoryDisk;
  readonly historyIndex: HistoryIndex;
  readonly layers: VersionLayers;
}

/** Decides on each row of a merge. A task must do its own keeping or dropping. */
export type RowFilter = (row: LayerRow) => boolean | Task;

export class RunMerge {
  /** The batch that commits the merge. */
  readonly writes = new HistoryWrites();
  readonly output: RunWriter;
  private readonly pages: KeyRange;
  /** The size of the loose rows, if they are merged too. */
  private readonly looseBytes: number | undefined;
  private readonly layout: number;
  private hasWritten = false;

  /** With `baseMs`, the merge must begin with the oldest run, and includes the loose rows. */
  constructor(
    private readonly parts: RunMergeParts,
    private readonly writer: ShardWriter,
    private readonly inputs: readonly Run[],
    baseMs?: number,
  ) {
    const { storeId } = writer.store;
    this.output = new RunWriter(storeId, parts.historyIndex.recent.nextRun++, baseMs);
    this.layout = writer.shard.layout;
    this.pages = pagesOf(storeId, this.output.run.id);
    this.looseBytes = baseMs === undefined ? undefined : writer.shard.loose.bytes;
  }

  /**
   * `mayCommit` is asked last, and may add to {@link writes}. A merge that removes versions must commit under the `lock` of
   * their readers. Returns whether the merge was committed.
   */
  *run(filter: RowFilter, mayCommit: () => boolean, lock = new TaskLock()): Task<boolean> {
    let isCommitted = false;
    try {
      yield* this.copy(filter);
      isCommitted = yield* lock.hold(this.commit(mayCommit));
    } finally {
      if (!isCommitted && this.hasWritten) this.parts.disk.discard([this.pages]);
    }
    return isCommitted;
  }

  keep(row: LayerRow): void {
    const value = row.isLarge ? row.largeValue : undefined;
    if (value === undefined) this.output.addRow(row);
    else this.output.add({ key: row.key(), value });
  }

  drop(row: LayerRow): void {
    if (row.isLarge) this.writes.putOther({ key: valueKey(row.key()), value: undefined });
  }

  *add(entry: OrderedEntry): Task {
    this.output.add(entry);
    if (this.output.pendingBytes >= STEP_BYTES) yield* this.write();
  }

  private *copy(filter: RowFilter): Task {
    const { writer, output } = this;
    yield* this.parts.disk.whenWritten(writer.shard.ticket);
    const rows = this.parts.layers.merge(writer.store.storeId, writer.partition, this.inputs, this.withLoose);
    rows.onHidden = (hidden, shown) => (shown.isLarge ? undefined : this.drop(hidden));
    for (; ; rows.advance()) {
      if (rows.needsDisk || output.pendingBytes >= STEP_BYTES) {
        if (output.pendingBytes >= STEP_BYTES) yield* this.write();
        yield* rows.load();
        if (!writer.isCurrent || writer.shard.layout !== this.layout) return;
      }
      const { row } = rows;
      if (row === undefined) return;
      const verdict = filter(row);
      if (verdict === true) this.keep(row);
      else if (verdict === false) this.drop(row);
      else yield* verdict;
    }
  }

  /** The pages are marked as garbage until the commit, so that a restart removes them. */
  private *write(): Task {
    const writes = this.output.take();
    if (!this.writer.isCurrent) return;
    this.hasWritten = true;
    yield* this.parts.disk.write([{ key: garbageKey(this.pages), value: this.pages.to }, ...writes]);
  }

  private get withLoose(): boolean {
    return (this.looseBytes ?? 0) > 0;
  }

  private *commit(mayCommit: () => boolean): Task<boolean> {
    const { inputs, output, writes } = this;
    const { store, partition, shard, isCurrent } = this.writer;
    const isReplaced = shard.fetch !== 'none' || shard.layout !== this.layout;
    // A scan may have added a base meanwhile.
    if (!isCurrent || isReplaced || (this.looseBytes ?? shard.loose.bytes) !== shard.loose.bytes || !mayCommit())
      return false;
    output.endPage();
    for (const write of output.take()) writes.putOther(write);
    if (this.hasWritten) writes.putOther({ key: garbageKey(this.pages), value: undefined });
    const at = inputs.length === 0 ? 0 : shard.runs.indexOf(inputs[0]);
    shard.runs = shard.runs.toSpliced(at, inputs.length, ...(output.run.extent.bytes > 0 ? [output.run] : []));
    shard.layout++;
    const garbage = inputs.map(({ id }) => pagesOf(store.storeId, id));
    if (this.withLoose) {
      shard.loose = new Extent();
      garbage.push(rangeOf('version', store.storeId, partition));
    }
    writes.touch(store, partition);
    const { disk } = this.parts;
    writes.applyTo(disk, garbage);
    yield* disk.whenWritten(disk.lastTicket);
    return true;
  }
}
