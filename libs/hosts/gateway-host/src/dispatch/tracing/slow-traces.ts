/**
 * Gives a trace to a slow request that was not sampled. Its spans are made afterwards from what is known: the total
 * time, the storage node, and the wait for replicas if the node has reported one.
 */
import { hexText, RateWindow } from '#libs/foundation/kernel';
import { spanNameOf, SPANS, type Span, type Telemetry } from '#libs/foundation/ports';
import type { StepTiming, Subjects } from '#libs/protocol/wire';
import type { SlowRequest } from '../../diagnostics/slow-requests.js';
import type { OperationRouter } from '../../routing/operation-router.js';
import { endRequestSpan } from '../../tracing/local-traces.js';
import { commandAttributes } from '../../tracing/request-attributes.js';
import { hopAttributes, hopName } from '../../tracing/request-trace.js';

export class SlowTraces {
  private readonly window = new RateWindow();

  constructor(
    private readonly telemetry: Telemetry,
    private readonly router: OperationRouter,
    private readonly subjects: Subjects,
  ) {}

  /** Sets the request's trace id if it gets a trace. */
  keep(request: SlowRequest): void {
    const { telemetry, router } = this;
    const { command, startedMs, durationMs, store, partition, error } = request;
    const endMs = startedMs + durationMs;
    if (!telemetry.enabled || request.traceId !== '') return;
    if (!this.window.take(endMs, router.options.slowTracesPerSecond)) return;
    const attributes = {
      ...commandAttributes(command, router.options.nodeId),
      'hypercache.slow': true,
      'hypercache.store': store,
      ...(partition >= 0 && { 'hypercache.partition': partition }),
    };
    const root = telemetry.startSpan(spanNameOf(command), 'server', undefined, attributes, startedMs);
    if (request.slot >= 0 && router.operations.frames[request.slot] !== undefined) this.addHop(root, request, endMs);
    endRequestSpan(root, error, endMs);
    request.traceId = hexText(root.context.traceId);
  }

  /** The time at which an operation was sent is not recorded, so its hop starts with the request. */
  private addHop(root: Span, { nodeId, partition, slot, startedMs, error }: SlowRequest, endMs: number): void {
    const target = { nodeId, partition, subject: this.subjects.operations(nodeId) };
    const hop = this.telemetry.startSpan(hopName(target), 'producer', root.context, hopAttributes(target), startedMs);
    const steps = this.router.hops.takeReportedSteps(slot);
    const wait = steps.find(({ name }) => name === SPANS.quorumWait);
    if (wait !== undefined) {
      // The wait ended when the node replied.
      const startMs = Math.max(startedMs, endMs - wait.durationMs);
      const span = this.telemetry.startSpan(wait.name, 'internal', hop.context, { 'hypercache.node': nodeId }, startMs);
      for (const step of steps) if (step.replica !== '') this.addReplica(span, step, startMs);
      span.end(undefined, endMs);
    }
    hop.end(error === 'TIMEOUT' ? 'no reply' : undefined, endMs);
  }

  private addReplica(wait: Span, { name, replica, durationMs, isFinished }: StepTiming, startMs: number): void {
    const span = this.telemetry.startSpan(name, 'producer', wait.context, { 'hypercache.replica': replica }, startMs);
    span.end(isFinished ? undefined : 'not finished', startMs + durationMs);
  }
}
