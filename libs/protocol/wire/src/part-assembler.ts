import { allocateMessage, crc32, DecodeError, NO_BYTES } from '#libs/foundation/kernel';
import { FRAME_HEADER_BYTES } from './frame.js';
import { PART_HEADER_BYTES } from './parts.js';

/**
 * Reassembles one message at a time from its parts. Memory is committed only as bytes arrive (message-memory.ts). A
 * gap, a CRC mismatch or a new message id discards the partial message. Duplicate parts are ignored.
 */
export class PartAssembler {
  private incarnation = 0;
  private messageId = 0;
  private nextIndex = 0;
  private partCount = 0;
  private messageBytes = 0;
  private received = 0;
  private message = NO_BYTES;

  constructor(private readonly maxMessageBytes: number) {}

  /** Bytes of the unfinished message that have arrived. */
  get heldBytes(): number {
    return this.received;
  }

  /** Adds a PART frame whose envelope has been validated. Returns the whole message if this was its last part. */
  accept(part: Uint8Array): Uint8Array | undefined {
    if (part.length <= PART_HEADER_BYTES) throw new DecodeError('part is truncated');
    const view = new DataView(part.buffer, part.byteOffset, part.byteLength);
    const index = view.getUint32(FRAME_HEADER_BYTES + 8, true);
    const isCurrent = this.isCurrent(view);
    if (isCurrent && index < this.nextIndex) return undefined;
    if (!isCurrent && index === 0) this.begin(view);
    else if (!isCurrent || index !== this.nextIndex) {
      this.drop();
      return undefined;
    }
    return this.append(part, view.getUint32(FRAME_HEADER_BYTES + 20, true));
  }

  private append(part: Uint8Array, crc: number): Uint8Array | undefined {
    const bytes = part.length - PART_HEADER_BYTES;
    if (this.received + bytes > this.messageBytes) throw this.dropped('parts exceed their message');
    if (crc32(part, PART_HEADER_BYTES, bytes) !== crc) throw this.dropped('part has a wrong CRC');
    if (this.received === 0) this.message = this.allocate();
    this.message.set(part.subarray(PART_HEADER_BYTES), this.received);
    this.received += bytes;
    this.nextIndex++;
    return this.nextIndex === this.partCount ? this.finish() : undefined;
  }

  private begin(view: DataView): void {
    this.drop();
    const partCount = view.getUint32(FRAME_HEADER_BYTES + 12, true);
    const messageBytes = view.getUint32(FRAME_HEADER_BYTES + 16, true);
    if (messageBytes > this.maxMessageBytes) throw new DecodeError(`message of ${messageBytes} bytes is too large`);
    if (partCount === 0 || partCount > messageBytes) throw new DecodeError('message has a wrong number of parts');
    this.incarnation = view.getUint32(FRAME_HEADER_BYTES, true);
    this.messageId = view.getUint32(FRAME_HEADER_BYTES + 4, true);
    this.partCount = partCount;
    this.messageBytes = messageBytes;
  }

  /** Whether the part belongs to the message that is being put together. */
  private isCurrent(view: DataView): boolean {
    return (
      this.partCount > 0 &&
      view.getUint32(FRAME_HEADER_BYTES, true) === this.incarnation &&
      view.getUint32(FRAME_HEADER_BYTES + 4, true) === this.messageId
    );
  }

  private finish(): Uint8Array {
    if (this.received !== this.messageBytes) throw this.dropped('parts fall short of their message');
    const { message } = this;
    this.drop();
    return message;
  }

  private allocate(): Uint8Array {
    try {
      return allocateMessage(this.messageBytes);
    } catch {
      throw this.dropped(`no memory for a message of ${this.messageBytes} bytes`);
    }
  }

  private dropped(reason: string): DecodeError {
    this.drop();
    return new DecodeError(reason);
  }

  private drop(): void {
    this.message = NO_BYTES;
    this.received = 0;
    this.nextIndex = 0;
    this.partCount = 0;
    this.messageBytes = 0;
  }
}

/** Reassembles messages from several senders, keyed by incarnation. At the limit, the oldest message is discarded. */
export class PartAssemblers {
  private readonly bySender = new Map<number, PartAssembler>();

  constructor(
    private readonly maxMessageBytes: number,
    private readonly maxAssemblies: number,
  ) {}

  /** As {@link PartAssembler.accept}. */
  accept(part: Uint8Array): Uint8Array | undefined {
    if (part.length <= PART_HEADER_BYTES) throw new DecodeError('part is truncated');
    const view = new DataView(part.buffer, part.byteOffset, part.byteLength);
    const sender = view.getUint32(FRAME_HEADER_BYTES, true);
    const assembler = this.bySender.get(sender) ?? this.open(sender);
    try {
      return assembler.accept(part);
    } finally {
      if (assembler.heldBytes === 0) this.bySender.delete(sender);
    }
  }

  private open(sender: number): PartAssembler {
    if (this.bySender.size >= this.maxAssemblies) {
      const [oldest] = this.bySender.keys();
      this.bySender.delete(oldest);
    }
    const assembler = new PartAssembler(this.maxMessageBytes);
    this.bySender.set(sender, assembler);
    return assembler;
  }
}
