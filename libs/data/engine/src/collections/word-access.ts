/** Copies and compares the short byte ranges of a tree by words, which costs the same per word as per byte. */
import { compareBytes, copyWords, registeredView } from '#libs/foundation/kernel';

/** Above this, the platform's copy function is faster. */
const LOOP_COPY_BYTES = 256;

/** Works on ranges of the caller's buffers. It remembers the last buffer's view, because the next one is usually the same. */
export class WordAccess {
  private bytes: Uint8Array | undefined = undefined;
  private view: DataView | undefined = undefined;

  /** Like `compareBytes`, for a first range whose view is known. */
  compare(
    bytes: Uint8Array,
    view: DataView,
    at: number,
    length: number,
    other: Uint8Array,
    otherAt: number,
    otherLength: number,
  ): number {
    const otherView = this.viewOf(other);
    const last = (length < otherLength ? length : otherLength) - 4;
    if (last < 0 || otherView === undefined) return compareBytes(bytes, at, length, other, otherAt, otherLength);
    // The last step may repeat some bytes, which are equal.
    for (let i = 0; ; i = i + 4 < last ? i + 4 : last) {
      const word = view.getUint32(at + i);
      const otherWord = otherView.getUint32(otherAt + i);
      if (word !== otherWord) return word < otherWord ? -1 : 1;
      if (i === last) return length - otherLength;
    }
  }

  /** Like `copyWords`. */
  copy(source: Uint8Array, from: number, target: Uint8Array, view: DataView, to: number, length: number): void {
    const sourceView = this.viewOf(source);
    if (sourceView === undefined || length > LOOP_COPY_BYTES) copyWords(source, from, target, view, to, length);
    else copyShort(sourceView, from, view, to, length);
  }

  private viewOf(bytes: Uint8Array): DataView | undefined {
    if (bytes !== this.bytes) {
      this.bytes = bytes;
      this.view = registeredView(bytes);
    }
    return this.view;
  }
}

/** Copies between ranges that do not overlap. The last step may repeat some bytes. */
export function copyShort(source: DataView, from: number, target: DataView, to: number, length: number): void {
  if (length < 8) {
    for (let i = 0; i < length; i++) target.setUint8(to + i, source.getUint8(from + i));
    return;
  }
  const last = length - 8;
  for (let i = 0; i < last; i += 8) target.setBigInt64(to + i, source.getBigInt64(from + i, true), true);
  target.setBigInt64(to + last, source.getBigInt64(from + last, true), true);
}
