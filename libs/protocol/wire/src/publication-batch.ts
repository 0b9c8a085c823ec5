import { BOUNDS, ByteWriter } from '#libs/foundation/kernel';
import {
  beginPublicationsFrame,
  finishPublicationsFrame,
  PUBLICATION_HEADER_BYTES,
  PUBLICATIONS_HEADER_BYTES,
} from './publications-frame.js';

/** Batches the Pub/Sub messages of one turn for one subject into as few frames as the size limit allows. */
export class PublicationBatch {
  /** The number of messages that the bus rejected. Other nodes never receive them. */
  dropped = 0;
  private readonly writer = new ByteWriter(4096);
  private count = 0;

  constructor(
    private readonly incarnation: number,
    private readonly maxFrameBytes: number,
    private readonly transmit: (frame: Uint8Array) => boolean,
  ) {}

  /** Returns the maximum combined size of the channel and message of one publication. */
  static maxBytes(maxFrameBytes: number): number {
    return maxFrameBytes - PUBLICATIONS_HEADER_BYTES - PUBLICATION_HEADER_BYTES;
  }

  get isEmpty(): boolean {
    return this.count === 0;
  }

  /**
   * Starts a publication. The caller must write exactly the given channel and message bytes to the returned writer.
   * Their total must not exceed {@link maxBytes}.
   */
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
