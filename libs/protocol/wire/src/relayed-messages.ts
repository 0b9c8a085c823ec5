/**
 * The Pub/Sub messages that a storage node relays for its transactions. Both requests have an empty reply.
 *
 * | request | payload | replied once |
 * |---|---|---|
 * | delivery, to a gateway | table version u64, length u8 and node id, then PUBLISH and SPUBLISH commands; or nothing | the clients have the messages |
 * | receipts, to the node | a number u64 and a flag u8 for each | the gateways have the messages, or the node has dropped them |
 *
 * An empty delivery with the header `hc-missed` reports a loss. The value is the kind, a space and the receiver's incarnation.
 * Every empty delivery has the header `hc-sender`, with the kind that the sender publishes and its own incarnation.
 */
import { ByteReader, ByteWriter } from '#libs/foundation/kernel';
import { readText, writeText } from './transaction-items.js';

/** More than the fields of a delivery before its commands. */
export const DELIVERY_HEADER_BYTES = 80;

const MISSED_HEADER = 'hc-missed';
const SENDER_HEADER = 'hc-sender';
/** `notifications` are keyspace notifications, and `messages` may be anything. */
export const MISSED_KINDS = ['messages', 'notifications'] as const;
export type MissedKind = (typeof MISSED_KINDS)[number];

export function lossHeaders(kind: MissedKind, incarnation: number): Readonly<Record<string, string>> {
  return { [MISSED_HEADER]: `${kind} ${incarnation}` };
}

/** Returns the loss that the headers of a delivery report to this incarnation, if any. */
export function reportedLoss(headers: Readonly<Record<string, string>>, incarnation: number): MissedKind | undefined {
  return MISSED_KINDS.find((kind) => headers[MISSED_HEADER] === `${kind} ${incarnation}`);
}

/** Identifies a process as the sender of one kind. */
export const senderName = (kind: MissedKind, incarnation: number): string => `${kind} ${incarnation}`;

export function senderHeaders(kind: MissedKind, incarnation: number): Readonly<Record<string, string>> {
  return { [SENDER_HEADER]: senderName(kind, incarnation) };
}

/** Returns the {@link senderName} in the headers of a delivery, if any. */
export function reportedSender(headers: Readonly<Record<string, string>>): string | undefined {
  return headers[SENDER_HEADER];
}

export interface DeliverySender {
  readonly nodeId: string;
  readonly tableVersion: number;
}

/** Names the messages of one transaction at the node that has queued them. */
export interface MessageReceipt {
  readonly nodeId: string;
  readonly number: number;
}

export interface AwaitedMessages {
  readonly number: number;
  /** The transaction has succeeded for its client and will not be repeated, so its messages need not wait for replicas. */
  readonly isConfirmed: boolean;
}

export function encodeAwaitedMessages(awaited: readonly AwaitedMessages[]): Uint8Array {
  const out = new ByteWriter();
  for (const { number, isConfirmed } of awaited) {
    out.u53(number);
    out.u8(isConfirmed ? 1 : 0);
  }
  return out.written();
}

/** Throws DecodeError. */
export function decodeAwaitedMessages(payload: Uint8Array): AwaitedMessages[] {
  const reader = new ByteReader(payload);
  const awaited: AwaitedMessages[] = [];
  while (reader.remaining > 0) awaited.push({ number: reader.u53(), isConfirmed: reader.u8() === 1 });
  return awaited;
}

export function encodeDelivery({ tableVersion, nodeId }: DeliverySender, commands: readonly Uint8Array[]): Uint8Array {
  const out = new ByteWriter();
  out.u53(tableVersion);
  writeText(out, nodeId);
  for (const command of commands) out.bytes(command);
  return out.written();
}

/** The commands are a view. Throws DecodeError. */
export function decodeDelivery(payload: Uint8Array): DeliverySender & { readonly commands: Uint8Array } {
  const reader = new ByteReader(payload);
  return { tableVersion: reader.u53(), nodeId: readText(reader), commands: payload.subarray(reader.offset) };
}
