/** What each of them may take at the same moment for its last entries, beyond their bytes: pages and indexes grow in blocks. */
const BLOCK_BYTES = 12 * 1024;
/** Of the limit, for primaries that take more than others do at that moment: up to 0.01 % of a store of 16 MiB was seen. */
const SPARE_SHARE = 0.01;

/**
 * How much a store that may not evict has grown here by what this node has decided, and other primaries do not know of yet. As much is likely
 * to be on its way here from each of them, and counts as used: so what all of them take at the same time fits the limit together.
 *
 * Held bytes count, those that are used without what cleaning can give back: a full store makes room by cleaning, each node for itself, so
 * an entry may need nothing here and all of its bytes elsewhere.
 */
export class OwnGrowth {
  /** Primaries whose records come here as well, as many as an entry has copies elsewhere; 0 where nothing has to be held back. */
  others = 0;
  private grownBytes = 0;
  /** So much of that had happened when the others were last asked, and when they last had everything. */
  private askedBytes = 0;
  private knownBytes = 0;
  /** What the store held when the frame under way began. */
  private heldBefore = 0;

  beginFrame(heldBytes: number): void {
    this.heldBefore = heldBytes;
  }

  endFrame(heldBytes: number): void {
    if (heldBytes > this.heldBefore) this.grownBytes += heldBytes - this.heldBefore;
  }

  /** What the store may use now, of `limitBytes`, for another entry to be accepted. */
  mostBytes(heldBytes: number, limitBytes: number): number {
    const { others, grownBytes, knownBytes, heldBefore } = this;
    const unknownBytes = grownBytes - knownBytes + Math.max(0, heldBytes - heldBefore);
    return limitBytes * (1 - SPARE_SHARE) - others * (unknownBytes + BLOCK_BYTES);
  }

  /** From how many used bytes on {@link mostBytes} leaves nothing, during the frame that has just begun. */
  fullBytes(limitBytes: number): number {
    const { others, grownBytes, knownBytes, heldBefore } = this;
    const unknownBytes = grownBytes - knownBytes - heldBefore + BLOCK_BYTES;
    return (limitBytes * (1 - SPARE_SHARE) - others * unknownBytes) / (others + 1);
  }

  /** The others are asked whether they have everything until now; false where they do. */
  ask(): boolean {
    this.askedBytes = this.grownBytes;
    return this.askedBytes > this.knownBytes;
  }

  /** They have all that there was when they were asked. */
  confirm(): void {
    this.knownBytes = this.askedBytes;
  }
}
