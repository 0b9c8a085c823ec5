/** Replaces adjacent runs of a shard by one new run. Readers see the old ones until the commit, which is one write. */
import { pagesOf, rangeOf, valueKey } from '#libs/data/history';
import { HistoryWrites } from '../storage/history-writes.js';
import type { ShardWriter } from '../storage/shard-writer.js';
import { type Task, TaskLock, waitFor } from '../storage/task.js';
import { Extent, type Run } from '../storage/layers/extent.js';
import type { LayerRow } from '../storage/layers/merged-rows.js';
import { PendingRun, type PendingRunParts } from '../storage/layers/pending-run.js';
import type { VersionLayers } from '../storage/layers/version-layers.js';

export interface RunMergeParts extends PendingRunParts {
  readonly layers: VersionLayers;
}

/** Decides on each row of a merge. A task must do its own keeping or dropping. */
export type RowFilter = (row: LayerRow) => boolean | Task;

export class RunMerge {
  /** The batch that commits the merge. */
  readonly writes = new HistoryWrites();
  readonly pending: PendingRun;
  private readonly withLoose: boolean;
  private readonly layout: number;

  /** With `baseMs`, the merge must begin with the oldest run, and includes the loose rows. */
  constructor(
    private readonly parts: RunMergeParts,
    private readonly writer: ShardWriter,
    private readonly inputs: readonly Run[],
    baseMs?: number,
  ) {
    this.pending = new PendingRun(parts, writer, baseMs);
    this.layout = writer.shard.layout;
    this.withLoose = baseMs !== undefined && writer.shard.loose.bytes > 0;
  }

  /**
   * `mayCommit` is asked last, and may add to {@link writes}. A merge that removes versions must commit under the `lock` of
   * their readers. Returns whether the merge was committed.
   */
  *run(filter: RowFilter, mayCommit: () => boolean, lock = new TaskLock()): Task<boolean> {
    try {
      yield* this.copy(filter);
      return yield* lock.hold(this.commit(mayCommit));
    } finally {
      this.pending.end();
    }
  }

  keep(row: LayerRow): void {
    const value = row.isLarge ? row.largeValue : undefined;
    if (value === undefined) this.pending.output.addRow(row);
    else this.pending.output.add({ key: row.key(), value });
  }

  drop(row: LayerRow): void {
    if (row.isLarge) this.writes.putOther({ key: valueKey(row.key()), value: undefined });
  }

  private *copy(filter: RowFilter): Task {
    const { writer, pending, inputs: runs, withLoose } = this;
    yield* this.parts.disk.whenWritten(writer.shard.ticket);
    const rows = this.parts.layers.merge(writer.store.storeId, writer.partition, { runs, withLoose });
    rows.onHidden = (hidden, shown) => (shown.isLarge ? undefined : this.drop(hidden));
    for (; ; rows.advance()) {
      if (rows.needsDisk || pending.isWriteDue) {
        if (pending.isWriteDue) yield* waitFor((done) => pending.write(done));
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

  private *commit(mayCommit: () => boolean): Task<boolean> {
    const { inputs, writes } = this;
    const { store, partition, shard, isCurrent } = this.writer;
    const isReplaced = shard.fetch !== 'none' || shard.layout !== this.layout;
    if (!isCurrent || isReplaced || !mayCommit()) return false;
    const at = inputs.length === 0 ? 0 : shard.runs.indexOf(inputs[0]);
    shard.runs = shard.runs.toSpliced(at, inputs.length, ...this.pending.commit(writes));
    const garbage = inputs.map(({ id }) => pagesOf(store.storeId, id));
    if (this.withLoose) {
      shard.loose = new Extent();
      garbage.push(rangeOf('version', store.storeId, partition));
    }
    const { disk } = this.parts;
    writes.applyTo(disk, garbage);
    yield* disk.whenWritten(disk.lastTicket);
    return true;
  }
}
