/** What the diagnostic commands read. All text from clients has one character per byte. */

export interface SlowLogEntry {
  /** Grows with each entry. */
  readonly id: number;
  /** Wall-clock time at which the request ended. */
  readonly atMs: number;
  readonly durationMicros: number;
  /** The arguments, shortened and without secrets. */
  readonly words: readonly string[];
  readonly clientAddress: string;
  /** The client's name, if it has one, followed by `field=value` pairs that say where the request ran. */
  readonly description: string;
}

/** Receives the ids of the gateways that did not confirm a reset in time. */
export type OnReset = (unconfirmed: readonly string[]) => void;

/** The diagnostics of all gateways. Each method calls back once, and leaves out gateways that do not reply in time. */
export interface Diagnostics {
  /** Returns the newest entries first. */
  slowLog(count: number, done: (entries: readonly SlowLogEntry[]) => void): void;
  slowLogLength(done: (length: number) => void): void;
  resetSlowLog(done: OnReset): void;
}
