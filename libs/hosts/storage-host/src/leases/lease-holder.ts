/**
 * One gateway's lease at this node, and the numbered stream of revocations that it gets. A confirmation travels in that
 * stream, so the gateway has applied all earlier revocations, or noticed their loss, before it uses the extended lease. A
 * revocation therefore takes effect with its acknowledgement, or at the end of the lease as it was when it was sent.
 */
import { backoffMs } from '#libs/foundation/kernel';
import { encodeRevocations, MAX_LEASE_RECORD_BYTES, type Revocations } from '#libs/protocol/wire';

/** A gateway whose revocations take this long on average gets no lease for a while. */
const SLOW_MS = 50;
const NEW_DELAY_SHARE = 1 / 4;
/** That pause doubles between these bounds, unless the gateway has kept its lease for the longer one. */
const MIN_PAUSE_MS = 1_000;
const MAX_PAUSE_MS = 30_000;
const MAX_FRAME_CELLS = MAX_LEASE_RECORD_BYTES / 4;

interface AwaitedRevocation {
  readonly cell: number;
  readonly sequence: number;
  readonly sentAtMs: number;
  readonly untilMs: number;
}

export class LeaseHolder {
  /** After this time, the gateway answers no read from what this node has granted. */
  untilMs = -Infinity;
  renewedAtMs = 0;
  pausedUntilMs = -Infinity;
  private pauses = 0;
  private delayMs = 0;
  private sequence = 0;
  private acknowledged = 0;
  private unsent: number[] = [];
  /** Oldest first. */
  private readonly awaited: AwaitedRevocation[] = [];

  constructor(
    /** The bit that marks the gateway's cells. Gateways may share one. */
    readonly mark: number,
    private readonly link: number,
    private readonly stream: number,
    private readonly transmit: (frame: Uint8Array) => void,
  ) {}

  /** Returns true if the gateway may still be using the cell. {@link takeRevoked} then returns it later. */
  revoke(cell: number, nowMs: number): boolean {
    const { untilMs } = this;
    const isAwaited = untilMs > nowMs;
    if (isAwaited) this.awaited.push({ cell, sequence: (this.sequence + 1) >>> 0, sentAtMs: nowMs, untilMs });
    if (this.unsent.push(cell) === MAX_FRAME_CELLS) this.send(undefined);
    return isAwaited;
  }

  /** Confirms a renewal, and extends the lease up to `untilMs`. */
  confirm(askedAtMs: number, nowMs: number, untilMs: number): void {
    const durationMs = nowMs < this.pausedUntilMs ? 0 : Math.max(0, Math.floor(untilMs - nowMs));
    this.renewedAtMs = nowMs;
    this.untilMs = Math.max(this.untilMs, nowMs + durationMs);
    this.send({ askedAtMs, durationMs });
  }

  acknowledge(stream: number, sequence: number): void {
    if (stream === this.stream && ((sequence - this.acknowledged) | 0) > 0) this.acknowledged = sequence;
  }

  /** Returns the cells whose revocation has taken effect since the last call. */
  takeRevoked(nowMs: number): readonly number[] {
    const { awaited, acknowledged } = this;
    const left = awaited.findIndex(({ sequence, untilMs }) => ((sequence - acknowledged) | 0) > 0 && untilMs > nowMs);
    const revoked = awaited.splice(0, left < 0 ? awaited.length : left);
    if (revoked.length > 0) this.noteDelay(nowMs - revoked[0].sentAtMs, nowMs);
    return revoked.map(({ cell }) => cell);
  }

  flush(): void {
    if (this.unsent.length > 0) this.send(undefined);
  }

  private noteDelay(ms: number, nowMs: number): void {
    if (nowMs < this.pausedUntilMs) return;
    this.delayMs += (ms - this.delayMs) * NEW_DELAY_SHARE;
    if (this.delayMs < SLOW_MS) return;
    if (nowMs - this.pausedUntilMs > MAX_PAUSE_MS) this.pauses = 0;
    this.pausedUntilMs = nowMs + backoffMs(this.pauses++, MIN_PAUSE_MS, MAX_PAUSE_MS);
    this.delayMs = 0;
  }

  /** A frame that the bus refuses still takes a sequence number, so the gateway notices the gap. */
  private send(lease: Revocations['lease']): void {
    const { link, stream, unsent: cells } = this;
    const sequence = (this.sequence = (this.sequence + 1) >>> 0);
    this.unsent = [];
    this.transmit(encodeRevocations({ link, stream, sequence, lease, isAwaited: this.awaited.length > 0, cells }));
  }
}
