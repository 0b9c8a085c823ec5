/**
 * Persists the {@link ForeignSpans} in a file beside the log, because the log does not show which node made its
 * changes. Without the file, all changes in the log count as this node's own.
 */
import type { ChangeId } from '#libs/data/change-feed';
import { unlessMalformed } from '#libs/foundation/kernel';
import type { Disk } from '#libs/foundation/ports';
import { checked, withChecksum } from './checked-bytes.js';
import { ForeignSpans } from './foreign-spans.js';

const SPANS_FILE = 'earlier-owners';

export class KeptSpans {
  spans = new ForeignSpans();
  private savedRevision = 0;
  private isSaving = false;

  constructor(private readonly disk: Disk) {}

  /** A damaged file counts as missing. */
  load(done: () => void): void {
    this.disk.readFile(SPANS_FILE, (error, bytes) => {
      if (error === undefined) this.spans = unlessMalformed(() => ForeignSpans.fromBytes(checked(bytes))) ?? this.spans;
      done();
    });
  }

  /** Call this if a part of the log is lost. Marks the changes of this node's partitions up to `at` as unknown. */
  lose(partitionCount: number, at: ChangeId): void {
    for (let partition = 0; partition < partitionCount; partition++) {
      if (!this.spans.isLeft(partition)) this.spans.arrived(partition, '', at);
    }
    // Save at once, because the next start would not detect the loss in the remaining log.
    this.tick();
  }

  /** Call this several times a second. */
  tick(): void {
    const { revision } = this.spans;
    if (this.isSaving || revision === this.savedRevision) return;
    this.isSaving = true;
    this.disk.writeFileAtomic(SPANS_FILE, withChecksum(this.spans.toBytes()), (error) => {
      this.isSaving = false;
      if (error === undefined) this.savedRevision = revision;
    });
  }
}
