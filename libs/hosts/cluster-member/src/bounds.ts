/** Limits on the work that a member does for other members. */
export const CLUSTER_MEMBER_BOUNDS = {
  /** The limit on concurrent indirect probes. Further requests are dropped without a reply. */
  maxProbes: 16,
} as const;

/** The timing of busy reports. */
export const BUSY_TIMES = {
  /** Hosts show at least this often that their event loop is running. */
  tickMs: 50,
  /** The same for a quiet host. A heartbeat interval is a multiple of it, and a lease outlasts two. */
  quietTickMs: 250,
  /** The reporter looks at the main thread five times per heartbeat interval, within these bounds. */
  minReportIntervalMs: 20,
  maxReportIntervalMs: 100,
  /** A process is shown as busy for this long after its last report. */
  reportValidMs: 500,
  /** How long a request to kill a script waits for a process to confirm. */
  killReplyMs: 500,
} as const;
