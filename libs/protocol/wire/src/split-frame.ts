import { concatBytes } from '#libs/foundation/kernel';

/** A finished frame, either contiguous or split across buffers. */
export type Frame = Uint8Array | SplitFrame;

/** Returns the bytes that only this frame keeps in memory. A large value belongs to its store or client instead. */
export function ownBytes(frame: Frame): number {
  return frame instanceof Uint8Array ? frame.length : 0;
}

/** Returns the frame as contiguous bytes. A split frame is copied. */
export function bytesOf(frame: Frame): Uint8Array {
  return frame instanceof Uint8Array ? frame : frame.join();
}

/** A frame that spans several buffers, so that a large value is sent without a copy. The buffers must not change. */
export class SplitFrame {
  readonly length: number;

  constructor(private readonly pieces: readonly Uint8Array[]) {
    this.length = pieces.reduce((sum, { length }) => sum + length, 0);
  }

  /** Copies the frame's bytes from `start` to `end` into `target` at offset `at`. */
  copyTo(target: Uint8Array, at: number, start: number, end: number): void {
    let pieceStart = 0;
    for (const piece of this.pieces) {
      const from = Math.max(start - pieceStart, 0);
      const to = Math.min(end - pieceStart, piece.length);
      if (from < to) target.set(piece.subarray(from, to), at + pieceStart + from - start);
      pieceStart += piece.length;
    }
  }

  /** Returns a contiguous copy of the frame. */
  join(): Uint8Array {
    return concatBytes(this.pieces);
  }
}
