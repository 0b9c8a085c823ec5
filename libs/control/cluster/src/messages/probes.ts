/** Asks a process whether it is alive; one of another incarnation does not answer. The reply names the incarnation too. */
export interface Ping {
  readonly incarnation: number;
}

export interface PingReply extends Ping {
  /** What time it is for the process that answers, of storage nodes the one that entries expire by; 0 where its release does not say it. */
  readonly wallMs: number;
  /** Of storage nodes: the time that a change would have now; 0 of others and of earlier releases. */
  readonly turnMs: number;
}

/** Asks a member to ping another one, which is suspected to have failed. */
export interface ProbeRequest {
  readonly target: string;
  /** The target's process. */
  readonly incarnation: number;
  /** How long to wait for the target's answer; from 1 to `CLUSTER_LIMITS.maxProbeTimeoutMs`. */
  readonly timeoutMs: number;
}

export interface ProbeReply {
  readonly heard: boolean;
  /** From the ping to its answer, or to the end of waiting. */
  readonly millis: number;
}
