import type { StoreTraffic } from '../context/store-traffic.js';

/**
 * The timing of a command that sends its operations one after another, as SCAN does. Each step has its own start and
 * deadline, so a node is charged only with the time of its own steps.
 */
export class CommandSteps {
  /** The steps that a storage node has replied to. */
  answered = 0;
  /** The counters of the client, once a step has been answered. */
  traffic: StoreTraffic | undefined = undefined;
  /** The longest of the steps that were slow by themselves. The node is empty if there was none. */
  slowestNodeId = '';
  slowestMs = 0;

  /** `startedMs` is the monotonic time at which the gateway read the command. */
  constructor(readonly startedMs: number) {}

  noteSlow(nodeId: string, durationMs: number): void {
    if (durationMs < this.slowestMs) return;
    this.slowestNodeId = nodeId;
    this.slowestMs = durationMs;
  }
}
