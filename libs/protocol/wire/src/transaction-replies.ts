/**
 * The reply to a transaction request is either a RESP error, or a status u8, flags u8, the length of the replies u32, the
 * replies, and the commands that scripts have left for the gateway to run after the commit (PUBLISH), as RESP arrays.
 * In place of those commands, a `run` of a shared commit lists the changes u8 for which it has added records with change ids.
 * A flag marks a receipt directly after the replies: a number u64, a length u8 and a node id.
 * Another flag marks the size of a draft in that place: its bytes u64 and the node's room u64.
 * A third marks the times of a step after that: the node's time u64 and the next expiry u64.
 *
 * | status | requests | meaning |
 * |---|---|---|
 * | done | all | `execute` and `run` have one RESP reply per item, and `watch` has one bulk string per key. |
 * | watch-failed | execute, run | A watched key has changed, or its registration was lost. |
 * | spans | execute | An item needs another partition. The replies may be a partition u16: see `firstPartition`. |
 * | unknown-script | execute | A call has no source, and the node has not compiled its script. Later operations of the flow are deferred. |
 * | conflict | run | An older transaction holds a lock. |
 * | lost | run, release, prepare, commit | The draft no longer exists. |
 * | committed, aborted | outcome | The decision. |
 *
 * A request that gets `watch-failed`, `spans`, `unknown-script`, `conflict` or `lost` has changed nothing.
 */
import { ByteReader, type ByteWriter, DecodeError, NO_BYTES } from '#libs/foundation/kernel';
import type { MessageReceipt } from './relayed-messages.js';
import { readText, writeText } from './transaction-items.js';

/** The position of a name is its code. All codes are below the first byte of a RESP error. */
const STATUSES = [
  'done',
  'watch-failed',
  'spans',
  'conflict',
  'lost',
  'committed',
  'aborted',
  'unknown-script',
] as const;
export type TransactionStatus = (typeof STATUSES)[number];

const MINUS = 0x2d;
const HAS_CHANGES = 1;
const HAS_CHANGE_IDS = 2;
const HAS_RECEIPT = 4;
const HAS_SIZE = 8;
const HAS_TIMES = 16;
export const TRANSACTION_REPLY_HEADER_BYTES = 6;
const HEADER_BYTES = TRANSACTION_REPLY_HEADER_BYTES;
const PARTITION_BYTES = 2;

export interface DraftSize {
  /** The memory that the draft's changes will take at each owner. */
  readonly bytes: number;
  /** The memory that the whole transaction may take on this node. */
  readonly roomBytes: number;
}

export interface StepTimes {
  /** The node's time. A key that the step has not found may have expired up to then. */
  readonly nodeMs: number;
  /** The earliest expiry of the keys and fields that the step has found, or the largest safe integer. */
  readonly nextExpiryMs: number;
}

export interface TransactionReply {
  readonly status: TransactionStatus | 'error';
  /** Whether `execute` changed entries, or the draft has changes after `run`. */
  readonly hasChanges: boolean;
  /** Whether the draft has records with change ids. */
  readonly hasChangeIds?: true | undefined;
  /** For `spans`: the partition of the first key that a script has used, if the request was sent to another. */
  readonly firstPartition?: number | undefined;
  /** Consecutive RESP replies. For `error`, the RESP error. */
  readonly replies: Uint8Array;
  readonly afterCommit: Uint8Array;
  /** For `execute` and `commit`: the messages that the node relays. For `prepare`: earlier messages that are still in flight. */
  readonly receipt?: MessageReceipt | undefined;
  /** For a `run` that a full store would refuse. */
  readonly size?: DraftSize | undefined;
  /** For a `run` that asks for them. */
  readonly times?: StepTimes | undefined;
}

/** Begins a reply and returns its offset. Write the RESP replies, then call {@link endTransactionReply}. */
export function beginTransactionReply(out: ByteWriter): number {
  const at = out.length;
  out.reserve(HEADER_BYTES);
  out.view.setUint16(at, 0);
  out.view.setUint32(at + 2, 0);
  out.length = at + HEADER_BYTES;
  return at;
}

/** Completes a reply with the status `done`. The commands for the gateway may follow. */
export function endTransactionReply(out: ByteWriter, at: number, hasChanges: boolean, hasChangeIds = false): void {
  out.buffer[at + 1] = (hasChanges ? HAS_CHANGES : 0) | (hasChangeIds ? HAS_CHANGE_IDS : 0);
  out.view.setUint32(at + 2, out.length - at - HEADER_BYTES, true);
}

