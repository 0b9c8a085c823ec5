/** Keeps the progress of a node's erasures across restarts. Without the file, the node erases everything again. */
import type { CleanFiles } from '#libs/durability/event-log';
import { DecodeError, type Task, utf8Bytes, utf8Text, waitFor } from '#libs/foundation/kernel';
import type { Disk } from '#libs/foundation/ports';
import { checked, withChecksum } from '../persistence/checked-bytes.js';

const ERASURE_FILE = 'erasures';

/** The time of a marker, by store id. */
export type MarkerTimes = Record<number, number>;

/** A round of erasing whose checkpoint has been written. */
export interface Round extends CleanFiles {
  /** The markers that the round completes. */
  readonly markers: MarkerTimes;
  /** When the earlier files are deleted. */
  readonly dueAtMs: number;
}

export interface ErasureProgress {
  readonly logId: number;
  readonly erased: MarkerTimes;
  /** Oldest first. */
  readonly rounds: readonly Round[];
}

export function* loadProgress(disk: Disk): Task<ErasureProgress | undefined> {
  const bytes = yield* waitFor<Uint8Array | undefined>((done) =>
    disk.readFile(ERASURE_FILE, (error, read) => done(error === undefined ? read : undefined)),
  );
  try {
    return bytes && (JSON.parse(utf8Text(checked(bytes))) as ErasureProgress);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return undefined;
  }
}

/** Returns whether the progress is durable. */
export function saveProgress(disk: Disk, progress: ErasureProgress): Task<boolean> {
  const bytes = withChecksum(utf8Bytes(JSON.stringify(progress)));
  return waitFor((done) => disk.writeFileAtomic(ERASURE_FILE, bytes, (error) => done(error === undefined)));
}
