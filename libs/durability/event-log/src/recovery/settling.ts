/**
 * Repairs a folder after recovery, so that it can be read to its end and is entirely durable. Data that a process wrote
 * but did not sync is readable after a crash, but would be lost in the next power loss. After a failed fsync, a later
 * one may succeed although the data is lost. Data that is not known to be durable is therefore rewritten.
 *
 * After each step, recovery would reach the same result: invalid files are removed newest first, copies are made before
 * renames, and a segment is either replaced atomically by its copy or overwritten with its own contents.
 */
import {
  inTurn,
  type Disk,
  type DiskCallback,
  type DiskError,
  type DiskFile,
  type DiskStep,
} from '#libs/foundation/ports';
import { EVENT_LOG_BOUNDS } from '../bounds.js';
import { damagedName, settlingName } from '../format/file-names.js';
import { readInSteps } from '../files/file-steps.js';
import { withFile } from '../files/opened-file.js';

export interface SettlingPlan {
  /** Invalid files to remove, in this order. */
  readonly remove: readonly string[];
  /** Files whose contents from `offset` on are set aside. */
  readonly copyAside: readonly { readonly path: string; readonly offset: number; readonly end: number }[];
  /** Files that are set aside as a whole, in this order. */
  readonly renameAside: readonly string[];
  /** Segments whose first `bytes` are rewritten. */
  readonly rewrite: readonly { readonly path: string; readonly bytes: number }[];
}

export function settling(disk: Disk, plan: SettlingPlan): readonly DiskStep[] {
  const { remove, copyAside, renameAside, rewrite } = plan;
  return [
    ...remove.map((path) => removing(disk, path)),
    ...copyAside.map(
      ({ path, offset, end }): DiskStep =>
        (next) =>
          copyRange(disk, path, offset, end, damagedName(path), next),
    ),
    ...renameAside.map((path) => renamingAside(disk, path)),
    ...rewrite.map(
      ({ path, bytes }): DiskStep =>
        (next) =>
          rewriteFile(disk, path, bytes, next),
    ),
  ];
}

export function removing(disk: Disk, path: string): DiskStep {
  return (next) => disk.remove(path, next);
}

export function renamingAside(disk: Disk, path: string): DiskStep {
  return (next) => disk.rename(path, damagedName(path), next);
}

/**
 * Rewrites into a new file, which avoids any bad sectors of the old one. If there is no space for that, it rewrites in
 * place. Otherwise a log that fills more than half of its disk could never be written again.
 */
function rewriteFile(disk: Disk, path: string, bytes: number, done: DiskCallback): void {
  const copy = settlingName(path);
  copyRange(disk, path, 0, bytes, copy, (error) => {
    if (error === undefined) disk.rename(copy, path, done);
    else if (error.code === 'no-space') disk.rewriteInPlace(path, bytes, done);
    else done(error);
  });
}

/** Copies a range to a new durable file, replacing any existing one. On failure, the disk space is freed. */
function copyRange(disk: Disk, from: string, offset: number, end: number, to: string, done: DiskCallback): void {
  const copyInto = (target: DiskFile, finish: DiskCallback): void => {
    let failure: DiskError | undefined;
    const note = (error: DiskError | undefined): void => void (failure ??= error);
    const take = (piece: Uint8Array): boolean => {
      target.append(piece, note);
      return failure === undefined;
    };
    const read = (source: DiskFile, ended: DiskCallback): void =>
      readInSteps(source, offset, end, EVENT_LOG_BOUNDS.recoveryReadBytes, take, ended);
    withFile<void>(disk, from, read, (error) => {
      note(error);
      target.sync((syncError) => finish(failure ?? syncError));
    });
  };
  const steps: DiskStep[] = [
    (next) => disk.writeFileAtomic(to, new Uint8Array(0), next),
    (next) => withFile<void>(disk, to, copyInto, next),
  ];
  inTurn(steps, (error) => {
    if (error === undefined) done(undefined);
    else disk.remove(to, () => done(error));
  });
}
