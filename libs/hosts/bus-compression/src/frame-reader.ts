/** Whether frames to one member are worth compressing: those that hardly shrink cost both sides time for nothing. */

/** A frame has to shrink to this share at least. */
const WORTHWHILE_SHARE = 7 / 8;
/** Frames that leave as they are between two tries, at most. */
const MAX_PAUSE = 255;

export class FrameReader {
  /** Frames that are not tried after the last one that did not shrink; doubles each time. */
  private pause = 0;
  private passed = 0;

  /** Whether the next frame is to be compressed; to be asked once for each. */
  wantsTry(): boolean {
    if (this.passed === this.pause) return true;
    this.passed++;
    return false;
  }

  /** What a try has shown; answers whether the compressed frame is to be sent. */
  tried(frameBytes: number, compressedBytes: number): boolean {
    const isWorthwhile = compressedBytes <= frameBytes * WORTHWHILE_SHARE;
    this.pause = isWorthwhile ? 0 : Math.min(2 * this.pause + 1, MAX_PAUSE);
    this.passed = 0;
    return isWorthwhile;
  }
}
