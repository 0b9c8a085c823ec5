import type { PublishOptions } from '#libs/foundation/ports';

/** The frame number in the reply subject of a message that is not a frame of operations. */
export const NO_FRAME = 0;
const MAX_REUSE_DISTANCE = 65_536;

/**
 * The reply subjects of one link. A subject's last token identifies the frame in a "no responders" notice, and is usually
 * the frame's sequence number. Building, checking and parsing a new subject costs more than executing a short command,
 * so a frame may take over the subject of an earlier one for which no notice can arrive any more.
 */
export class ReplySubjects {
  private reused: { readonly token: number; readonly options: PublishOptions } | undefined = undefined;
  /** The sequence number of the frame that has the reused subject. */
  private holder = NO_FRAME;

  /** `prefix` is a subject without its last token. */
  constructor(private readonly prefix: string) {}

  /** Gives a frame the reused subject, unless another has it. Call this only if the bus never duplicates a message. */
  reuseFor(sequence: number): void {
    if (this.holder !== NO_FRAME) return;
    this.reused ??= { token: sequence, options: this.optionsFor(sequence) };
    this.holder = sequence;
  }

  /** Call this when a frame has no operations left. `hasArrived` is true if the node has answered all of them. */
  release(sequence: number, hasArrived: boolean): void {
    if (sequence !== this.holder) return;
    this.holder = NO_FRAME;
    // A subject is replaced long before the sequence numbers wrap around and reach its token again.
    if (!hasArrived || (sequence - (this.reused?.token ?? 0)) >>> 0 >= MAX_REUSE_DISTANCE) this.reused = undefined;
  }

  optionsFor(sequence: number): PublishOptions {
    if (this.reused !== undefined && sequence === this.holder && sequence !== NO_FRAME) return this.reused.options;
    return { replyTo: this.prefix + sequence, isFlowControlled: true };
  }

  /** Returns the sequence number of the frame that a subject's last token identifies. */
  sequenceOf(token: number): number {
    return token === this.reused?.token ? this.holder : token;
  }
}
