/** Decides which clients have too much queued output, as Redis's `client-output-buffer-limit` does. */
import { BOUNDS, type OutputLimit } from '#libs/foundation/kernel';
import type { GatewayOptions } from '../context/options.js';
import type { GatewaySession } from './gateway-session.js';

export class OutputLimits {
  /** The clients above their soft limit, each with the time of the first sweep that found it there. */
  private readonly aboveSoftSinceMs = new Map<GatewaySession, number | undefined>();

  constructor(private readonly options: GatewayOptions) {}

  /** Subscribers and monitors cannot be slowed by stalling their commands, so their default is lower. */
  hardBytes(session: GatewaySession): number {
    const { maxClientOutputBytes } = this.options;
    const limit = this.limitOf(session);
    if (limit !== undefined) return limit.hardBytes || maxClientOutputBytes;
    return isListener(session) ? Math.min(maxClientOutputBytes, BOUNDS.maxSubscriberOutputBytes) : maxClientOutputBytes;
  }

  /** Call this when a client's output has grown. */
  onOutput(session: GatewaySession): void {
    if (this.isAboveSoft(session) && !this.aboveSoftSinceMs.has(session)) this.aboveSoftSinceMs.set(session, undefined);
  }

  /** Call this periodically. Yields the clients that have been above their soft limit for too long. */
  *sweep(nowMs: number): Generator<GatewaySession> {
    for (const [session, sinceMs] of this.aboveSoftSinceMs) {
      if (session.isClosed || !this.isAboveSoft(session)) this.aboveSoftSinceMs.delete(session);
      else if (sinceMs === undefined) this.aboveSoftSinceMs.set(session, nowMs);
      else if (nowMs - sinceMs > (this.limitOf(session) as OutputLimit).softSeconds * 1_000) yield session;
    }
  }

  private isAboveSoft(session: GatewaySession): boolean {
    const softBytes = this.limitOf(session)?.softBytes ?? 0;
    return softBytes > 0 && session.queuedReplyBytes >= softBytes;
  }

  private limitOf(session: GatewaySession): OutputLimit | undefined {
    return isListener(session) ? this.options.pubsubOutputLimit : this.options.normalOutputLimit;
  }
}

function isListener({ subscriptions, isMonitor }: GatewaySession): boolean {
  return subscriptions !== undefined || isMonitor;
}
