import { ErrorCounts } from './error-counts.js';
import { CommandTimes } from './command-times.js';
import { LocalTimes } from './local-times.js';
import { type CostOwner, NodeCosts } from './node-costs.js';
import { type CountedClient, type StoreTraffic, TrafficByStore } from './store-traffic.js';
import { TransactionStatistics } from './transaction-statistics.js';

/** The upper bounds of the latency histogram's buckets, in seconds. One more bucket counts all larger values. */
export const LATENCY_BUCKETS_SECONDS = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5,
] as const;

const BUCKETS = LATENCY_BUCKETS_SECONDS.length + 1;
const BOUNDS_MS = Float64Array.from(LATENCY_BUCKETS_SECONDS, (seconds) => seconds * 1000);

/**
 * The counters of a gateway, as plain numbers and typed arrays. The hot path increments them, and the metrics adapter
 * reads them on each scrape. The arrays are indexed by command id.
 */
export class GatewayStatistics {
  readonly requests: Float64Array;
  readonly errors: Float64Array;
  /** The errors of commands that were refused before they ran. They are also counted in `errors`. */
  readonly rejected: Float64Array;
  readonly errorReplies = new ErrorCounts();
  readonly traffic: TrafficByStore;
  readonly transactions = new TransactionStatistics();
  readonly localTimes: LocalTimes;
  readonly times: CommandTimes;
  readonly costs = new NodeCosts();
  /**
   * The latency histogram of operations, so a split command counts once per share. It has one row per command id and one
   * column per bucket.
   */
  readonly latencyCounts: Float64Array;
  readonly latencySumSeconds: Float64Array;
  connectionsOpened = 0;
  connectionsOpen = 0;
  connectionsRefused = 0;
  protocolErrors = 0;
  bytesIn = 0;
  bytesOut = 0;
  /** Operations that got no reply before their deadline. */
  timeouts = 0;
  /** Operations that were sent again because they were known not to have been executed. */
  retries = 0;
  /** Operations that failed with CLUSTERDOWN. */
  clusterDown = 0;
  /** Frames with the result of an operation that has waited longer than the request timeout for a busy member. */
  overdueFrames = 0;
  /** Commands that were passed by reference to the storage node in this process. */
  localCalls = 0;
  /** The reads that the gateway could answer under a lease, and those that it has answered so. */
  leasableReads = 0;
  hotReads = 0;
  malformedFrames = 0;
  framesIn = 0;
  framesOut = 0;
  slowClientsClosed = 0;
  /** The last duration and its bucket. The operations of a frame mostly have the same. */
  private lastMs = 0;
  private lastBucket = 0;

  constructor(
    readonly commandIds: number,
    nowMs: number,
  ) {
    this.requests = new Float64Array(commandIds);
    this.errors = new Float64Array(commandIds);
    this.rejected = new Float64Array(commandIds);
    this.times = new CommandTimes(commandIds, nowMs);
    this.localTimes = new LocalTimes(this.times);
    this.traffic = new TrafficByStore(commandIds);
    this.latencyCounts = new Float64Array(commandIds * BUCKETS);
    this.latencySumSeconds = new Float64Array(commandIds);
  }

  /** Records the time from reading a command to the reply to one of its operations. */
  observeLatency(commandId: number, ms: number, count = 1): void {
    if (ms !== this.lastMs) {
      let bucket = 0;
      while (bucket < BUCKETS - 1 && ms > BOUNDS_MS[bucket]) bucket++;
      this.lastMs = ms;
      this.lastBucket = bucket;
    }
    this.latencyCounts[commandId * BUCKETS + this.lastBucket] += count;
    this.latencySumSeconds[commandId] += (count * ms) / 1000;
  }

  /** Records the time of a whole command. Without an `owner`, it is estimated from the latency. */
  observeCall(
    commandId: number,
    owner: CostOwner | undefined,
    startedMs: number,
    nowMs: number,
    traffic: StoreTraffic | undefined,
  ): void {
    const measuredMs = this.costs.latestMs < startedMs || owner === undefined ? 0 : this.costs.ownMs(owner, startedMs);
    if (measuredMs > 0) this.times.addMeasured(commandId, measuredMs, traffic);
    else this.times.add(commandId, nowMs - startedMs, 1, traffic);
  }

  totalRequests(): number {
    let total = 0;
    for (const count of this.requests) total += count;
    return total;
  }

  countRequest(client: CountedClient, commandId: number): void {
    const traffic = this.traffic.of(client);
    this.requests[commandId]++;
    traffic.requests[commandId]++;
    traffic.processed++;
  }

  /** The command has been counted as a request. */
  countRejection(client: CountedClient, commandId: number): void {
    const traffic = this.traffic.of(client);
    this.rejected[commandId]++;
    traffic.rejected[commandId]++;
    traffic.processed--;
  }

  countErrorReply(client: CountedClient, buffer: Uint8Array, offset: number, length: number): void {
    this.errorReplies.add(buffer, offset, length);
    const { isConfined, errorReplies } = this.traffic.of(client);
    if (isConfined) errorReplies.add(buffer, offset, length);
  }

  /** As in Redis, a command that was refused has not been processed. */
  totalProcessed(): number {
    return this.rejected.reduce((total, count) => total - count, this.totalRequests());
  }

  /** Resets the per-command counters and the connection totals, for CONFIG RESETSTAT. */
  reset(): void {
    this.requests.fill(0);
    this.errors.fill(0);
    this.rejected.fill(0);
    this.errorReplies.reset();
    this.traffic.reset();
    this.times.seconds.fill(0);
    this.latencyCounts.fill(0);
    this.latencySumSeconds.fill(0);
    this.connectionsOpened = 0;
    this.connectionsRefused = 0;
    this.slowClientsClosed = 0;
    this.leasableReads = 0;
    this.hotReads = 0;
    this.bytesIn = 0;
    this.bytesOut = 0;
  }
}
