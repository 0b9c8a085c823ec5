/** A gateway's one lease at a storage node, which covers all keys that the node has granted. See docs/internals/hot-reads.md. */
import { LEASE_MARGIN } from '#libs/durability/ownership';
import { ByteWriter } from '#libs/foundation/kernel';
import {
  encodeLeaseReport,
  MAX_LEASE_RECORD_BYTES,
  type Revocations,
  writeKeyUse,
  writeReadCounts,
} from '#libs/protocol/wire';
import type { NodeLink } from '../in-flight/node-link.js';

/** While entries are read, the lease is renewed and the reads are reported this often. */
const RENEW_MS = 100;

interface ReadCounts {
  readonly storeId: number;
  hits: number;
  misses: number;
}

export class NodeLease {
  /** On the monotonic clock. */
  untilMs = -Infinity;
  /** The grants to operations before this ordinal are void. */
  voidBefore = 0;
  private stream: number | undefined = undefined;
  private sequence = 0;
  private renewedAtMs = -Infinity;
  /** The reads since the last report. The latest store's counts come first. */
  private readonly counts: ReadCounts[] = [];
  private readonly uses = new ByteWriter();

  constructor(private readonly link: NodeLink) {}

  /** Returns whether the lease holds, and renews it if that is due. */
  use(nowMs: number): boolean {
    if (nowMs - this.renewedAtMs >= RENEW_MS) {
      this.renewedAtMs = nowMs;
      this.report(Math.floor(nowMs));
    }
    return nowMs < this.untilMs;
  }

  /**
   * Takes the next frame of the node's stream, whose cells the caller has revoked. If the stream is new or has a gap, all grants
   * before `ordinal` are void.
   */
  follow({ stream, sequence, lease, isAwaited }: Revocations, ordinal: number): void {
    const step = stream === this.stream ? (sequence - this.sequence) | 0 : Infinity;
    if (step <= 0) return;
    if (step > 1) this.voidBefore = ordinal;
    if (stream !== this.stream) this.untilMs = -Infinity;
    this.stream = stream;
    this.sequence = sequence;
    if (lease !== undefined) this.untilMs = Math.max(this.untilMs, endOf(lease.askedAtMs, lease.durationMs));
    if (isAwaited) this.report();
  }

  countRead(storeId: number, isMissing: boolean): void {
    const { counts } = this;
    if (counts.length === 0 || counts[0].storeId !== storeId) this.bringForward(storeId);
    if (isMissing) counts[0].misses++;
    else counts[0].hits++;
  }

  /** Makes the next report mark a key as used. */
  touch(storeId: number, database: number, partition: number, key: Uint8Array, offset: number, length: number): void {
    writeKeyUse(this.uses, storeId, database, partition, length);
    this.uses.bytes(key, offset, length);
    if (this.uses.length >= MAX_LEASE_RECORD_BYTES) this.report();
  }

  /** Reports the reads that no renewal has followed. With Infinity, it reports all. */
  sweep(nowMs: number): void {
    if (this.counts.length > 0 && nowMs - this.renewedAtMs >= 2 * RENEW_MS) this.report();
  }

  private bringForward(storeId: number): void {
    const { counts } = this;
    let at = 0;
    while (at < counts.length && counts[at].storeId !== storeId) at++;
    const found = counts.at(at) ?? { storeId, hits: 0, misses: 0 };
    counts[at] = counts[0];
    counts[0] = found;
  }

  private report(askedAtMs?: number): void {
    const { link, stream = 0, sequence, uses } = this;
    for (const { storeId, hits, misses } of this.counts.splice(0)) writeReadCounts(uses, storeId, hits, misses);
    link.sendAside(encodeLeaseReport({ link: link.incarnation, stream, sequence, askedAtMs, uses: uses.written() }));
    uses.reset();
  }
}

/** A node's duration counts from the request, and only in part, because the clocks may run at different rates. */
export function endOf(askedAtMs: number, durationMs: number): number {
  return askedAtMs + durationMs * (1 - LEASE_MARGIN);
}
