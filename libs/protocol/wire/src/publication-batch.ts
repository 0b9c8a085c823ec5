import { BOUNDS, ByteWriter } from '#libs/foundation/kernel';
import {
  beginPublicationsFrame,
  finishPublicationsFrame,
  PUBLICATION_HEADER_BYTES,
  PUBLICATIONS_HEADER_BYTES,
} from './publications-frame.js';

/** Collects the messages of a turn for one subject, so that they leave as one frame, or as a few where they are many. */
export class PublicationBatch {
  /** Messages that the bus did not take: nobody elsewhere gets them. */
  dropped = 0;
  private readonly writer = new ByteWriter(4096);
  private count = 0;

  constructor(
    private readonly incarnation: number,
    private readonly maxFrameBytes: number,
    private readonly transmit: (frame: Uint8Array) => boolean,
  ) {}

  /** Channel and message together, of one publication. */
  static maxBytes(maxFrameBytes: number): number {
    return maxFrameBytes - PUBLICATIONS_HEADER_BYTES - PUBLICATION_HEADER_BYTES;
  }

  get isEmpty(): boolean {
    return this.count === 0;
  }

  /** The caller writes exactly so many bytes of channel and message, which must be within {@link maxBytes}. */
  add(channelLength: number, messageLength: number): ByteWriter {
    const { writer } = this;
    const bytes = PUBLICATION_HEADER_BYTES + channelLength + messageLength;
    if (this.count > 0 && writer.length + bytes > Math.min(BOUNDS.flushFrameBytes, this.maxFrameBytes)) this.flush();
    if (this.count === 0) beginPublicationsFrame(writer, this.incarnation);
    this.count++;
    writer.u32(channelLength);
    writer.u32(messageLength);
    return writer;
  }

  flush(): void {
    if (this.count === 0) return;
    if (!this.transmit(finishPublicationsFrame(this.writer))) this.dropped += this.count;
    this.count = 0;
  }
}
