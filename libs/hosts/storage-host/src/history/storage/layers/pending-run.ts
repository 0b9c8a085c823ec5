/** A run that is written in several batches. Its pages are marked as garbage until the commit, so that a restart removes them. */
import { garbageKey, type KeyRange, pagesOf } from '#libs/data/history';
import type { OrderedEntry } from '#libs/foundation/ports';
import type { HistoryDisk } from '../history-disk.js';
import type { HistoryIndex } from '../history-index.js';
import type { HistoryWrites } from '../history-writes.js';
import type { ShardWriter } from '../shard-writer.js';
import { type Task, waitFor } from '../task.js';
import type { Run } from './extent.js';
import type { RunWriter } from './run-writer.js';

/** The output that is written in one step. */
const STEP_BYTES = 256 * 1024;

export interface PendingRunParts {
  readonly disk: HistoryDisk;
  readonly historyIndex: HistoryIndex;
}

export class PendingRun {
  readonly output: RunWriter;
  private readonly pages: KeyRange;
  private hasWritten = false;

  /** Versions up to `baseMs` form the run's base. */
  constructor(
    private readonly parts: PendingRunParts,
    private readonly writer: ShardWriter,
    baseMs?: number,
  ) {
    const { storeId } = writer.store;
    this.output = parts.historyIndex.recent.newRun(storeId, baseMs);
    this.pages = pagesOf(storeId, this.output.run.id);
  }

  get isWriteDue(): boolean {
    return this.output.pendingBytes >= STEP_BYTES;
  }

  *add(entry: OrderedEntry): Task {
    this.output.add(entry);
    if (this.isWriteDue) yield* waitFor((done) => this.write(done));
  }

  /** Writes the finished pages. */
  write(done: () => void): void {
    const writes = this.output.take();
    if (!this.writer.isCurrent) return this.parts.disk.apply([], done);
    if (!this.hasWritten) this.writer.shard.pendingRuns++;
    this.hasWritten = true;
    this.parts.disk.apply([{ key: garbageKey(this.pages), value: this.pages.to }, ...writes], done);
  }

  /** Adds the rest to the batch that commits the run. Returns the run, unless it is empty. */
  commit(writes: HistoryWrites): readonly Run[] {
    const { output } = this;
    for (const write of output.finish()) writes.putOther(write);
    if (this.release()) writes.putOther({ key: garbageKey(this.pages), value: undefined });
    writes.touch(this.writer.store, this.writer.partition);
    this.writer.shard.layout++;
    return output.run.extent.bytes > 0 ? [output.run] : [];
  }

  /** Removes the run unless it was committed. */
  end(): void {
    if (this.release()) this.parts.disk.discard([this.pages]);
  }

  private release(): boolean {
    const { hasWritten } = this;
    if (hasWritten) this.writer.shard.pendingRuns--;
    this.hasWritten = false;
    return hasWritten;
  }
}
