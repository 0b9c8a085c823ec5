/**
 * The thread that sends an open-loop run. Node's timers have a granularity of a millisecond, and polling would take a core from the
 * server. `Atomics.wait` sleeps for fractions of a millisecond, but blocks its thread, so the main thread reads the replies.
 */
import { writeSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { monotonicMs } from './clock.js';
import { Schedule } from './schedule.js';
import { sendOnSchedule, type Sending } from './send-on-schedule.js';

export interface SenderSettings extends Sending {
  readonly perSecond: number;
  /** The file descriptors of the main thread's sockets. */
  readonly descriptors: readonly number[];
}

const settings = workerData as SenderSettings;
const neverNotified = new Int32Array(new SharedArrayBuffer(4));

function write(connection: number, bytes: Uint8Array, offset: number, length: number): number {
  try {
    return writeSync(settings.descriptors[connection], bytes, offset, length);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EAGAIN') return 0;
    throw error;
  }
}

parentPort?.once('message', (startMs: number) => {
  const report = sendOnSchedule(new Schedule(settings.perSecond, settings.descriptors.length), settings, {
    nowMs: () => monotonicMs() - startMs,
    sleep: (ms) => void Atomics.wait(neverNotified, 0, 0, ms),
    write,
  });
  parentPort?.postMessage(report);
});
parentPort?.postMessage('ready');
