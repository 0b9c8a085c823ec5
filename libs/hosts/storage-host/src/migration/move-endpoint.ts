import { BOUNDS, DecodeError } from '#libs/foundation/kernel';
import type { Bus, BusMessage } from '#libs/foundation/ports';
import {
  decodeMoveAck,
  decodePartAck,
  encodePartAck,
  FRAME_TYPES,
  MOVE_KINDS,
  PartAssemblers,
  readFrameType,
  readMoveHeader,
} from '#libs/protocol/wire';
import type { MoveSource } from './move-source.js';
import type { MoveTarget } from './move-target.js';
import type { Durability } from '../persistence/durability.js';

/**
 * Receives the partition move messages of other storage nodes: chunks for this node, and acknowledgements of the chunks
 * that it sent.
 */
export class MoveEndpoint {
  private readonly assemblers = new PartAssemblers(BOUNDS.maxAssemblyBytes, BOUNDS.maxAssemblies);

  constructor(
    private readonly bus: Bus,
    private readonly source: MoveSource,
    private readonly target: MoveTarget,
    /** Holds each acknowledgement until the chunk is durable. */
    private readonly durability: Pick<Durability, 'acknowledge' | 'syncPolicy' | 'whenSynced'>,
  ) {}

  /** Throws DecodeError for a malformed message. */
  onMessage({ payload, replyTo, noResponders }: BusMessage): void {
    if (noResponders) return;
    const type = readFrameType(payload);
    if (type === FRAME_TYPES.MOVE_ACK) return this.source.onAck(decodeMoveAck(payload));
    if (type === FRAME_TYPES.PART_ACK) {
      const { incarnation, messageId, index } = decodePartAck(payload);
      return this.source.onPartAck(incarnation, messageId, index);
    }
    if (replyTo === undefined) throw new DecodeError('a move needs a reply subject');
    if (type === FRAME_TYPES.MOVE) return this.answer(replyTo, payload);
    if (type !== FRAME_TYPES.PART) throw new DecodeError(`unexpected frame type ${type}`);
    this.bus.publish(replyTo, encodePartAck(payload));
    const whole = this.assemblers.accept(payload);
    if (whole !== undefined && readFrameType(whole) === FRAME_TYPES.MOVE) this.answer(replyTo, whole);
  }

  /** The source drops the partition after the last acknowledgement, so that one waits until a power cut would keep the copy. */
  private answer(replyTo: string, frame: Uint8Array): void {
    const { bus, durability } = this;
    const needsSync = readMoveHeader(frame).kind === MOVE_KINDS.end && durability.syncPolicy === 'everysec';
    const send = (answer: Uint8Array): void => {
      if (needsSync) durability.whenSynced((isSynced) => isSynced && bus.publish(replyTo, answer));
      else bus.publish(replyTo, answer);
    };
    durability.acknowledge({ send }, this.target.onFrame(frame));
  }
}
