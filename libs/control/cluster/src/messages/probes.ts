/** Asks a process whether it is alive. Only the process with this incarnation replies, and the reply repeats it. */
export interface Ping {
  readonly incarnation: number;
  /** Asks a coordinator for the lag of the storage node with this id. */
  readonly lagOf?: string | undefined;
}

/** How far a storage node is behind, as far as one coordinator knows. */
export interface NodeLag {
  /** Only the leader knows the lag. */
  readonly isLeader: boolean;
  /** The node's partitions that are not served, or in which it is not known to be in sync with the primary. */
  readonly partitions: number;
  /** The version of the coordinator's committed table. 0 if its release does not report it. */
  readonly tableVersion: number;
}

export interface PingReply {
  readonly incarnation: number;
  /**
   * The responder's wall-clock time. For a storage node, this is the time by which entries expire. 0 if the responder's
   * release does not report it.
   */
  readonly wallMs: number;
  /** The timestamp that a storage node would give a change now; 0 for other roles. */
  readonly turnMs: number;
  /** A coordinator's answer to {@link Ping.lagOf}. */
  readonly lag?: NodeLag | undefined;
}

/** Asks a member to ping another member that is suspected to have failed. */
export interface ProbeRequest {
  readonly target: string;
  /** The target's incarnation. */
  readonly incarnation: number;
  /** How long to wait for the target's reply, from 1 to `CLUSTER_LIMITS.maxProbeTimeoutMs`. */
  readonly timeoutMs: number;
}

export interface ProbeReply {
  readonly heard: boolean;
  /** Milliseconds from the ping to its reply or timeout. */
  readonly millis: number;
}

/** What a busy process is doing, in the order of the protobuf enum. A later release's kind is read as `unspecified`. */
export const BUSY_WORK = [
  'unspecified',
  'command',
  'records',
  'move',
  'expiry',
  'script',
  'function',
  'garbage',
  'disk',
] as const;
export type BusyWork = (typeof BUSY_WORK)[number];

/** Reports that a process is alive, but that declared work blocks its main thread. */
export interface BusyReport {
  readonly nodeId: string;
  readonly incarnation: number;
  /** How long the main thread has been blocked. */
  readonly busyMs: number;
  readonly work: BusyWork;
  /** The command's id if `work` is `command` and the command is known, otherwise 0. */
  readonly commandId: number;
  /** Only if `work` is `disk`: how long the main thread has waited for one disk operation. */
  readonly diskWaitMs?: number;
  /** Only for a script or function: its SHA1 or name, a space, and its user. One character per byte. */
  readonly script?: string | undefined;
}
