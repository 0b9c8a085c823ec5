/**
 * Follows the operations that carry a request context, from their arrival to their reply. The request path calls this
 * class only for those operations.
 */
import type { CommandTable } from '#libs/commands';
import { NO_NODE } from '#libs/control/cluster';
import { NO_BYTES } from '#libs/foundation/kernel';
import { type SpanAttributes, spanNameOf, SPANS, type TraceContext } from '#libs/foundation/ports';
import { decodeRequestContext, type OperationsReader, REPLY_HEADER_BYTES, whyNotExecuted } from '#libs/protocol/wire';
import type { NodeState } from '../context/node-state.js';
import type { StoragePorts } from '../context/storage-ports.js';
import type { GatewayLink } from '../gateways/gateway-link.js';
import type { NodeStores } from '../node/node-stores.js';
import type { Durability } from '../persistence/durability.js';
import type { StoreShards } from '../stores/store-shards.js';
import { OperationTrace, type Step } from './operation-trace.js';
import type { ReplicaSteps } from './replica-steps.js';

/** Operations that are followed at once. More run without a trace. */
const MAX_TRACES = 4_096;
/** At that bound, complete traces are looked for at most this often, because a stalled replica leaves none. */
const MIN_TICK_MS = 10;
/** Steps that are still running after this time are ended as failed. */
export const MAX_TRACE_MS = 15_000;
/** A read waits for the log if earlier writes do. A shorter wait is not shown. */
const MIN_LOG_WAIT_MS = 1;

const MINUS = 0x2d;

export interface OperationTracesParts {
  readonly ports: Pick<StoragePorts, 'clock' | 'telemetry'>;
  readonly nodeId: string;
  readonly commands: CommandTable;
  readonly stores: NodeStores;
  readonly durability: Durability;
  readonly state: Pick<NodeState, 'routing'>;
}

interface Execution {
  readonly trace: OperationTrace;
  readonly step: Step;
  /** The groups of the operation's partitions, and their last records before it. */
  readonly before: readonly (readonly [group: number, sequence: number])[];
}

export class OperationTraces {
  /** The trace of the operation that is running, if it has one. */
  current: OperationTrace | undefined;
  private readonly traces = new Set<OperationTrace>();
  /** The traces of operations in a wait queue, and their running step. */
  private readonly queued = new Map<OperationTrace, Step>();
  private execution: Execution | undefined;
  private replicas: ReplicaSteps | undefined;
  private tickedAtMs = -Infinity;

  constructor(private readonly parts: OperationTracesParts) {}

  attachReplication(replicas: ReplicaSteps): void {
    this.replicas = replicas;
  }

  /** Starts or, after a wait, continues the trace of the reader's operation. Throws DecodeError. */
  begin(link: GatewayLink, reader: OperationsReader, receivedAtMs: number): void {
    const nowMs = this.nowMs;
    for (const [trace, wait] of this.queued) {
      if (trace.subject.link !== link || trace.subject.operationId !== reader.operationId) continue;
      wait.end(nowMs);
      this.queued.delete(trace);
      this.current = trace;
      return;
    }
    if (this.traces.size >= MAX_TRACES && nowMs - this.tickedAtMs >= MIN_TICK_MS) this.tick(nowMs);
    if (this.traces.size >= MAX_TRACES) return;
    const context = decodeRequestContext(reader.buffer, reader.traceOffset);
    const operation = this.parts.commands.byId(reader.commandId)?.name ?? 'unknown';
    const attributes = this.attributesOf(reader, operation);
    const subject = { context, link, operationId: reader.operationId, operation, receivedAtMs, attributes };
    this.current = new OperationTrace(subject, this.parts.ports.telemetry);
    this.current.begin(SPANS.storageQueue, receivedAtMs).end(nowMs);
    this.traces.add(this.current);
  }

  /** Returns the trace id to record with the operation's changes, if the request is sampled. */
  beginExecution(reader: OperationsReader, store: StoreShards | undefined, key = ''): Uint8Array | undefined {
    const trace = this.current;
    if (trace === undefined) return undefined;
    trace.key = key;
    const { sequences } = this.parts.stores.positions;
    const groups = store === undefined ? [] : reader.partitions().map((partition) => store.groupIn(partition));
    const before = groups.map((group) => [group, sequences[group]] as const);
    const step = trace.begin(SPANS.storageExecute, this.nowMs, { attributes: trace.subject.attributes });
    this.execution = { trace, step, before };
    return step.span?.context.traceId;
  }

