/**
 * Connects the operations in flight with the traces of their requests. An operation names its request in its record, so
 * the connection survives splits and retries. An operation without a request context costs two comparisons.
 */
import type { Clock } from '#libs/foundation/ports';
import {
  decodeTimings,
  requestContextOffset,
  requestNumberOf,
  rewriteParentSpan,
  type StepTiming,
  type Subjects,
  whyNotExecuted,
} from '#libs/protocol/wire';
import type { Hop, RequestTrace } from '../tracing/request-trace.js';
import type { InFlightOperations } from './in-flight-operations.js';
import type { NodeLink } from './node-link.js';

/** Why a sent operation gets no reply. */
const SILENCES = {
  'no-responders': 'the node is not connected to the bus',
  'node-lost': 'the node is down or has restarted',
  unsent: 'the gateway could not send the operation',
  overdue: 'the request timeout has passed',
} as const;

/** Reports that are kept for the traces of slow requests. */
const MAX_REPORTS = 256;

interface SentHop {
  readonly hop: Hop;
  readonly request: RequestTrace;
}

export class TracedHops {
  /** The requests without a reply, by request number. */
  readonly requests = new Map<number, RequestTrace>();
  private readonly hops = new Map<number, SentHop>();
  /** By entry, the latest steps that nodes have reported, and the ordinal of their operation. */
  private readonly reports = new Map<number, { readonly ordinal: number; readonly steps: readonly StepTiming[] }>();
  /** By entry, 1 if it is in `hops`. */
  private readonly hasHop: Uint8Array;

  constructor(
    private readonly operations: InFlightOperations,
    private readonly subjects: Subjects,
    private readonly clock: Clock,
  ) {
    this.hasHop = new Uint8Array(operations.capacity);
  }

  /** False if {@link onSent} would have no effect. */
  get isActive(): boolean {
    return this.requests.size + this.hops.size > 0;
  }

  /** Call this before the record is sent. It makes the hop's span the parent of the node's spans. */
  onSent(entry: number, link: NodeLink, buffer: Uint8Array, recordOffset: number): void {
    this.end(entry, 'not executed');
    const offset = requestContextOffset(buffer, recordOffset);
    if (offset < 0) return;
    const { nodeId } = link;
    const target = { nodeId, subject: this.subjects.operations(nodeId), partition: this.operations.partitions[entry] };
    const request = this.requests.get(requestNumberOf(buffer, offset));
    const hop = request?.beginHop(target, this.clock.monotonicMs());
    if (request === undefined || hop === undefined) return;
    if (hop.span !== undefined) rewriteParentSpan(buffer, offset, hop.span.context.spanId);
    this.hops.set(entry, { hop, request });
    this.hasHop[entry] = 1;
  }

  /** Takes a TIMINGS frame. Throws DecodeError. */
  onTimings(link: NodeLink, frame: Uint8Array): void {
    const { incarnation, operationId, steps } = decodeTimings(frame);
    const entry = incarnation === link.incarnation ? this.operations.entryOf(operationId) : -1;
    if (entry < 0) return;
    const hop = this.hops.get(entry)?.hop;
    if (hop !== undefined) hop.steps = steps;
    const [oldest] = this.reports.keys();
    if (!this.reports.delete(entry) && this.reports.size >= MAX_REPORTS) this.reports.delete(oldest);
    this.reports.set(entry, { ordinal: this.operations.ordinals[entry], steps });
  }

  /** Returns the steps that the node has reported for the operation in an entry. */
  takeReportedSteps(entry: number): readonly StepTiming[] {
    const report = this.reports.get(entry);
    this.reports.delete(entry);
    return report?.ordinal === this.operations.ordinals[entry] ? report.steps : [];
  }

  /** Ends the hop of an operation with the status of its reply record. */
  onReply(entry: number, status: number): void {
    if (this.hasHop[entry] === 0) return;
    const reason = whyNotExecuted(status);
    this.end(entry, reason && 'not executed', reason);
  }

  /** Call this before the operation is retried or failed. */
  onNoReply(entry: number, cause: keyof typeof SILENCES): void {
    if (cause !== 'no-responders') return this.end(entry, 'no reply', SILENCES[cause]);
    const sent = this.take(entry);
    sent?.request.endUnreached(sent.hop, this.clock.monotonicMs(), SILENCES[cause]);
  }

  /** Ends the hop of an operation, if it has one. */
  end(entry: number, error?: string, reason?: string): void {
    if (this.hasHop[entry] === 1) this.take(entry)?.hop.end(this.clock.monotonicMs(), error, reason);
  }

  private take(entry: number): SentHop | undefined {
    const sent = this.hops.get(entry);
    this.hasHop[entry] = 0;
    this.hops.delete(entry);
    return sent;
  }
}
