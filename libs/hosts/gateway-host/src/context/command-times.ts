/**
 * The times of INFO commandstats, INFO latencystats and LATENCY HISTOGRAM. Redis executes one command at a time, so its
 * times add up to at most the time that has passed. A gateway measures latencies, which overlap under load. A
 * costly command gets the time that its node reports. The rest of each interval is divided among the other commands that
 * ended in it, in proportion to their latencies.
 */
import { LatencyHistogram } from '#libs/foundation/kernel';
import type { StoreTraffic } from './store-traffic.js';

/** The arrays are indexed by command id. A command gets its histograms when it is first used. */
export class CommandTimes {
  readonly seconds: Float64Array;
  readonly histograms: (LatencyHistogram | undefined)[];
  /** The latencies of the current interval, and their sums. */
  private readonly latencies: (LatencyHistogram | undefined)[];
  private readonly latencySumMs: Float64Array;
  /** The confined users' counters that have latencies in the current interval. */
  private readonly sharers: StoreTraffic[] = [];
  /** The time that has passed and that no command has been given yet. */
  private freeMs = 0;

  constructor(
    commandIds: number,
    private settledAtMs: number,
  ) {
    this.seconds = new Float64Array(commandIds);
    this.histograms = new Array<LatencyHistogram | undefined>(commandIds).fill(undefined);
    this.latencies = this.histograms.slice();
    this.latencySumMs = new Float64Array(commandIds);
  }

  /** Records that `calls` whole commands had a latency of `ms` each. */
  add(commandId: number, ms: number, calls = 1, traffic?: StoreTraffic): void {
    (this.latencies[commandId] ??= new LatencyHistogram('fine')).record(ms, calls);
    this.latencySumMs[commandId] += calls * ms;
    if (traffic === undefined || !traffic.isConfined) return;
    traffic.latencySumMs[commandId] += calls * ms;
    if (!traffic.hasLatencies) this.sharers.push(traffic);
    traffic.hasLatencies = true;
  }

  /** Records a command whose execution time is known. */
  addMeasured(commandId: number, ms: number, traffic?: StoreTraffic): void {
    (this.histograms[commandId] ??= new LatencyHistogram('fine')).record(ms, 1);
    this.seconds[commandId] += ms / 1000;
    if (traffic?.isConfined === true) traffic.seconds[commandId] += ms / 1000;
    this.freeMs -= ms;
  }

  /** Ends the current interval. If `isBusy`, a command may yet claim the free time. */
  settle(nowMs: number, isBusy: boolean): void {
    const { latencySumMs } = this;
    this.freeMs = Math.max(0, this.freeMs + nowMs - this.settledAtMs);
    this.settledAtMs = nowMs;
    let totalMs = 0;
    for (let id = 0; id < latencySumMs.length; id++) totalMs += latencySumMs[id];
    const scale = totalMs > 0 ? Math.min(1, this.freeMs / totalMs) : 1;
    for (let id = 0; id < latencySumMs.length; id++) {
      const latencies = this.latencies[id];
      if (latencies === undefined || latencies.isEmpty) continue;
      this.seconds[id] += (scale * latencySumMs[id]) / 1000;
      latencies.moveTo((this.histograms[id] ??= new LatencyHistogram('fine')), scale);
      for (const traffic of this.sharers) {
        traffic.seconds[id] += (scale * traffic.latencySumMs[id]) / 1000;
        traffic.latencySumMs[id] = 0;
      }
    }
    while (this.sharers.length > 0) (this.sharers.pop() as StoreTraffic).hasLatencies = false;
    latencySumMs.fill(0);
    this.freeMs = isBusy ? Math.max(0, this.freeMs - totalMs) : 0;
  }
}
