/** Reassembles the large Pub/Sub messages of other gateways, within a bound on their total size and their age. */
import { BOUNDS } from '#libs/foundation/kernel';
import type { TimerHandle, Timers } from '#libs/foundation/ports';
import { PartAssembler } from '#libs/protocol/wire';

/** Maximum unfinished messages, whatever their size. */
const MAX_ASSEMBLIES = 256;
/** An unfinished message is discarded after this long without a part. Its sender has given up by then. */
const IDLE_MS = 2 * BOUNDS.largePartAckMs;

interface Assembly {
  readonly assembler: PartAssembler;
  readonly expiry: TimerHandle;
}

export class PublicationAssemblies {
  /** The number of unfinished messages that were discarded. */
  discarded = 0;
  /** Called when a message is discarded to make room. The sender reports those that it has abandoned. */
  onOverflow = (): void => undefined;
  /** By sender, least recently active first. */
  private readonly assemblies = new Map<number, Assembly>();

  constructor(
    private readonly timers: Timers,
    private readonly maxFrameBytes: number,
    private readonly maxHeldBytes: number = BOUNDS.maxLargePublicationBytes,
  ) {}

  get heldBytes(): number {
    let bytes = 0;
    for (const { assembler } of this.assemblies.values()) bytes += assembler.heldBytes;
    return bytes;
  }

  /** Adds a PART frame. Returns the whole frame if this was its last part. Throws DecodeError. */
  accept(senderId: number, part: Uint8Array): Uint8Array | undefined {
    const assembler = this.take(senderId) ?? new PartAssembler(this.maxFrameBytes);
    const frame = assembler.accept(part);
    if (assembler.heldBytes === 0) return frame;
    for (const oldest of this.assemblies.keys()) {
      if (this.assemblies.size < MAX_ASSEMBLIES && this.heldBytes + assembler.heldBytes <= this.maxHeldBytes) break;
      this.discard(oldest);
      this.onOverflow();
    }
    this.assemblies.set(senderId, { assembler, expiry: this.timers.after(IDLE_MS, () => this.discard(senderId)) });
    return undefined;
  }

  private discard(senderId: number): void {
    this.take(senderId);
    this.discarded++;
  }

  private take(senderId: number): PartAssembler | undefined {
    const assembly = this.assemblies.get(senderId);
    this.assemblies.delete(senderId);
    assembly?.expiry.cancel();
    return assembly?.assembler;
  }
}
