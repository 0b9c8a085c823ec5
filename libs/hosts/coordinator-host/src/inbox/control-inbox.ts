/** Decodes the control messages that a coordinator receives, and encodes its replies. */
import {
  type BusyReport,
  type ChangeReply,
  type ChangeRequest,
  decodeBusyReport,
  decodeChangeRequest,
  decodeEpochReports,
  decodeEventsRequest,
  decodeHeartbeat,
  decodeLeave,
  decodeLogReports,
  decodeMoveFinished,
  decodeRecoveryRequest,
  decodeTableRequest,
  encodeChangeReply,
  encodeEpochReportsReply,
  encodeEventsReply,
  encodeMoveFinishedReply,
  encodeRecoveryReply,
  type EpochReports,
  type Heartbeat,
  type Leave,
  type LogReports,
  type MoveFinished,
  type RecoveryReply,
  type RecoveryRequest,
} from '#libs/control/cluster';
import { unlessMalformed } from '#libs/foundation/kernel';
import type { LateAnswers } from './late-answers.js';
import type { LimitedLog } from '../context/limited-log.js';
import type { Publisher } from '../state/publisher.js';
import type { StateManager } from '../state/state-manager.js';

export interface ControlInboxHandlers {
  onHeartbeat(heartbeat: Heartbeat): void;
  onBusyReport(report: BusyReport): void;
  onLeave(leave: Leave): void;
  onLogReports(reports: LogReports): void;
  /**
   * Returns whether this coordinator handles change requests. A follower that knows a leader leaves them to that
   * leader.
   */
  takesChanges(): boolean;
  /** Calls `decide` when the report's turn has come. */
  onMoveReport(report: MoveFinished, decide: () => void): void;
  /** Called only for reports from the node's current incarnation. */
  onPromotionsFailed(reports: EpochReports): void;
  change(request: ChangeRequest, onDone: (reply: ChangeReply) => void): void;
  recover(request: RecoveryRequest, onDone: (reply: RecoveryReply) => void): void;
}

export class ControlInbox {
  readonly count = { heartbeats: 0, malformed: 0 };
  private isClosed = false;

  constructor(
    private readonly stateManager: StateManager,
    private readonly publisher: Publisher,
    private readonly lateAnswers: LateAnswers,
    private readonly log: LimitedLog,
    private readonly handlers: ControlInboxHandlers,
  ) {}

  /** Ignores all further messages. */
  close(): void {
    this.isClosed = true;
  }

  onHeartbeat(bytes: Uint8Array): void {
    const heartbeat = this.decoded(decodeHeartbeat, bytes);
    if (heartbeat === undefined) return;
    this.count.heartbeats++;
    this.handlers.onHeartbeat(heartbeat);
  }

  onBusyReport(bytes: Uint8Array): void {
    const report = this.decoded(decodeBusyReport, bytes);
    if (report !== undefined) this.handlers.onBusyReport(report);
  }

  onLogReports(bytes: Uint8Array): void {
    const reports = this.decoded(decodeLogReports, bytes);
    if (reports !== undefined) this.handlers.onLogReports(reports);
  }

  onLeave(bytes: Uint8Array): void {
    const leave = this.decoded(decodeLeave, bytes);
    if (leave !== undefined) this.handlers.onLeave(leave);
  }

  /**
   * Returns the latest committed table known here, or empty bytes if there is none yet. Returns undefined, meaning no
   * reply, if the inbox is closed or the request is malformed or from another cluster.
   */
  onTableRequest(bytes: Uint8Array): Uint8Array | undefined {
    const request = this.decoded(decodeTableRequest, bytes);
    return request === undefined || this.isForeign(request) ? undefined : this.publisher.tableBytes;
  }

