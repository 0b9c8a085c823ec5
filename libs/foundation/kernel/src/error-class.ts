/** Decides what an error reply means for a retry. */
import { type ErrorCode, ERRORS } from './errors.js';

export interface ErrorClass {
  /** `unknown`: the request may have taken effect. `final`: the error is its result. */
  readonly outcome: 'not-executed' | 'unknown' | 'final';
  /** Whether the cause usually ends by itself within seconds, as a failover does. */
  readonly isTransient: boolean;
}

const UNKNOWN = new Set<ErrorCode>(['TIMEOUT', 'PARTLY_EXECUTED', 'REPLICA_TIMEOUT', 'LOG_FAILED', 'INTERNAL']);
const TRANSIENT = new Set<ErrorCode>(['LOADING', 'CLUSTER_DOWN', 'COPIES_AWAY', 'NO_REPLICAS']);
const TRANSIENT_PREFIXES = new Set(['TRYAGAIN', 'TIMEOUT', 'BUSY']);
/** Redis sends this when it has lost its primary. */
const REDIS_PREFIXES = ['MASTERDOWN'];
const RETRIED_PREFIXES = new Set([
  ...TRANSIENT_PREFIXES,
  ...Array.from(TRANSIENT, (code) => ERRORS[code].prefix),
  ...REDIS_PREFIXES,
]);

/** Whether a later attempt may not get this error line from HyperCache or Redis. The command may have been executed. */
export function isTransientError(line: string): boolean {
  return RETRIED_PREFIXES.has(line.split(' ', 1)[0]);
}

export function classifyError(code: ErrorCode | undefined): ErrorClass {
  if (code === undefined) return { outcome: 'final', isTransient: false };
  const isTransient = TRANSIENT.has(code) || TRANSIENT_PREFIXES.has(ERRORS[code].prefix);
  if (UNKNOWN.has(code)) return { outcome: 'unknown', isTransient };
  return { outcome: ERRORS[code].retriable ? 'not-executed' : 'final', isTransient };
}
