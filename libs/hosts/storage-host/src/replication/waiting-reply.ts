/** Replies that wait for other owners. At QUORUM every write has one, so they come from a pool and go back to it. */
import { copyBytes } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { GatewayLink } from '../gateways/gateway-link.js';
import type { OperationTrace } from '../tracing/operation-trace.js';
import { ObservedGroups } from './observed-groups.js';

const NO_BYTES: Uint8Array = new Uint8Array(0);
/** Holds what writes answer; a longer record gets memory of its own. */
const SHORT_RECORD_BYTES = 64;
/** A pool that has grown beyond this, while replicas were away, is dropped once nothing waits. */
const MAX_IDLE_REPLIES = 4_096;

export class WaitingReply {
  incarnation = 0;
  operationId = 0;
  /** The answer is how many replicas have it, whether that is enough or not. */
  isCount = false;
  /** The operation has written something, which another primary may have or not. */
  hasChanged = false;
  readonly observed = new ObservedGroups();
  /** By this node's monotonic clock. */
  executedAtMs = 0;
  deadlineMs = 0;
  /** Entries of the wait list that name its token: it is not used again before they are gone. */
  waits = 0;
  isAnswered = false;
  recordBytes = 0;
  trace: OperationTrace | undefined;
  private readonly short = new Uint8Array(SHORT_RECORD_BYTES);
  /** As a frame carries it. */
  private record = NO_BYTES;
  /** A large value that belongs into the record at a place, and is sent from where it lies; empty for none, at its end. */
  private zeroCopyPiece = NO_BYTES;
  private furtherPieces: readonly Uint8Array[] | undefined;
  private zeroCopyAt = 0;

  constructor(
    readonly token: number,
    public link: GatewayLink,
  ) {}

  /** Takes the record that begins at `at` out of the writer. */
  takeRecord(from: ReplyWriter, at: number): void {
    const bytes = from.length - at;
    this.record = bytes <= SHORT_RECORD_BYTES ? this.short : new Uint8Array(bytes);
    copyBytes(from.buffer, at, this.record, 0, bytes);
    this.recordBytes = bytes;
    this.zeroCopyPiece = from.zeroCopyPiece;
    this.furtherPieces = from.furtherPieces;
    this.zeroCopyAt = from.zeroCopyPiece.length > 0 ? from.zeroCopyAt - at : bytes;
    from.truncate(at);
  }

  writeRecord(into: ReplyWriter): void {
    const { record, zeroCopyPiece, zeroCopyAt } = this;
    into.bytes(record, 0, zeroCopyAt);
    if (zeroCopyPiece.length === 0) return;
    into.zeroCopy(zeroCopyPiece);
    for (const piece of this.furtherPieces ?? []) into.appendZeroCopy(piece);
    into.bytes(record, zeroCopyAt, this.recordBytes - zeroCopyAt);
  }

  /** Nothing more is to be said to its client. */
  finish(): void {
    this.isAnswered = true;
    this.trace = undefined;
    this.record = this.zeroCopyPiece = NO_BYTES;
    this.furtherPieces = undefined;
  }
}

export class WaitingReplyPool {
  /** By token. */
  private readonly all: WaitingReply[] = [];
  private readonly free: WaitingReply[] = [];

  /** One for an operation of the gateway's present process; the caller sets the rest. */
  take(link: GatewayLink, operationId: number): WaitingReply {
    const reply = this.free.pop() ?? this.make(link);
    reply.link = link;
    reply.incarnation = link.incarnation;
    reply.operationId = operationId;
    reply.isAnswered = false;
    return reply;
  }

  at(token: number): WaitingReply {
    return this.all[token];
  }

  giveBack(reply: WaitingReply): void {
    const { all, free } = this;
    free.push(reply);
    if (free.length > MAX_IDLE_REPLIES && free.length === all.length) all.length = free.length = 0;
  }

  private make(link: GatewayLink): WaitingReply {
    const reply = new WaitingReply(this.all.length, link);
    this.all.push(reply);
    return reply;
  }
}
