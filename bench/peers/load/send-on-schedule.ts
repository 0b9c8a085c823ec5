/** The sending half of an open-loop run. It never waits for a reply, and never skips a request when it is late. */
import { Histogram } from '../../lib/histogram.js';
import { writeKey, type Template } from './protocol.js';
import type { Plan, Schedule } from './schedule.js';

export interface SenderIo {
  /** The time since the start of the run. */
  nowMs(): number;
  sleep(ms: number): void;
  /** Returns how many bytes the connection accepted, which is 0 if its buffer is full. */
  write(connection: number, bytes: Uint8Array, offset: number, length: number): number;
}

export interface Sending {
  readonly plan: Plan;
  readonly templates: readonly Template[];
  /** Earlier requests are a warm-up. */
  readonly firstMeasured: number;
  /** The sender gives up if a connection is still full at this time. */
  readonly deadlineMs: number;
}

export interface SenderReport {
  /** The counts of a histogram of the time from when a request was due until its write began. */
  readonly lateness: Uint32Array;
  readonly writes: number;
  /** Whether a connection was ever full, which means that the server did not read fast enough. */
  readonly wasBlocked: boolean;
}

const FULL_RETRY_MS = 0.1;

export function sendOnSchedule(schedule: Schedule, sending: Sending, io: SenderIo): SenderReport {
  const { plan, templates, firstMeasured, deadlineMs } = sending;
  const { commands, keys } = plan;
  const batch = new Uint8Array(schedule.sliceRequests * Math.max(...templates.map(({ request }) => request.length)));
  const lateness = new Histogram();
  const report = { lateness: lateness.counts, writes: 0, wasBlocked: false };
  for (let next = 0; next < commands.length;) {
    const nowMs = io.nowMs();
    if (schedule.dueMs(next) > nowMs) {
      io.sleep(schedule.dueMs(next) - nowMs);
      continue;
    }
    // One write carries all requests of this slice that are due.
    const connection = schedule.connectionOf(next);
    let length = 0;
    do {
      const { request, keyEnd } = templates[commands[next]];
      batch.set(request, length);
      writeKey(batch, length + keyEnd, keys[next]);
      length += request.length;
      if (next >= firstMeasured) lateness.record(nowMs - schedule.dueMs(next));
    } while (!schedule.endsSlice(next++) && next < commands.length && schedule.dueMs(next) <= nowMs);
    if (next > firstMeasured) report.writes++;
    for (let written = io.write(connection, batch, 0, length); written < length;) {
      report.wasBlocked = true;
      if (io.nowMs() > deadlineMs) return report;
      io.sleep(FULL_RETRY_MS);
      written += io.write(connection, batch, written, length - written);
    }
  }
  return report;
}
