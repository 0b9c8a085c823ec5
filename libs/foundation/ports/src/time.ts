/** Wall-clock and monotonic time. A batch reads it once; nothing on the hot path reads it per operation. */
export interface Clock {
  /** Milliseconds since the Unix epoch; may jump. */
  wallMs(): number;
  /** Milliseconds since an arbitrary start, with fractions. Never decreases. */
  monotonicMs(): number;
}

export interface TimerHandle {
  cancel(): void;
}

export interface Timers {
  after(delayMs: number, callback: () => void): TimerHandle;
  /**
   * While the process has little work, the timers may use `idleIntervalMs`, a multiple of `intervalMs`. `wasIdle` then says that
   * a call was due only after that time.
   */
  every(intervalMs: number, callback: (wasIdle?: boolean) => void, idleIntervalMs?: number): TimerHandle;
  /** Runs the callback after all ready input of this event-loop turn has been handled. Batches are sent then. */
  endOfTurn(callback: () => void): void;
  /** Whether a callback of {@link endOfTurn} is waiting. Only the timers of a real event loop report this. */
  readonly isTurnPending?: boolean;
}
