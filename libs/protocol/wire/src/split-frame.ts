import { concatBytes } from '#libs/foundation/kernel';

/** A finished frame: its bytes, or where they are. */
export type Frame = Uint8Array | SplitFrame;

/** Bytes that only this frame keeps in memory: a large value is its store's, or its client's. */
export function ownBytes(frame: Frame): number {
  return frame instanceof Uint8Array ? frame.length : 0;
}

/** The frame in one piece: a copy where it lies in several. */
export function bytesOf(frame: Frame): Uint8Array {
  return frame instanceof Uint8Array ? frame : frame.join();
}

/** A frame whose bytes lie in several places, so that a large value is sent from where it is. Nobody writes there any more. */
export class SplitFrame {
  readonly length: number;

  constructor(private readonly pieces: readonly Uint8Array[]) {
    this.length = pieces.reduce((sum, { length }) => sum + length, 0);
  }

  /** Copies bytes `start` to `end` to `at`. */
  copyTo(target: Uint8Array, at: number, start: number, end: number): void {
    let pieceStart = 0;
    for (const piece of this.pieces) {
      const from = Math.max(start - pieceStart, 0);
      const to = Math.min(end - pieceStart, piece.length);
      if (from < to) target.set(piece.subarray(from, to), at + pieceStart + from - start);
      pieceStart += piece.length;
    }
  }

  /** All of it as one copy. */
  join(): Uint8Array {
    return concatBytes(this.pieces);
  }
}
