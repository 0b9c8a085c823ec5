import { assert, BOUNDS, hasHeadroom, latin1Bytes, NO_BYTES } from '#libs/foundation/kernel';
import { InlineSplitter } from './inline-splitter.js';
import { parseInt64 } from './parse-integer.js';
import { CR, DOLLAR, LF, NUL, STAR, ZERO } from './protocol-bytes.js';

export interface ScannerLimits {
  /** The maximum length of an argument. */
  readonly maxBulkBytes: number;
  /** The maximum number of arguments per command. Must be at least 16. */
  readonly maxArguments: number;
  /** The maximum length of an inline command and of a `*N` or `$N` line. */
  readonly maxInlineBytes: number;
  /** The maximum length of a command, checked while it is incomplete (Redis: client-query-buffer-limit, 1 GiB). */
  readonly maxCommandBytes: number;
}

const GIB = 1024 * 1024 * 1024;

export const DEFAULT_SCANNER_LIMITS: ScannerLimits = {
  maxBulkBytes: BOUNDS.maxConfigurableValueBytes,
  maxArguments: BOUNDS.maxArguments,
  maxInlineBytes: BOUNDS.maxInlineBytes,
  maxCommandBytes: GIB,
};

/** Redis's limits for clients that have not authenticated yet. */
const UNAUTHENTICATED_ARGUMENTS = 10;
const UNAUTHENTICATED_BULK_BYTES = 16384;

/** No valid bulk header has more digits; their value fits 31 bits. */
const MAX_LENGTH_DIGITS = 9;
/** `$0`, CRLF, CRLF: no argument is shorter. */
const MIN_ARGUMENT_BYTES = 6;
/** The first line of a command whose count has two digits. */
const COUNT_LINE_BYTES = 5;
const INITIAL_ARGUMENTS = 64;

/** Where the scan of an incomplete command stopped, relative to the command's first byte. */
export interface ScanProgress {
  /** Position of the line that is read next. */
  readonly resumePosition: number;
  /** Arguments before that position. */
  readonly resumeIndex: number;
  /** The argument count that the command announced, or 0 if that line is incomplete. */
  readonly resumeCount: number;
  /** Bytes of the line at resumePosition that are known to hold no line end. */
  readonly resumeSearched: number;
}

/** The locations of the arguments of several commands. */
export interface FoundArguments {
  readonly offsets: Int32Array;
  readonly lengths: Int32Array;
}

/** The results for a line that yields no length. */
const INCOMPLETE = -2;
const FAILED = -1;

/**
 * Finds the boundaries of one command at a time in a client's input, with the rules and error texts of Redis 7.0. As in
 * Redis, the byte after a header's CR and the two bytes after an argument are not checked, and a NUL hides the end of a
 * line.
 *
 * One scanner serves all connections of a gateway. It keeps only its last result between commands and allocates nothing
 * after warm-up. The result fields match `Request` in the commands lib. They are valid until the next scan, and only as
 * long as the scanned buffer is. A caller that has all its input loops with
 * `while ((n = scanner.scan(chunk, at, chunk.length)) > 0) { …; at += n }`. `feed` handles commands that span chunks.
 */
export class RequestScanner implements ScanProgress {
  /** The buffer that holds the command: the scanned buffer, or the scanner's own for inline commands. */
  buffer = NO_BYTES;
  /**
   * The argument count, including the command name. 0 for a blank line or an empty multibulk, which is not executed.
   */
  count = 0;
  offsets: Int32Array = new Int32Array(INITIAL_ARGUMENTS);
  lengths: Int32Array = new Int32Array(INITIAL_ARGUMENTS);
  /** The command as a multibulk: a range of `buffer`. Meaningless if count is 0. */
  commandOffset = 0;
  commandLength = 0;
  /** After a scan returns 0: the minimum bytes, from the start of the command, that the next scan needs to progress. */
  neededBytes = 0;
  /**
   * After a scan returns -1: the Redis error text without `ERR `, one character per byte. The caller must close the
   * connection after sending it.
   */
  errorText = '';

