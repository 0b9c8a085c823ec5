/** The file system that holds a data folder. Its methods are synchronous and never throw. */
export interface Volume {
  /** Returns undefined if the file system does not report its size. */
  measure(): VolumeSize | undefined;
  /** The size of the ballast, a file whose only purpose is to keep space from other writers. */
  readonly ballastBytes: number;
  /** Shrinks the ballast, or grows it as far as there is space. */
  resizeBallast(bytes: number): void;
}

export interface VolumeSize {
  readonly freeBytes: number;
  readonly capacityBytes: number;
}

/** The result of `statfs`. Only recent versions of Node report `frsize`. */
interface BlockCounts {
  readonly bavail: number;
  readonly blocks: number;
  readonly bsize: number;
  readonly frsize?: number;
}

/** Blocks are counted in `frsize`. `bsize` is the preferred size of a transfer, which on virtiofs is 256 times as large. */
export function volumeSizeOf({ bavail, blocks, bsize, frsize }: BlockCounts): VolumeSize {
  const blockBytes = frsize || bsize;
  return { freeBytes: bavail * blockBytes, capacityBytes: blocks * blockBytes };
}

/** The space of a data folder, as hosts see it. Both sizes are 0 while they are unknown. */
export interface DiskSpace extends VolumeSize {
  /** Whether files that are kept only for convenience should be deleted. */
  readonly isScarce: boolean;
  /** Whether only the reserve is left, so that client writes must be refused. */
  readonly isFull: boolean;
}
