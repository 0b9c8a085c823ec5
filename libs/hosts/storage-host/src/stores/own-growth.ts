/**
 * The extra memory that each primary's latest entries may take at the same moment, because pages and indexes grow in
 * blocks.
 */
const BLOCK_BYTES = 12 * 1024;
/**
 * A share of the limit reserved for primaries that accept more than others at that moment. Up to 0.01 % of a 16 MiB
 * store was measured.
 */
const SPARE_SHARE = 0.01;

/**
 * Tracks how much a store without eviction has grown through this node's writes that other primaries have not received
 * yet. The same amount is assumed to be in flight from each of them, and counts as used. So their concurrent writes fit
 * the limit together.
 *
 * Growth is measured in held bytes: used bytes minus what cleaning can reclaim. Each node of a full store frees memory
 * by cleaning on its own, so an entry may need no more memory here and all its bytes elsewhere.
 */
export class OwnGrowth {
  /**
   * The number of other primaries whose records arrive here, at most an entry's other replicas. 0 if nothing needs to
   * be reserved.
   */
  others = 0;
  private grownBytes = 0;
  /** The growth at the start of the current round, and the growth that the others have confirmed. */
  private askedBytes = 0;
  private knownBytes = 0;
  /** The store's held bytes at the start of the current frame. */
  private heldBefore = 0;

  beginFrame(heldBytes: number): void {
    this.heldBefore = heldBytes;
  }

  endFrame(heldBytes: number): void {
    if (heldBytes > this.heldBefore) this.grownBytes += heldBytes - this.heldBefore;
  }

  /** Returns the usage, out of `limitBytes`, up to which the store may accept another entry now. */
  mostBytes(heldBytes: number, limitBytes: number): number {
    const { others, grownBytes, knownBytes, heldBefore } = this;
    const unknownBytes = grownBytes - knownBytes + Math.max(0, heldBytes - heldBefore);
    return limitBytes * (1 - SPARE_SHARE) - others * (unknownBytes + BLOCK_BYTES);
  }

  /** Returns what {@link mostBytes} becomes once the other primaries have all of this node's writes. */
  settledBytes(limitBytes: number): number {
    return this.others === 0 ? limitBytes : limitBytes * (1 - SPARE_SHARE) - this.others * BLOCK_BYTES;
  }

  /** Returns the usage from which {@link mostBytes} leaves nothing, during the frame that has just begun. */
  fullBytes(limitBytes: number): number {
    const { others, grownBytes, knownBytes, heldBefore } = this;
    const unknownBytes = grownBytes - knownBytes - heldBefore + BLOCK_BYTES;
    return (limitBytes * (1 - SPARE_SHARE) - others * unknownBytes) / (others + 1);
  }

  /** Starts a round for the growth so far. Returns false if the others already have all of it. */
  ask(): boolean {
    this.askedBytes = this.grownBytes;
    return this.askedBytes > this.knownBytes;
  }

  /** Ends the round: the others have everything from before it started. */
  confirm(): void {
    this.knownBytes = this.askedBytes;
  }
}
