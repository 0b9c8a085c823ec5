import { BOUNDS } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { beginReply, endReply, OPERATION_FLAGS, readTicket, REPLY_STATUS } from '#libs/protocol/wire';
import type { RouteVerdict } from '../context/partition-ownership.js';
import type { Call } from '../gateways/call.js';
import type { GatewayLink } from '../gateways/gateway-link.js';
import type { KeyLeases } from '../leases/key-leases.js';
import type { Durability } from '../persistence/durability.js';
import type { ReplyGate } from '../replication/reply-gate.js';
import type { StorageStatistics } from '../stats/statistics.js';
import type { OperationExecutor } from './operation-executor.js';
import { predatesSwitch } from './placement-fence.js';
import type { TableView } from './table-view.js';

/** Details of NO_REPLICAS for a read that could return changes which a crash of the only owner would lose. */
const ONLY_REPLICA_LACKS_CHANGES = '0 of 1 copies have every change on disk; what this would show may be lost';

export interface OperationAdmissionParts {
  readonly table: TableView;
  readonly leases: KeyLeases;
  readonly durability: Durability;
  readonly executor: OperationExecutor;
  readonly reply: ReplyWriter;
  readonly statistics: StorageStatistics;
}

/** Decides whether this node may execute an operation as its primary, and writes the reply if it may not. */
export class OperationAdmission {
  private gate: ReplyGate | undefined;

  constructor(private readonly parts: OperationAdmissionParts) {}

  attachReplication(gate: ReplyGate): void {
    this.gate = gate;
  }

  /** Whether the log's backlog is too large to accept a frame or an operation of this size. */
  isLogFull(bytes: number): boolean {
    const { durability } = this.parts;
    return durability.isFull || (bytes >= BOUNDS.largeBytes && !durability.hasCapacityFor(bytes));
  }

  /** Checks the operation's route, that this node is not cut off, and the log's backpressure. */
  admit(link: GatewayLink, call: Call, isLogFull: boolean, nowMs: number): boolean {
    const { table, leases } = this.parts;
    const verdict =
      table.allows(call) && !predatesSwitch(call)
        ? link.check(call, table.ownership, (call.store?.factor ?? 1) > 1)
        : 'stale';
    const isInherited = verdict === 'serve' && leases.inherited.size > 0 && this.isInherited(call);
    if (verdict !== 'serve' || isInherited || this.isCutOff(call, nowMs)) {
      this.rejectRoute(link, call, isInherited ? 'moving' : verdict);
      return false;
    }
    if (isLogFull) this.parts.executor.refuse(call, 'NODE_BUSY');
    return !isLogFull;
  }

  /**
   * Refuses a read at QUORUM or ALL that could return changes which a crash would lose, because the log has failed.
   * The executor refuses writes in that state.
   */
  admitConsistency(call: Call): boolean {
    if ((call.flags & OPERATION_FLAGS.ticketed) !== 0 && this.isRepeatedInVain(call)) {
      this.parts.executor.refuse(call, 'LOG_FAILED');
      return false;
    }
    if (!this.parts.durability.lacksChanges || !this.readReliesOnLog(call)) return true;
    this.parts.executor.refuse(call, 'NO_REPLICAS', ONLY_REPLICA_LACKS_CHANGES);
    return false;
  }

  /** Even a read waits for an earlier primary's leases, because this node may lack what that one had. */
  private isInherited(call: Call): boolean {
    const { inherited } = this.parts.leases;
    return call.command?.ignoresEntries !== true && call.partitions().some((partition) => inherited.has(partition));
  }

  private isCutOff(call: Call, nowMs: number): boolean {
    const { store } = call;
    if (store === undefined || store.factor === 1) return false;
    return this.gate?.isCutOff(call, store, nowMs) === true && call.command?.ignoresEntries !== true;
  }

  /** Whether a repeated write cannot be committed until a disk works again. Its gateway would repeat it for a whole pause. */
  private isRepeatedInVain(call: Call): boolean {
    if (!this.parts.durability.lacksChanges && this.gate?.isStalled(call, call.store) !== true) return false;
    return call.command?.flags.includes('write') === true && readTicket(call.view, call.ticketOffset).mode !== 'first';
  }

  private readReliesOnLog(call: Call): boolean {
    const { command, store } = call;
    if (store === undefined || command?.flags.includes('readonly') !== true) return false;
    return command.ignoresEntries !== true && this.gate?.reliesOnLog(call, store) === true;
  }

  /** Also fences the route, so that later operations cannot overtake the rejected one. */
  private rejectRoute(link: GatewayLink, call: Call, verdict: RouteVerdict): void {
    const { reply, statistics } = this.parts;
    statistics.rejected++;
    call.leaveRun();
    link.raiseFences(call);
    const status = verdict === 'moving' ? REPLY_STATUS.moving : REPLY_STATUS.stale;
    endReply(reply, beginReply(reply), call.operationId, status);
  }
}
