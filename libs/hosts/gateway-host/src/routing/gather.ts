import type { StorageCommand } from '#libs/commands';
import {
  assertNever,
  BOUNDS,
  BufferPool,
  classifyError,
  copyBytes,
  copyWords,
  errorCodeOf,
  errorText,
  latin1Bytes,
  latin1Text,
  NO_BYTES,
  viewFor,
} from '#libs/foundation/kernel';
import { REPLIES, ReplyReader, ReplyWriter, type RespVersion } from '#libs/protocol/resp';
import { AGE_BYTES, AGE_REQUESTS, type AgeRequest, readAgeMs } from '#libs/protocol/wire';
import { errorWord } from '../context/error-word.js';
import type { ClientFlow } from '../sessions/client-flow.js';
import type { ReplySink } from '../sessions/reply-sink.js';
import type { RequestHead, SplitCommand } from '../sessions/split-command.js';

const INTERNAL_ERROR = latin1Bytes('-ERR a storage node answered something unexpected\r\n');
const OVER_LIMIT = latin1Bytes(`-${errorText('REPLY_OVER_LIMIT')}\r\n`);
const MINUS = 0x2d;
const PLUS = 0x2b;
const NO_ELEMENTS: readonly number[] = [];

// A merge ends before its result is passed on, so all gathers can share these.
const POOL = new BufferPool();
const READER = new ReplyReader();
const HEADER = new ReplyWriter();
const SHARED_ELEMENTS = 1_024;
const RANGES = new Int32Array(3 * SHARED_ELEMENTS);

class Part {
  /** Undefined until the part has its reply. */
  buffer: Uint8Array | undefined = undefined;
  offset = 0;
  length = 0;

  /** Takes the part's range of its gather's elements. */
  constructor(
    readonly first: number,
    readonly count: number,
  ) {}

  set(buffer: Uint8Array, offset = 0, length = buffer.length): void {
    this.buffer = buffer;
    this.offset = offset;
    this.length = length;
  }

  /** Makes the shared reader stand at the reply. */
  open(): boolean {
    return READER.open(this.buffer as Uint8Array, this.offset, this.offset + this.length);
  }

  view(): Uint8Array {
    return (this.buffer as Uint8Array).subarray(this.offset, this.offset + this.length);
  }
}

/** Receives the ages of the keys in the parts of a read. */
export interface AgeCheck {
  readonly asks: AgeRequest;
  onAge(ageMs: number, gather: Gather, part: number): void;
}