  /**
   * Replies with the events that this coordinator has applied. Malformed requests and those from another cluster get no
   * reply.
   */
  onEventsRequest(bytes: Uint8Array, reply: (bytes: Uint8Array) => void): void {
    const request = this.decoded(decodeEventsRequest, bytes);
    if (request === undefined) return;
    this.lateAnswers.give(() => {
      if (this.isClosed || this.isForeign(request)) return;
      const { history } = this.stateManager.replicated;
      const { firstIndex, lastIndex } = history;
      reply(encodeEventsReply({ firstIndex, lastIndex, notices: history.from(request) }));
    });
  }

  /**
   * Calls `reply` once the outcome is committed, and never while it is uncertain. A source that gets no reply retries,
   * and keeps the partition sealed until a reply or the table shows the outcome.
   */
  onMoveFinished(bytes: Uint8Array, reply: (bytes: Uint8Array) => void): void {
    const report = this.decoded(decodeMoveFinished, bytes);
    if (report !== undefined) this.handlers.onMoveReport(report, () => this.finishMove(report, reply));
  }

  private finishMove(report: MoveFinished, reply: (bytes: Uint8Array) => void): void {
    const outcome = this.stateManager.apply({ type: 'FinishMove', report });
    if (!outcome.ok && 'blocked' in outcome) return;
    const { eventIndex, table } = this.stateManager.state;
    const answer = encodeMoveFinishedReply({
      accepted: outcome.ok && !(report.ok && outcome.events.some(({ type }) => type === 'MoveAborted')),
      reason: outcome.ok ? '' : outcome.reason,
      tableVersion: table?.tableVersion ?? 0,
    });
    this.stateManager.whenAgreed(eventIndex, () => reply(answer));
  }

  /**
   * Calls `reply` once the reports are committed. A node that gets no reply retries. Failed promotions are acknowledged
   * here and handled later.
   */
  onEpochReports(bytes: Uint8Array, reply: (bytes: Uint8Array) => void): void {
    const reports = this.decoded(decodeEpochReports, bytes);
    if (reports === undefined) return;
    const outcome = this.stateManager.apply({ type: 'ReportServed', reports });
    if (!outcome.ok) return;
    if (reports.failed.length > 0) this.handlers.onPromotionsFailed(reports);
    const { eventIndex, table } = this.stateManager.state;
    const answer = encodeEpochReportsReply({ tableVersion: table?.tableVersion ?? 0 });
    this.stateManager.whenAgreed(eventIndex, () => reply(answer));
  }

  onChange(bytes: Uint8Array, reply: (bytes: Uint8Array) => void): void {
    if (this.isClosed || !this.handlers.takesChanges()) return;
    const onMalformed = ({ message: reason }: Error): void => {
      this.count.malformed++;
      reply(encodeChangeReply({ accepted: false, code: 'invalid', reason }));
    };
    const request = unlessMalformed(() => decodeChangeRequest(bytes), onMalformed);
    if (request !== undefined) this.handlers.change(request, (outcome) => reply(encodeChangeReply(outcome)));
  }

  onRecovery(bytes: Uint8Array, reply: (bytes: Uint8Array) => void): void {
    const request = this.decoded(decodeRecoveryRequest, bytes);
    if (request !== undefined) this.handlers.recover(request, (outcome) => reply(encodeRecoveryReply(outcome)));
  }

  /** The sender accepts the first reply, so a coordinator of another cluster must not reply. */
  private isForeign({ clusterId }: { readonly clusterId: string }): boolean {
    return clusterId !== '' && clusterId !== this.publisher.table?.clusterId;
  }

  /** Returns undefined if the inbox is closed or the message is malformed. */
  private decoded<T>(decode: (bytes: Uint8Array) => T, bytes: Uint8Array): T | undefined {
    if (this.isClosed) return undefined;
    const onMalformed = ({ message }: Error): void => {
      this.count.malformed++;
      this.log.log('WARN', 'COORDINATOR', `a message was dropped: ${message}`);
    };
    return unlessMalformed(() => decode(bytes), onMalformed);
  }
}
