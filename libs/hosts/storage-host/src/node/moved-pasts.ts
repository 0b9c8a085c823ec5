/** A partition's histories on their way to its next primary. */
export interface LentPasts {
  /** Whether the next primary's clock has been told how far this one is. */
  readonly hasBegun: boolean;
  readonly isReading: boolean;
  /** The next piece; undefined behind the last one, and where the disk takes too long. */
  next(done: (piece: Uint8Array | undefined) => void): void;
}

/** Histories, for those who move partitions. */
export interface MovedPasts {
  /** What a partition's next primary is to get; undefined where there is nothing. */
  lend(partition: number): LentPasts | undefined;
  /** A piece of it, in a frame from `offset` on. Throws DecodeError. */
  take(partition: number, frame: Uint8Array, offset: number): void;
  /** What has come of it is void. */
  forget(partition: number): void;
}
