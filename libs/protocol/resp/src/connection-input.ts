import { allocateMessage, BOUNDS, BufferPool, copyBytes, NO_BYTES } from '#libs/foundation/kernel';
import type { RequestScanner, ScanProgress } from './request-scanner.js';

/** A buffer of this size is kept while empty, so that pipelines that span chunks do not allocate each time. */
const KEPT_BYTES = 512;
/** This much of a large value must have arrived before its full size is allocated. */
const LEAST_OF_LARGE_BYTES = 1024 * 1024;
const BEHIND_LARGE_BYTES = 64 * 1024;

/**
 * Buffers the unprocessed input of one connection: an incomplete command, or complete commands that must not run yet.
 * An idle connection holds a small buffer or none. Capacity follows the bytes received (at most twice as many, at least
 * 512), not the length that a header announces. Once a substantial part of a large value has arrived, its full size is
 * allocated, and the operating system commits the pages as they are written.
 *
 * The host must bound what it appends while it executes no commands: see `heldBytes`.
 */
export class ConnectionInput implements ScanProgress {
  resumePosition = 0;
  resumeIndex = 0;
  resumeCount = 0;
  resumeSearched = 0;
  private neededBytes = 1;
  private buffer = NO_BYTES;
  private start = 0;
  private end = 0;
  /** The last replaced buffer. It may hold the command that is being executed. */
  private retired = NO_BYTES;

  /** With a pool, the buffers of long commands are reused. */
  constructor(private readonly pool?: BufferPool) {}

  get heldBytes(): number {
    return this.end - this.start;
  }

  /** The number of bytes that must be appended before another scan can make progress. */
  get missingBytes(): number {
    return Math.max(0, this.neededBytes - this.heldBytes);
  }

  get capacityBytes(): number {
    return this.buffer.length;
  }

  /** Bytes that can be appended without growing. */
  get freeBytes(): number {
    return this.buffer.length - this.end;
  }

  /** Stores the scan position and a copy of the rest of a chunk whose scan returned 0. The input must be empty. */
  hold(
    scanner: ScanProgress & { readonly neededBytes: number },
    buffer: Uint8Array,
    offset: number,
    end: number,
  ): void {
    this.remember(scanner);
    this.append(buffer, offset, end);
  }

  /** Adds a copy of a range of bytes. */
  append(bytes: Uint8Array, offset = 0, end = bytes.length): void {
    const length = end - offset;
    if (length <= 0) return;
    if (length > this.freeBytes) this.ensureCapacity(length);
    copyBytes(bytes, offset, this.buffer, this.end, length);
    this.end += length;
  }

  /** Like `RequestScanner.scan`, over the held bytes. A found command is valid until the next append or release. */
  scan(scanner: RequestScanner): number {
    if (this.heldBytes < this.neededBytes) return 0;
    const taken = scanner.resume(this.buffer, this.start, this.end, this);
    if (taken === 0) this.remember(scanner);
    if (taken <= 0) return taken;
    this.start += taken;
    this.forgetProgress();
    if (this.start === this.end) this.clear();
    return taken;
  }

  /** Returns the command that the scanner has just found to the front of the input. Call this from `onCommand` of {@link feed}. */
  putBack({ buffer, commandOffset, commandLength }: RequestScanner): void {
    if (buffer === this.buffer && commandOffset + commandLength === this.start) {
      this.start = commandOffset;
      return;
    }
    const joined = new Uint8Array(commandLength + this.heldBytes);
    joined.set(buffer.subarray(commandOffset, commandOffset + commandLength));
    joined.set(this.buffer.subarray(this.start, this.end), commandLength);
    this.replaceBuffer(joined);
    this.start = 0;
    this.end = joined.length;
  }

  /** Discards the held bytes. */
  clear(): void {
    this.start = 0;
    this.end = 0;
    this.forgetProgress();
    if (this.buffer.length > KEPT_BYTES) this.replaceBuffer(NO_BYTES);
  }

  /** Returns memory to the pool. Call this when the last found command is no longer needed. */
  release(): void {
    if (this.retired.length === 0) return;
    this.pool?.giveBack(this.retired);
    this.retired = NO_BYTES;
  }

  private replaceBuffer(replacement: Uint8Array): void {
    this.release();
    if (this.pool !== undefined && this.buffer.length <= BufferPool.MAX_BYTES) this.retired = this.buffer;
    this.buffer = replacement;
  }

  private remember(scanner: ScanProgress & { readonly neededBytes: number }): void {
    this.neededBytes = scanner.neededBytes;
    this.resumePosition = scanner.resumePosition;
    this.resumeIndex = scanner.resumeIndex;
    this.resumeCount = scanner.resumeCount;
    this.resumeSearched = scanner.resumeSearched;
  }

  private forgetProgress(): void {
    this.neededBytes = 1;
    this.resumePosition = 0;
    this.resumeIndex = 0;
    this.resumeCount = 0;
    this.resumeSearched = 0;
  }

