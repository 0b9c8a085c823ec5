/** Decides which requests are followed, gives their operations a request context, and ends their traces and log lines. */
import type { Command } from '#libs/commands';
import { hexText, TRACE_ID_BYTES } from '#libs/foundation/kernel';
import { type ClientSocket, type Span, spanNameOf, type TraceContext, type Traceparent } from '#libs/foundation/ports';
import { encodeRequestContext, type RequestContext, requestNumberOf } from '#libs/protocol/wire';
import type { GatewayBase } from '../../context/gateway-base.js';
import { errorWord } from '../../context/error-word.js';
import type { OperationRouter } from '../../routing/operation-router.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { ReplySink } from '../../sessions/reply-sink.js';
import { Explanation } from '../../tracing/explanation.js';
import { CORRELATION_ID, endRequestSpan, LocalTrace, type LocalTraces } from '../../tracing/local-traces.js';
import { commandAttributes, requestAttributes, type ScannedRequest } from '../../tracing/request-attributes.js';
import { type LoggedRequest, RequestLog } from '../../tracing/request-log.js';
import { RequestTrace } from '../../tracing/request-trace.js';

const NO_TRACE: TraceContext = { traceId: new Uint8Array(TRACE_ID_BYTES), spanId: new Uint8Array(8) };
const ANSWERED_BY = 'hypercache.answered_by';
const PUBLISHING = new Set(['publish', 'spublish']);
/** Beyond this many unanswered requests, debug mode adds no more contexts, because storage nodes keep state for each. */
const MAX_DEBUGGED_REQUESTS = 1_024;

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
  /** The command is a step of another one. */
  readonly isNested?: boolean;
}

/** The socket of a caller in this process has the context of its commands. */
export interface CallerSocket extends ClientSocket {
  caller?: CallerContext;
}

export interface RequestTracerParts extends GatewayBase {
  readonly router: OperationRouter;
  readonly localTraces: LocalTraces;
}

interface Decision extends Pick<ScannedRequest, 'session' | 'command'> {
  readonly isSampled: boolean;
  /** Whether the operations need a request context even without debug mode. */
  readonly needsContext: boolean;
  readonly isHotRead: boolean;
}

export class RequestTracer {
  /** The context of the running command's caller, if it has one. */
  caller: CallerContext | undefined;
  private readonly log: RequestLog;
  private lastNumber = 0;
  /** Set if the sampler has already chosen the running command. */
  private isChosen = false;

  constructor(private readonly parts: RequestTracerParts) {
    this.log = new RequestLog(parts.ports);
  }

  /** Call this before each chunk of a session's input is executed. */
  beginInput({ socket }: GatewaySession): void {
    this.caller = (socket as CallerSocket).caller;
    this.log.readLevels();
  }

  /** Whether the client's commands are neither logged nor followed, unless the sampler chooses them. */
  get followsOnlySamples(): boolean {
    return this.caller === undefined && !this.log.isOn;
  }

  /** Asks the sampler ahead of {@link follow}, which must come next if the answer is true. */
  samplesNext(turnMs: number): boolean {
    return (this.isChosen = this.isSampled(this.caller, turnMs));
  }

  /**
   * Returns the sink for the command in the scanner. If the request is followed, sets its context in `router.fields`, unless it
   * is a hot read, which sends no operation.
   */
  follow(sink: ReplySink, session: GatewaySession, command: Command, turnMs: number, isHotRead = false): ReplySink {
    const { caller } = this;
    const isSampled = this.isChosen || this.isSampled(caller, turnMs);
    this.isChosen = false;
    const needsContext = isSampled || caller?.correlationId !== undefined || caller?.isExplained === true;
    if (!needsContext && !this.log.isOn) return sink;
    return this.followed(sink, { session, command, isSampled, needsContext, isHotRead }, turnMs);
  }

  /** Kept apart from {@link follow}, because the variables of a closure are allocated on every call of its function. */
  private followed(sink: ReplySink, decision: Decision, turnMs: number): ReplySink {
    const { session, command, isSampled, needsContext } = decision;
    const { caller } = this;
    const request = this.scanned(session, command);
    const span = isSampled ? this.startSpan(request, caller, turnMs) : undefined;
    const logged = this.beginLog(session, command, turnMs, span?.context);
    span?.setAttribute(CORRELATION_ID, logged.correlationId);
    if (decision.isHotRead) return this.hotReadSink(sink, logged, span);
    logged.onRouted(request);
    if (!needsContext && !this.mayShareId) return mappingSink(sink, (reply) => void logged.onReply(reply));
    const explanation = caller?.isExplained === true ? new Explanation(request) : undefined;
    const trace = this.begin(span, logged.correlationId, turnMs);
    return mappingSink(sink, (reply) => {
      const nowMs = this.parts.ports.clock.monotonicMs();
      this.finish(trace, errorWord(reply, 0, reply.length), nowMs);
      logged.onHops(trace.hops);
      logged.onReply(reply, span?.context);
      return explanation?.encode(reply, trace, nowMs);
    });
  }

  private hotReadSink(sink: ReplySink, logged: LoggedRequest, span: Span | undefined): ReplySink {
    span?.setAttribute(ANSWERED_BY, 'gateway');
    logged.onHotRead();
    return mappingSink(sink, (reply) => {
      if (span !== undefined) endRequestSpan(span, '', this.parts.ports.clock.monotonicMs());
      return void logged.onReply(reply, span?.context);
    });
  }

  /** Starts the log lines of a command that no storage node sees. Returns undefined unless each request is logged. */
  logLocal(session: GatewaySession, command: Command | undefined, trace?: LocalTrace): LoggedRequest | undefined {
    if (!this.log.isOn) return undefined;
    const logged = this.beginLog(session, command, this.parts.ports.clock.monotonicMs(), trace?.context);
    if (trace !== undefined) trace.correlationId = logged.correlationId;
    return logged;
  }

