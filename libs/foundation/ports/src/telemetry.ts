/**
 * Tracing. Hosts call `shouldSample` once per turn and otherwise do no tracing work. Only sampled operations carry a
 * {@link TraceContext} and get spans.
 */
export interface TraceContext {
  /** 16 bytes, not all zero. */
  readonly traceId: Uint8Array;
  /** 8 bytes, not all zero: the parent of spans made from this context. */
  readonly spanId: Uint8Array;
  /** The caller's W3C `tracestate` header, which is passed on to every span of the trace. */
  readonly traceState?: string | undefined;
}

/** A trace context that a caller sent, with the caller's sampling decision. */
export interface Traceparent {
  readonly context: TraceContext;
  readonly sampled: boolean;
}

export type SpanKind = 'server' | 'client' | 'producer' | 'consumer' | 'internal';
export type SpanAttributes = Readonly<Record<string, string | number | boolean>>;

export interface Span {
  readonly context: TraceContext;
  setAttribute(name: string, value: string | number | boolean): void;
  /** Ends the span; `error` marks it as failed. `endMs` is monotonic and defaults to now. */
  end(error?: string, endMs?: number): void;
}

export interface Telemetry {
  /** False if tracing is off. Callers then skip all other calls. */
  readonly enabled: boolean;
  /**
   * Whether the next operation is traced (rate-limited in production). `nowMs` is monotonic. Pass the caller's trace
   * context as `parent`, sampled or not: the configured sampler decides whether to follow it.
   */
  shouldSample(nowMs: number, parent?: Traceparent): boolean;
  /** `startMs` is monotonic and defaults to now. */
  startSpan(
    name: string,
    kind: SpanKind,
    parent: TraceContext | undefined,
    attributes?: SpanAttributes,
    startMs?: number,
  ): Span;
}

/** The fixed names of spans. The gateway's span of a request is named after its command. */
export const SPANS = {
  /** See {@link startAsync}. */
  async: 'async',
  restRequest: 'rest.request',
  storageOperation: 'storage.operation',
  storageQueue: 'storage.queue',
  storageWait: 'storage.wait',
  storageExecute: 'storage.execute',
  logWrite: 'storage.log_write',
  logWait: 'storage.log_wait',
  quorumWait: 'storage.quorum_wait',
  /** Followed by the node id of the replica. */
  replicate: 'replicate',
  replicaReceive: 'replica.receive',
  replicaLogWrite: 'replica.log_write',
  replicaAcknowledge: 'replica.acknowledge',
  /** Followed by a dot and the phase. */
  transaction: 'transaction',
  pubsubDeliver: 'pubsub.deliver',
  clusterChange: 'cluster.change',
  coordinatorChange: 'coordinator.change',
  raftCommit: 'raft.commit',
  failover: 'cluster.failover',
  failureDetection: 'failure.detection',
  /** Followed by the node id of the new primary. */
  promote: 'promote',
  rebalance: 'cluster.rebalance',
  partitionMove: 'partition.move',
  /** Followed by the node id of the source. */
  moveSend: 'move.send',
  /** Followed by the node id of the target. */
  moveReceive: 'move.receive',
  election: 'raft.election',
  preVote: 'raft.pre_vote',
  vote: 'raft.vote',
} as const;

/** The name of a command's span, which is also its `db.operation.name`: `OBJECT ENCODING` for `object|encoding`. */
export function spanNameOf({ name }: { readonly name: string }): string {
  return name.replace('|', ' ').toUpperCase();
}

/**
 * Records that work starts which `parent` does not wait for, and returns the parent for that work's spans. Jaeger takes a
 * child that ends after its parent for clock skew, unless the child is the longer of the two. This span has no duration.
 */
export function startAsync(telemetry: Telemetry, parent: TraceContext, nowMs: number): TraceContext {
  const span = telemetry.startSpan(SPANS.async, 'internal', parent, undefined, nowMs);
  span.end(undefined, nowMs);
  return span.context;
}
