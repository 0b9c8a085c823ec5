import type { Clock } from '#libs/foundation/ports';
import type { CommandTimes } from './command-times.js';
import type { StoreTraffic } from './store-traffic.js';

/**
 * The time of the commands that the gateway runs itself. The clock is read once per turn, so each command counts the
 * duration of its whole turn. That is how long its client waits for the reply.
 */
export class LocalTimes {
  /** The pairs of a command id and the counters that have calls of it in the current turn. The arrays are reused. */
  private readonly ids: number[] = [];
  private readonly callers: StoreTraffic[] = [];
  private count = 0;

  constructor(private readonly times: CommandTimes) {}

  add(commandId: number, traffic: StoreTraffic): void {
    if (traffic.localCalls[commandId]++ > 0) return;
    this.ids[this.count] = commandId;
    this.callers[this.count++] = traffic;
  }

  endTurn(clock: Clock, startedMs: number): void {
    if (this.count === 0) return;
    const ms = clock.monotonicMs() - startedMs;
    while (this.count > 0) {
      const id = this.ids[--this.count];
      const traffic = this.callers[this.count];
      this.times.add(id, ms, traffic.localCalls[id], traffic);
      traffic.localCalls[id] = 0;
    }
  }
}
