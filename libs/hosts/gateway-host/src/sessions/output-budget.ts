/**
 * Bounds the memory that all clients of a gateway hold together, and finds the clients that have stopped reading.
 * See docs/internals/flow-control.md.
 */
import { BOUNDS } from '#libs/foundation/kernel';
import type { GatewayOptions } from '../context/options.js';
import type { GatewaySession } from './gateway-session.js';

/** A client that holds less is not tracked. */
const MIN_TRACKED_BYTES = 16 * 1024;
/** The budget, as a share of one client's output limit (or of its default, if that is higher). */
const BUDGET_SHARE = 1 / 2;
/** One client counts for at most this share of the budget, so that it cannot fill the gateway alone. */
const CLIENT_SHARE = 3 / 4;
/** The gateway is full only if this share of the budget waits in sockets. The rest is freed by executing commands. */
const SOCKET_SHARE = 1 / 8;
/** While the gateway is full, a client that takes no bytes for this long is disconnected. */
const EVICT_AFTER_MS = 3_000;
/** A client that neither reads nor writes is overdue after this time, plus the transfer time of its replies so far. */
const MIN_OVERDUE_AFTER_MS = 5_000;
const MAX_PATIENCE_MS = 60_000;
/** An overdue client's remaining replies are projected from this many bytes of further replies. */
const SAMPLE_BYTES = 32 * 1024 * 1024;
const NO_SESSIONS: readonly GatewaySession[] = [];

interface Backlog {
  bytes: number;
  socketBytes: number;
  unsentBytes: number;
  takenBytes: number;
  receivedBytes: number;
  /** When the client was last seen to read, and to read or write. */
  readAtMs: number;
  activeAtMs: number;
  /** The queued reply bytes and the answered commands when the client became overdue. */
  sampleStart?: { readonly bytes: number; readonly commands: number };
}

export class OutputBudget {
  /** While true, storage nodes defer long replies, and clients with unsent replies execute nothing. */
  isFull = false;
  private bytes = 0;
  private socketBytes = 0;
  private unsentBytes = 0;
  /** Whether a huge reply was refused in this sweep interval, and in the previous one. */
  private refusesHugeReply = false;
  private refusedHugeReply = false;
  private sweptAtMs = 0;
  private readonly backlogs = new Map<GatewaySession, Backlog>();

  constructor(private readonly options: GatewayOptions) {}

  /** The limit on the input that is read ahead from one client. */
  get readAheadBytes(): number {
    return Math.min(BOUNDS.maxReadAheadBytes, this.options.maxClientOutputBytes / 4);
  }

  private get limitBytes(): number {
    return BUDGET_SHARE * Math.max(this.options.maxClientOutputBytes, BOUNDS.maxClientOutputBytes);
  }

  /** True while clients that do not read must be disconnected, because others wait for their memory. */
  get needsMemory(): boolean {
    return this.isFull || (this.refusedHugeReply && this.unsentBytes >= this.limitBytes);
  }

  /**
   * Whether the sockets of other clients leave enough memory for a huge reply. If not, the next sweep tries to free
   * some.
   */
  admitsHugeReply(ownBytes: number): boolean {
    const hasCapacity = this.unsentBytes - ownBytes < this.limitBytes;
    if (!hasCapacity) this.refusesHugeReply = true;
    return hasCapacity;
  }

  /** Recounts what a client holds. */
  update(session: GatewaySession): void {
    const held = session.isClosed ? 0 : session.heldBytes + session.output.pinnedBytes + session.transactionBytes;
    const isTracked = held >= MIN_TRACKED_BYTES;
    const backlog = this.backlogs.get(session) ?? (isTracked ? this.track(session) : undefined);
    if (backlog === undefined) return;
    const { limitBytes } = this;
    const bytes = isTracked ? Math.min(held, Math.floor(limitBytes * CLIENT_SHARE)) : 0;
    const socketBytes = isTracked ? session.socket.queuedBytes : 0;
    const unsentBytes = isTracked ? session.unsentBytes : 0;
    this.unsentBytes += unsentBytes - backlog.unsentBytes;
    backlog.unsentBytes = unsentBytes;
    this.bytes += bytes - backlog.bytes;
    this.socketBytes += socketBytes - backlog.socketBytes;
    backlog.bytes = bytes;
    backlog.socketBytes = socketBytes;
    this.isFull = this.bytes >= limitBytes && this.socketBytes >= limitBytes * SOCKET_SHARE;
    if (isTracked) return;
    this.backlogs.delete(session);
    session.pacing.isOverdue = false;
  }

