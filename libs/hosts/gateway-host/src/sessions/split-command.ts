/** What the slow log needs to record a command once, although several operations carry its sub-requests. */
import { type Request, SLOW_LOG_WORDS } from '#libs/commands';
import { BufferPool, copyBytes } from '#libs/foundation/kernel';

export interface SplitCommand {
  /** Whether the sub-request that ends next is the last one, and therefore the slowest. */
  readonly isLastSubRequest: boolean;
  /** The first word of an error that an earlier sub-request got, or empty. */
  readonly earlierError: string;
  /** Undefined if each sub-request has all arguments. */
  readonly head: RequestHead | undefined;
}

const POOL = new BufferPool();
const LENGTH_BYTES = 4;
const { maxWords, maxWordBytes } = SLOW_LOG_WORDS;

/** A pooled copy of the part of a request that the slow log shows. Each word follows its whole length, a u32. */
export class RequestHead {
  private readonly buffer: Uint8Array;
  private readonly count: number;

  constructor({ buffer: source, offsets, lengths, count }: Request) {
    const buffer = POOL.take(Math.min(count, maxWords) * (LENGTH_BYTES + maxWordBytes));
    this.buffer = buffer;
    this.count = count;
    for (let i = 0, at = 0; i < count && i < maxWords; i++) {
      const shown = Math.min(lengths[i], maxWordBytes);
      for (let byte = 0; byte < LENGTH_BYTES; byte++) buffer[at++] = lengths[i] >>> (8 * byte);
      copyBytes(source, offsets[i], buffer, at, shown);
      at += shown;
    }
  }

  /** Only `shownWords` may read the result, with {@link SLOW_LOG_WORDS}. */
  toRequest(): Request {
    const { buffer, count } = this;
    const view = new DataView(buffer.buffer, buffer.byteOffset);
    const [offsets, lengths] = [new Int32Array(maxWords), new Int32Array(maxWords)];
    for (let i = 0, at = 0; i < count && i < maxWords; i++) {
      lengths[i] = view.getUint32(at, true);
      offsets[i] = at + LENGTH_BYTES;
      at = offsets[i] + Math.min(lengths[i], maxWordBytes);
    }
    return { buffer, count, offsets, lengths };
  }

  release(): void {
    POOL.giveBack(this.buffer);
  }
}
