import type { GatewaySession } from '../../sessions/gateway-session.js';

const SAMPLE_MS = 1_000;
/** Redis's recent maximums cover eight seconds too. */
const MAX_SAMPLES = 8;

/** The buffers of this gateway's clients. They are sampled, as in Redis, so that the request path keeps no totals. */
export class ClientMemory {
  totalBytes = 0;
  private sampledAtMs = -Infinity;
  private readonly peaks: { readonly input: number; readonly output: number }[] = [];

  constructor(private readonly sessions: () => Iterable<GatewaySession>) {}

  tick(nowMs: number): void {
    if (nowMs - this.sampledAtMs < SAMPLE_MS) return;
    this.sampledAtMs = nowMs;
    this.totalBytes = 0;
    const peak = { input: 0, output: 0 };
    for (const session of this.sessions()) {
      this.totalBytes += session.buffers.totalBytes;
      peak.input = Math.max(peak.input, session.queuedRequestBytes);
      peak.output = Math.max(peak.output, session.queuedReplyBytes);
    }
    if (this.peaks.push(peak) > MAX_SAMPLES) this.peaks.shift();
  }

  recentMaxBytes(buffer: 'input' | 'output'): number {
    return Math.max(0, ...this.peaks.map((peak) => peak[buffer]));
  }
}
