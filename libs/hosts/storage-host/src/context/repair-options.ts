/** How a node compares its copies with those of other owners. */
export interface RepairOptions {
  /** Whether it does so by itself; it does when it is asked to in any case. */
  readonly isEnabled: boolean;
  /** From the end of a pass to the beginning of the next one. */
  readonly intervalMs: number;
  /** Read for it, answers to others included: a pass rests as long as that takes. */
  readonly bytesPerSecond: number;
}
