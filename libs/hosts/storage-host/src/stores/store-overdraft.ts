/** The share of its limit by which a store may grow. It suffices to give entries of 16 bytes an expiry. */
const STORE_SHARE = 1 / 2;

/** One store's overdraft (see memory/overdraft.ts). If its limit is lowered, the overdraft begins at what the store holds then. */
export class StoreOverdraft {
  private limitBytes = 0;
  private baseBytes = 0;

  /** Whether the store may grow further. The write that uses up the overdraft may exceed it. */
  allows(heldBytes: number, limitBytes: number): boolean {
    return heldBytes < (limitBytes + this.excessBytes(heldBytes, limitBytes)) * (1 + STORE_SHARE);
  }

  /** Returns how far above the limit the overdraft begins. */
  excessBytes(heldBytes: number, limitBytes: number): number {
    const baseBytes = Math.max(heldBytes, limitBytes);
    this.baseBytes = limitBytes === this.limitBytes ? Math.min(this.baseBytes, baseBytes) : baseBytes;
    this.limitBytes = limitBytes;
    return this.baseBytes - limitBytes;
  }
}
