/** Reads a checkpoint file in steps and passes its verified contents to the visitor. */
import { UnsupportedVersionError } from '#libs/foundation/kernel';
import type { Disk } from '#libs/foundation/ports';
import { EVENT_LOG_BOUNDS } from '../bounds.js';
import type { BlockFault } from '../format/block-parser.js';
import { CHECKPOINT_HEADER_BYTES } from '../format/checkpoint-format.js';
import { CheckpointParser } from '../format/checkpoint-parser.js';
import { EventLogError, ioError, unsupported } from '../event-log-error.js';
import { readInSteps } from '../files/file-steps.js';
import type { FoundCheckpoint } from '../files/log-folder.js';
import { withFile } from '../files/opened-file.js';
import type { RecoveryVisitor } from '../recovery/recovery-visitor.js';

export class CheckpointLoader {
  private readonly parser: CheckpointParser;
  /** Set if a record has a version that this release cannot read. */
  private refusal: EventLogError | undefined;

  constructor(
    private readonly disk: Disk,
    private readonly path: string,
    private readonly checkpoint: FoundCheckpoint,
    visitor: RecoveryVisitor,
    private readonly onBytes: (bytes: number) => void,
  ) {
    this.parser = new CheckpointParser(checkpoint.head, checkpoint.fileBytes, visitor);
  }

  /** Fails with `damaged` if the content is unreadable. The visitor must then discard what it received. */
  load(done: (error: EventLogError | undefined) => void): void {
    const { path } = this;
    let fault: BlockFault | undefined;
    withFile<void>(
      this.disk,
      path,
      (file, finish) => {
        const take = (piece: Uint8Array): boolean => {
          fault = this.take(piece);
          this.onBytes(piece.length);
          return fault === undefined;
        };
        const { fileBytes } = this.checkpoint;
        readInSteps(file, CHECKPOINT_HEADER_BYTES, fileBytes, EVENT_LOG_BOUNDS.recoveryReadBytes, take, finish);
      },
      (error) => {
        if (error !== undefined) return done(ioError(error));
        if (this.refusal !== undefined) return done(this.refusal);
        if (fault === undefined && this.parser.verifiedFooter === undefined)
          fault = { offset: this.parser.blocks.offset, problem: 'it ends too early' };
        done(fault && new EventLogError('damaged', path, fault.offset, fault.problem));
      },
    );
  }

  private take(piece: Uint8Array): BlockFault | undefined {
    const parser = this.parser.blocks;
    const error = parser.tryTake(piece);
    if (error === undefined) return parser.fault;
    if (error instanceof UnsupportedVersionError) this.refusal = unsupported(this.path, parser.offset, error);
    return { offset: parser.offset, problem: error.message };
  }
}
