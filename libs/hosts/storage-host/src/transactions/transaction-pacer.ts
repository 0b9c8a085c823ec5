/**
 * Bounds the share of a node's time that transactions take. Each one has a time limit, but many long ones in a row would
 * still delay heartbeats and lease renewals. The time of a transaction is a debt, which the time between transactions
 * repays. Above a threshold, the node defers further transactions until it has repaid all of it.
 */
import type { ReceivedItem, TransactionRequest } from '#libs/protocol/wire';

/** With a transaction of {@link MAX_CHARGE_MS} on top, this stays within a lease. */
const MAX_DEBT_MS = 100;
/** Transactions may take this many times as long as the node's other work and idle time. */
const REPAYMENT_FACTOR = 4;
/** A longer turn needs no longer pause to renew the leases. */
const MAX_CHARGE_MS = 500;
/** An older transaction across partitions is admitted, so that it does not fail for the default `transactions.lock_wait_ms`. */
const MAX_REFUSED_AGE_MS = 3_000;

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

/**
 * Whether a request without a flow, which cannot be deferred, is refused during a pause. Its gateway then repeats it.
 * `pausedMs` is set if the request's store is over its share, and says for how long. A transaction across partitions
 * that began before then is admitted, or its own first steps could stop it at every attempt.
 */
export function isRepeatedAfterPause(
  request: TransactionRequest<ReceivedItem>,
  wallMs: number,
  pausedMs: number | undefined,
): boolean {
  if (request.kind === 'execute') return request.items.some(({ kind }) => kind === 'script');
  if (request.kind !== 'run' || request.step > 0 || pausedMs === undefined) return false;
  const isPlain = request.items.every((item) => item.kind === 'command' && item.isPlain === true);
  return !isPlain && wallMs - request.startedAtMs < Math.min(pausedMs, MAX_REFUSED_AGE_MS);
}
