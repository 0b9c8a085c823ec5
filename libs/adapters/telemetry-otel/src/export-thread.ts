/** Runs the SDK on a worker thread. Encoding one export takes several milliseconds, for which requests would otherwise wait. */
import { type MessagePort, Worker } from 'node:worker_threads';
import type { Logger } from '#libs/foundation/ports';
import type { ExportTarget } from './export-targets.js';
import type { TelemetryOptions } from './managed-telemetry.js';
import type { SpanBatch, SpanSink } from './span-batch.js';

/** Batches that the thread has not read. Further ones are dropped. */
export const MAX_UNREAD_BATCHES = 64;
/** Large enough for most of an export's objects to die young. */
const YOUNG_GENERATION_MB = 12;

/** What the thread receives as its `workerData`. */
export interface ExportThreadData {
  readonly targets: readonly ExportTarget[];
  readonly options: TelemetryOptions;
  /** One shared counter. */
  readonly unreadBatches: Int32Array;
}

interface Call {
  readonly method: 'flush' | 'shutdown';
  readonly id: number;
}

/** The id of a call that has finished, or a log line. */
type ThreadMessage = number | Parameters<Logger['log']>;

export class ExportThread implements SpanSink {
  /** The thread takes about 18 MB, so it starts with the first batch. */
  private worker: Worker | undefined;
  private readonly unreadBatches = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  private readonly calls = new Map<number, () => void>();
  private lastId = 0;
  private isStopped = false;

  constructor(
    private readonly program: URL,
    private readonly targets: readonly ExportTarget[],
    private readonly options: TelemetryOptions,
  ) {}

  add(batch: SpanBatch): void {
    if (this.isStopped || Atomics.load(this.unreadBatches, 0) >= MAX_UNREAD_BATCHES) return;
    Atomics.add(this.unreadBatches, 0, 1);
    try {
      (this.worker ??= this.start()).postMessage(batch, []);
    } catch (error) {
      this.onFailed(error);
    }
  }

  flush(): Promise<void> {
    return this.call('flush');
  }

  async shutdown(): Promise<void> {
    await this.call('shutdown');
    this.isStopped = true;
    await this.worker?.terminate();
  }

  private start(): Worker {
    const { program, targets } = this;
    const { logger, ...options } = this.options;
    const workerData: ExportThreadData = { targets, options, unreadBatches: this.unreadBatches };
    const resourceLimits = { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB };
    const worker = new Worker(program, { workerData, resourceLimits, execArgv: [] });
    worker.on('message', (message: ThreadMessage) =>
      typeof message === 'number' ? this.finish(message) : logger?.log(...message),
    );
    worker.on('error', (error) => this.onFailed(error));
    worker.on('exit', () => {
      this.isStopped = true;
      for (const id of this.calls.keys()) this.finish(id);
    });
    worker.unref();
    return worker;
  }

  private call(method: Call['method']): Promise<void> {
    if (this.worker === undefined || this.isStopped) return Promise.resolve();
    const id = ++this.lastId;
    this.worker.ref();
    this.worker.postMessage({ method, id } satisfies Call, []);
    return new Promise((resolve) => this.calls.set(id, resolve));
  }

  private onFailed(error: unknown): void {
    this.isStopped = true;
    this.options.logger?.log('ERROR', 'LIFECYCLE', 'the trace exporter has stopped: spans are dropped', { error });
  }

  private finish(id: number): void {
    this.calls.get(id)?.();
    this.calls.delete(id);
    if (this.calls.size === 0) this.worker?.unref();
  }
}

/** The thread's side of an {@link ExportThread}. */
export async function serveExports(
  port: MessagePort,
  { targets, options, unreadBatches }: ExportThreadData,
): Promise<void> {
  const { SdkSink } = await import('./sdk-sink.js');
  const send = (message: ThreadMessage): void => port.postMessage(message);
  const sink = new SdkSink(targets, { ...options, logger: { log: (...line) => send(line) } });
  port.on('message', (message: SpanBatch | Call) => {
    if ('method' in message) return void sink[message.method]().then(() => send(message.id));
    Atomics.sub(unreadBatches, 0, 1);
    sink.add(message);
  });
}
