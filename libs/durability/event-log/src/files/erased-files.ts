import { type Disk, type DiskCallback, type DiskStep, inTurn } from '#libs/foundation/ports';
import { type FileNames, setAsideIn } from '../format/file-names.js';
import { removing } from '../recovery/settling.js';

/** The first segment and the first checkpoint that have no erased value. */
export interface CleanFiles {
  readonly segment: number;
  readonly checkpoint: number;
}

/**
 * Removes whatever the folders still have before the clean files: what recovery has set aside, and what an earlier removal has
 * failed on. The log must no longer use any of it.
 */
export function removeErasedFiles(disk: Disk, names: FileNames, clean: CleanFiles, done: DiskCallback): void {
  const removingIn =
    (folder: string, firstClean: string): DiskStep =>
    (next) =>
      disk.list(folder, (error, found) => {
        if (error !== undefined) return next(error);
        // The numbers of segments that were set aside are used again, so such a segment may be older than its number says.
        const aside = folder === names.logFolder ? setAsideIn(found) : [];
        const erased = found.filter((name) => `${folder}/${name}` < firstClean || aside.includes(name));
        inTurn(
          erased.map((name) => removing(disk, `${folder}/${name}`)),
          next,
        );
      });
  const { logFolder, checkpointFolder } = names;
  inTurn(
    [
      removingIn(checkpointFolder, names.checkpoint(clean.checkpoint)),
      removingIn(logFolder, names.segment(clean.segment)),
    ],
    done,
  );
}
