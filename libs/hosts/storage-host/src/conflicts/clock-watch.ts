/**
 * Compares this node's time with that of other storage nodes. With a skewed clock, entries expire early or late, feed
 * readers wait, and conflicts are resolved wrongly. So the skew is reported to operators, and coordinators move the
 * node's leaderships to other owners.
 */
import { encodeNodeNotice, type RoutingTable } from '#libs/control/cluster';
import { Prober } from '#libs/hosts/cluster-member';
import { subjectsOf } from '#libs/protocol/wire';
import type { TurnClock } from '../persistence/turn-clock.js';
import type { StoragePorts } from '../context/storage-ports.js';

const EVERY_MS = 10_000;
/** A slower reply gives too imprecise a time. */
const PROBE_TIMEOUT_MS = 200;
/** The number of nodes probed per round. Rounds rotate through all nodes. */
const MAX_ASKED = 7;
/** A skewed clock must be correct for this long before it is trusted again, so that leadership does not flap. */
const RIGHT_FOR_MS = 60_000;

export interface ClockWatchParts {
  readonly ports: StoragePorts;
  readonly cluster: string;
  readonly nodeId: string;
  readonly maxSkewMs: number;
  /** Provides the node's time, which is ahead of the system clock if that was set back. */
  readonly turns: TurnClock;
}

/** The time of another node, relative to this node's. */
interface Comparison {
  /** How far this node's time is ahead of the other node's. */
  readonly aheadMs: number;
  readonly turnMs: number;
}

export class ClockWatch {
  /** How far this node's time is ahead of the median of the other nodes. Negative if it is behind. */
  aheadMs = 0;
  /**
   * The difference from the median of all nodes, including this one. Set only while it is too large or recently was.
   * With two nodes it is never set, because there is no majority to decide which clock is wrong.
   */
  errorMs: number | undefined;
  private readonly prober: Prober;
  private askedAtMs = 0;
  private wrongAtMs = 0;
  private turn = 0;
  private isLogged = false;

  constructor(private readonly parts: ClockWatchParts) {
    this.prober = new Prober(parts.ports.control, parts.cluster);
  }

  /** Call this periodically. */
  tick(routing: RoutingTable | undefined): void {
    const nowMs = this.parts.ports.clock.monotonicMs();
    if (routing === undefined || nowMs - this.askedAtMs < EVERY_MS) return;
    this.askedAtMs = nowMs;
    const others = routing.nodes.filter(
      ({ nodeId, role, status }) => nodeId !== this.parts.nodeId && role === 'storage-node' && status === 'up',
    );
    const count = Math.min(MAX_ASKED, others.length);
    const first = this.turn;
    this.turn = others.length === 0 ? 0 : (first + count) % others.length;
    const found: Comparison[] = [];
    let left = count;
    for (let i = 0; i < count; i++) {
      const { nodeId, incarnation } = others[(first + i) % others.length];
      this.compare(nodeId, incarnation, (comparison) => {
        if (comparison !== undefined) found.push(comparison);
        if (--left === 0 && found.length > 0) this.check(found);
      });
    }
  }

  /**
   * Assumes that the other node read its time halfway through the round trip. The error is at most half a round trip.
   */
  private compare(target: string, incarnation: number, done: (found: Comparison | undefined) => void): void {
    const { ports, turns } = this.parts;
    const { clock } = ports;
    const askedAtMs = clock.monotonicMs();
    this.prober.greet({ target, incarnation, timeoutMs: PROBE_TIMEOUT_MS }, (reply) => {
      const halfMs = (clock.monotonicMs() - askedAtMs) / 2;
      // After a long turn of this node, the reply can be read before its timeout has been handled.
      if (reply === undefined || 2 * halfMs > PROBE_TIMEOUT_MS) return done(undefined);
      done({ aheadMs: turns.nodeTime.wallMs() - halfMs - reply.wallMs, turnMs: reply.turnMs });
    });
  }

  private check(found: readonly Comparison[]): void {
    const { maxSkewMs } = this.parts;
    const differences = found.map(({ aheadMs }) => aheadMs);
    this.aheadMs = median(differences);
    const errorMs = median([...differences, 0]);
    this.note(errorMs);
    this.follow(found.filter(({ aheadMs }) => Math.abs(aheadMs - errorMs) <= maxSkewMs));
    const isSkewed = Math.abs(this.aheadMs) > maxSkewMs;
    if (isSkewed === this.isLogged) return;
    this.isLogged = isSkewed;
    this.report(isSkewed);
  }

  private note(errorMs: number): void {
    const nowMs = this.parts.ports.clock.monotonicMs();
    if (Math.abs(errorMs) > this.parts.maxSkewMs) {
      this.wrongAtMs = nowMs;
      this.errorMs = errorMs;
    } else if (nowMs - this.wrongAtMs >= RIGHT_FOR_MS) this.errorMs = undefined;
  }

  /**
   * Adopts the latest change timestamp of the nodes with a correct time. Their timestamps are ahead of their clocks if
   * they took over from a node with a fast clock. A node with a slow clock adopts it too, because feed readers wait for
   * the slowest node.
   */
  private follow(right: readonly Comparison[]): void {
    this.parts.turns.witness(Math.max(0, ...right.map(({ turnMs }) => turnMs)), 0);
  }

  private report(isSkewed: boolean): void {
    const { ports, nodeId, cluster } = this.parts;
    const { aheadMs } = this;
    const difference = `${Math.abs(aheadMs)} ms ${aheadMs > 0 ? 'ahead of' : 'behind'} most storage nodes`;
    const message = isSkewed ? `the node's time is ${difference}` : "the node's time is right again";
    ports.logger.log(isSkewed ? 'WARN' : 'INFO', 'REPLICATION', message, { nodeId, details: { aheadMs } });
    if (!isSkewed) return;
    const fields = { nodeId, aheadMs: `${aheadMs}` };
    const notice = encodeNodeNotice('ClockSkewed', ports.clock.wallMs(), fields);
    ports.control.publish(subjectsOf(cluster).clusterEvent('ClockSkewed'), notice);
  }
}

/**
 * Of two middle values, returns the one nearer to 0, so that a node that agrees with half of the nodes is not blamed.
 */
function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const [low, high] = [sorted[(sorted.length - 1) >>> 1], sorted[sorted.length >>> 1]];
  return Math.round(Math.abs(low) < Math.abs(high) ? low : high);
}
