/** An open-loop run: a mix of GET, SET and DELETE at a fixed rate, however fast the server replies. */
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { monotonicMs } from './clock.js';
import { storeKeys } from './closed-loop.js';
import { withConnections, type ConnectionListener, type Endpoint } from './connection.js';
import { templatesOf } from './protocol.js';
import { ReplyRecorder, type Replies } from './reply-recorder.js';
import { planOf, Schedule } from './schedule.js';
import type { SenderReport, Sending } from './send-on-schedule.js';
import type { SenderSettings } from './sender-thread.js';

export interface OpenLoad {
  readonly perSecond: number;
  readonly durationMs: number;
  readonly connections: number;
  readonly valueBytes: number;
  /** The keys below this number must exist. */
  readonly keys: number;
}

export type OpenRun = Replies & SenderReport;

/** The start of each run is not measured, because the server has been idle while other subjects ran. */
const LEAD_IN_MS = 250;
/** How long after the last request was due the run waits for replies. */
const DRAIN_LIMIT_MS = 10_000;

/** Starts the sender thread for a series of runs. A new thread for each run would be compiled during that run. */
export async function withSender<T>(use: (sender: Worker) => Promise<T>): Promise<T> {
  const sender = new Worker(join(import.meta.dirname, 'sender-thread.js'));
  try {
    await once(sender, 'message');
    return await use(sender);
  } finally {
    await sender.terminate();
  }
}

export async function runOpenLoop(sender: Worker, endpoint: Endpoint, load: OpenLoad): Promise<OpenRun> {
  const requestsIn = (ms: number): number => Math.ceil((load.perSecond * ms) / 1_000);
  const sending: Sending = {
    plan: planOf(requestsIn(LEAD_IN_MS) + requestsIn(load.durationMs), load.keys),
    templates: templatesOf(endpoint.protocol, load.valueBytes),
    firstMeasured: requestsIn(LEAD_IN_MS),
    deadlineMs: LEAD_IN_MS + load.durationMs + DRAIN_LIMIT_MS,
  };
  await storeKeys(endpoint, sending.plan.deletedKeys, load.valueBytes);
  const loop = new OpenLoop(load, sending);
  return withConnections(endpoint, load.connections, loop, (sockets) => loop.run(sender, sockets));
}

/** Node has no public way to write to a socket from another thread. */
function descriptorOf(socket: Socket): number {
  const descriptor = (socket as { _handle?: { fd?: number } })._handle?.fd ?? -1;
  if (descriptor < 0) throw new Error('open-loop runs need sockets with file descriptors, as on Linux and macOS');
  return descriptor;
}

class OpenLoop implements ConnectionListener {
  private readonly recorder: ReplyRecorder;
  private startMs = 0;
  private failure: Error | undefined;
  private onEnd = (): void => undefined;

  constructor(
    private readonly load: OpenLoad,
    private readonly sending: Sending,
  ) {
    this.recorder = new ReplyRecorder(new Schedule(load.perSecond, load.connections), sending, load.connections);
  }

  async run(sender: Worker, sockets: readonly Socket[]): Promise<OpenRun> {
    if (this.failure !== undefined) throw this.failure;
    const descriptors = sockets.map(descriptorOf);
    const replies = new Promise<Replies>((resolve, reject) => {
      this.onEnd = () => {
        this.onEnd = () => undefined;
        // Replies after the deadline must not change the result.
        for (const socket of sockets) socket.pause();
        if (this.failure === undefined) resolve(this.recorder.finish(monotonicMs() - this.startMs));
        else reject(this.failure);
      };
    });
    const deadline = setTimeout(() => this.onEnd(), this.sending.deadlineMs);
    this.startMs = monotonicMs();
    const settings: SenderSettings = {
      ...this.sending,
      perSecond: this.load.perSecond,
      startMs: this.startMs,
      descriptors,
    };
    sender.postMessage(settings);
    try {
      const [received, [report]] = await Promise.all([replies, once(sender, 'message') as Promise<[SenderReport]>]);
      return { ...received, ...report };
    } catch (error) {
      // The sender must stop before the sockets are closed and their descriptors are reused.
      await sender.terminate();
      throw error;
    } finally {
      clearTimeout(deadline);
    }
  }

  onBytes(connection: number, bytes: Buffer, length: number): void {
    this.recorder.read(connection, bytes, length, monotonicMs() - this.startMs);
    if (this.recorder.isComplete) this.onEnd();
  }

  onFailure(error: Error): void {
    this.failure ??= error;
    this.onEnd();
  }
}