  /** `outcome` is `postponed` if the operation has to be executed again. Otherwise returns the span of a sampled execution. */
  endExecution(outcome: 'succeeded' | 'failed' | 'postponed'): TraceContext | undefined {
    if (this.execution === undefined) return undefined;
    const { trace, step, before } = this.execution;
    this.execution = undefined;
    step.end(this.nowMs, outcome === 'failed' ? 'error reply' : undefined);
    if (outcome === 'postponed') return undefined;
    const { sequences } = this.parts.stores.positions;
    trace.groups = before.map(([group, last]) => ({
      group,
      sequence: sequences[group],
      isChanged: sequences[group] !== last,
    }));
    return step.span?.context;
  }

  /** The operation's reply record is at `replyAt`, and leaves when the log has the turn's events. */
  onReplied(replies: Uint8Array, replyAt: number): void {
    const trace = this.takeCurrent();
    if (trace === undefined) return;
    const error = errorOfReply(replies, replyAt);
    this.replicas?.follow(trace, this.nowMs);
    this.followLog(trace, (nowMs) => {
      trace.finish(nowMs, error);
      // A trace that is kept until the next tick may survive a scavenge.
      if (trace.isComplete) this.traces.delete(trace);
    });
  }

  /** The operation has no reply yet: it is in a wait queue, or its reply waits for replicas. */
  onWaiting(): void {
    const trace = this.takeCurrent();
    if (trace === undefined) return;
    if (trace.groups.length === 0) return void this.queued.set(trace, trace.begin(SPANS.storageWait, this.nowMs));
    this.followLog(trace, () => undefined);
    // With the same start, the span of a replica that the reply does not wait for is the longer one; see `startAsync`.
    const { nowMs } = this;
    trace.quorumWait = trace.begin(SPANS.quorumWait, nowMs);
    this.replicas?.follow(trace, nowMs);
  }

  /** Forgets complete traces, and ends those that wait for a dead replica or have taken too long. */
  tick(nowMs: number): void {
    this.tickedAtMs = nowMs;
    for (const trace of this.traces) {
      trace.abandonReplicas(this.isDown);
      if (nowMs - trace.whole.startMs >= MAX_TRACE_MS) trace.abandon(nowMs, 'not finished');
      if (!trace.isComplete) continue;
      this.traces.delete(trace);
      this.queued.delete(trace);
    }
    this.replicas?.prune();
  }

  private readonly isDown = (nodeId: string): boolean => {
    const { routing } = this.parts.state;
    const index = routing?.nodeIndexOf(nodeId) ?? NO_NODE;
    return index === NO_NODE || routing?.reachable[index] !== 1;
  };

  private get nowMs(): number {
    return this.parts.ports.clock.monotonicMs();
  }

  private takeCurrent(): OperationTrace | undefined {
    const { current } = this;
    this.current = undefined;
    return current;
  }

  /** Calls back when the log has the turn's events, ahead of the replies that wait for them. */
  private followLog(trace: OperationTrace, onLogged: (nowMs: number) => void): void {
    const { durability } = this.parts;
    const { syncPolicy } = durability;
    const startMs = this.nowMs;
    if (syncPolicy === undefined) return onLogged(startMs);
    const options = { attributes: { 'hypercache.fsync': syncPolicy } };
    const hasWritten = trace.groups.some(({ isChanged }) => isChanged);
    const write = hasWritten ? trace.begin(SPANS.logWrite, startMs, options) : undefined;
    const send = (): void => {
      const { nowMs } = this;
      if (write !== undefined) write.end(nowMs);
      else if (nowMs - startMs >= MIN_LOG_WAIT_MS) trace.begin(SPANS.logWait, startMs, options).end(nowMs);
      onLogged(nowMs);
    };
    durability.acknowledge({ send }, NO_BYTES);
  }

  private attributesOf({ partition, storeId }: OperationsReader, operation: string): SpanAttributes {
    return {
      'db.system.name': 'hypercache',
      'db.operation.name': spanNameOf({ name: operation }),
      'messaging.system': 'nats',
      'messaging.operation.name': 'process',
      'messaging.operation.type': 'process',
      'hypercache.store': this.parts.stores.byId.get(storeId)?.definition.name ?? '',
      'hypercache.partition': partition,
      'hypercache.node': this.parts.nodeId,
    };
  }
}

/** Describes a reply record that is not a success. The text of an error reply may quote a value, so it is left out. */
export function errorOfReply(replies: Uint8Array, replyAt: number): string | undefined {
  const bodyAt = replyAt + REPLY_HEADER_BYTES;
  const reason = whyNotExecuted(replies[bodyAt - 1]);
  if (reason !== undefined) return `not executed: ${reason}`;
  return replies[bodyAt] === MINUS ? 'error reply' : undefined;
}
