/**
 * Stores a member's term and vote. The file starts with one atomically written record. Each change appends a record,
 * and the last one counts. A vote therefore costs one fsync and no rename. Replacing the file would cost two fsyncs,
 * and the folder's fsync would also wait for all other changes in it. This matters because an election waits for two
 * votes in sequence.
 *
 * Rejected alternatives: two alternating slots (the disk port only appends), and a record in the log's segments (a vote
 * would wait for entries being written, and would be read with all of them).
 */
import { type Disk, type DiskCallback, type DiskFile, type DiskStep, inTurn } from '#libs/foundation/ports';
import type { HardState } from '#libs/control/raft';
import { RAFT_LOG_BOUNDS } from './bounds.js';
import { SpaceWait } from './space-wait.js';
import { encodeHardState } from './state-records.js';

export class HardStateFile {
  private file: DiskFile | undefined;
  private records = 0;

  constructor(
    private readonly disk: Disk,
    private readonly path: string,
    private readonly spaceWait = new SpaceWait(),
  ) {}

  /** Replaces the whole file with one record. */
  replacing(state: HardState): DiskStep {
    return (next) => {
      const old = this.file;
      this.file = undefined;
      this.records = 1;
      const steps: DiskStep[] = old === undefined ? [] : [(closed) => old.close(closed)];
      steps.push(
        this.spaceWait.retrying((written) => this.disk.writeFileAtomic(this.path, encodeHardState(state), written)),
      );
      steps.push((opened) => this.open(opened));
      inTurn(steps, next);
    };
  }

  writing(state: HardState): DiskStep {
    const { file } = this;
    if (file === undefined || this.records >= RAFT_LOG_BOUNDS.hardStateRecords) return this.replacing(state);
    const record = encodeHardState(state);
    const append = this.spaceWait.appending(file, this.records++ * record.length, record);
    return (next) => inTurn([append, (synced) => file.sync(synced)], next);
  }

  close(done: DiskCallback): void {
    const { file } = this;
    this.file = undefined;
    if (file === undefined) done(undefined);
    else file.close(done);
  }

  private open(next: DiskCallback): void {
    this.disk.open(this.path, { create: false }, (error, file) => {
      if (error === undefined) this.file = file;
      next(error);
    });
  }
}