  /**
   * Makes a command that the gateway executes itself the current one, until {@link leaveLocal}. Publications and commands
   * with a caller's context are sampled at once. Any other command that is not `fast` is sampled at its first step, and is
   * always traced if it changes the cluster.
   */
  enterLocal(session: GatewaySession, command: Command, turnMs: number): LocalTrace | undefined {
    if (!this.parts.ports.telemetry.enabled) return undefined;
    const isDecided = parentOf(this.caller) !== undefined || PUBLISHING.has(command.name);
    const isSampled = isDecided && this.isSampled(this.caller, turnMs);
    if (!isSampled && (this.caller?.parent?.sampled === false || command.flags.includes('fast'))) return undefined;
    const trace = this.newLocalTrace(this.scanned(session, command), isDecided, turnMs);
    if (isSampled) trace.sample();
    return (this.parts.localTraces.current = trace);
  }

  /** As {@link enterLocal}, for a command that EXEC has dequeued. `context` is the request context of that EXEC. */
  enterQueued(command: Command, context: Uint8Array | undefined): LocalTrace | undefined {
    const exec = this.sampledRequestOf(context);
    return exec && (this.parts.localTraces.current = this.newQueuedTrace(command, exec));
  }

  /** Returns the trace for the steps that a request takes after its operations, if it is sampled. The request ends the span. */
  continuationOf(context: Uint8Array | undefined): LocalTrace | undefined {
    const span = this.sampledRequestOf(context)?.span;
    return span && new LocalTrace(() => span, always);
  }

  leaveLocal(): void {
    this.parts.localTraces.current = undefined;
  }

  private newLocalTrace(request: ScannedRequest, isDecided: boolean, turnMs: number): LocalTrace {
    const { caller } = this;
    const trace = new LocalTrace(
      () => this.startSpan(request, caller, turnMs),
      () => !isDecided && this.isSampled(caller, this.parts.ports.clock.monotonicMs()),
    );
    trace.correlationId = caller?.correlationId;
    return trace;
  }

  private newQueuedTrace(command: Command, exec: RequestTrace): LocalTrace {
    const { router, ports } = this.parts;
    const attributes = commandAttributes(command, router.options.nodeId);
    const trace = new LocalTrace(
      () => exec.startChild(spanNameOf(command), attributes, ports.clock.monotonicMs()),
      always,
    );
    trace.correlationId = exec.context.correlationId;
    return trace;
  }

  private sampledRequestOf(context: Uint8Array | undefined): RequestTrace | undefined {
    const request = context && this.parts.router.hops.requests.get(requestNumberOf(context, 0));
    return request?.span === undefined ? undefined : request;
  }

  private get mayShareId(): boolean {
    return this.parts.router.hops.requests.size < MAX_DEBUGGED_REQUESTS;
  }

  /** Without a caller's id or a span, the id is made of the gateway, the client's id and the number of its command. */
  private beginLog(
    session: GatewaySession,
    command: Command | undefined,
    startMs: number,
    span?: TraceContext,
  ): LoggedRequest {
    const { router, scanner } = this.parts;
    const correlationId =
      this.caller?.correlationId ??
      (span ? hexText(span.traceId) : `${router.options.nodeId}-${session.id}-${session.totalCommands}`);
    return this.log.begin({ session, command, scanner, correlationId, startMs });
  }

  private isSampled(caller: CallerContext | undefined, turnMs: number): boolean {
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

  private startSpan(request: ScannedRequest, caller: CallerContext | undefined, turnMs: number): Span {
    const name = spanNameOf(request.command);
    const kind = caller?.isNested === true ? 'internal' : 'server';
    return this.parts.ports.telemetry.startSpan(name, kind, parentOf(caller), requestAttributes(request), turnMs);
  }

  private begin(span: Span | undefined, correlationId: string, turnMs: number): RequestTrace {
    const { router, ports } = this.parts;
    const { traceId, spanId } = span?.context ?? NO_TRACE;
    this.lastNumber = (this.lastNumber + 1) >>> 0 || 1;
    const context: RequestContext = {
      requestNumber: this.lastNumber,
      correlationId,
      isSampled: span !== undefined,
      wantsTimings: this.caller?.isExplained === true,
      traceId,
      spanId,
      traceState: parentOf(this.caller)?.traceState,
    };
    const trace = new RequestTrace(context, span, turnMs, ports.telemetry);
    router.hops.requests.set(context.requestNumber, trace);
    router.fields.trace = encodeRequestContext(context);
    return trace;
  }

  private finish(trace: RequestTrace, errorType: string, nowMs: number): void {
    const { context, span } = trace;
    this.parts.router.hops.requests.delete(context.requestNumber);
    trace.endHops(nowMs);
    if (span !== undefined) endRequestSpan(span, errorType, nowMs);
  }
}

function parentOf(caller: CallerContext | undefined): TraceContext | undefined {
  return caller?.trace ?? caller?.parent?.context;
}

function always(): boolean {
  return true;
}

/** Shows each reply to `map`, which may return a replacement. The request is retried as it would be with `sink`. */
function mappingSink(sink: ReplySink, map: (reply: Uint8Array) => Uint8Array | undefined): ReplySink {
  return {
    get awaitsOneReply() {
      return sink.awaitsOneReply === true;
    },
    onReply: (position, buffer, offset, length) => {
      const replacement = map(buffer.subarray(offset, offset + length));
      if (replacement === undefined) sink.onReply(position, buffer, offset, length);
      else sink.onReply(position, replacement, 0, replacement.length);
    },
  };
}