  resumePosition = 0;
  resumeIndex = 0;
  resumeCount = 0;
  resumeSearched = 0;

  private readonly limits: ScannerLimits;
  private inline: InlineSplitter | undefined = undefined;
  private isAuthenticated = true;
  private bulkLimit: number;
  private searchedPosition = -1;
  private searchedBytes = 0;

  constructor(limits: Partial<ScannerLimits> = {}) {
    this.limits = { ...DEFAULT_SCANNER_LIMITS, ...limits };
    assert(this.limits.maxArguments >= 16, 'a scanner accepts at least 16 arguments');
    assert(this.limits.maxBulkBytes < 10 ** MAX_LENGTH_DIGITS, 'a bulk length has few digits');
    assert(this.limits.maxCommandBytes <= GIB, 'positions must fit 32 bits');
    this.bulkLimit = this.limits.maxBulkBytes;
  }

  get authenticated(): boolean {
    return this.isAuthenticated;
  }

  /** Set before a connection's bytes are scanned, and when AUTH changes it. */
  set authenticated(value: boolean) {
    this.isAuthenticated = value;
    const { maxBulkBytes } = this.limits;
    this.bulkLimit = value ? maxBulkBytes : Math.min(maxBulkBytes, UNAUTHENTICATED_BULK_BYTES);
  }

  /**
   * Scans the command at `offset`. Returns the number of bytes consumed, 0 if the command is incomplete (see
   * `neededBytes`), or -1 on a protocol error (see `errorText`).
   */
  scan(buffer: Uint8Array, offset: number, end: number): number {
    if (offset + COUNT_LINE_BYTES > end || buffer[offset] !== STAR) return this.scanOther(buffer, offset, end);
    let count = buffer[offset + 1] - ZERO;
    let at = offset + 2;
    const digit = buffer[at] - ZERO;
    const isPlain = count > 0 && count <= 9;
    if (digit >>> 0 <= 9 && this.isAuthenticated) {
      count = count * 10 + digit;
      at++;
    }
    if (!isPlain || buffer[at] !== CR || count > this.limits.maxArguments) return this.scanOther(buffer, offset, end);
    return this.scanArguments(buffer, offset, at + 2, 0, count, end);
  }

  /**
   * Resumes a command whose earlier scan returned 0 with `progress`. `offset` is again the command's first byte, and
   * the bytes already scanned must be unchanged. Only the new bytes are scanned until the command is complete. One more
   * pass then records its arguments, because other connections have reused the arrays in the meantime.
   */
  resume(buffer: Uint8Array, offset: number, end: number, progress: ScanProgress): number {
    const { resumeIndex, resumeCount, resumePosition } = progress;
    this.searchedPosition = resumePosition;
    this.searchedBytes = progress.resumeSearched;
    let taken =
      resumeCount === 0
        ? this.scanOther(buffer, offset, end)
        : this.scanArguments(buffer, offset, offset + resumePosition, resumeIndex, resumeCount, end);
    this.searchedPosition = -1;
    if (taken > 0 && resumeIndex > 0) taken = this.scan(buffer, offset, end);
    return taken;
  }

  /** Takes a command that has been scanned before: its arguments are those from `first` up to `end` in `found`. */
  load(buffer: Uint8Array, found: FoundArguments, first: number, end: number): void {
    const count = end - first;
    if (count > this.offsets.length) this.ensureCapacity(count, count, 0);
    const { offsets, lengths } = this;
    for (let i = 0; i < count; i++) {
      offsets[i] = found.offsets[first + i];
      lengths[i] = found.lengths[first + i];
    }
    if (this.buffer !== buffer) this.buffer = buffer;
    this.count = count;
  }