  /** Moves the held bytes to the front, or to a larger buffer: each byte is moved a bounded number of times. */
  private ensureCapacity(extra: number): void {
    const held = this.heldBytes;
    const total = held + extra;
    const largeBytes = this.largeCapacity(total);
    // The bytes in front may be a large command that is being sent from this buffer.
    if (total <= this.buffer.length && this.start >= held && this.start < BOUNDS.largeBytes) {
      this.buffer.copyWithin(0, this.start, this.end);
    } else {
      const larger = largeBytes > 0 ? allocateMessage(largeBytes) : this.allocate(total);
      larger.set(this.buffer.subarray(this.start, this.end));
      this.replaceBuffer(larger);
    }
    this.start = 0;
    this.end = held;
  }

  /** A pooled buffer is used only if it keeps the capacity within twice the bytes received. */
  private allocate(total: number): Uint8Array {
    const mayPool = total <= BufferPool.MAX_BYTES && BufferPool.capacityFor(total) <= 2 * total;
    return mayPool && this.pool !== undefined ? this.pool.take(total) : new Uint8Array(this.capacityFor(total));
  }

  /**
   * Returns the capacity for a large value of known length and the options after it, once enough has arrived. Otherwise
   * returns 0.
   */
  private largeCapacity(total: number): number {
    const isLarge = this.neededBytes >= BOUNDS.largeBytes && total >= LEAST_OF_LARGE_BYTES;
    return isLarge && this.neededBytes - this.resumePosition >= this.neededBytes / 2
      ? Math.max(this.neededBytes, total) + BEHIND_LARGE_BYTES
      : 0;
  }

  /**
   * Doubles the capacity, but stops at the end of an argument of known length that makes up at least half of the
   * command. Doing so for smaller arguments would need a new buffer for each, and quadratic copying.
   */
  private capacityFor(total: number): number {
    const doubled = Math.max(KEPT_BYTES, total * 2);
    const argumentBytes = this.neededBytes - this.resumePosition;
    const isKnownEnd = this.neededBytes >= total && argumentBytes * 2 >= this.neededBytes;
    return isKnownEnd ? Math.min(doubled, Math.max(KEPT_BYTES, this.neededBytes)) : doubled;
  }
}

/**
 * Calls `onCommand` for every complete command of a connection, in order, and buffers the rest. `onCommand` reads the
 * scanner's result and must not use that scanner for other bytes. It returns false to stop after this command. The
 * remaining bytes then stay buffered, and `feed` with an empty chunk resumes. Empty commands are skipped.
 *
 * A command that is entirely within one chunk is never copied. If a chunk completes a buffered command, roughly only
 * the missing bytes are copied. `feed` does not configure the scanner: set `authenticated` first.
 *
 * Returns 'error' on a protocol error. The caller must then send `scanner.errorText` and close the connection.
 */
export function feed(
  input: ConnectionInput,
  scanner: RequestScanner,
  chunk: Uint8Array,
  onCommand: (scanner: RequestScanner) => boolean,
): 'ok' | 'error' {
  if (input.heldBytes === 0) return feedDirectly(input, scanner, chunk, 0, onCommand);
  const outcome = feedBuffered(input, scanner, chunk, onCommand);
  input.release();
  return outcome;
}

function feedBuffered(
  input: ConnectionInput,
  scanner: RequestScanner,
  chunk: Uint8Array,
  onCommand: (scanner: RequestScanner) => boolean,
): 'ok' | 'error' {
  let at = 0;
  while (input.heldBytes > 0) {
    const taken = input.scan(scanner);
    if (taken < 0) return 'error';
    if (taken === 0) {
      if (at === chunk.length) return 'ok';
      const { missingBytes } = input;
      // The rest of a long argument often ends the command, and what follows need not be copied.
      const wanted =
        missingBytes > KEPT_BYTES ? missingBytes : Math.max(missingBytes, input.freeBytes, input.heldBytes);
      const upTo = Math.min(chunk.length, at + wanted);
      input.append(chunk, at, upTo);
      at = upTo;
      continue;
    }
    if (input.heldBytes <= at) {
      at -= input.heldBytes;
      input.clear();
    }
    if (scanner.count > 0 && !onCommand(scanner)) {
      input.append(chunk, at);
      return 'ok';
    }
  }
  return feedDirectly(input, scanner, chunk, at, onCommand);
}

function feedDirectly(
  input: ConnectionInput,
  scanner: RequestScanner,
  chunk: Uint8Array,
  offset: number,
  onCommand: (scanner: RequestScanner) => boolean,
): 'ok' | 'error' {
  const end = chunk.length;
  let at = offset | 0;
  let taken: number;
  while ((taken = scanner.scan(chunk, at, end)) > 0) {
    at += taken;
    if (scanner.count > 0 && !onCommand(scanner)) {
      input.append(chunk, at);
      return 'ok';
    }
  }
  if (taken < 0) return 'error';
  if (at < end) input.hold(scanner, chunk, at, end);
  return 'ok';
}
