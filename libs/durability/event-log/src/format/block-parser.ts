/**
 * Parses a file's blocks from the pieces in which it is read. A block within one piece is passed on without copying. A
 * block that spans pieces is first assembled in a buffer, whose size comes from the verified header and fits within the
 * file. Parsing stops at the first fault.
 */
import { DecodeError, NO_BYTES } from '#libs/foundation/kernel';
import { isBlockBody, isBlockHeader } from './block.js';

export interface BlockFormat {
  readonly headerBytes: number;
  readonly minBodyBytes: number;
  readonly maxBodyBytes: number;
}

/**
 * Receives a complete block. Its header starts at `at` in the buffer, and its body `headerBytes` later. `offset` is its
 * offset in the file.
 */
export type BlockVisitor = (buffer: Uint8Array, view: DataView, at: number, bodyLength: number, offset: number) => void;

export interface BlockFault {
  readonly offset: number;
  readonly problem: string;
}

export class BlockParser {
  fault: BlockFault | undefined;
  /** The file offset of the next block. */
  offset: number;
  /** The start of a block whose remainder has not arrived yet. */
  private carried: Uint8Array = NO_BYTES;
  private carriedBytes = 0;

  /** Reads the blocks between the file offsets `offset` and `end`. */
  constructor(
    private readonly format: BlockFormat,
    private readonly seed: number,
    offset: number,
    private readonly end: number,
    private readonly visit: BlockVisitor,
  ) {
    this.offset = offset;
  }

  /** Parses the next piece of the file. */
  take(piece: Uint8Array): void {
    let at = this.complete(piece);
    if (this.fault !== undefined || this.carriedBytes > 0) return;
    const view = viewOf(piece);
    const { headerBytes } = this.format;
    while (piece.length - at >= headerBytes) {
      if (!this.checkHeader(piece, view, at)) return;
      const blockBytes = headerBytes + view.getUint32(at, true);
      if (piece.length - at < blockBytes) return this.carry(piece, at, blockBytes);
      if (!this.finish(piece, view, at)) return;
      at += blockBytes;
    }
    if (at < piece.length) this.carry(piece, at, headerBytes);
  }

  /** Like {@link take}, but returns the DecodeError with which the visitor has rejected the block at {@link offset}. */
  tryTake(piece: Uint8Array): DecodeError | undefined {
    try {
      this.take(piece);
      return undefined;
    } catch (error) {
      if (error instanceof DecodeError) return error;
      throw error;
    }
  }

  /** Signals the end of the file. */
  finishFile(): void {
    if (this.fault === undefined && this.offset < this.end) this.fail('the block is not whole');
  }

  /** Continues the incomplete block, and returns how many bytes of the piece it consumed. */
  private complete(piece: Uint8Array): number {
    const { headerBytes } = this.format;
    let at = 0;
    while (this.carriedBytes > 0 && this.fault === undefined) {
      const taken = Math.min(this.carried.length - this.carriedBytes, piece.length - at);
      this.carried.set(piece.subarray(at, at + taken), this.carriedBytes);
      this.carriedBytes += taken;
      at += taken;
      if (this.carriedBytes < this.carried.length) return at;
      const view = viewOf(this.carried);
      if (this.carried.length === headerBytes && !this.checkHeader(this.carried, view, 0)) return at;
      const blockBytes = headerBytes + view.getUint32(0, true);
      if (this.carried.length < blockBytes) {
        this.carry(this.carried, 0, blockBytes);
        continue;
      }
      this.carriedBytes = 0;
      this.finish(this.carried, view, 0);
    }
    return at;
  }

  private carry(source: Uint8Array, at: number, wholeBytes: number): void {
    const carried = new Uint8Array(wholeBytes);
    carried.set(source.subarray(at));
    this.carriedBytes = source.length - at;
    this.carried = carried;
  }

  private checkHeader(buffer: Uint8Array, view: DataView, at: number): boolean {
    const { headerBytes, minBodyBytes, maxBodyBytes } = this.format;
    if (!isBlockHeader(buffer, view, at, headerBytes, this.seed)) return this.fail('the checksum of a header differs');
    const length = view.getUint32(at, true);
    if (length < minBodyBytes || length > maxBodyBytes) return this.fail(`a block of ${length} bytes`);
    if (length > this.end - this.offset - headerBytes) return this.fail('the block is not whole');
    return true;
  }

  private finish(buffer: Uint8Array, view: DataView, at: number): boolean {
    const { headerBytes } = this.format;
    if (!isBlockBody(buffer, view, at, headerBytes, this.seed)) return this.fail('the checksum of a block differs');
    const length = view.getUint32(at, true);
    this.visit(buffer, view, at, length, this.offset);
    this.offset += headerBytes + length;
    return true;
  }

  private fail(problem: string): false {
    this.fault = { offset: this.offset, problem };
    return false;
  }
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
