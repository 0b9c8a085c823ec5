/**
 * The thread that sends open-loop runs. Node's timers have a granularity of a millisecond, and polling would take a core from the
 * server. `Atomics.wait` sleeps for fractions of a millisecond, but blocks its thread, so the main thread reads the replies.
 */
import { writeSync } from 'node:fs';
import { parentPort } from 'node:worker_threads';
import { monotonicMs } from './clock.js';
import { Schedule } from './schedule.js';
import { sendOnSchedule, type SenderIo, type Sending } from './send-on-schedule.js';

export interface SenderSettings extends Sending {
  readonly perSecond: number;
  /** The start of the run on the monotonic clock. */
  readonly startMs: number;
  /** The file descriptors of the main thread's sockets. */
  readonly descriptors: readonly number[];
}

const neverNotified = new Int32Array(new SharedArrayBuffer(4));

/** One class for all runs, so that V8 keeps the compiled code of the sender. */
class SocketIo implements SenderIo {
  constructor(private readonly settings: SenderSettings) {}

  nowMs(): number {
    return monotonicMs() - this.settings.startMs;
  }

  sleep(ms: number): void {
    Atomics.wait(neverNotified, 0, 0, ms);
  }

  write(connection: number, bytes: Uint8Array, offset: number, length: number): number {
    try {
      return writeSync(this.settings.descriptors[connection], bytes, offset, length);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EAGAIN') return 0;
      throw error;
    }
  }
}

parentPort?.on('message', (settings: SenderSettings) => {
  const schedule = new Schedule(settings.perSecond, settings.descriptors.length);
  parentPort?.postMessage(sendOnSchedule(schedule, settings, new SocketIo(settings)));
});
parentPort?.postMessage('ready');
