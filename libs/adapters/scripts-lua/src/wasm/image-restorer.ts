// Restores images. A script usually runs many times in a row, and leaves the constant objects of its image as they are. From
// the third run on, only the other memory is therefore restored.

import { BlockBackup, blocksOf } from './block-backup.js';
import { constantObjects } from './constant-objects.js';
import { ADDRESS } from './lua-binary.js';
import { type MemoryImage, usedRanges } from './memory-image.js';
import type { WasmMemory } from './web-assembly.js';

export interface RestorerLayout {
  readonly backupStart: number;
  readonly heapStart: number;
}

export class ImageRestorer {
  private readonly bytes: Uint8Array;
  private readonly integers: Int32Array;
  private readonly backup: BlockBackup;
  /** The blocks that a run can change, or undefined if there are too many. They take at most an eighth of an image's size. */
  private readonly mutableBlocks = new WeakMap<MemoryImage, Int32Array | undefined>();
  /** The image from which the last operation began, if that was a run. */
  private lastRun: MemoryImage | undefined = undefined;
  /** The image whose mutable blocks are in the backup. */
  private backedUp: MemoryImage | undefined = undefined;

  constructor(
    memory: WasmMemory,
    private readonly layout: RestorerLayout,
  ) {
    this.bytes = new Uint8Array(memory.buffer);
    this.integers = new Int32Array(memory.buffer);
    this.backup = new BlockBackup(memory, layout.backupStart);
  }

  restore(image: MemoryImage): void {
    this.lastRun = undefined;
    image.restore(this.bytes);
  }

  /** As {@link restore}, for a caller that will change no read-only table. */
  restoreForRun(image: MemoryImage): void {
    const isRepeated = image === this.lastRun && this.integers[ADDRESS.hasConstants >> 2] !== 0;
    if (isRepeated && image === this.backedUp) return this.backup.restore();
    image.restore(this.bytes);
    if (isRepeated) this.backUp(image);
    this.lastRun = image;
    this.integers[ADDRESS.hasConstants >> 2] = 1;
  }

  /** The memory must be in the state of the image. */
  private backUp(image: MemoryImage): void {
    const { bytes, integers, mutableBlocks } = this;
    if (!mutableBlocks.has(image)) {
      const constants = constantObjects({ bytes, integers }, integers[ADDRESS.mainState >> 2]);
      mutableBlocks.set(image, blocksOf(usedRanges(integers, this.layout.heapStart, constants)));
    }
    const blocks = mutableBlocks.get(image);
    if (blocks === undefined) return;
    this.backup.save(blocks);
    this.backedUp = image;
  }
}
