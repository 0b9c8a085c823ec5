import type { UnsupportedVersionError } from '#libs/foundation/kernel';
import type { DiskError } from '#libs/foundation/ports';

export type EventLogErrorCode =
  /** The disk failed while the log was being opened or read. */
  | 'io'
  /** What was durable does not read any more. */
  | 'damaged'
  /** A file that must be there is not. */
  | 'missing'
  /** A file belongs to another log. */
  | 'foreign'
  /** A file, or a record in one, is of a format version that this release does not read. */
  | 'unsupported'
  /** More waits for the disk than the log may hold: a batch was refused. */
  | 'overrun'
  /** The log has lost something while a checkpoint was written: the next one will have it. */
  | 'incomplete'
  /** The log was closed while this was under way. */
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
  closed: 'Nothing has to be done.',
};

/** Names the file, the place in it, what is wrong there and what to do. */
export class EventLogError extends Error {
  override readonly name = 'EventLogError';
  constructor(
    readonly code: EventLogErrorCode,
    readonly path: string,
    /** A byte of the file; 0 where the whole of it is meant. */
    readonly offset: number,
    readonly problem: string,
    options?: ErrorOptions,
  ) {
    super(`${faultText(path, offset, problem)}. ${ADVICE[code]}`, options);
  }

  /** The message without what to do. */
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
