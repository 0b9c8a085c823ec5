/**
 * Sends a gateway's Pub/Sub messages for one subject, in order. A message that exceeds one frame is sent in parts. Each
 * part is a request, and the first gateway that acknowledges it lets the next one follow, so the bus is never flooded.
 */
import { BOUNDS, ByteWriter } from '#libs/foundation/kernel';
import {
  type Bus,
  formatTraceparent,
  type PublishOptions,
  type RequestOutcome,
  type TraceContext,
} from '#libs/foundation/ports';
import type { DeliveryWatch } from '#libs/hosts/cluster-member';
import {
  beginPublicationsFrame,
  decodePartAck,
  type Frame,
  FRAME_TYPES,
  PartSender,
  PublicationBatch,
  writeFrameHeader,
} from '#libs/protocol/wire';
import type { Publication } from './message-writer.js';

/** More than the headers of a frame with one message. */
export const FRAME_OVERHEAD_BYTES = 64;
/** More than a `traceparent` header, which counts towards the size of a bus message. */
const TRACE_HEADER_BYTES = 128;

export interface PublicationSenderParts {
  readonly bus: Bus;
  readonly subject: string;
  /** Identifies the gateway in its frames. */
  readonly incarnation: number;
  /** Identifies this sender in its parts. */
  readonly senderId: number;
  readonly maxFrameBytes: number;
  readonly watch: DeliveryWatch;
  guard(action: () => void): void;
}

export class PublicationSender {
  private readonly batch: PublicationBatch;
  private readonly sender: PartSender;
  private readonly maxBatchedBytes: number;
  private abandoned = 0;
  /** Set while the frame of a sampled publication is being sent. */
  private options: PublishOptions | undefined;
  /** The frame that is being sent in parts. */
  private current: Frame | undefined;
  /** The total bytes of all frames so far, and the callbacks that wait for that total to have left the queue. */
  private totalBytes = 0;
  private readonly waiting: { readonly totalBytes: number; readonly done: () => void }[] = [];

  constructor(private readonly parts: PublicationSenderParts) {
    const { incarnation, senderId, maxFrameBytes } = parts;
    this.maxBatchedBytes = PublicationBatch.maxBytes(maxFrameBytes);
    this.sender = new PartSender(senderId, maxFrameBytes, (message, frame) => this.transmit(message, frame));
    this.batch = new PublicationBatch(incarnation, maxFrameBytes, (frame) => this.send(frame));
  }

  /** The number of messages that subscribers on other gateways have missed. */
  get dropped(): number {
    return this.batch.dropped + this.abandoned;
  }

  get queuedBytes(): number {
    return this.sender.queuedBytes;
  }

  /** A publication with a trace gets a frame of its own, with a `traceparent` header if that fits. */
  add(publication: Publication, trace?: TraceContext): void {
    const { buffer, channelOffset, channelLength, messageOffset, messageLength } = publication;
    if (channelLength + messageLength > this.maxBatchedBytes) return this.addLarge(publication);
    const isTraced = trace !== undefined && channelLength + messageLength + TRACE_HEADER_BYTES <= this.maxBatchedBytes;
    if (isTraced) this.batch.flush();
    const frame = this.batch.add(channelLength, messageLength);
    frame.bytes(buffer, channelOffset, channelLength);
    frame.bytes(buffer, messageOffset, messageLength);
    if (!isTraced) return;
    this.options = { headers: { traceparent: formatTraceparent(trace) } };
    this.batch.flush();
    this.options = undefined;
  }

  flush(): void {
    this.batch.flush();
  }

  /** Calls back once the frames that are queued now have been sent or abandoned. */
  whenSent(done: () => void): void {
    this.waiting.push({ totalBytes: this.totalBytes, done });
    this.notify();
  }

  private addLarge({ buffer, channelOffset, channelLength, messageOffset, messageLength }: Publication): void {
    this.batch.flush();
    const writer = new ByteWriter();
    beginPublicationsFrame(writer, this.parts.incarnation);
    writer.reserve(FRAME_OVERHEAD_BYTES + channelLength + messageLength);
    writer.u32(channelLength);
    writer.u32(messageLength);
    writer.bytes(buffer, channelOffset, channelLength);
    writer.bytes(buffer, messageOffset, messageLength);
    writeFrameHeader(writer.buffer, FRAME_TYPES.PUBLICATIONS, writer.length);
    if (!this.send(writer.written())) this.abandoned++;
  }

  private send(frame: Uint8Array): boolean {
    const isTaken = this.sender.send(frame);
    if (isTaken) this.totalBytes += frame.length;
    else this.parts.watch.onLost();
    return isTaken;
  }

  private transmit(message: Uint8Array, frame: Frame): boolean {
    const { bus, subject, guard, watch } = this.parts;
    watch.onSent();
    if (message === frame) {
      const isTaken = bus.publish(subject, message, this.options);
      if (!isTaken) watch.onLost();
      return isTaken;
    }
    this.current = frame;
    bus.request(subject, message, BOUNDS.largePartAckMs, (outcome) => guard(() => this.onOutcome(frame, outcome)));
    return true;
  }

  private onOutcome(frame: Frame, outcome: RequestOutcome): void {
    if (frame !== this.current) return;
    if (outcome.ok) {
      const { incarnation, messageId, index } = decodePartAck(outcome.message.payload);
      this.sender.onAck(incarnation, messageId, index);
    } else {
      // Without responders, no gateway has a subscriber that could miss the message.
      if (outcome.reason !== 'no-responders') {
        this.abandoned++;
        this.parts.watch.onLost();
      }
      this.current = undefined;
      this.sender.abandon(frame);
    }
    if (this.queuedBytes === 0) this.current = undefined;
    this.notify();
  }

  private notify(): void {
    const { waiting } = this;
    while (waiting.length > 0 && waiting[0].totalBytes <= this.totalBytes - this.queuedBytes) waiting.shift()?.done();
  }
}
