/**
 * Bounds the share of a node's time that transactions take. Each one has a time limit, but many long ones in a row would
 * still delay heartbeats and lease renewals. The time of a transaction is a debt, which the time between transactions
 * repays. Above a threshold, the node defers further transactions until it has repaid all of it.
 */

/** With a transaction of {@link MAX_CHARGE_MS} on top, this stays within a lease. */
const MAX_DEBT_MS = 100;
/** Transactions may take this many times as long as the node's other work and idle time. */
const REPAYMENT_FACTOR = 4;
/** A longer turn needs no longer pause to renew the leases. */
const MAX_CHARGE_MS = 500;

export class TransactionPacer {
  /** The time of the last call. */
  settledAtMs = 0;
  private debtMs = 0;
  private isPausing = false;

  /** Whether a transaction should be deferred. Call it with the monotonic time before each one. */
  mustPause(nowMs: number): boolean {
    this.debtMs = Math.max(0, this.debtMs - REPAYMENT_FACTOR * (nowMs - this.settledAtMs));
    this.settledAtMs = nowMs;
    this.isPausing = this.debtMs > (this.isPausing ? 0 : MAX_DEBT_MS);
    return this.isPausing;
  }

  /** Charges the time since {@link mustPause}. */
  onEnd(nowMs: number): void {
    this.debtMs += Math.min(nowMs - this.settledAtMs, MAX_CHARGE_MS);
    this.settledAtMs = nowMs;
  }
}
