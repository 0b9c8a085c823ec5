/** Replies that wait for other owners. Every write at QUORUM needs one, so they are pooled. */
import { copyBytes, NO_BYTES } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { GatewayLink } from '../gateways/gateway-link.js';
import type { OperationTrace } from '../tracing/operation-trace.js';
import { ObservedGroups } from './observed-groups.js';

/** Enough for the reply to a write. A longer record gets its own memory. */
const SHORT_RECORD_BYTES = 64;
/** A pool that grew beyond this while replicas were down is dropped once no reply waits. */
const MAX_IDLE_REPLIES = 4_096;

export class WaitingReply {
  incarnation = 0;
  operationId = 0;
  /** Whether the reply is the number of replicas that have the records, even if that is too few. */
  isCount = false;
  /** The numbers of the nodes that a count leaves out. */
  ignored: readonly number[] | undefined;
  /** Whether the operation wrote something, which a later primary may or may not have. */
  hasChanged = false;
  /** Whether the store is durable, so that this node's own log is not enough. */
  needsReplica = false;
  readonly observed = new ObservedGroups();
  /** On this node's monotonic clock. */
  executedAtMs = 0;
  deadlineMs = 0;
  /** The number of wait list entries with its token. The reply is not reused until they are gone. */
  waits = 0;
  isAnswered = false;
  recordBytes = 0;
  trace: OperationTrace | undefined;
  private readonly short = new Uint8Array(SHORT_RECORD_BYTES);
  /** The reply record in frame format. */
  private record = NO_BYTES;
  /**
   * A large value that belongs at `zeroCopyAt` in the record and is sent without a copy. If empty, `zeroCopyAt` is the
   * record's end.
   */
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

  /** Marks the reply as answered. */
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

  get isUnused(): boolean {
    return this.free.length === this.all.length;
  }

  /** Returns a reply for an operation of the gateway's current process. The caller sets the remaining fields. */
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