  /** Call this periodically. Returns the clients to disconnect, largest first, for as long as {@link needsMemory}. */
  sweep(nowMs: number): readonly GatewaySession[] {
    this.sweptAtMs = nowMs;
    this.refusedHugeReply = this.refusesHugeReply;
    this.refusesHugeReply = false;
    if (this.backlogs.size === 0) return NO_SESSIONS;
    for (const [session, backlog] of this.backlogs) {
      this.noteProgress(session, backlog, nowMs);
      this.update(session);
    }
    if (!this.needsMemory) {
      this.markOverdue(nowMs);
      return NO_SESSIONS;
    }
    return [...this.backlogs]
      .filter(([, { readAtMs }]) => nowMs - readAtMs >= EVICT_AFTER_MS)
      .toSorted(([, a], [, b]) => b.bytes - a.bytes || b.unsentBytes - a.unsentBytes)
      .map(([session]) => session);
  }

  /**
   * Whether an overdue client will reach its output limit if its remaining replies are like its latest ones. It is then
   * disconnected without building them, which would take the whole limit in memory for each such client.
   */
  isBoundToOverflow(session: GatewaySession, maxBytes: number): boolean {
    const start = this.backlogs.get(session)?.sampleStart;
    const { queuedReplyBytes, queuedRequestBytes, totalCommands, awaitedReplies } = session;
    if (start === undefined || queuedReplyBytes - start.bytes < SAMPLE_BYTES) return false;
    const replyBytes = (queuedReplyBytes - start.bytes) / Math.max(1, totalCommands - awaitedReplies - start.commands);
    const commandBytes = (session.receivedBytes - queuedRequestBytes) / totalCommands;
    const remaining = awaitedReplies + queuedRequestBytes / commandBytes;
    return queuedReplyBytes + remaining * replyBytes > maxBytes;
  }

  private track(session: GatewaySession): Backlog {
    const { receivedBytes } = session;
    const { takenBytes } = session.output;
    const nowMs = this.sweptAtMs;
    const backlog = {
      bytes: 0,
      socketBytes: 0,
      unsentBytes: 0,
      takenBytes,
      receivedBytes,
      readAtMs: nowMs,
      activeAtMs: nowMs,
    };
    this.backlogs.set(session, backlog);
    return backlog;
  }

  private noteProgress(session: GatewaySession, backlog: Backlog, nowMs: number): void {
    const { receivedBytes } = session;
    const { takenBytes } = session.output;
    const hasRead = takenBytes !== backlog.takenBytes || session.socket.queuedBytes === 0;
    if (hasRead) {
      backlog.readAtMs = nowMs;
      session.pacing.isOverdue = false;
    }
    if (hasRead || receivedBytes !== backlog.receivedBytes) backlog.activeAtMs = nowMs;
    backlog.takenBytes = takenBytes;
    backlog.receivedBytes = receivedBytes;
  }

  /**
   * The commands of an overdue client run although it does not read, until they are done or it reaches its output limit.
   * That can take most of the budget, so one client is overdue at a time. The exception is a client that is blocked in
   * a write: it reads nothing before the gateway has taken more of its input.
   */
  private markOverdue(nowMs: number): void {
    const overdue = [...this.backlogs.keys()].filter(({ pacing }) => pacing.isOverdue);
    if (overdue.some(({ hasPendingCommands }) => hasPendingCommands)) return;
    for (const [session, backlog] of this.backlogs) {
      const transferMs = (session.output.writtenBytes * 1_000) / this.options.transferBytesPerSecond;
      if (nowMs - backlog.activeAtMs < Math.min(MIN_OVERDUE_AFTER_MS + transferMs, MAX_PATIENCE_MS)) continue;
      if (!session.hasPendingCommands || (overdue.length > 0 && session.unread.bytes < this.readAheadBytes)) continue;
      session.pacing.isOverdue = true;
      backlog.sampleStart = {
        bytes: session.queuedReplyBytes,
        commands: session.totalCommands - session.awaitedReplies,
      };
      return;
    }
  }
}
