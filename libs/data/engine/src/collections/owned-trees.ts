/**
 * The trees of a store's large collections. Trees belong to the entry that holds their root, so code that removes or
 * overwrites such an entry releases them here. A store without collections allocates only this object for them.
 */
import type { Arena } from '../memory/arena.js';
import type { EntryLocator } from '../index/entry-locator.js';
import { type EntryHeader, TYPE_BITS } from '../records/record.js';
import { isCollectionType, isLargeHead, ROOT_BYTES } from './collection-value.js';
import { Collections } from './collections.js';
import type { SizeBudget } from './tree-size.js';

export class OwnedTrees {
  /** Created on first use. Until then no entry has a root. */
  private made: Collections | undefined;
  private readonly noted = new Uint8Array(ROOT_BYTES);

  constructor(
    private readonly arena: Arena,
    private readonly locator: EntryLocator,
    private readonly hashSeed: number,
  ) {}

  get collections(): Collections {
    return (this.made ??= new Collections(this.arena, this.hashSeed));
  }

  get usedBytes(): number {
    return this.made === undefined ? 0 : this.made.usedBytes;
  }

  get hasReleased(): boolean {
    return this.made !== undefined && this.made.hasReleased;
  }

  get releasedCount(): number {
    return this.made?.releasedCount ?? 0;
  }

  /** Frees up to `maxNodes` nodes of released trees, and returns how many. */
  reclaim(maxNodes: number): number {
    return this.made === undefined ? 0 : this.made.reclaim(maxNodes);
  }

  /** Continues moving an entry's trees out of segments that are being vacated. Returns true when finished. */
  relocate(buffer: Uint8Array, header: EntryHeader): boolean {
    return this.made === undefined || !isRoot(buffer, header) || this.made.relocate(buffer, header.valueOffset);
  }

  /** Releases the trees of an entry that is being removed, if it has any. */
  release(buffer: Uint8Array, header: EntryHeader): void {
    if (this.made !== undefined && isRoot(buffer, header)) this.made.release(buffer, header.valueOffset);
  }

  /** Remembers the trees of the record or stub at `at`, which may be overwritten. Returns false if it has none. */
  note(bytes: Uint8Array, at: number): boolean {
    if (this.made === undefined || (bytes[at] & TYPE_BITS) === 0) return false;
    const { locator, noted } = this;
    const header = locator.parse(bytes, at);
    const { buffer } = locator;
    if (!isRoot(buffer, header)) return false;
    for (let i = 0; i < ROOT_BYTES; i++) noted[i] = buffer[header.valueOffset + i];
    return true;
  }

  /** Estimates the bytes of the trees of the record or stub at `at`. Returns 0 if it has none. */
  bytesAt(bytes: Uint8Array, at: number, budget: SizeBudget | undefined): number {
    const { made, locator } = this;
    if (made === undefined) return 0;
    const header = locator.parse(bytes, at);
    return isRoot(locator.buffer, header) ? made.treeBytesOf(locator.buffer, header.valueOffset, budget) : 0;
  }

  /** Releases the trees from the last {@link note}, after their entry has been overwritten. */
  releaseNoted(): void {
    this.collections.release(this.noted, 0);
  }
}

/** Whether an entry's value is the root record of trees, which is meaningful only within one store in one process. */
export function isRoot(buffer: Uint8Array, { type, valueOffset, valueLength }: EntryHeader): boolean {
  if (!isCollectionType(type) || valueLength === 0) return false;
  return isLargeHead(buffer[valueOffset]);
}
