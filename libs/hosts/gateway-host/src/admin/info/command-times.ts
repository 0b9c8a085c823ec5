/**
 * The `usec` of INFO commandstats. Redis executes one command at a time, so its times add up to at most the time that
 * has passed. A gateway measures latencies, which overlap under load. It therefore divides each interval among the
 * commands that ended in it, in proportion to their latencies.
 */
import type { GatewayStatistics } from '../../context/statistics.js';

export class CommandTimes {
  /** By command id. */
  readonly seconds: Float64Array;
  /** The time that has passed and that no command has been given yet. */
  private freeSeconds = 0;

  constructor(
    private readonly statistics: GatewayStatistics,
    private settledAtMs: number,
  ) {
    this.seconds = new Float64Array(statistics.commandIds);
  }

  /** Takes the latencies since the last call out of the statistics. If `isBusy`, a command may yet claim the free time. */
  settle(nowMs: number, isBusy: boolean): void {
    const { seconds, statistics } = this;
    const remote = statistics.callSumSeconds;
    const local = statistics.localTimes.sumSeconds;
    this.freeSeconds += (nowMs - this.settledAtMs) / 1000;
    this.settledAtMs = nowMs;
    let total = 0;
    for (let id = 0; id < seconds.length; id++) total += remote[id] + local[id];
    if (total > 0) {
      const scale = Math.min(1, this.freeSeconds / total);
      for (let id = 0; id < seconds.length; id++) seconds[id] += scale * (remote[id] + local[id]);
      remote.fill(0);
      local.fill(0);
    }
    this.freeSeconds = isBusy ? Math.max(0, this.freeSeconds - total) : 0;
  }
}
