import type { StorageCommand } from '#libs/commands';
import { assertNever, BOUNDS, errorCodeOf, ERRORS, errorText, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { REPLIES, ReplyReader, ReplyWriter, type RespVersion } from '#libs/protocol/resp';
import type { ClientFlow } from '../sessions/client-flow.js';
import type { ReplySink } from '../sessions/reply-sink.js';

const INTERNAL_ERROR = latin1Bytes('-ERR a storage node answered something unexpected\r\n');
const OVER_LIMIT = latin1Bytes(`-${errorText('REPLY_OVER_LIMIT')}\r\n`);
/** The maximum size of an array header. */
const HEADER_BYTES = 16;
const MINUS = 0x2d;

interface Part {
  reply: Uint8Array | undefined;
  /** For `keyed` replies, the positions of this part's elements in the whole reply. */
  readonly elements: readonly number[];
}

/** Combines the replies to the parts of one command, and passes the result on. */
export class Gather implements ReplySink {
  private readonly parts: Part[] = [];
  private missing = 0;
  private sealed = false;
  private bytes = 0;

  constructor(
    private readonly command: Pick<StorageCommand, 'merge' | 'flags' | 'failsFast'>,
    private readonly version: RespVersion,
    private readonly sink: ReplySink,
    private readonly position: number,
    /** The number of elements of a `keyed` reply. */
    private readonly elementCount: number,
    private readonly randomU32: number,
    /** Limits the length of the whole reply. */
    private readonly flow?: ClientFlow,
  ) {}

  get failsFast(): boolean {
    return this.command.failsFast === true || this.sink.failsFast === true;
  }

  /** The last reply gives the duration of the whole command. */
  get countsAsCall(): boolean {
    return this.missing === 1;
  }

  /**
   * Adds a part and returns its position. Replies may arrive before {@link seal}, but the result is not passed on until
   * then.
   */
  addPart(elements: readonly number[] = []): number {
    this.missing++;
    this.parts.push({ reply: undefined, elements });
    return this.parts.length - 1;
  }

  /** Returns the positions of a part's elements, for a caller that splits the part further. */
  elementsOf(part: number): readonly number[] {
    return this.parts[part].elements;
  }

  /** Removes a part that has been replaced by newly added parts. */
  dropPart(part: number): void {
    this.parts[part].reply = NO_REPLY;
    this.missing--;
    this.finishIfComplete();
  }

  /** Call this once all parts have been added. */
  seal(): void {
    this.sealed = true;
    this.finishIfComplete();
  }

  onReply(part: number, buffer: Uint8Array, offset: number, length: number): void {
    if (this.parts[part].reply !== undefined) return;
    this.bytes += length;
    if (this.flow !== undefined && this.bytes > this.flow.maxReplyBytes) {
      this.flow.client.onReplyTooLarge();
      this.parts[part].reply = OVER_LIMIT;
    } else {
      const end = offset + length;
      this.parts[part].reply = length > BOUNDS.largeBytes ? buffer.subarray(offset, end) : buffer.slice(offset, end);
    }
    this.missing--;
    this.finishIfComplete();
  }

  private finishIfComplete(): void {
    if (!this.sealed || this.missing > 0) return;
    this.sealed = false;
    const whole = this.mergeParts();
    this.sink.onReply(this.position, whole, 0, whole.length);
  }

  private mergeParts(): Uint8Array {
    const answered = this.parts.filter((part) => part.reply !== NO_REPLY);
    const replies = answered.map((part) => part.reply as Uint8Array);
    const failure = this.failureOf(replies);
    if (failure !== undefined) return failure;
    const { merge = 'ok' } = this.command;
    switch (merge) {
      case 'ok':
        return REPLIES.ok;
      case 'sum':
        return this.integer(replies, (a, b) => a + b);
      case 'min':
        return this.integer(replies, Math.min);
      case 'concat':
        return this.concat(replies);
      case 'keyed':
        return this.keyed(answered);
      case 'nodes':
        return this.array(replies.length, replies);
      case 'pick':
        return this.pick(replies);
      default:
        return assertNever(merge);
    }
  }

  /**
   * Returns the first error. For a write, an error that means "not executed" is returned only if that is true of all
   * parts.
   */
  private failureOf(replies: readonly Uint8Array[]): Uint8Array | undefined {
    const failures = replies.filter((reply) => reply[0] === MINUS);
    const [first] = failures;
    if (first === undefined || !this.command.flags.includes('write')) return first;
    const other = failures.find((reply) => !meansNotExecuted(reply));
    if (other !== undefined || failures.length === replies.length) return other ?? first;
    return latin1Bytes(`-${errorText('PARTLY_EXECUTED')}: ${lineOf(first)}\r\n`);
  }

  private integer(replies: readonly Uint8Array[], combine: (a: number, b: number) => number): Uint8Array {
    const reader = new ReplyReader();
    const integers: number[] = [];
    for (const reply of replies) {
      if (!reader.open(reply, 0, reply.length) || Number.isNaN(reader.integer)) return INTERNAL_ERROR;
      integers.push(reader.integer);
    }
    const writer = this.writer();
    writer.integer(integers.length === 0 ? 0 : integers.reduce((a, b) => combine(a, b)));
    return writer.toBytes();
  }

  private concat(replies: readonly Uint8Array[]): Uint8Array {
    const reader = new ReplyReader();
    const bodies: Uint8Array[] = [];
    let count = 0;
    for (const reply of replies) {
      if (!reader.open(reply, 0, reply.length)) return INTERNAL_ERROR;
      count += reader.count;
      if (reader.count > 0) bodies.push(reply.subarray(reader.contentOffset));
    }
    return this.array(count, bodies);
  }

  private keyed(parts: readonly Part[]): Uint8Array {
    const reader = new ReplyReader();
    const found = new Array<Uint8Array>(this.elementCount).fill(NO_REPLY);
    for (const { reply, elements } of parts) {
      const bytes = reply as Uint8Array;
      if (!reader.open(bytes, 0, bytes.length) || reader.count !== elements.length) return INTERNAL_ERROR;
      for (const element of elements) {
        reader.next();
        found[element] = bytes.subarray(reader.elementOffset, reader.elementOffset + reader.elementLength);
      }
    }
    return this.array(found.length, found);
  }

  /** Joins encoded elements into an array, with a single allocation. */
  private array(count: number, pieces: readonly Uint8Array[]): Uint8Array {
    const writer = this.writer();
    writer.reserve(HEADER_BYTES + this.bytes);
    writer.arrayHeader(count);
    for (const piece of pieces) writer.bytes(piece);
    return writer.written();
  }

  private pick(replies: readonly Uint8Array[]): Uint8Array {
    const reader = new ReplyReader();
    const found = replies.filter((reply) => reader.open(reply, 0, reply.length) && !reader.isNull);
    if (found.length > 0) return found[this.randomU32 % found.length];
    return replies.at(0) ?? latin1Bytes(this.version === 3 ? '_\r\n' : '$-1\r\n');
  }

  private writer(): ReplyWriter {
    const writer = new ReplyWriter();
    writer.version = this.version;
    return writer;
  }
}

const NO_REPLY = new Uint8Array(0);

/** Returns the text of an error reply, without `-` and CRLF. */
function lineOf(error: Uint8Array): string {
  return latin1Text(error, 1, error.length - 3);
}

export function meansNotExecuted(error: Uint8Array): boolean {
  const code = errorCodeOf(lineOf(error));
  return code !== undefined && ERRORS[code].retriable;
}
