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
  every(intervalMs: number, callback: () => void): TimerHandle;
  /** Runs the callback after all ready input of this event-loop turn has been handled. Batches are sent then. */
  endOfTurn(callback: () => void): void;
}
