/** Wall-clock and monotonic time. A batch reads it once; nothing on the hot path reads it per operation. */
export interface Clock {
  /** Milliseconds since the Unix epoch; may jump. */
  wallMs(): number;
  /** Milliseconds since an arbitrary start, with fractions. Never decreases. */
  monotonicMs(): number;
  /** The total time for which the process has waited for input. Only the clock of a real event loop has this. */
  idleMs?(): number;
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
  /** Only the timers of a real event loop have this. */
  readonly turns?: Turns;
}

/** Lets an adapter run the work that its input causes without a further callback of the event loop. */
export interface Turns {
  /** Whether a callback of {@link Timers.endOfTurn} is waiting. */
  readonly isPending: boolean;
  /** Runs the callback once the current read or turn is done. Outside those, it is a microtask. */
  soon(callback: () => void): void;
  /** Call this before input is handled. {@link endRead} must follow in the same callback of the event loop. */
  beginRead(): void;
  /** With `mayEndTurn`, the turn ends now instead of after all ready input, unless earlier input waits for its end. */
  endRead(mayEndTurn: boolean): void;
}
