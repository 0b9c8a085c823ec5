/** One request that is traced, explained or logged, and its hops to storage nodes. It has spans only if it is sampled. */
import type { Span, SpanAttributes, Telemetry } from '#libs/foundation/ports';
import type { RequestContext, StepTiming } from '#libs/protocol/wire';

/** Hops that are recorded per request. A SCAN or a request that is retried can have many more. */
const MAX_HOPS = 256;

export interface HopTarget {
  readonly nodeId: string;
  /** The subject of the node's operations. */
  readonly subject: string;
  /** The operation's first partition. */
  readonly partition: number;
}

/** The round trip of one operation, from the gateway over the bus to a storage node and back. */
export class Hop {
  endMs: number | undefined;
  error: string | undefined;
  /** The steps that the storage node has reported. */
  steps: readonly StepTiming[] = [];

  constructor(
    readonly target: HopTarget,
    readonly startMs: number,
    readonly span: Span | undefined,
  ) {}

  /** Only the first call has an effect. */
  end(endMs: number, error?: string): void {
    if (this.endMs !== undefined) return;
    this.endMs = endMs;
    this.error = error;
    this.span?.end(error, endMs);
  }
}

export class RequestTrace {
  readonly hops: Hop[] = [];

  constructor(
    readonly context: RequestContext,
    readonly span: Span | undefined,
    readonly startMs: number,
    private readonly telemetry: Telemetry,
  ) {}

  beginHop(target: HopTarget, nowMs: number): Hop | undefined {
    if (this.hops.length >= MAX_HOPS) return undefined;
    const span =
      this.span && this.telemetry.startSpan(hopName(target), 'producer', this.context, hopAttributes(target), nowMs);
    const hop = new Hop(target, nowMs, span);
    this.hops.push(hop);
    return hop;
  }
}

export function hopName({ nodeId }: HopTarget): string {
  return `send ${nodeId}`;
}

export function hopAttributes({ nodeId, subject, partition }: HopTarget): SpanAttributes {
  return {
    'messaging.system': 'nats',
    'messaging.operation.name': 'send',
    'messaging.operation.type': 'send',
    'messaging.destination.name': subject,
    'hypercache.storage_node': nodeId,
    'hypercache.partition': partition,
  };
}
