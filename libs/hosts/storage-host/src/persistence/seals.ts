/** Where a node keeps which epochs it has sealed: a file, or nowhere where the node keeps nothing. */
import type { SealRecord } from '#libs/durability/ownership';
import { SealFile } from '#libs/durability/ownership-files';
import type { Disk } from '#libs/foundation/ports';

/** Below the node's data folder. */
const SEAL_FILE = 'seals.bin';

export interface Seals {
  /** By group. */
  readonly stored: Uint32Array;
  /** Calls back once they are durable, or with what went wrong; whatever is saved next makes them durable as well. */
  save(seals: readonly SealRecord[], done: (error: Error | undefined) => void): void;
}

export function openSeals(
  disk: Disk | undefined,
  groupCount: number,
  done: (error: Error | undefined, seals: Seals) => void,
): void {
  if (disk === undefined) {
    return done(undefined, { stored: new Uint32Array(groupCount), save: (_, saved) => saved(undefined) });
  }
  const file = new SealFile(disk, SEAL_FILE, groupCount);
  file.load((error, stored) => done(error, { stored, save: (seals, saved) => file.save(seals, saved) }));
}
