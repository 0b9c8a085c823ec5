/** The settings of anti-entropy repair, in which a primary compares its data with that of its replicas. */
export interface RepairOptions {
  /** Whether repair runs automatically. A requested repair always runs. */
  readonly isEnabled: boolean;
  /** The time from the end of one pass to the start of the next. */
  readonly intervalMs: number;
  /** The rate limit for the data that repair reads, including reads for other nodes. A pass pauses to stay below it. */
  readonly bytesPerSecond: number;
}
