/**
 * Asks the coordinator to change stores and settings. The reply waits until this gateway's own table contains the
 * change, so a client can use the change at once. A request keeps its id across retries, and the coordinator applies it
 * only once.
 */
import {
  type Requester,
  decide,
  decodeChangeReply,
  EMPTY_CLUSTER_STATE,
  encodeChangeRequest,
  NO_QUORUM_AFTER_MS,
  type ChangeOutcome,
  type ChangeRequest,
  type ClusterChange,
  type ClusterTable,
  needsOrderedStore,
  type StoreDefinition,
} from '#libs/control/cluster';
import { hexText, unlessMalformed } from '#libs/foundation/kernel';
import { formatTraceparent, type RequestOutcome, type Span, SPANS, type TimerHandle } from '#libs/foundation/ports';
import type { GatewayBase } from '../context/gateway-base.js';
import type { LocalTraces } from '../tracing/local-traces.js';
import type { GatewayClusterView } from './gateway-cluster-view.js';

/** The limit on requests in progress at one gateway. Further requests are refused. */
export const MAX_PENDING_CHANGES = 64;
/** The delay before a retry when no coordinator was subscribed. */
const RETRY_MS = 50;
/** The timeout of one attempt. It is longer than the time that coordinators take to report a lost quorum. */
export const ATTEMPT_MS = 2 * NO_QUORUM_AFTER_MS;
const REQUEST_ID_BYTES = 16;
const MAY_FOLLOW = 'the outcome is unknown: the change may be made once they have a leader again';

export interface ClusterChangesParts extends GatewayBase {
  readonly localTraces: LocalTraces;
  readonly view: GatewayClusterView;
}

interface PendingChange {
  readonly bytes: Uint8Array;
  readonly deadlineMs: number;
  readonly onOutcome: (outcome: ChangeOutcome) => void;
  /** True once an attempt got no reply, because the coordinator may have applied it. */
  mayBeDone: boolean;
  /** The version of the table that contains the change, once the change has been accepted. */
  awaits: number | undefined;
  timer: TimerHandle | undefined;
}

export class ClusterChanges {
  private readonly pending = new Set<PendingChange>();

  constructor(private readonly parts: ClusterChangesParts) {}

  get count(): number {
    return this.pending.size;
  }

  /** Calls back once, at the latest at the request deadline. */
  request(changes: readonly ClusterChange[], onOutcome: (outcome: ChangeOutcome) => void, requester?: Requester): void {
    const span = this.startSpan(changes);
    this.begin({ changes, requester, traceparent: span && formatTraceparent(span.context) }, (outcome) => {
      span?.end(outcome.ok ? undefined : outcome.code);
      onOutcome(outcome);
    });
  }

  /** Changes are rare, so all are traced. The span names their types, but no values. */
  private startSpan(changes: readonly ClusterChange[]): Span | undefined {
    const { ports, localTraces, subjects } = this.parts;
    if (!ports.telemetry.enabled) return undefined;
    return ports.telemetry.startSpan(SPANS.clusterChange, 'client', localTraces.current?.sample(), {
      'messaging.system': 'nats',
      'messaging.destination.name': subjects.change,
      'hypercache.changes': [...new Set(changes.map(({ type }) => type))].join(),
    });
  }

  private begin(
    { changes, requester, traceparent }: Omit<ChangeRequest, 'clusterId' | 'requestId'>,
    onOutcome: (outcome: ChangeOutcome) => void,
  ): void {
    const { clock, rng, options, view } = this.parts;
    const table = this.parts.routing()?.table;
    if (table === undefined) return onOutcome(refused('unavailable', 'this gateway has no cluster table yet'));
    const fault = this.obstacleTo(changes) ?? faultOf(table, changes);
    if (fault !== undefined) return onOutcome(refused('invalid', fault));
    const { clusterId } = table;
    const foreignId = view.foreignClusterId();
    // The coordinators of the other cluster would ignore the request.
    if (foreignId !== undefined) return onOutcome(refused('no-quorum', foreignText(clusterId, foreignId)));
    if (this.pending.size >= MAX_PENDING_CHANGES) {
      return onOutcome(refused('unavailable', `${MAX_PENDING_CHANGES} changes are under way at this gateway already`));
    }
    const id = new Uint8Array(REQUEST_ID_BYTES);
    rng.fill(id);
    let bytes: Uint8Array;
    try {
      bytes = encodeChangeRequest({ clusterId, requestId: hexText(id), changes, requester, traceparent });
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      return onOutcome(refused('invalid', error.message));
    }
    const deadlineMs = clock.monotonicMs() + options.requestTimeoutMs;
    const change = { bytes, deadlineMs, onOutcome, mayBeDone: false, awaits: undefined, timer: undefined };
    this.pending.add(change);
    this.send(change);
  }

