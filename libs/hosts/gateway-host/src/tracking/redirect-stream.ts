/**
 * Forwards invalidations to the clients of one other gateway, in numbered frames. Nothing is sent again. After a loss,
 * the stream drops all messages until the receiver replies, and then invalidates all keys of its clients.
 */
import { numberAt, type Row, rowBytes } from '../diagnostics/rows.js';
import type { Keys } from './invalidation-message.js';
import { headerCells, HEARTBEAT_MS, RECORD_CODES, type RedirectHeader } from './redirect-frames.js';
import type { RedirectTarget, TrackingClient } from './tracking-client.js';

/** A frame of this size takes no further key, so that it fits the smallest bus message even with the longest key. */
const FRAME_BYTES = 32 * 1_024;
/** Beyond this many bytes without a reply, messages are dropped as after a loss. */
const MAX_UNANSWERED_BYTES = 4 * 1_024 ** 2;

export interface RedirectStreamParts {
  readonly header: Omit<RedirectHeader, 'sequence'>;
  readonly turn: { open(): void };
  /** Calls back with undefined if the receiver does not reply. It may call back before it returns. */
  send(frame: Row, onReply: (reply: Row | undefined) => void): void;
  /** Whether the cluster table lists the receiver as reachable. */
  isReachable(): boolean;
}

export class RedirectStream {
  /** The tracking clients, by the id of their target. */
  private readonly clients = new Map<number, Set<TrackingClient>>();
  private cells: (number | string)[] = [];
  private cellBytes = 0;
  private unansweredBytes = 0;
  private sequence = 0;
  /** The first frame after the last recovery. A failure of an earlier one has been dealt with. */
  private recoveredAt = 0;
  private isLost = false;
  private heartbeatAtMs = 0;

  constructor(private readonly parts: RedirectStreamParts) {}

  get isIdle(): boolean {
    return this.clients.size === 0 && this.cells.length === 0;
  }

  attach(client: TrackingClient, id: number): RedirectTarget {
    const clients = this.clients.get(id) ?? new Set();
    this.clients.set(id, clients.add(client));
    this.add(id, RECORD_CODES.attach, []);
    const isGone = (): boolean => this.clients.get(id) !== clients;
    return {
      send: (keys) => {
        if (!isGone()) this.forward(id, keys);
        return !isGone() && this.parts.isReachable();
      },
      close: () => {
        if (isGone() || !clients.delete(client) || clients.size > 0) return;
        this.clients.delete(id);
        this.add(id, RECORD_CODES.detach, []);
      },
    };
  }

  /** Sends the records of this turn. */
  flush(): void {
    if (this.cells.length > 0) this.sendFrame();
  }

  /** Call this periodically. */
  sweep(nowMs: number): void {
    if (nowMs < this.heartbeatAtMs) return;
    this.heartbeatAtMs = nowMs + HEARTBEAT_MS;
    this.sendFrame();
  }

  private forward(id: number, keys: Keys): void {
    this.isLost ||= this.unansweredBytes > MAX_UNANSWERED_BYTES;
    // The skipped number shows the gap to the receiver, even if none of its replies arrive.
    if (this.isLost) return void this.sequence++;
    if (keys === undefined) return this.add(id, RECORD_CODES.allKeys, []);
    for (let from = 0, to = 0; from < keys.length; from = to) {
      for (let bytes = 0; to < keys.length && bytes < FRAME_BYTES; to++) bytes += rowBytes([keys[to]]);
      this.add(id, to - from, keys.slice(from, to));
    }
  }

  private add(id: number, code: number, keys: readonly string[]): void {
    const record = [id, code, ...keys];
    const bytes = rowBytes(record);
    if (this.cellBytes + bytes > FRAME_BYTES) this.flush();
    this.cells.push(...record);
    this.cellBytes += bytes;
    this.parts.turn.open();
  }

  private sendFrame(): void {
    const { cells, cellBytes } = this;
    const sequence = this.sequence++;
    this.cells = [];
    this.cellBytes = 0;
    this.unansweredBytes += cellBytes;
    this.parts.send([...headerCells({ ...this.parts.header, sequence }), ...cells], (reply) => {
      this.unansweredBytes -= cellBytes;
      if (sequence >= this.recoveredAt && (reply === undefined || numberAt(reply, 0) === 0)) this.isLost = true;
      if (reply !== undefined) this.onReply(reply);
    });
  }

  private onReply(reply: Row): void {
    for (const id of reply.slice(1)) this.onGone(Number(id));
    if (!this.isLost || this.unansweredBytes > MAX_UNANSWERED_BYTES / 2) return;
    this.isLost = false;
    this.recoveredAt = this.sequence;
    for (const [id, clients] of this.clients) {
      this.add(id, RECORD_CODES.attach, []);
      for (const client of clients) client.invalidateAll();
    }
  }

  private onGone(id: number): void {
    const clients = this.clients.get(id) ?? [];
    this.clients.delete(id);
    for (const client of clients) client.reportBrokenRedirect();
  }
}
