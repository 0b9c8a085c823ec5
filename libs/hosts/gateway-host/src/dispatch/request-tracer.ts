/** Decides which requests are followed, gives their operations a request context, and ends their traces. */
import type { Command } from '#libs/commands';
import { isUsed } from '#libs/control/cluster';
import { hexText, TRACE_ID_BYTES } from '#libs/foundation/kernel';
import type { Span, TraceContext, Traceparent } from '#libs/foundation/ports';
import type { RequestScanner } from '#libs/protocol/resp';
import { encodeRequestContext, encodeTraceIds, type RequestContext } from '#libs/protocol/wire';
import { errorWord } from '../context/error-word.js';
import type { GatewayPorts } from '../context/gateway-ports.js';
import type { OperationRouter } from '../routing/operation-router.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { ReplySink } from '../sessions/reply-sink.js';
import { Explanation } from '../tracing/explanation.js';
import { endRequestSpan, LocalTrace, type LocalTraces } from '../tracing/local-traces.js';
import { requestAttributes, type ScannedRequest, spanNameOf } from '../tracing/request-attributes.js';
import { RequestTrace } from '../tracing/request-trace.js';

const NO_TRACE: TraceContext = { traceId: new Uint8Array(TRACE_ID_BYTES), spanId: new Uint8Array(8) };
const PUBLISHING = new Set(['publish', 'spublish']);

/** What the caller of a command has asked for. */
export interface CallerContext {
  /** The caller's span. The request is then sampled. */
  readonly trace?: TraceContext | undefined;
  /** The caller has decided against a trace, so the gateway does not sample the request again. */
  readonly isUnsampled?: boolean;
  /** The context that a client has sent. The sampler decides whether to follow it. */
  readonly parent?: Traceparent | undefined;
  /** Whether the reply is that of EXPLAIN. The request is then sampled. */
  readonly isExplained?: boolean;
  /** Makes the request's operations carry this id to the primary and the replicas, even if it is not sampled. */
  readonly correlationId?: string | undefined;
}

export interface RequestTracerParts {
  readonly ports: Pick<GatewayPorts, 'clock' | 'logger' | 'telemetry'>;
  readonly router: OperationRouter;
  readonly scanner: RequestScanner;
  readonly localTraces: LocalTraces;
}

export class RequestTracer {
  /** Set while a command runs whose caller has a context. */
  caller: CallerContext | undefined;
  private lastNumber = 0;

  constructor(private readonly parts: RequestTracerParts) {}

  /** Returns the sink for the command in the scanner. If the request is followed, sets its context in `router.fields`. */
  follow(sink: ReplySink, session: GatewaySession, command: Command, turnMs: number): ReplySink {
    const { caller } = this;
    const isSampled = this.isSampled(turnMs);
    if (!isSampled && caller?.correlationId === undefined && caller?.isExplained !== true) return sink;
    const request = this.scanned(session, command);
    const explanation = caller?.isExplained === true ? new Explanation(request) : undefined;
    const trace = this.begin(isSampled ? this.startSpan(request, this.parentContext, turnMs) : undefined, turnMs);
    return {
      onReply: (position, buffer, offset, length) => {
        const nowMs = this.parts.ports.clock.monotonicMs();
        this.finish(trace, command, errorWord(buffer, offset, length), nowMs);
        if (explanation === undefined) return sink.onReply(position, buffer, offset, length);
        const reply = explanation.encode(buffer.subarray(offset, offset + length), trace, nowMs);
        sink.onReply(position, reply, 0, reply.length);
      },
    };
  }

  /**
   * Makes a command that the gateway executes itself the current one, until {@link leaveLocal}. Only publications and
   * commands with a caller's context are sampled. Any command that is not `fast` may still change the cluster.
   */
  enterLocal(session: GatewaySession, command: Command, turnMs: number): LocalTrace | undefined {
    if (!this.parts.ports.telemetry.enabled) return undefined;
    const parent = this.parentContext;
    const isSampled = (parent !== undefined || PUBLISHING.has(command.name)) && this.isSampled(turnMs);
    if (!isSampled && (parent !== undefined || command.flags.includes('fast'))) return undefined;
    const trace = new LocalTrace(() => this.startSpan(this.scanned(session, command), parent, turnMs));
    if (isSampled) trace.sample();
    this.parts.localTraces.current = trace;
    return trace;
  }

  leaveLocal(): void {
    this.parts.localTraces.current = undefined;
  }

  private get parentContext(): TraceContext | undefined {
    return this.caller?.trace ?? this.caller?.parent?.context;
  }

  private isSampled(turnMs: number): boolean {
    const { caller } = this;
    const { telemetry } = this.parts.ports;
    if (!telemetry.enabled || caller?.isUnsampled === true) return false;
    return (
      caller?.trace !== undefined || caller?.isExplained === true || telemetry.shouldSample(turnMs, caller?.parent)
    );
  }

  private scanned(session: GatewaySession, command: Command): ScannedRequest {
    const { router, scanner } = this.parts;
    return { session, command, scanner, routing: router.routing, options: router.options };
  }

  private startSpan(request: ScannedRequest, parent: TraceContext | undefined, turnMs: number): Span {
    const name = spanNameOf(request.command);
    return this.parts.ports.telemetry.startSpan(name, 'server', parent, requestAttributes(request), turnMs);
  }

  private begin(span: Span | undefined, turnMs: number): RequestTrace {
    const { router, ports } = this.parts;
    const { traceId, spanId } = span?.context ?? NO_TRACE;
    this.lastNumber = (this.lastNumber + 1) >>> 0 || 1;
    const context: RequestContext = {
      requestNumber: this.lastNumber,
      correlationId: this.caller?.correlationId ?? hexText(spanId),
      isSampled: span !== undefined,
      wantsTimings: this.caller?.isExplained === true,
      traceId,
      spanId,
      traceState: this.parentContext?.traceState,
    };
    const trace = new RequestTrace(context, span, turnMs, ports.telemetry);
    router.hops.requests.set(context.requestNumber, trace);
    const hasLongForm = isUsed('requestContexts', router.routing?.table.featureLevel ?? 0);
    router.fields.trace = hasLongForm ? encodeRequestContext(context) : span && encodeTraceIds(context);
    return trace;
  }

  private finish({ context, span, hops }: RequestTrace, command: Command, errorType: string, nowMs: number): void {
    const { router, ports } = this.parts;
    router.hops.requests.delete(context.requestNumber);
    for (const hop of hops) hop.end(nowMs, 'no reply');
    if (span === undefined) return;
    endRequestSpan(span, errorType, nowMs);
    ports.logger.log('INFO', 'GATEWAY', 'sampled operation answered', {
      correlationId: context.correlationId,
      operation: command.name,
      traceId: hexText(context.traceId),
      spanId: hexText(context.spanId),
      success: errorType === '',
    });
  }
}
