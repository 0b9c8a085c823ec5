/** Administrative queries: cluster events from the coordinators, and repair progress from the storage nodes. */
import { type EventsRequest, isReachable } from '#libs/control/cluster';
import type { EventsOutcome, RepairView } from '#libs/commands';
import { unlessMalformed } from '#libs/foundation/kernel';
import { decodeRepairReport, encodeRepairAsked, type RepairAsked } from '#libs/durability/replication';
import { requestWithExtensions } from '#libs/hosts/cluster-member';
import type { GatewayBase } from '../context/gateway-base.js';
import { ClusterHistory } from './cluster-history.js';

export class ClusterQuestions {
  private readonly history: ClusterHistory;
  private pendingRepairs = 0;

  constructor(private readonly parts: GatewayBase) {
    const clusterId = (): string => parts.routing()?.table.clusterId ?? parts.options.clusterId ?? '';
    this.history = new ClusterHistory(parts.control, parts.subjects.events, parts.options, clusterId);
  }

  /** The number of queries in flight. */
  get count(): number {
    return this.history.count + this.pendingRepairs;
  }

  /** Requests the retained cluster events from a coordinator. Calls back once. */
  readonly events = (request: EventsRequest, onOutcome: (outcome: EventsOutcome) => void): void =>
    this.history.request(request, (outcome) => {
      onOutcome(outcome);
      this.parts.turn.open();
    });

  /**
   * Requests the repair progress of the storage nodes, and optionally starts a repair. Calls back once, and waits for a
   * busy node. The list is empty if there is no table yet.
   */
  readonly repairs = (begin: RepairAsked['begin'], onNodes: (nodes: readonly RepairView[]) => void): void => {
    const { data: bus, clock, extensions, subjects, options, routing, turn } = this.parts;
    const nodes = (routing()?.nodes ?? []).filter(({ role, status }) => role === 'storage-node' && isReachable(status));
    const views: RepairView[] = [];
    const finish = (): void => {
      this.pendingRepairs--;
      onNodes(views);
      turn.open();
    };
    this.pendingRepairs++;
    if (nodes.length === 0) return finish();
    // The request may be repeated, because a node does not restart a repair that is in progress.
    const payload = encodeRepairAsked({ begin });
    let left = nodes.length;
    nodes.forEach(({ nodeId }, at) => {
      const request = { nodeId, subject: subjects.repair(nodeId), payload, timeoutMs: options.requestTimeoutMs };
      requestWithExtensions({ bus, clock, extensions }, request, (outcome) => {
        const report = outcome.ok ? unlessMalformed(() => decodeRepairReport(outcome.message.payload)) : undefined;
        views[at] = { nodeId, report };
        if (--left === 0) finish();
      });
    });
  };
}
