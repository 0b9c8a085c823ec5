import type { Clock } from '#libs/foundation/ports';
import { ShardClock } from '../stores/shard-clock.js';
import { HybridClock } from './hybrid-clock.js';

/**
 * The times of a node's turns. Where another node has been further, as one whose clock was ahead and whose partitions this node has taken over,
 * they go on from there a little more slowly than real time, until the node's time has caught up. Were they to stand still, readers of changes
 * would wait for as long: what a node may still write holds up what all others have.
 */
export class TurnClock extends HybridClock {
  private readonly time: ShardClock;

  constructor(readonly nodeTime: Clock) {
    super();
    this.time = new ShardClock(nodeTime);
  }

  /** Of a turn that ends now. */
  nowMs(): number {
    this.time.resumeFrom(this.wallMs);
    return this.time.nowMs();
  }
}
