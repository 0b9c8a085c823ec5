/**
 * Receipts for the Pub/Sub messages that a storage node relays. A gateway that has one sends the node a request on
 * `tool.relayed:<node>`, with a number u64 and a flag u8 for each receipt. The node replies, without a payload, once the
 * gateways have received those messages or the node has dropped them.
 */
import { ByteReader, ByteWriter } from '#libs/foundation/kernel';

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
