/** The file system of a data folder, and the folder's ballast file. */
import { appendFileSync, statfsSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { type Volume, type VolumeSize, volumeSizeOf } from '#libs/foundation/ports';

export class FolderVolume implements Volume {
  private readonly ballastPath: string;

  constructor(private readonly folder: string) {
    this.ballastPath = join(folder, 'ballast');
  }

  measure(): VolumeSize | undefined {
    try {
      const size = volumeSizeOf(statfsSync(this.folder));
      return size.capacityBytes === 0 ? undefined : size;
    } catch {
      return undefined;
    }
  }

  get ballastBytes(): number {
    try {
      return statSync(this.ballastPath).size;
    } catch {
      return 0;
    }
  }

  resizeBallast(bytes: number): void {
    const missingBytes = bytes - this.ballastBytes;
    try {
      if (missingBytes < 0) truncateSync(this.ballastPath, bytes);
      else appendFileSync(this.ballastPath, new Uint8Array(missingBytes));
    } catch {
      // On a full disk the part that was written stays, and `ballastBytes` reports it.
    }
  }
}
