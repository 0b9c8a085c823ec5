/**
 * Which of this node's partitions were another's, and when, in a file beside the log: the log alone does not tell whose changes it has. Without the
 * file all that the log holds is taken for this node's own.
 */
import type { ChangeId } from '#libs/data/change-feed';
import { DecodeError } from '#libs/foundation/kernel';
import type { Disk } from '#libs/foundation/ports';
import { checked, withChecksum } from './checked-bytes.js';
import { ForeignSpans } from './foreign-spans.js';

const SPANS_FILE = 'earlier-owners';

export class KeptSpans {
  spans = new ForeignSpans();
  private savedRevision = 0;
  private isSaving = false;

  constructor(private readonly disk: Disk) {}

  /** Damaged files count as missing ones. */
  load(done: () => void): void {
    this.disk.readFile(SPANS_FILE, (error, bytes) => {
      try {
        if (error === undefined) this.spans = ForeignSpans.fromBytes(checked(bytes));
      } catch (cause) {
        if (!(cause instanceof DecodeError)) throw cause;
      }
      done();
    });
  }

  /** Some of the log is gone: of partitions that were this node's nobody can tell what happened until then. */
  lose(partitionCount: number, at: ChangeId): void {
    for (let partition = 0; partition < partitionCount; partition++) {
      if (!this.spans.isLeft(partition)) this.spans.arrived(partition, '', at);
    }
    // At once, since the next start finds nothing missing in what is left of the log.
    this.tick();
  }

  /** To be called several times a second. */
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
