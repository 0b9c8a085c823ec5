/**
 * Decides which reads are worth a lease: those that have gone to a node several times. That number rises while leases are
 * revoked or evicted before they have paid off, so that keys which are written about as often as they are read are left alone.
 */
const CELLS = 2 ** 19;
const MIN_READS = 2;
/** Writes do not reset a count, so even the hottest key is leased only once in this many reads. */
const MAX_READS = 4_096;
/** While a lease is being asked for, and after it was declined, this many further reads are needed. */
const BACKOFF_READS = 64;
/** The number is adjusted after this many reads. */
const WINDOW_READS = 2_048;
/** The costs of a lease that is revoked or evicted, in operations. */
const REVOCATION_COST = 4;
const EVICTION_COST = 1;
/** Those costs may be this share of the operations that were saved, plus this share of those that were sent. */
const SAVED_SHARE = 1 / 16;
const SENT_SHARE = 1 / 256;
/** The factors by which a window changes the number. */
const RISE = 1.25;
const FALL = 15 / 16;

export class ReadDemand {
  /** Each cell counts for the last read that has hashed to it. The tag tells reads apart. */
  private readonly tags = new Uint8Array(CELLS);
  private readonly counts = new Int16Array(CELLS);
  private neededReads = MIN_READS;
  private reads = 0;
  private balance = 0;

  /** Counts a read that has no entry. Returns true if its lease should be asked for now. */
  onMiss(hash: number): boolean {
    const { tags, counts } = this;
    const cell = hash & (CELLS - 1);
    this.count(SENT_SHARE);
    if (tags[cell] !== hash >>> 24) {
      tags[cell] = hash >>> 24;
      counts[cell] = 0;
    }
    if (++counts[cell] < this.neededReads) return false;
    counts[cell] = -BACKOFF_READS;
    return true;
  }

  onHit(): void {
    this.count(SAVED_SHARE);
  }

  /** Ends the backoff of a read. */
  restart(hash: number): void {
    this.counts[hash & (CELLS - 1)] = 0;
  }

  onRevoked(cells: number): void {
    this.balance -= cells * REVOCATION_COST;
  }

  onEvicted(): void {
    this.balance -= EVICTION_COST;
  }

  private count(earned: number): void {
    this.balance += earned;
    if (++this.reads < WINDOW_READS) return;
    const needed = this.balance < 0 ? Math.ceil(this.neededReads * RISE) : Math.floor(this.neededReads * FALL);
    this.neededReads = Math.max(MIN_READS, Math.min(MAX_READS, needed));
    this.reads = this.balance = 0;
  }
}