  /**
   * Turns the arguments after the first `dropped` into a command of their own by copying them after a new header. Copying a
   * large command would block the process, so its header overwrites the end of the dropped arguments instead.
   */
  dropArguments(dropped: number): void {
    const { buffer, offsets, lengths } = this;
    const count = this.count - dropped;
    const header = latin1Bytes(`*${count}\r\n`);
    // An accepted length has no redundant digits.
    const start = offsets[dropped] - `$${lengths[dropped]}\r\n`.length;
    const rest = buffer.subarray(start, this.commandOffset + this.commandLength);
    const isInPlace = rest.length >= BOUNDS.largeBytes && hasHeadroom(buffer);
    const target = isInPlace ? buffer : new Uint8Array(header.length + rest.length);
    const at = isInPlace ? start - header.length : 0;
    target.set(header, at);
    if (!isInPlace) target.set(rest, header.length);
    for (let i = 0; i < count; i++) {
      offsets[i] = offsets[i + dropped] - start + at + header.length;
      lengths[i] = lengths[i + dropped];
    }
    this.buffer = target;
    this.count = count;
    this.commandOffset = at;
    this.commandLength = header.length + rest.length;
  }

  private scanArguments(
    buffer: Uint8Array,
    offset: number,
    position: number,
    index: number,
    count: number,
    end: number,
  ): number {
    if (count > this.offsets.length) this.ensureCapacity(count, index, end - position);
    const { offsets, lengths, bulkLimit } = this;
    let at = position | 0;
    for (let i = index | 0; i < count; i++) {
      let cursor = at + 1;
      const stop = Math.min(cursor + MAX_LENGTH_DIGITS, end - 1);
      let length = 0;
      while (cursor < stop) {
        const digit = buffer[cursor] - ZERO;
        if (digit >>> 0 > 9) break;
        length = length * 10 + digit;
        cursor++;
      }
      const plain =
        cursor < end - 1 &&
        buffer[cursor] === CR &&
        buffer[at] === DOLLAR &&
        length <= bulkLimit &&
        (cursor === at + 2 || (cursor > at + 2 && buffer[at + 1] !== ZERO));
      if (!plain) return this.refuseBulkHeader(buffer, offset, at, i, count, end);
      cursor += 2;
      const next = cursor + length + 2;
      if (next > end) {
        this.stopAt(offset, at, i, count, next - offset, 0);
        return this.incompleteOrFailed();
      }
      offsets[i] = cursor;
      lengths[i] = length;
      at = next;
    }
    if (this.buffer !== buffer) this.buffer = buffer;
    this.count = count;
    this.commandOffset = offset;
    this.commandLength = at - offset;
    return at - offset;
  }

  /** The slow path: inline commands, counts of more than two digits, and empty or malformed commands. */
  private scanOther(buffer: Uint8Array, offset: number, end: number): number {
    if (offset >= end) {
      this.stopAt(offset, offset, 0, 0, 1, 0);
      return 0;
    }
    if (buffer[offset] !== STAR) return this.scanInline(buffer, offset, end);
    const line = this.findLine(buffer, offset, offset, 0, 0, end);
    if (line === FAILED) return this.fail('too big mbulk count string');
    if (line === INCOMPLETE) return this.incompleteOrFailed();
    const count = lineNumber(buffer, offset + 1, line);
    if (!(count <= this.limits.maxArguments)) return this.fail('invalid multibulk length');
    if (count > UNAUTHENTICATED_ARGUMENTS && !this.isAuthenticated)
      return this.fail('unauthenticated multibulk length');
    if (count > 0) return this.scanArguments(buffer, offset, line + 2, 0, count, end);
    this.buffer = buffer;
    this.count = 0;
    return line + 2 - offset;
  }

  private scanInline(buffer: Uint8Array, offset: number, end: number): number {
    const line = this.findLine(buffer, offset, offset, 0, 0, end, LF);
    if (line === FAILED) return this.fail('too big inline request');
    if (line === INCOMPLETE) return this.incompleteOrFailed();
    const lineEnd = line > offset && buffer[line - 1] === CR ? line - 1 : line;
    const inline = (this.inline ??= new InlineSplitter());
    const count = inline.split(buffer, offset, lineEnd);
    if (count < 0) return this.fail('unbalanced quotes in request');
    if (count > this.limits.maxArguments) return this.fail('invalid multibulk length');
    this.count = count;
    if (count > 0) {
      if (count > this.offsets.length) this.ensureCapacity(count, 0, lineEnd * MIN_ARGUMENT_BYTES);
      inline.encode(count, this.offsets, this.lengths);
      this.buffer = inline.multibulk.buffer;
      this.commandOffset = 0;
      this.commandLength = inline.multibulk.length;
    }
    return line + 1 - offset;
  }

