import { copyBytes } from '#libs/foundation/kernel';

const BLOCK_BYTES = 64 * 1024;

/** Input that was read ahead of its execution. It is kept in blocks, so a long pipeline is never copied as a whole. */
export class UnreadInput {
  bytes = 0;
  private readonly blocks: Uint8Array[] = [];
  private lastLength = BLOCK_BYTES;

  append(chunk: Uint8Array): void {
    const { blocks } = this;
    for (let at = 0; at < chunk.length;) {
      if (this.lastLength === BLOCK_BYTES) {
        blocks.push(new Uint8Array(BLOCK_BYTES));
        this.lastLength = 0;
      }
      const length = Math.min(chunk.length - at, BLOCK_BYTES - this.lastLength);
      copyBytes(chunk, at, blocks[blocks.length - 1], this.lastLength, length);
      this.lastLength += length;
      at += length;
    }
    this.bytes += chunk.length;
  }

  /** Removes and returns the oldest block, or undefined if there is none. */
  take(): Uint8Array | undefined {
    let block = this.blocks.shift();
    if (this.blocks.length === 0) {
      block = block?.subarray(0, this.lastLength);
      this.lastLength = BLOCK_BYTES;
    }
    this.bytes -= block?.length ?? 0;
    return block;
  }

  clear(): void {
    this.blocks.length = this.bytes = 0;
    this.lastLength = BLOCK_BYTES;
  }
}
