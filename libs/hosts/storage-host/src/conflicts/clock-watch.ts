/**
 * Compares this node's time with that of other storage nodes. Where it differs from most of them, entries live too long or too short, readers of
 * changes wait, and conflicts are decided wrongly: people are told, and coordinators have other owners lead.
 */
import { encodeEventNotice, type RoutingTable } from '#libs/control/cluster';
import { Prober } from '#libs/hosts/cluster-member';
import { subjectsOf } from '#libs/protocol/wire';
import type { TurnClock } from '../persistence/turn-clock.js';
import type { StoragePorts } from '../context/storage-ports.js';

const EVERY_MS = 10_000;
/** An answer that takes longer says too little of the time. */
const PATIENCE_MS = 200;
/** Others are asked in turn, so many at a time. */
const MAX_ASKED = 7;
/** A time that was wrong counts as right once it has been for so long, so that partitions do not change their primaries again and again. */
const RIGHT_FOR_MS = 60_000;

export interface ClockWatchParts {
  readonly ports: StoragePorts;
  readonly cluster: string;
  readonly nodeId: string;
  readonly maxSkewMs: number;
  /** What is compared is the node's time, which may be ahead of its clock where that was set back. */
  readonly turns: TurnClock;
}

/** Of another node, beside this one's. */
interface Comparison {
  /** By how much the time here is ahead of that there. */
  readonly aheadMs: number;
  readonly turnMs: number;
}

export class ClockWatch {
  /** By how much this node's time is ahead of the median of the others; negative where it is behind. */
  aheadMs = 0;
  /**
   * By how much it differs from that of most nodes, itself among them, where that is too much, or was lately. So of two nodes none is wrong:
   * nobody could say which.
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

  /** To be called now and then. */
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

  /** The other time was read half-way between question and answer, give or take half of that time. */
  private compare(target: string, incarnation: number, done: (found: Comparison | undefined) => void): void {
    const { ports, turns } = this.parts;
    const { clock } = ports;
    const askedAtMs = clock.monotonicMs();
    this.prober.greet({ target, incarnation, timeoutMs: PATIENCE_MS }, (reply) => {
      const halfMs = (clock.monotonicMs() - askedAtMs) / 2;
      // An earlier release tells what its clock says, and not what time it goes by.
      if (reply === undefined || reply.turnMs === 0) return done(undefined);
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
   * Where nodes with the right time give later ones to changes, since they have taken over from one that was ahead, the others do as well. And so does
   * one whose own time is behind: readers of changes wait for whoever is last.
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
    const notice = { index: 0, atMs: Math.floor(ports.clock.wallMs()), name: 'ClockSkewed', fields } as const;
    ports.control.publish(subjectsOf(cluster).clusterEvent('ClockSkewed'), encodeEventNotice(notice));
  }
}

/** Of two in the middle the one nearer to 0: who agrees with as many as not is not to blame. */
function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const [low, high] = [sorted[(sorted.length - 1) >>> 1], sorted[sorted.length >>> 1]];
  return Math.round(Math.abs(low) < Math.abs(high) ? low : high);
}
