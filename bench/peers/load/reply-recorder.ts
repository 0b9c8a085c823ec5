/**
 * The receiving half of an open-loop run. A latency lasts from the time at which the request was due, not from the time at which it
 * was sent. A stall therefore counts for every request that it delayed (no coordinated omission).
 */
import { Histogram } from '../../lib/histogram.js';
import { COMMANDS } from './protocol.js';
import { ReplyReader } from './reply-reader.js';
import type { Schedule } from './schedule.js';
import type { Sending } from './send-on-schedule.js';

export interface Replies {
  /** By command. */
  readonly latencies: readonly Histogram[];
  /** Successful replies per second, from the first measured request to the last reply. */
  readonly achievedPerSecond: number;
  /** Measured requests that got an error or no reply. */
  readonly failed: number;
}

export class ReplyRecorder {
  private readonly latencies = COMMANDS.map(() => new Histogram());
  /** For each connection, the oldest request without a reply. */
  private readonly oldest: Int32Array;
  private readonly readers: readonly ReplyReader[];
  private replies = 0;
  private succeeded = 0;
  private nowMs = 0;

  constructor(
    private readonly schedule: Schedule,
    private readonly sending: Sending,
    connections: number,
  ) {
    const { templates, plan } = sending;
    this.oldest = new Int32Array(connections).map((_, connection) => schedule.firstOn(connection));
    this.readers = Array.from(
      { length: connections },
      (_, connection) =>
        new ReplyReader({
          expected: () => templates[plan.commands[this.oldest[connection]]],
          onReply: (error) => this.complete(connection, error === undefined),
        }),
    );
  }

  get isComplete(): boolean {
    return this.replies === this.sending.plan.commands.length;
  }

  /** `nowMs` is the time since the start of the run. */
  read(connection: number, bytes: Buffer, length: number, nowMs: number): void {
    this.nowMs = nowMs;
    this.readers[connection].read(bytes, length);
  }

  /** Ends the run. A request without a reply counts as failed, with the time that it has waited so far. */
  finish(nowMs: number): Replies {
    const { plan, firstMeasured } = this.sending;
    if (!this.isComplete) this.nowMs = nowMs;
    for (const connection of this.oldest.keys()) {
      while (this.oldest[connection] < plan.commands.length) this.complete(connection, false);
    }
    return {
      latencies: this.latencies,
      achievedPerSecond: (1_000 * this.succeeded) / (this.nowMs - this.schedule.dueMs(firstMeasured)),
      failed: plan.commands.length - firstMeasured - this.succeeded,
    };
  }

  private complete(connection: number, succeeded: boolean): void {
    const request = this.oldest[connection];
    this.oldest[connection] = this.schedule.nextAfter(request);
    this.replies++;
    if (request < this.sending.firstMeasured) return;
    if (succeeded) this.succeeded++;
    this.latencies[this.sending.plan.commands[request]].record(this.nowMs - this.schedule.dueMs(request));
  }
}
