/** A gateway with tracking clients, and the numbered stream of invalidations that this node sends to it. */
import { BOUNDS, PrefixSet } from '#libs/foundation/kernel';
import { encodeInvalidations, type Invalidation, INVALIDATION_BYTES, type TrackingRenewal } from '#libs/protocol/wire';

export interface SubscriberParts {
  /** Identifies the subscriber in this node's tracking table. */
  readonly number: number;
  readonly subscription: number;
  readonly gatewayId: string;
  readonly stream: number;
  readonly nodeId: string;
  tableVersion(): number;
  publish(frame: Uint8Array): void;
}

export class Subscriber {
  prefixes = new PrefixSet();
  renewedAtMs = 0;
  private version = 0;
  private sequence = 0;
  private pending: Invalidation[] = [];
  private pendingBytes = 0;

  constructor(readonly parts: SubscriberParts) {}

  /** Extends the lease, and confirms the renewal. */
  renew({ version, prefixes }: TrackingRenewal, nowMs: number): void {
    this.renewedAtMs = nowMs;
    if (version > this.version) {
      this.version = version;
      this.prefixes = new PrefixSet(prefixes);
    }
    this.send();
  }

  add(invalidation: Invalidation): void {
    const last = this.pending.at(-1);
    // A flush has one event per shard.
    if (invalidation.kind === 'flush' && last?.kind === 'flush' && last.storeId === invalidation.storeId) return;
    this.pending.push(invalidation);
    this.pendingBytes += INVALIDATION_BYTES + invalidation.key.length;
    if (this.pendingBytes >= BOUNDS.flushFrameBytes) this.send();
  }

  flush(): void {
    if (this.pending.length > 0) this.send();
  }

  /** A frame that the bus refuses still takes a sequence number, so the gateway notices the gap. */
  private send(): void {
    const { parts, version, pending: invalidations } = this;
    const { subscription, stream, nodeId } = parts;
    const sequence = (this.sequence = (this.sequence + 1) >>> 0);
    const tableVersion = parts.tableVersion();
    this.pending = [];
    this.pendingBytes = 0;
    parts.publish(
      encodeInvalidations({ subscription, stream, sequence, version, tableVersion, nodeId, invalidations }),
    );
  }
}
