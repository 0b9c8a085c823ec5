import type { UnsupportedVersionError } from '#libs/foundation/kernel';
import type { DiskError } from '#libs/foundation/ports';

export type EventLogErrorCode =
  /** The disk failed while the log was being opened or read. */
  | 'io'
  /** Data that was durable can no longer be read. */
  | 'damaged'
  /** A required file is missing. */
  | 'missing'
  /** A file belongs to another log. */
  | 'foreign'
  /** A file or a record has a format version that this release cannot read. */
  | 'unsupported'
  /** A batch was refused because the pending bytes would exceed their limit. */
  | 'overrun'
  /** The log lost data while a checkpoint was being written, or the checkpoint missed some. The next checkpoint will contain that data. */
  | 'incomplete'
  /** The visitor declined what recovery had read. */
  | 'declined'
  /** The log was closed while the operation was in progress. */
  | 'closed';

const ACCEPT_LOSS =
  'or start once with HC_PERSISTENCE_ACCEPT_LOSS=yes: the node goes on with what lies before, and sets the rest aside as .damaged. Behind a checkpoint that is lost that may be everything.';

const ADVICE: Readonly<Record<EventLogErrorCode, string>> = {
  io: 'See to the disk and start again.',
  damaged: `Bring the file back from a copy, ${ACCEPT_LOSS}`,
  missing: `Bring the file back, ${ACCEPT_LOSS}`,
  foreign: 'Remove it, or give this node the folder that belongs to it.',
  unsupported: 'Nothing was changed here.',
  overrun: 'The disk is too slow for what is written.',
  incomplete: 'The next checkpoint will have it.',
  declined: 'Nothing was changed here.',
  closed: 'Nothing has to be done.',
};

/** An error of the log. Its message names the file, the offset, the problem and the remedy. */
export class EventLogError extends Error {
  override readonly name = 'EventLogError';
  constructor(
    readonly code: EventLogErrorCode,
    readonly path: string,
    /** The byte offset in the file, or 0 if the problem concerns the whole file. */
    readonly offset: number,
    readonly problem: string,
    options?: ErrorOptions,
  ) {
    super(`${faultText(path, offset, problem)}. ${ADVICE[code]}`, options);
  }

  /** The message without the remedy. */
  get fault(): string {
    return faultText(this.path, this.offset, this.problem);
  }
}

function faultText(path: string, offset: number, problem: string): string {
  return `${path}: ${problem}${offset > 0 ? ` (byte ${offset})` : ''}`;
}

export function ioError(cause: DiskError): EventLogError {
  return new EventLogError('io', cause.path, 0, cause.message, { cause });
}

export function unsupported(path: string, offset: number, cause: UnsupportedVersionError): EventLogError {
  return new EventLogError('unsupported', path, offset, cause.message, { cause });
}