/** Adds a receipt to the reply at `at`, which must just have been completed. */
export function addReceipt(out: ByteWriter, at: number, { number, nodeId }: MessageReceipt): void {
  out.buffer[at + 1] |= HAS_RECEIPT;
  out.u53(number);
  writeText(out, nodeId);
}

/** Like {@link addReceipt}. */
export function addDraftSize(out: ByteWriter, at: number, { bytes, roomBytes }: DraftSize): void {
  out.buffer[at + 1] |= HAS_SIZE;
  out.u53(bytes);
  out.u53(roomBytes);
}

/** Like {@link addReceipt}. Call it after {@link addDraftSize}. */
export function addStepTimes(out: ByteWriter, at: number, { nodeMs, nextExpiryMs }: StepTimes): void {
  out.buffer[at + 1] |= HAS_TIMES;
  out.u53(nodeMs);
  out.u53(nextExpiryMs);
}

/** Writes a reply that consists of a status. */
export function writeTransactionStatus(out: ByteWriter, status: TransactionStatus, firstPartition?: number): void {
  const at = beginTransactionReply(out);
  out.buffer[at] = STATUSES.indexOf(status);
  if (firstPartition === undefined) return;
  out.reserve(PARTITION_BYTES);
  out.view.setUint16(out.length, firstPartition, true);
  out.length += PARTITION_BYTES;
  endTransactionReply(out, at, false);
}

/** Whether the status is `done`, and only RESP replies follow the header. */
export function isDoneWithRepliesOnly(buffer: Uint8Array, offset: number, length: number): boolean {
  return buffer[offset] === 0 && repliesLength(buffer, offset) === length - HEADER_BYTES;
}

function repliesLength(buffer: Uint8Array, at: number): number {
  return (buffer[at + 2] | (buffer[at + 3] << 8) | (buffer[at + 4] << 16) | (buffer[at + 5] << 24)) >>> 0;
}

/** The result refers to `buffer`. Throws DecodeError. */
export function readTransactionReply(buffer: Uint8Array, offset: number, length: number): TransactionReply {
  const end = offset + length;
  if (buffer[offset] === MINUS) {
    return { status: 'error', hasChanges: false, replies: buffer.subarray(offset, end), afterCommit: NO_BYTES };
  }
  const status: TransactionStatus | undefined = STATUSES[buffer[offset]];
  const repliesEnd = offset + HEADER_BYTES + repliesLength(buffer, offset);
  if (status === undefined || repliesEnd > end) throw new DecodeError('malformed reply to a transaction request');
  if (status === 'spans' && repliesLength(buffer, offset) === PARTITION_BYTES) {
    const firstPartition = buffer[offset + HEADER_BYTES] | (buffer[offset + HEADER_BYTES + 1] << 8);
    return { status, hasChanges: false, firstPartition, replies: NO_BYTES, afterCommit: NO_BYTES };
  }
  const rest = new ByteReader(buffer, repliesEnd, end - repliesEnd);
  const receipt = (buffer[offset + 1] & HAS_RECEIPT) === 0 ? undefined : { number: rest.u53(), nodeId: readText(rest) };
  const size = (buffer[offset + 1] & HAS_SIZE) === 0 ? undefined : { bytes: rest.u53(), roomBytes: rest.u53() };
  const times = (buffer[offset + 1] & HAS_TIMES) === 0 ? undefined : { nodeMs: rest.u53(), nextExpiryMs: rest.u53() };
  return {
    status,
    receipt,
    size,
    times,
    hasChanges: (buffer[offset + 1] & HAS_CHANGES) !== 0,
    hasChangeIds: (buffer[offset + 1] & HAS_CHANGE_IDS) !== 0 || undefined,
    replies: repliesEnd === offset + HEADER_BYTES ? NO_BYTES : buffer.subarray(offset + HEADER_BYTES, repliesEnd),
    afterCommit: rest.remaining === 0 ? NO_BYTES : buffer.subarray(end - rest.remaining, end),
  };
}

/** The error of a transaction that `abortsOnError`. The ordinal counts the items that have a reply, from 1. */
export function failedItemText(ordinal: number, error: string): string {
  return `EXECABORT Transaction discarded because of command ${ordinal}: ${error}`;
}

/** The reverse of {@link failedItemText}. Returns undefined for other errors. */
export function failedItemOf(text: string): { readonly ordinal: number; readonly error: string } | undefined {
  const match = /^EXECABORT Transaction discarded because of command (\d+): (.*)/s.exec(text);
  return match === null ? undefined : { ordinal: Number(match[1]), error: match[2] };
}
