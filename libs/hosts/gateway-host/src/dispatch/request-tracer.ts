/** Decides which requests are followed, gives their operations a request context, and ends their traces. */
import type { Command } from '#libs/commands';
import { isUsed } from '#libs/control/cluster';
import { hexText, TRACE_ID_BYTES } from '#libs/foundation/kernel';
import type { Span, TraceContext } from '#libs/foundation/ports';
import type { RequestScanner } from '#libs/protocol/resp';
import { encodeRequestContext, encodeTraceIds, type RequestContext } from '#libs/protocol/wire';
import { errorWord } from '../context/error-word.js';
import type { GatewayPorts } from '../context/gateway-ports.js';
import type { OperationRouter } from '../routing/operation-router.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { ReplySink } from '../sessions/reply-sink.js';
import { requestAttributes, spanNameOf } from '../tracing/request-attributes.js';
import { RequestTrace } from '../tracing/request-trace.js';

const NO_TRACE: TraceContext = { traceId: new Uint8Array(TRACE_ID_BYTES), spanId: new Uint8Array(8) };

/** What the caller of a command has asked for. */
export interface CallerContext {
  /** The caller's span. The request is then sampled. */
  readonly trace?: TraceContext | undefined;
  /** The caller has decided against a trace, so the gateway does not sample the request again. */
  readonly isUnsampled?: boolean;
  /** Makes the request's operations carry this id to the primary and the replicas, even if it is not sampled. */
  readonly correlationId?: string | undefined;
}

export interface RequestTracerParts {
  readonly ports: Pick<GatewayPorts, 'clock' | 'logger' | 'telemetry'>;
  readonly router: OperationRouter;
  readonly scanner: RequestScanner;
}

export class RequestTracer {
  /** Set while a command runs whose caller has a context. */
  caller: CallerContext | undefined;
  private lastNumber = 0;

  constructor(private readonly parts: RequestTracerParts) {}

  /** Returns the sink for the command in the scanner. If the request is followed, sets its context in `router.fields`. */
  follow(sink: ReplySink, session: GatewaySession, command: Command, turnMs: number): ReplySink {
    const { caller } = this;
    const { telemetry } = this.parts.ports;
    const isSampled =
      telemetry.enabled && !caller?.isUnsampled && (caller?.trace !== undefined || telemetry.shouldSample(turnMs));
    if (!isSampled && caller?.correlationId === undefined) return sink;
    const trace = this.begin(isSampled ? this.startSpan(session, command, turnMs) : undefined, turnMs);
    return {
      onReply: (position, buffer, offset, length) => {
        this.finish(trace, command, errorWord(buffer, offset, length));
        sink.onReply(position, buffer, offset, length);
      },
    };
  }

  private startSpan(session: GatewaySession, command: Command, turnMs: number): Span {
    const { ports, router, scanner } = this.parts;
    const attributes = requestAttributes({
      session,
      command,
      scanner,
      routing: router.routing,
      options: router.options,
    });
    return ports.telemetry.startSpan(spanNameOf(command), 'server', this.caller?.trace, attributes, turnMs);
  }

  private begin(span: Span | undefined, turnMs: number): RequestTrace {
    const { router, ports } = this.parts;
    const { traceId, spanId } = span?.context ?? NO_TRACE;
    this.lastNumber = (this.lastNumber + 1) >>> 0 || 1;
    const context: RequestContext = {
      requestNumber: this.lastNumber,
      correlationId: this.caller?.correlationId ?? hexText(spanId),
      isSampled: span !== undefined,
      wantsTimings: false,
      traceId,
      spanId,
      traceState: this.caller?.trace?.traceState,
    };
    const trace = new RequestTrace(context, span, turnMs, ports.telemetry);
    router.hops.requests.set(context.requestNumber, trace);
    const hasLongForm = isUsed('requestContexts', router.routing?.table.featureLevel ?? 0);
    router.fields.trace = hasLongForm ? encodeRequestContext(context) : span && encodeTraceIds(context);
    return trace;
  }

  private finish({ context, span, hops }: RequestTrace, command: Command, errorType: string): void {
    const { router, ports } = this.parts;
    const nowMs = ports.clock.monotonicMs();
    router.hops.requests.delete(context.requestNumber);
    for (const hop of hops) hop.end(nowMs, 'no reply');
    if (span === undefined) return;
    if (errorType !== '') {
      span.setAttribute('error.type', errorType);
      span.setAttribute('db.response.status_code', errorType);
    }
    span.end(errorType === '' ? undefined : 'error reply', nowMs);
    ports.logger.log('INFO', 'GATEWAY', 'sampled operation answered', {
      correlationId: context.correlationId,
      operation: command.name,
      traceId: hexText(context.traceId),
      spanId: hexText(context.spanId),
      success: errorType === '',
    });
  }
}
