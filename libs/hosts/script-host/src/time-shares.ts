/**
 * Keeps one store to half of a process's time while other stores use the process too. The time of a store's runs is its
 * debt, which all other time repays. Above a threshold, the store pauses until it has repaid all of it. A process cannot
 * see who waits while it runs, so a store counts as awaited once another one has been entered during its debt.
 */

/** A higher debt starts a pause, and a longer run counts as long. */
const THRESHOLD_MS = 100;
/** The longest pause, which is the highest `transactions.max_run_ms`. */
const MAX_DEBT_MS = 60_000;

class Share {
  debtMs = 0;
  /** On the clock that stands still during long runs. */
  settledAtMs = 0;
  isAwaited = false;
  isPausing = false;
  pausedAtMs = 0;
}

export class TimeShares {
  /** By store id, which has 16 bits. */
  private readonly shares = new Map<number, Share>();
  private storeId = -1;
  private share = new Share();
  /** Long runs repay no debt, or two stores could take all the time in turns. */
  private longRunsMs = 0;

  /** `isAlwaysAwaited` is for a caller that does not enter the stores of all its work. */
  constructor(private readonly isAlwaysAwaited = false) {}

  /** When the current store's last pause began. */
  get pausedAtMs(): number {
    return this.share.pausedAtMs;
  }

  /** Notes that a store has work, and makes it the current one. */
  enter(storeId: number): void {
    if (storeId === this.storeId) return;
    this.share.isAwaited = true;
    this.storeId = storeId;
    this.share = this.shares.get(storeId) ?? new Share();
    this.shares.set(storeId, this.share);
  }

  /** Returns how long the current store must still pause, or 0. Call it with the monotonic time before each run. */
  pauseMs(nowMs: number): number {
    const { share } = this;
    const atMs = nowMs - this.longRunsMs;
    share.debtMs = Math.max(0, share.debtMs - (atMs - share.settledAtMs));
    share.settledAtMs = atMs;
    share.isAwaited = share.debtMs > 0 && (share.isAwaited || this.isAlwaysAwaited);
    if (!share.isPausing) share.pausedAtMs = nowMs;
    share.isPausing = share.isAwaited && (share.isPausing || share.debtMs > THRESHOLD_MS);
    return share.isPausing ? share.debtMs : 0;
  }

  /** Charges the current store for the time since {@link pauseMs}. It owes little for earlier runs that nobody waited for. */
  onEnd(nowMs: number): void {
    const { share } = this;
    const runMs = nowMs - this.longRunsMs - share.settledAtMs;
    const earlierMs = share.isAwaited ? share.debtMs : Math.min(share.debtMs, THRESHOLD_MS);
    share.debtMs = Math.min(earlierMs + runMs, MAX_DEBT_MS);
    if (runMs > THRESHOLD_MS) this.longRunsMs += runMs;
    else share.settledAtMs += runMs;
  }
}
