/**
 * A gateway's subscription to the invalidations of all primaries. No frame is repeated. Instead, the subscription
 * reports a loss whenever a registration or an invalidation may be missing:
 *
 * | evidence | cause |
 * |---|---|
 * | A partition has a new route | Failover, move or restart |
 * | A node's stream is new | The node has just learned of the subscription, or had forgotten it |
 * | A sequence number is skipped | A frame was lost |
 * | Several renewals in a row have no response | The node or the bus is unreachable, or this gateway's table is old |
 */
import type { RoutingTable } from '#libs/control/cluster';
import { encodeTrackingRenewal, type Invalidations } from '#libs/protocol/wire';
import type { GatewayBase } from '../context/gateway-base.js';
import { hasSameRoute } from '../in-flight/partition-routes.js';

const RENEWAL_MS = 250;
/** Silence is counted in renewals, so that a pause of this process does not look like one of a node. */
const MAX_UNANSWERED_RENEWALS = 4;

export interface SubscriptionParts extends GatewayBase {
  readonly id: number;
  onLoss(): void;
}

interface NodeStream {
  /** Undefined until the node responds. */
  id: number | undefined;
  sequence: number;
  /** The version of the prefixes that clients may rely on. A new stream must have reached it. */
  version: number;
  unansweredRenewals: number;
}

export class Subscription {
  /** The version of the prefixes. */
  version = 1;
  private prefixes: readonly string[] = [];
  private readonly nodes = new Map<string, NodeStream>();
  private renewAtMs = 0;

  constructor(
    private readonly parts: SubscriptionParts,
    private routing: RoutingTable,
  ) {
    this.onTable(routing);
  }

  get id(): number {
    return this.parts.id;
  }

  /** Whether every primary has confirmed this version of the prefixes. */
  isConfirmed(version: number): boolean {
    return [...this.nodes.values()].every((node) => node.id !== undefined && node.version >= version);
  }

  setPrefixes(prefixes: readonly string[]): void {
    this.prefixes = prefixes;
    this.version++;
    this.send(this.nodes.keys(), true);
  }

  end(): void {
    this.send(this.nodes.keys(), false);
  }

  onTable(routing: RoutingTable): void {
    const { nodes, routing: before, version } = this;
    this.routing = routing;
    const primaries = routing.nodes.filter((_, i) => routing.partitionsOf(i).length > 0).map(({ nodeId }) => nodeId);
    for (const nodeId of nodes.keys()) if (!primaries.includes(nodeId)) nodes.delete(nodeId);
    const added = primaries.filter((nodeId) => !nodes.has(nodeId));
    for (const nodeId of added) nodes.set(nodeId, { id: undefined, sequence: 0, version, unansweredRenewals: 0 });
    this.send(added, true);
    if (routing.servingOf.some((_, partition) => !hasSameRoute(before, routing, partition))) this.parts.onLoss();
  }

  onFrame({ nodeId, stream, sequence, version, tableVersion }: Invalidations): void {
    const node = this.nodes.get(nodeId);
    if (node === undefined) return;
    if (tableVersion > this.routing.tableVersion) this.parts.member.requestTable();
    else node.unansweredRenewals = 0;
    const step = (sequence - node.sequence) | 0;
    if (stream === node.id && step <= 0) return;
    if (stream !== node.id || step > 1) this.parts.onLoss();
    node.id = version >= node.version ? stream : undefined;
    node.sequence = sequence;
    node.version = Math.max(node.version, version);
  }

  /** Call this periodically. */
  sweep(nowMs: number): void {
    if (nowMs < this.renewAtMs) return;
    this.renewAtMs = nowMs + RENEWAL_MS;
    const nodes = [...this.nodes.values()];
    if (nodes.some(({ unansweredRenewals }) => unansweredRenewals >= MAX_UNANSWERED_RENEWALS)) {
      for (const node of nodes) node.unansweredRenewals = 0;
      this.parts.onLoss();
    }
    // A busy node cannot respond, and executes no later writes meanwhile.
    for (const [nodeId, node] of this.nodes)
      if (!this.parts.extensions.isBusy(nodeId, nowMs)) node.unansweredRenewals++;
    this.send(this.nodes.keys(), true);
  }

  private send(nodeIds: Iterable<string>, isActive: boolean): void {
    const { version, prefixes } = this;
    const { id, options, data, subjects } = this.parts;
    const frame = encodeTrackingRenewal({ subscription: id, version, isActive, gatewayId: options.nodeId, prefixes });
    for (const nodeId of nodeIds) data.publish(subjects.tracking(nodeId), frame);
  }
}
