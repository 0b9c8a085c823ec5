/**
 * Delivers the invalidations that other gateways forward to this gateway's clients. After a gap in a stream, and for as
 * long as a stream is silent, its targets get the message for all keys.
 */
import type { RoutingTable } from '#libs/control/cluster';
import type { GatewayBase } from '../context/gateway-base.js';
import type { Row } from '../diagnostics/rows.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import { pushInvalidation } from './invalidation-message.js';
import { HEARTBEAT_MS, readHeader, readRecords, RECORD_CODES } from './redirect-frames.js';

const SILENCE_MS = 4 * HEARTBEAT_MS;
/** A stream is forgotten after this many silent periods. If its sender continues, it attaches its targets again. */
const MAX_SILENCES = 60;

interface Stream {
  readonly senderId: string;
  readonly senderIncarnation: number;
  readonly targets: Map<number, GatewaySession>;
  nextSequence: number;
  silentAtMs: number;
  silences: number;
}

export interface RedirectReceiverParts extends GatewayBase {
  sessionOf(id: number): GatewaySession | undefined;
}

export class RedirectReceiver {
  /** The streams that have targets, by sender and stream number. */
  private readonly streams = new Map<string, Stream>();

  constructor(private readonly parts: RedirectReceiverParts) {}

  /** Handles a frame, and returns its reply. Throws DecodeError. */
  onFrame(frame: Row, nowMs: number): Row {
    const { receiverIncarnation, senderId, senderIncarnation, stream: number, sequence } = readHeader(frame);
    const records = readRecords(frame);
    // After a restart, the same ids name other clients.
    if (receiverIncarnation !== this.parts.member.incarnation) return [1, ...records.map(({ clientId }) => clientId)];
    const name = `${senderId} ${senderIncarnation} ${number}`;
    const stream = this.streams.get(name) ?? newStream(senderId, senderIncarnation);
    const isContinued = sequence === stream.nextSequence;
    if (!isContinued) this.invalidateAll(stream);
    stream.nextSequence = sequence + 1;
    stream.silentAtMs = nowMs + SILENCE_MS;
    stream.silences = 0;
    const gone: number[] = [];
    for (const { clientId, code, keys } of records) {
      const target = code === RECORD_CODES.detach ? undefined : this.parts.sessionOf(clientId);
      if (target === undefined) {
        stream.targets.delete(clientId);
        if (code !== RECORD_CODES.detach) gone.push(clientId);
        continue;
      }
      stream.targets.set(clientId, target);
      if (code !== RECORD_CODES.attach) pushInvalidation(target, code > 0 ? keys : undefined, true);
    }
    if (stream.targets.size > 0) this.streams.set(name, stream);
    else this.streams.delete(name);
    return [isContinued ? 1 : 0, ...gone];
  }

  /** Call this periodically. The clients of a gateway that has stopped or restarted can cache nothing more. */
  sweep(nowMs: number, routing: RoutingTable | undefined): void {
    for (const [name, stream] of this.streams) {
      if (nowMs < stream.silentAtMs) continue;
      this.invalidateAll(stream);
      stream.silentAtMs = nowMs + SILENCE_MS;
      const sender = routing?.nodes[routing.nodeIndexOf(stream.senderId)];
      if (++stream.silences >= MAX_SILENCES || sender?.incarnation !== stream.senderIncarnation)
        this.streams.delete(name);
    }
  }

  private invalidateAll({ targets }: Stream): void {
    for (const target of targets.values()) pushInvalidation(target, undefined, true);
    this.parts.turn.open();
  }
}

function newStream(senderId: string, senderIncarnation: number): Stream {
  return { senderId, senderIncarnation, targets: new Map(), nextSequence: 0, silentAtMs: 0, silences: 0 };
}
