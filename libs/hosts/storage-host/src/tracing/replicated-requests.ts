/**
 * A replica's part in the requests that one primary has announced: it receives their records, writes them to its log
 * and acknowledges them. Each of these steps is a span if the request is sampled. At DEBUG, each request is logged.
 */
import { partitionOf } from '#libs/durability/replication';
import { hexText } from '#libs/foundation/kernel';
import { SPANS, type SpanKind } from '#libs/foundation/ports';
import { decodeRequests, type ReplicatedRequest } from '#libs/protocol/wire';
import type { StoragePorts } from '../context/storage-ports.js';
import type { Durability } from '../persistence/durability.js';
import { MAX_TRACE_MS } from './operation-traces.js';

/** Requests of one primary that are followed at once. More are ignored. */
const MAX_REQUESTS = 4_096;

export interface ReplicatedRequestsParts {
  readonly ports: Pick<StoragePorts, 'clock' | 'telemetry' | 'logger'>;
  readonly nodeId: string;
  readonly durability: Pick<Durability, 'syncPolicy'>;
  /** The last record of a group that this node has applied. */
  sequenceOf(group: number): number;
  whenDurable(done: () => void): void;
}

interface FollowedRequest extends ReplicatedRequest {
  stage: 'announced' | 'applied' | 'logged';
  readonly announcedAtMs: number;
  /** When the stage was reached. */
  sinceMs: number;
}

export class ReplicatedRequests {
  private readonly requests = new Set<FollowedRequest>();

  constructor(
    private readonly primary: string,
    private readonly parts: ReplicatedRequestsParts,
  ) {}

  /** Takes a REQUESTS frame. Throws DecodeError. */
  onAnnounced(frame: Uint8Array, nowMs: number): void {
    for (const request of decodeRequests(frame)) {
      if (this.requests.size >= MAX_REQUESTS) return;
      this.requests.add({ ...request, stage: 'announced', announcedAtMs: nowMs, sinceMs: nowMs });
    }
  }

  /** Call this after a frame of records has been applied. */
  onRecords(receivedAtMs: number): void {
    if (this.requests.size === 0) return;
    for (const request of this.requests) {
      if (request.stage !== 'announced' || !(this.parts.sequenceOf(request.group) >= request.sequence)) continue;
      request.stage = 'applied';
      request.sinceMs = receivedAtMs;
      this.endStep(request, SPANS.replicaReceive, 'consumer');
      this.parts.whenDurable(() => this.onLogged(request));
    }
  }

  /** Call this when an acknowledgement has been sent to the primary. */
  onAcknowledged(): void {
    if (this.requests.size === 0) return;
    for (const request of this.requests) {
      if (request.stage !== 'logged') continue;
      this.endStep(request, SPANS.replicaAcknowledge, 'producer');
      this.requests.delete(request);
    }
  }

  /** Forgets the requests whose records never arrived or were never logged. */
  tick(nowMs: number): void {
    for (const request of this.requests) {
      if (nowMs - request.announcedAtMs < MAX_TRACE_MS) return;
      this.requests.delete(request);
    }
  }

  private onLogged(request: FollowedRequest): void {
    request.stage = 'logged';
    if (this.parts.durability.syncPolicy !== undefined) this.endStep(request, SPANS.replicaLogWrite, 'internal');
    if (this.parts.ports.logger.isEnabled('DEBUG', 'REPLICATION')) this.logReplicated(request);
  }

  private logReplicated({ context, operation, key, group, sequence, announcedAtMs }: FollowedRequest): void {
    const { clock, logger } = this.parts.ports;
    logger.log('DEBUG', 'REPLICATION', 'operation replicated', {
      correlationId: context.correlationId,
      operation,
      key: key === '' ? undefined : key,
      durationMs: clock.monotonicMs() - announcedAtMs,
      success: true,
      traceId: context.isSampled ? hexText(context.traceId) : undefined,
      details: { primary: this.primary, partition: partitionOf(group), sequence },
    });
  }

  private endStep(request: FollowedRequest, name: string, kind: SpanKind): void {
    const { ports, nodeId, durability } = this.parts;
    const { context, sinceMs } = request;
    request.sinceMs = ports.clock.monotonicMs();
    if (!context.isSampled || !ports.telemetry.enabled) return;
    const attributes = {
      'hypercache.node': nodeId,
      'hypercache.primary': this.primary,
      ...(kind === 'internal' ? { 'hypercache.fsync': durability.syncPolicy ?? '' } : { 'messaging.system': 'nats' }),
    };
    ports.telemetry.startSpan(name, kind, context, attributes, sinceMs).end(undefined, request.sinceMs);
  }
}
