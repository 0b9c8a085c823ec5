/**
 * Estimates the part of a request's latency that is its own. The commands of a pipeline wait for each other and are
 * answered together, and Redis does not count that wait. Storage nodes report the times of costly commands.
 * Timing all others would slow them down, so the rest of the latency is divided among them.
 */
import type { CommandRow } from '#libs/commands';
import type { CostOwner, NodeCosts } from '../context/node-costs.js';
import type { GatewaySession } from '../sessions/gateway-session.js';

/** Calls count as recent for one to two of these intervals. */
const INTERVAL_MS = 2_000;

export interface SlowCall {
  readonly session: GatewaySession | undefined;
  readonly command: CommandRow;
  readonly startedMs: number;
}

export class PipelineShares {
  /** The commands that a client had in flight when one of them was first seen to be slow. */
  private readonly depths = new WeakMap<GatewaySession, { readonly depth: number; readonly atMs: number }>();
  /** The calls by command id at the start of the previous interval, and of the current one. */
  private earlier: Float64Array;
  private later: Float64Array;
  private laterAtMs = 0;

  constructor(
    private readonly calls: Float64Array,
    private readonly costs: NodeCosts,
  ) {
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

  /** A call without a `session` keeps its whole latency. `nodeId` is empty if any node may have delayed it. */
  ownMs(call: SlowCall, owner: CostOwner | undefined, nodeId: string, nowMs: number): number {
    const { session, command, startedMs } = call;
    const latencyMs = nowMs - startedMs;
    if (session === undefined) return latencyMs;
    const sharers = this.sharersOf(session, command, startedMs, nowMs);
    if (owner === undefined) return latencyMs / sharers;
    return (
      this.costs.ownMs(owner, startedMs) + Math.max(0, latencyMs - this.costs.totalMs(nodeId, startedMs)) / sharers
    );
  }

  /**
   * A command whose cost varies shares its latency only with as many commands as it had recent calls. One script across
   * partitions among a thousand GETs therefore keeps all of it.
   */
  private sharersOf(session: GatewaySession, { id, complexity }: CommandRow, startedMs: number, nowMs: number): number {
    let known = this.depths.get(session);
    if (known === undefined || known.atMs <= startedMs || known.depth < session.awaitedReplies) {
      known = { depth: session.awaitedReplies, atMs: nowMs };
      this.depths.set(session, known);
    }
    const alike = complexity === 'O(1)' ? Infinity : this.calls[id] - this.earlier[id];
    return Math.max(1, Math.min(known.depth, alike));
  }
}
