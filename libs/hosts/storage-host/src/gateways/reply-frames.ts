import { BOUNDS, emptyList } from '#libs/foundation/kernel';
import type { Bus, PublishOptions } from '#libs/foundation/ports';
import type { ReplyWriter } from '#libs/protocol/resp';
import { type Frame, FrameSlab, SplitFrame } from '#libs/protocol/wire';

/** The most bytes of unread frames to track. Above it, their memory is left to the garbage collector. */
const MAX_UNREAD_BYTES = BOUNDS.linkReplyBytes;

/**
 * Pools the memory of finished reply frames, and reuses it once the bus has read them. Fresh memory is expensive if the
 * system clears it page by page: on a virtual machine, that took a fifth of the time of reads.
 */
export class ReplyFrames {
  private readonly slab = new FrameSlab();
  private readonly unread: Uint8Array[] = [];
  /** For each unread frame, the number of messages that the bus has read once it has read that one. */
  private readonly marks: number[] = [];
  private unreadBytes = 0;

  constructor(private readonly bus: Bus) {}

  /**
   * Returns the written frame. A large frame keeps the writer's buffer, which the writer abandons at its next reset.
   */
  copy(writer: ReplyWriter): Frame {
    const { buffer, length, zeroCopyPiece, furtherPieces, zeroCopyAt } = writer;
    if (zeroCopyPiece.length > 0) {
      const own = length > BOUNDS.largeBytes ? buffer.subarray(0, length) : buffer.slice(0, length);
      return new SplitFrame([
        own.subarray(0, zeroCopyAt),
        zeroCopyPiece,
        ...(furtherPieces ?? []),
        own.subarray(zeroCopyAt),
      ]);
    }
    if (length > BOUNDS.largeBytes) return buffer.subarray(0, length);
    if (this.unreadBytes > 0) this.takeBack();
    return this.slab.takeFrom(writer);
  }

  /** Continues in the memory that was used last. Call this only when a message arrives, so that no local gateway is reading a frame. */
  rewind(): void {
    if (this.unreadBytes > 0) this.takeBack();
    this.slab.rewind();
  }

  /** Publishes `message`, which is the whole frame or a part of it. */
  publish(subject: string, message: Uint8Array, frame: Frame | undefined, options: PublishOptions): boolean {
    const isPublished = this.bus.publish(subject, message, options);
    if (message === frame) this.note(message);
    return isPublished;
  }

  private note(frame: Uint8Array): void {
    if (this.unreadBytes > MAX_UNREAD_BYTES) this.forget();
    this.unread.push(frame);
    this.marks.push(this.bus.progress?.published ?? Infinity);
    this.unreadBytes += frame.length;
  }

  private takeBack(): void {
    const { bus, unread, marks } = this;
    const read = bus.isDrained ? Infinity : (bus.progress?.read ?? 0);
    let count = 0;
    for (; count < unread.length && marks[count] <= read; count++) {
      this.slab.giveBack(unread[count]);
      this.unreadBytes -= unread[count].length;
    }
    if (count === unread.length) return this.forget();
    if (count === 0) return;
    unread.splice(0, count);
    marks.splice(0, count);
  }

  private forget(): void {
    emptyList(this.unread);
    emptyList(this.marks);
    this.unreadBytes = 0;
  }
}