  private obstacleTo(changes: readonly ClusterChange[]): string | undefined {
    const { view, ports } = this.parts;
    const definitions = changes.map(storeSettingsOf);
    const obstacle = definitions.some(({ durable }) => durable) ? view.durabilityObstacle() : undefined;
    if (obstacle !== undefined) return `durable true: ${obstacle}`;
    return definitions.some(needsOrderedStore) ? view.orderedStoreObstacle(ports.orderedFault) : undefined;
  }

  /** Call this when the gateway receives a newer table. */
  onTable(tableVersion: number): void {
    for (const change of this.pending) {
      if (change.awaits !== undefined && tableVersion >= change.awaits) this.finish(change, { ok: true, tableVersion });
    }
  }

  private send(change: PendingChange): void {
    const { control, subjects } = this.parts;
    const leftMs = this.leftMs(change);
    if (leftMs <= 0) return this.giveUp(change);
    const timeoutMs = Math.min(leftMs, ATTEMPT_MS);
    control.request(subjects.change, change.bytes, timeoutMs, (outcome) => this.onAnswer(change, outcome));
  }

  /** The deadline is extended if this process was stalled. */
  private leftMs({ deadlineMs }: PendingChange): number {
    const nowMs = this.parts.clock.monotonicMs();
    return deadlineMs + this.parts.extensions.extensionFor([], nowMs) - nowMs;
  }

  private onAnswer(change: PendingChange, outcome: RequestOutcome): void {
    if (!outcome.ok) {
      change.mayBeDone ||= outcome.reason === 'timeout' || outcome.reason === 'closed';
      return this.later(change, outcome.reason === 'timeout' ? 0 : RETRY_MS, () => this.send(change));
    }
    const reply = unlessMalformed(() => decodeChangeReply(outcome.message.payload));
    if (reply === undefined) {
      change.mayBeDone = true;
      return this.later(change, RETRY_MS, () => this.send(change));
    }
    if (reply.accepted) return this.await(change, reply.tableVersion);
    // The previous leader may have the change in its log, and the next leader would then commit it.
    const isOpen = reply.code === 'no-quorum' && change.mayBeDone;
    this.finish(
      change,
      isOpen ? refused('timeout', `${reply.reason}; ${MAY_FOLLOW}`) : refused(reply.code, reply.reason),
    );
  }

  private await(change: PendingChange, tableVersion: number): void {
    const { routing, member } = this.parts;
    if ((routing()?.tableVersion ?? 0) >= tableVersion) return this.finish(change, { ok: true, tableVersion });
    change.awaits = tableVersion;
    member.requestTable();
    this.later(change, this.leftMs(change), () =>
      this.finish(change, refused('timeout', 'the change was made, but this gateway has not heard of it in time')),
    );
  }

  private later(change: PendingChange, delayMs: number, action: () => void): void {
    change.timer = this.parts.timers.after(Math.max(0, delayMs), action);
  }

  private giveUp(change: PendingChange): void {
    this.finish(
      change,
      change.mayBeDone
        ? refused('timeout', 'no answer from the coordinator within the deadline; the outcome is unknown')
        : refused('unavailable', 'no coordinator is reachable; nothing was changed'),
    );
  }

  private finish(change: PendingChange, outcome: ChangeOutcome): void {
    if (!this.pending.delete(change)) return;
    change.timer?.cancel();
    change.onOutcome(outcome);
  }
}

/** Returns the reason why the changes are invalid, if that can be determined without a coordinator. */
function faultOf(table: ClusterTable, changes: readonly ClusterChange[]): string | undefined {
  const decision = decide({ ...EMPTY_CLUSTER_STATE, table }, { type: 'Change', requestId: '', changes });
  return !decision.ok && decision.code === 'invalid' ? decision.reason : undefined;
}

function storeSettingsOf(change: ClusterChange): Partial<Pick<StoreDefinition, 'durable' | 'engine' | 'historyMs'>> {
  if (change.type === 'CreateStore') return change.definition;
  return change.type === 'AlterStore' ? change.changes : {};
}

function foreignText(ownId: string, foreignId: string): string {
  return (
    `no coordinator of this cluster (its id: ${ownId}) leads, but one of another cluster with this name does (its id: ${foreignId}): ` +
    'start those of this one with their data folders'
  );
}

function refused(code: Exclude<ChangeOutcome, { ok: true }>['code'], reason: string): ChangeOutcome {
  return { ok: false, code, reason };
}
