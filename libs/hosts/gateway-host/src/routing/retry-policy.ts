/** Decides whether an operation is sent again, waits or fails. See "Retries and fencing" in docs/internals/architecture.md. */
export interface RetryFacts {
  /** `ticketed`: an operation whose shard keeps the reply, so that it takes effect once however often it is sent. */
  readonly kind: 'read' | 'write' | 'ticketed';
  readonly mayHaveRun: boolean;
  /** The operation cannot be sent until its partition has a reachable primary again. */
  readonly needsFailover: boolean;
  /** A failover can be expected within the operation's time. */
  readonly mayWait: boolean;
  /** A later operation of its connection may have run on its partition. */
  readonly isOvertaken: boolean;
  /** It may have taken its node down, its kept reply may have expired, or its place in the order is unknown. */
  readonly isUnsafe: boolean;
}

/** `retry` and `wait` both send the operation again. `ask` sends it only to get its kept reply. */
export type RetryDecision = 'retry' | 'wait' | 'ask' | 'fail';

export function decideRetry(facts: RetryFacts): RetryDecision {
  const { kind, mayHaveRun, needsFailover, mayWait, isOvertaken, isUnsafe } = facts;
  if (isUnsafe || (mayHaveRun && kind === 'write') || (needsFailover && !mayWait)) return 'fail';
  if (isOvertaken) return mayHaveRun && kind === 'ticketed' ? 'ask' : 'fail';
  return needsFailover ? 'wait' : 'retry';
}
