/**
 * Estimates the part of a request's latency that is its own. The commands of a pipeline wait for each other and are
 * answered together, and Redis does not count that wait. Timing each command at its storage node would slow all of them
 * down, so the latency is divided among the commands instead.
 */
import type { CommandRow } from '#libs/commands';
import type { GatewaySession } from '../sessions/gateway-session.js';

/** Calls count as recent for one to two of these intervals. */
const INTERVAL_MS = 2_000;

export class PipelineShares {
  /** The commands that a client had in flight when one of them was first seen to be slow. */
  private readonly depths = new WeakMap<GatewaySession, { readonly depth: number; readonly atMs: number }>();
  /** The calls by command id at the start of the previous interval, and of the current one. */
  private earlier: Float64Array;
  private later: Float64Array;
  private laterAtMs = 0;

  constructor(private readonly calls: Float64Array) {
    this.earlier = calls.slice();
    this.later = calls.slice();
  }

  tick(nowMs: number): void {
    if (nowMs - this.laterAtMs < INTERVAL_MS) return;
    this.laterAtMs = nowMs;
    [this.earlier, this.later] = [this.later, this.earlier];
    this.later.set(this.calls);
  }

  /** Call this after the calls were reset. */
  reset(): void {
    this.earlier.fill(0);
    this.later.fill(0);
  }

  /**
   * A command whose cost varies shares its latency only with as many commands as it had recent calls. One KEYS or script
   * among a thousand GETs therefore keeps all of it. So does one without a `session`.
   */
  ownMs(session: GatewaySession | undefined, { id, complexity }: CommandRow, startedMs: number, nowMs: number): number {
    if (session === undefined) return nowMs - startedMs;
    let known = this.depths.get(session);
    if (known === undefined || known.atMs <= startedMs || known.depth < session.awaitedReplies) {
      known = { depth: session.awaitedReplies, atMs: nowMs };
      this.depths.set(session, known);
    }
    const alike = complexity === 'O(1)' ? Infinity : this.calls[id] - this.earlier[id];
    return (nowMs - startedMs) / Math.max(1, Math.min(known.depth, alike));
  }
}
