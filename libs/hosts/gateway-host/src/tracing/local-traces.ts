/** The spans of commands that the gateway executes itself, such as PUBLISH and the changes of the cluster. */
import type { Span, TraceContext } from '#libs/foundation/ports';

/** The trace of one such command. Its span can start late, when the command turns out to change the cluster. */
export class LocalTrace {
  private span: Span | undefined;

  constructor(private readonly startSpan: () => Span) {}

  /** The context of the span, if it has been started. */
  get context(): TraceContext | undefined {
    return this.span?.context;
  }

  /** Starts the span unless it has been started. */
  sample(): TraceContext {
    this.span ??= this.startSpan();
    return this.span.context;
  }

  /** `errorType` is the first word of an error reply, or empty. */
  end(errorType: string): void {
    if (this.span !== undefined) endRequestSpan(this.span, errorType);
  }
}

/** Gives the components that a command calls access to its trace. */
export class LocalTraces {
  /** Set while a command that may be traced is running. */
  current: LocalTrace | undefined;
}

export function endRequestSpan(span: Span, errorType: string, endMs?: number): void {
  if (errorType === '') return span.end(undefined, endMs);
  span.setAttribute('error.type', errorType);
  span.setAttribute('db.response.status_code', errorType);
  span.end('error reply', endMs);
}
