/** The parsed arguments of XPENDING, XCLAIM and XAUTOCLAIM, which streams and change feeds share. */
import type { Int64 } from './int64.js';
import type { StreamId } from './stream-id.js';

export interface PendingFilter {
  readonly minIdleMs: number;
  readonly start: StreamId;
  readonly end: StreamId;
  readonly count: number;
  readonly consumer: string | undefined;
}

export interface Claim {
  readonly minIdleMs: number;
  readonly ids: StreamId[];
  deliveredAtMs: number;
  /** The delivery count to set. If it is negative, the claim counts as one more delivery, except with JUSTID. */
  deliveries: Int64;
  isForced: boolean;
  isIdOnly: boolean;
  lastId: StreamId;
}

export interface ClaimScan {
  readonly minIdleMs: number;
  readonly start: StreamId;
  readonly count: number;
  readonly isIdOnly: boolean;
}
