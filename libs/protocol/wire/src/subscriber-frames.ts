/**
 * The frames in which a gateway announces its subscriber counts; see docs/internals/bus.md.
 *
 * | frame | body |
 * |---|---|
 * | SUBSCRIBERS | cluster id, gateway id, incarnation u64, table version u64, stream u32, sequence u32, shared u8, then counts: kind u8, count u32, name length u32, name |
 * | SUBSCRIBERS_ACK | accepted u8 |
 *
 * An id is a length u8 and text. Names are Latin-1 text in memory, with one character per byte.
 */
import { BOUNDS, DecodeError, latin1Text, latin1Bytes } from '#libs/foundation/kernel';
import { readNodeId, writeNodeId } from './blocking-frames.js';
import { FRAME_TYPES } from './frame.js';
import { beginMessage, endMessage, openMessage } from './message-frame.js';

/** A kind is encoded as its index. */
export const SUBSCRIPTION_KINDS = ['channels', 'patterns', 'shardChannels'] as const;

/** The number of a gateway's clients that subscribe to a name. It replaces the previous number. */
export interface SubscriberCount {
  readonly kind: (typeof SUBSCRIPTION_KINDS)[number];
  readonly name: string;
  readonly count: number;
}

/** The bytes of an encoded count, apart from its name. */
export const SUBSCRIBER_COUNT_BYTES = 9;

export interface SubscriberAnnouncement {
  readonly clusterId: string;
  readonly gatewayId: string;
  readonly incarnation: number;
  /** The version of the sender's cluster table. */
  readonly tableVersion: number;
  /** Identifies a series of frames that starts from no subscribers. */
  readonly stream: number;
  /** Starts at 0, and grows by one with each frame of the stream. */
  readonly sequence: number;
  /** False if the counts apply only to the scripts of the sender's own clients. It is constant within a stream. */
  readonly isShared: boolean;
  readonly counts: readonly SubscriberCount[];
}

export function encodeSubscribers(announcement: SubscriberAnnouncement): Uint8Array {
  const writer = beginMessage();
  writeNodeId(writer, announcement.clusterId);
  writeNodeId(writer, announcement.gatewayId);
  writer.u53(announcement.incarnation);
  writer.u53(announcement.tableVersion);
  writer.u32(announcement.stream);
  writer.u32(announcement.sequence);
  writer.u8(Number(announcement.isShared));
  for (const { kind, name, count } of announcement.counts) {
    writer.u8(SUBSCRIPTION_KINDS.indexOf(kind));
    writer.u32(count);
    writer.u32(name.length);
    writer.bytes(latin1Bytes(name));
  }
  return endMessage(writer, FRAME_TYPES.SUBSCRIBERS);
}

/** Throws DecodeError. */
export function decodeSubscribers(frame: Uint8Array): SubscriberAnnouncement {
  const reader = openMessage(frame, FRAME_TYPES.SUBSCRIBERS, 'a list of subscriber counts');
  const counts: SubscriberCount[] = [];
  const announcement = {
    clusterId: readNodeId(reader, frame),
    gatewayId: readNodeId(reader, frame),
    incarnation: reader.u53(),
    tableVersion: reader.u53(),
    stream: reader.u32(),
    sequence: reader.u32(),
    isShared: reader.u8() !== 0,
    counts,
  };
  while (reader.remaining > 0) {
    const kind = SUBSCRIPTION_KINDS.at(reader.u8());
    const count = reader.u32();
    const length = reader.u32();
    if (kind === undefined) throw new DecodeError('unknown kind of subscription');
    if (length > BOUNDS.maxChannelBytes) throw new DecodeError('a subscribed name is too long');
    counts.push({ kind, count, name: latin1Text(frame, reader.skip(length), length) });
  }
  return announcement;
}

/** A refusal makes the sender begin a new stream. */
export function encodeSubscribersAck(isAccepted: boolean): Uint8Array {
  const writer = beginMessage();
  writer.u8(Number(isAccepted));
  return endMessage(writer, FRAME_TYPES.SUBSCRIBERS_ACK);
}

/** Returns whether the frame was accepted. Throws DecodeError. */
export function decodeSubscribersAck(frame: Uint8Array): boolean {
  return openMessage(frame, FRAME_TYPES.SUBSCRIBERS_ACK, 'an acknowledgement of subscriber counts').u8() !== 0;
}