/** Combines the replies to the parts of one command, and passes the result on. */
export class Gather implements ReplySink, SplitCommand {
  /** The gather releases it. */
  head: RequestHead | undefined = undefined;
  /** Set if the parts ask for the ages of their keys. */
  check: AgeCheck | undefined = undefined;
  earlierError = '';
  private readonly parts: Part[] = [];
  /** Part by part, the position of each element in the whole reply. */
  private readonly elements: number[];
  private addedElements = 0;
  private missing = 0;
  private sealed = false;
  private bytes = 0;
  private hasFailure = false;
  private hasDropped = false;
  /** The pooled buffer that takes the next copy of a reply, and the earlier ones. */
  private kept: Uint8Array = NO_BYTES;
  private keptBytes = 0;
  private filled: Uint8Array[] | undefined = undefined;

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
  ) {
    this.elements = new Array<number>(elementCount);
  }

  get failsFast(): boolean {
    return this.command.failsFast === true || this.sink.failsFast === true;
  }

  /** The last reply gives the duration of the whole command. */
  get countsAsCall(): boolean {
    return this.missing === 1 && !this.asksOnlyAges;
  }

  get split(): SplitCommand {
    return this;
  }

  get isLastSubRequest(): boolean {
    return this.sealed && this.countsAsCall;
  }

  private get asksOnlyAges(): boolean {
    return this.check?.asks === AGE_REQUESTS.only;
  }

  /**
   * Adds a part and returns its position. Replies may arrive before {@link seal}, but the result is not passed on until
   * then.
   */
  addPart(elements: readonly number[] = NO_ELEMENTS): number {
    this.missing++;
    this.parts.push(new Part(this.addedElements, elements.length));
    for (let i = 0; i < elements.length; i++) this.elements[this.addedElements++] = elements[i];
    return this.parts.length - 1;
  }

  /** Returns the positions of a part's elements, for a caller that splits the part further. */
  elementsOf(part: number): readonly number[] {
    const { first, count } = this.parts[part];
    return this.elements.slice(first, first + count);
  }

  /** Removes a part that has been replaced by newly added parts. */
  dropPart(part: number): void {
    this.parts[part].set(NO_BYTES);
    this.hasDropped = true;
    this.missing--;
    this.finishIfComplete();
  }

  /** Call this once all parts have been added. */
  seal(): void {
    this.sealed = true;
    this.finishIfComplete();
  }

  onReply(position: number, buffer: Uint8Array, offset: number, lengthWithAge: number): void {
    const part = this.parts[position];
    if (part.buffer !== undefined) return;
    const check = buffer[offset] === MINUS ? undefined : this.check;
    const length = check === undefined ? lengthWithAge : lengthWithAge - AGE_BYTES;
    check?.onAge(readAgeMs(buffer, offset + length), this, position);
    this.bytes += length;
    this.missing--;
    if (this.flow !== undefined && this.bytes > this.flow.maxReplyBytes) {
      this.flow.client.onReplyTooLarge();
      part.set(OVER_LIMIT);
    } else if (buffer[offset] === PLUS && (this.command.merge === 'ok' || this.asksOnlyAges)) part.set(REPLIES.ok);
    else if (length > BOUNDS.largeBytes || (this.sealed && this.missing === 0)) part.set(buffer, offset, length);
    else this.keep(part, buffer, offset, length);
    if (buffer[offset] === MINUS) this.earlierError ||= errorWord(buffer, offset, length);
    this.hasFailure ||= buffer[offset] === MINUS || part.buffer === OVER_LIMIT;
    this.finishIfComplete();
  }

  /** Copies a reply that must outlast its frame. */
  private keep(part: Part, buffer: Uint8Array, offset: number, length: number): void {
    if (this.keptBytes + length > this.kept.length) {
      if (this.keptBytes > 0) (this.filled ??= []).push(this.kept);
      this.kept = POOL.take(length);
      this.keptBytes = 0;
    }
    copyBytes(buffer, offset, this.kept, this.keptBytes, length);
    part.set(this.kept, this.keptBytes, length);
    this.keptBytes += length;
  }

  private finishIfComplete(): void {
    if (!this.sealed || this.missing > 0) return;
    this.sealed = false;
    this.merge(this.hasDropped ? this.parts.filter(({ buffer }) => buffer !== NO_BYTES) : this.parts);
    this.head?.release();
    POOL.giveBack(this.kept);
    if (this.filled !== undefined) for (const buffer of this.filled) POOL.giveBack(buffer);
  }

  private merge(parts: readonly Part[]): void {
    if (this.hasFailure) return this.answer(this.failureOf(parts.map((part) => part.view())));
    const merge = this.asksOnlyAges ? 'ok' : (this.command.merge ?? 'ok');
    switch (merge) {
      case 'ok':
        return this.answer(REPLIES.ok);
      case 'sum':
      case 'min':
        return this.integer(parts, merge);
      case 'concat':
        return this.concat(parts);
      case 'keyed':
        return this.keyed(parts);
      case 'nodes':
        return this.array(parts.length, parts);
      case 'pick':
        return this.pick(parts);
      default:
        return assertNever(merge);
    }
  }

  /**
   * Returns the first error. For a write, an error that means "not executed" is returned only if that is true of all
   * parts.
   */
  private failureOf(replies: readonly Uint8Array[]): Uint8Array {
    const failures = replies.filter((reply) => reply[0] === MINUS);
    const [first] = failures;
    if (!this.command.flags.includes('write')) return first;
    const other = failures.find((reply) => !meansNotExecuted(reply));
    if (other !== undefined || failures.length === replies.length) return other ?? first;
    return latin1Bytes(`-${errorText('PARTLY_EXECUTED')}: ${lineOf(first)}\r\n`);
  }

  private integer(parts: readonly Part[], merge: 'sum' | 'min'): void {
    let total = 0;
    for (let i = 0; i < parts.length; i++) {
      if (!parts[i].open() || Number.isNaN(READER.integer)) return this.answer(INTERNAL_ERROR);
      total = merge === 'sum' || i === 0 ? total + READER.integer : Math.min(total, READER.integer);
    }
    HEADER.reset();
    HEADER.integer(total);
    this.answerPooled(withHeader(0), HEADER.length);
  }

  private concat(parts: readonly Part[]): void {
    let count = 0;
    for (const part of parts) {
      if (!part.open()) return this.answer(INTERNAL_ERROR);
      count += READER.count;
      part.length = READER.count === 0 ? 0 : part.offset + part.length - READER.contentOffset;
      part.offset = READER.contentOffset;
    }
    this.array(count, parts);
  }

  private keyed(parts: readonly Part[]): void {
    const { elements, elementCount } = this;
    const ranges = elementCount > SHARED_ELEMENTS ? new Int32Array(3 * elementCount) : RANGES;
    for (let index = 0; index < parts.length; index++) {
      const { first, count } = parts[index];
      if (!parts[index].open() || READER.count !== count) return this.answer(INTERNAL_ERROR);
      for (let i = first; READER.next(); i++) {
        ranges[3 * elements[i]] = index;
        ranges[3 * elements[i] + 1] = READER.elementOffset;
        ranges[3 * elements[i] + 2] = READER.elementLength;
      }
    }
    const whole = this.beginArray(elementCount);
    const view = viewFor(whole);
    let { length } = HEADER;
    for (let at = 0; at < 3 * elementCount; length += ranges[at + 2], at += 3)
      copyWords(parts[ranges[at]].buffer as Uint8Array, ranges[at + 1], whole, view, length, ranges[at + 2]);
    this.answerPooled(whole, length);
  }

  private array(count: number, parts: readonly Part[]): void {
    const whole = this.beginArray(count);
    let { length } = HEADER;
    for (const part of parts) {
      copyBytes(part.buffer as Uint8Array, part.offset, whole, length, part.length);
      length += part.length;
    }
    this.answerPooled(whole, length);
  }

  private pick(parts: readonly Part[]): void {
    const found = parts.filter((part) => part.open() && !READER.isNull);
    const picked = found.length > 0 ? found[this.randomU32 % found.length] : parts.at(0);
    this.answer(picked?.view() ?? latin1Bytes(this.version === 3 ? '_\r\n' : '$-1\r\n'));
  }

  private beginArray(count: number): Uint8Array {
    HEADER.reset();
    HEADER.arrayHeader(count);
    return withHeader(this.bytes);
  }

  private answer(reply: Uint8Array, length = reply.length): void {
    this.sink.onReply(this.position, reply, 0, length);
  }

  private answerPooled(buffer: Uint8Array, length: number): void {
    this.answer(buffer, length);
    POOL.giveBack(buffer);
  }
}

/** Returns a pooled buffer that begins with the header, and has room for `bytes` more. */
function withHeader(bytes: number): Uint8Array {
  const buffer = POOL.take(HEADER.length + bytes);
  copyBytes(HEADER.buffer, 0, buffer, 0, HEADER.length);
  return buffer;
}

/** Returns the text of an error reply, without `-` and CRLF. */
function lineOf(error: Uint8Array): string {
  return latin1Text(error, 1, error.length - 3);
}

export function meansNotExecuted(error: Uint8Array): boolean {
  return classifyError(errorCodeOf(lineOf(error))).outcome === 'not-executed';
}
