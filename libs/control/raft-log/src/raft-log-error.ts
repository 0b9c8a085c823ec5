import type { UnsupportedVersionError } from '#libs/foundation/kernel';

export type RaftLogErrorCode =
  /** The disk failed. Nothing may be assumed durable any more, so the node stops. */
  | 'io'
  /**
   * Durable data is unreadable and cannot be restored under this member id: a term, a vote, a snapshot, or the log of a
   * single-member group.
   */
  | 'damaged'
  /** A file has a format version that this release cannot read. The file is left unchanged. */
  | 'unsupported';

/** A Raft log failure. The message names the file, the problem and the remedy. */
export class RaftLogError extends Error {
  override readonly name = 'RaftLogError';
  constructor(
    readonly code: RaftLogErrorCode,
    readonly path: string,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

export function damaged(path: string, problem: string): RaftLogError {
  return new RaftLogError(
    'damaged',
    path,
    `${path} is damaged: ${problem}. Remove this member from the group, empty its folder and let it join again.`,
  );
}

export function unsupported(path: string, cause: UnsupportedVersionError): RaftLogError {
  return new RaftLogError('unsupported', path, `${path}: ${cause.message}`, { cause });
}

export function damagedAlone(path: string, problem: string): RaftLogError {
  return new RaftLogError(
    'damaged',
    path,
    `${path} is damaged: ${problem}. As far as the log reads this member is alone, so nobody can send it what is lost. ` +
      'In a cluster, move its folder away and run hypercache recover. For a standalone server, see docs/operations/durability.md. ' +
      'Where there are other members after all, restore nothing: remove this one from the group, empty its folder and let it join again.',
  );
}
