import type { Clock } from '#libs/foundation/ports';
import { ShardClock } from '../stores/shard-clock.js';
import { HybridClock } from './hybrid-clock.js';

/**
 * Assigns the times of a node's turns. The time may have been pushed ahead, for example by taking over partitions from
 * a node with a fast clock. It then advances slightly slower than real time until the node's time has caught up. If it
 * stood still, feed readers would wait all that time, because changes that one node may still write hold up those of
 * all others.
 */
export class TurnClock extends HybridClock {
  private readonly time: ShardClock;

  constructor(readonly nodeTime: Clock) {
    super();
    this.time = new ShardClock(nodeTime);
  }

  /** Returns the time of a turn that ends now. */
  nowMs(): number {
    const nowMs = this.time.nowMs();
    if (nowMs >= this.wallMs) return nowMs;
    this.time.resumeFrom(this.wallMs);
    return this.time.nowMs();
  }
}