  /** Diagnoses a `$N` line that the fast path did not accept. Returns 0 if it is merely incomplete. */
  private refuseBulkHeader(
    buffer: Uint8Array,
    offset: number,
    at: number,
    index: number,
    count: number,
    end: number,
  ): number {
    const line = this.findLine(buffer, offset, at, index, count, end);
    if (line === FAILED) return this.fail('too big bulk count string');
    if (line === INCOMPLETE) return this.incompleteOrFailed();
    if (buffer[at] !== DOLLAR) {
      const char = buffer[at] === CR || buffer[at] === LF ? ' ' : String.fromCharCode(buffer[at]);
      return this.fail(`expected '$', got '${char}'`);
    }
    const length = lineNumber(buffer, at + 1, line);
    const isTooEarly = length > this.bulkLimit && length <= this.limits.maxBulkBytes;
    return this.fail(isTooEarly ? 'unauthenticated bulk length' : 'invalid bulk length');
  }

  /**
   * Returns the end of the line at `at`. A header ends with CR and one more byte, an inline command with LF. Returns
   * INCOMPLETE and records the progress if the end has not arrived, or FAILED if the line is too long.
   */
  private findLine(
    buffer: Uint8Array,
    offset: number,
    at: number,
    index: number,
    count: number,
    end: number,
    terminator = CR,
  ): number {
    const longest = this.limits.maxInlineBytes + 1;
    const limit = Math.min(end, at + longest);
    let cursor = at + (at - offset === this.searchedPosition ? this.searchedBytes : 0);
    while (cursor < limit && buffer[cursor] !== terminator && buffer[cursor] !== NUL) cursor++;
    const isFound = cursor < limit && buffer[cursor] === terminator;
    if (isFound && (terminator === LF || cursor + 1 < end)) return cursor;
    if (!isFound && end - at >= longest) return FAILED;
    const hasNul = cursor < limit && !isFound;
    this.stopAt(offset, at, index, count, hasNul ? at + longest - offset : end + 1 - offset, cursor - at);
    return INCOMPLETE;
  }

  private stopAt(
    offset: number,
    at: number,
    index: number,
    count: number,
    neededBytes: number,
    searched: number,
  ): void {
    this.neededBytes = neededBytes;
    this.resumePosition = at - offset;
    this.resumeIndex = index;
    this.resumeCount = count;
    this.resumeSearched = searched;
  }

  /** Refuses a command that would exceed the limit before its bytes are held. */
  private incompleteOrFailed(): number {
    return this.neededBytes > this.limits.maxCommandBytes ? this.fail('too big request') : 0;
  }

  private fail(reason: string): -1 {
    this.errorText = `Protocol error: ${reason}`;
    return FAILED;
  }

  /**
   * Grows the result arrays for the arguments that fit in `availableBytes`, never for a count that a header merely
   * announces.
   */
  private ensureCapacity(count: number, index: number, availableBytes: number): void {
    const needed = Math.min(count, index + Math.floor(Math.max(0, availableBytes) / MIN_ARGUMENT_BYTES) + 1);
    if (needed <= this.offsets.length) return;
    const capacity = Math.max(needed, this.offsets.length * 2);
    this.offsets = new Int32Array(capacity);
    this.lengths = new Int32Array(capacity);
  }
}

/** Returns NaN if the range is not an integer. */
function lineNumber(buffer: Uint8Array, offset: number, end: number): number {
  const value = parseInt64(buffer, offset, end - offset);
  return value === undefined ? Number.NaN : Number(value);
}
