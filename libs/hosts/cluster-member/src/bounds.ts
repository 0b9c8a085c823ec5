/** Limits on the work that a member does for other members. */
export const CLUSTER_MEMBER_BOUNDS = {
  /** The limit on concurrent indirect probes. Further requests are dropped without a reply. */
  maxProbes: 16,
} as const;

/** The timing of busy reports. */
export const BUSY_TIMES = {
  /** Hosts show at least this often that their event loop is running. */
  tickMs: 50,
  /** The same for a quiet host. It is the default heartbeat interval, so both share a timer, and is shorter than a lease. */
  quietTickMs: 500,
  /** The reporter looks at the main thread five times per heartbeat interval, within these bounds. */
  minReportIntervalMs: 20,
  maxReportIntervalMs: 100,
  /** While the host is quiet and has declared no work, the reporter looks this many times less often. */
  quietReportFactor: 2.5,
  /** A process is shown as busy for this long after its last report. */
  reportValidMs: 500,
  /** How long a request to kill a script waits for a process to confirm. */
  killReplyMs: 500,
} as const;
