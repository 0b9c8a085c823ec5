import { DecodeError } from '#libs/foundation/kernel';
import { decodePartAck, decodeReceipt, encodePartAck, FRAME_TYPES, readFrameType } from '#libs/protocol/wire';
import type { GatewayLink } from '../gateways/gateway-link.js';
import type { StorageStatistics } from '../stats/statistics.js';

/**
 * Handles one bus message of a gateway. A frame that exceeds the bus's payload limit travels in acknowledged parts, in
 * either direction.
 *
 * Returns the operations frame that the message contains or completes, if any. Throws DecodeError.
 */
export function reassembleFrame(
  link: GatewayLink,
  message: Uint8Array,
  statistics: StorageStatistics,
): Uint8Array | undefined {
  const type = readFrameType(message);
  if (type === FRAME_TYPES.OPERATIONS) return message;
  if (type === FRAME_TYPES.PART) return receivePart(link, message);
  if (type === FRAME_TYPES.PART_ACK) receivePartAck(link, message);
  else if (type === FRAME_TYPES.RECEIPT) link.budget.onReceipt(decodeReceipt(message));
  else statistics.malformedFrames++;
  return undefined;
}

function receivePart(link: GatewayLink, part: Uint8Array): Uint8Array | undefined {
  const frame = link.assembler.accept(part);
  link.transmit(encodePartAck(part));
  if (frame !== undefined && readFrameType(frame) !== FRAME_TYPES.OPERATIONS) {
    throw new DecodeError('parts of another frame type');
  }
  return frame;
}

function receivePartAck(link: GatewayLink, ack: Uint8Array): void {
  const { incarnation, messageId, index } = decodePartAck(ack);
  link.sender.onAck(incarnation, messageId, index);
}
