/**
 * Notices that this primary is cut off, so that it stops executing operations at ONE, which a failover would lose. It may
 * continue in a group while a majority of the owners responds, or a leading coordinator that has no later table. Replies at
 * higher levels wait for a majority anyway. See "Cut-off primaries" in docs/internals/ownership.md.
 */
import { LEASE_MARGIN, OWNERSHIP_TIMES } from '#libs/durability/ownership';
import type { Logger } from '#libs/foundation/ports';
import type { Prober } from '#libs/hosts/cluster-member';
import type { NodeState } from '../context/node-state.js';
import type { GroupLeadership } from './group-leadership.js';

/** How long an answer lets this node continue. It counts from the request, so one that has waited out a pause is void. */
const MAX_SILENCE_MS = 1_500;
/** The interval between checks of the leases, and between pings of the coordinators while a lease is missing. */
const CHECK_INTERVAL_MS = 200;
const USED_LEASE_MS = OWNERSHIP_TIMES.leaseMs * (1 - LEASE_MARGIN);
/** The first check after a stall of this process always finds silence, so only a later one is logged. */
const LOGGED_CHECK = 3;

export interface IsolationWatchParts {
  readonly state: NodeState;
  readonly leadership: GroupLeadership;
  readonly prober: Prober;
  readonly logger: Logger;
}

export class IsolationWatch {
  /** By group, when this node began its epoch. Its first lease can come a round of renewals later. */
  private readonly begunAtMs: Float64Array;
  /** When the latest ping was sent that a leading coordinator has confirmed. */
  private confirmedAtMs = -Infinity;
  private checkAtMs = -Infinity;
  /** The consecutive checks at which a group was cut off. */
  private failedChecks = 0;

  constructor(private readonly parts: IsolationWatchParts) {
    this.begunAtMs = new Float64Array(parts.leadership.positions.groupCount);
  }

  onStart(group: number, nowMs: number): void {
    this.begunAtMs[group] = nowMs;
  }

  isCutOff(group: number, nowMs: number): boolean {
    const sinceMs = nowMs - MAX_SILENCE_MS;
    return this.confirmedAtMs < sinceMs && this.lacksMajority(group, sinceMs);
  }

  tick(nowMs: number): void {
    if (nowMs < this.checkAtMs) return;
    this.checkAtMs = nowMs + CHECK_INTERVAL_MS;
    const lacksLease = this.anyLacksMajority(nowMs - USED_LEASE_MS);
    if (lacksLease) this.askCoordinators(nowMs);
    const sinceMs = nowMs - MAX_SILENCE_MS;
    this.report(lacksLease && this.confirmedAtMs < sinceMs && this.anyLacksMajority(sinceMs));
  }

  /** Whether this node leads the group with other owners, and no majority has answered a message sent since then. */
  private lacksMajority(group: number, sinceMs: number): boolean {
    const { tracker, node } = this.parts.leadership;
    if (!tracker.leads(group) || node.validUntilMs[group] - USED_LEASE_MS >= sinceMs) return false;
    return this.begunAtMs[group] < sinceMs && tracker.ownerCount(group) > 1;
  }

  private anyLacksMajority(sinceMs: number): boolean {
    if (this.parts.leadership.tracker.ledCount === 0) return false;
    for (let group = 0; group < this.begunAtMs.length; group++) if (this.lacksMajority(group, sinceMs)) return true;
    return false;
  }

  /** A coordinator that has lost its majority stops leading within two election timeouts. */
  private askCoordinators(sentAtMs: number): void {
    const { state, prober } = this.parts;
    for (const { nodeId: target, incarnation, role } of state.routing?.nodes ?? []) {
      if (role !== 'coordinator') continue;
      prober.greet({ target, incarnation, lagOf: state.nodeId, timeoutMs: MAX_SILENCE_MS }, (reply) => {
        if (reply?.lag?.isLeader !== true || reply.lag.tableVersion > (state.routing?.tableVersion ?? 0)) return;
        this.confirmedAtMs = Math.max(this.confirmedAtMs, sentAtMs);
      });
    }
  }

  private report(isCutOff: boolean): void {
    const { logger, state } = this.parts;
    const { nodeId } = state;
    if (!isCutOff && this.failedChecks >= LOGGED_CHECK)
      logger.log('INFO', 'REPLICATION', 'this node is no longer cut off', { nodeId });
    this.failedChecks = isCutOff ? this.failedChecks + 1 : 0;
    if (this.failedChecks !== LOGGED_CHECK) return;
    const message = 'this node is cut off from its replicas and from the leading coordinator: it acknowledges nothing';
    logger.log('WARN', 'REPLICATION', message, { nodeId });
  }
}
