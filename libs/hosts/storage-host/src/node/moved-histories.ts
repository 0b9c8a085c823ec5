/** The transfer of a partition's history to its next primary. */
export interface OutgoingHistories {
  /** Whether the next primary has been sent this node's clock reading. */
  readonly hasBegun: boolean;
  readonly isReading: boolean;
  /** Reads the next piece. It is undefined after the last piece, or if the disk takes too long. */
  next(done: (piece: Uint8Array | undefined) => void): void;
}

/** The node's entry history, as partition moves use it. */
export interface MovedHistories {
  /** Starts a transfer to the partition's next primary. Returns undefined if there is nothing to send. */
  startTransfer(partition: number): OutgoingHistories | undefined;
  /** Takes a received piece, which starts at `offset` in the frame. Throws DecodeError. */
  take(partition: number, frame: Uint8Array, offset: number): void;
  /** Discards the pieces received so far. */
  forget(partition: number): void;
}
