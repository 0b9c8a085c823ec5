/**
 * Isolates the service from a failing collector. Spans that cannot be sent are dropped, each outage is logged once,
 * and neither an export nor a shutdown waits longer than the timeout. The Zipkin exporter has no timeout of its own.
 */
import type { ReadableSpan, SpanExporter } from '@opentelemetry/sdk-trace-node';
import type { Logger } from '#libs/foundation/ports';

type ExportCallback = Parameters<SpanExporter['export']>[1];

interface WatchOptions {
  readonly url: string;
  readonly timeoutMs: number;
  readonly logger: Pick<Logger, 'log'> | undefined;
}

/** Requests that the collector has not answered. Further batches are dropped. */
export const MAX_OPEN_EXPORTS = 16;
/** `ExportResultCode.SUCCESS` of the SDK. */
const SUCCESS = 0;

export class WatchedExporter implements SpanExporter {
  /** The origin only, because the rest of the URL may contain credentials. */
  private readonly collector: string;
  private openExports = 0;
  private isFailing = false;
  private droppedSpans = 0;

  constructor(
    private readonly exporter: SpanExporter,
    private readonly options: WatchOptions,
  ) {
    this.collector = new URL(options.url).origin;
  }

  /** Always reports success: after a failure, the SDK's queue stops sending until the next span arrives. */
  export(spans: ReadableSpan[], done: ExportCallback): void {
    void this.send(spans).then((failure) => {
      if (failure === undefined) this.onSent();
      else this.onFailed(failure, spans.length);
      done({ code: SUCCESS });
    });
  }

  /** The SDK has already waited for the last batch. Requests that are still open have timed out. */
  async shutdown(): Promise<void> {
    if (this.openExports === 0) await this.exporter.shutdown();
  }

  /** Resolves with the reason if the batch was not accepted. */
  private send(spans: ReadableSpan[]): Promise<string | undefined> {
    if (this.openExports >= MAX_OPEN_EXPORTS) return Promise.resolve('too many unanswered requests');
    const { timeoutMs } = this.options;
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve(`no reply within ${timeoutMs} ms`), timeoutMs);
      this.openExports++;
      let isOpen = true;
      // The Zipkin exporter can call back twice, if the connection fails after the response.
      this.exporter.export(spans, ({ code, error }) => {
        if (isOpen) this.openExports--;
        isOpen = false;
        clearTimeout(timer);
        resolve(code === SUCCESS ? undefined : reasonOf(error));
      });
    });
  }

  private onFailed(reason: string, spanCount: number): void {
    this.droppedSpans += spanCount;
    if (this.isFailing) return;
    this.isFailing = true;
    const message = `cannot export traces to ${this.collector}: ${reason}. Spans are dropped until it accepts them`;
    this.options.logger?.log('WARN', 'LIFECYCLE', message);
  }

  private onSent(): void {
    if (!this.isFailing) return;
    const details = { droppedSpans: this.droppedSpans };
    this.options.logger?.log('INFO', 'LIFECYCLE', `exporting traces to ${this.collector} again`, { details });
    this.isFailing = false;
    this.droppedSpans = 0;
  }
}

/** A refused connection to a name with several addresses has a code but no message. */
function reasonOf(error: NodeJS.ErrnoException | undefined): string {
  return error?.message || error?.code || 'unknown error';
}
