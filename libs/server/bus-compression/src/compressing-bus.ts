/**
 * Wraps the data bus and compresses large frames: record batches between storage nodes, and large values between
 * storage nodes and gateways. Compression is transparent to the hosts.
 *
 * This bus always reads compressed frames. It sends them only if compression is enabled and the cluster table shows
 * that the receiver reads them. The setting can therefore be changed one node at a time.
 */
import type { ClusterTable } from '#libs/control/cluster';
import { BOUNDS, DecodeError } from '#libs/foundation/kernel';
import {
  type Bus,
  type BusMessage,
  type BusSubscription,
  ForwardingBus,
  type FrameCodec,
  type PublishOptions,
  type SubscribeOptions,
} from '#libs/foundation/ports';
import {
  decodeCompressed,
  encodeCompressed,
  FRAME_CODECS,
  FRAME_TYPES,
  frameRouteOf,
  readFrameType,
} from '#libs/protocol/wire';
import { FrameReader } from './frame-reader.js';

/** The sizes below which frames are sent uncompressed. */
export const COMPRESSION_BOUNDS = {
  /** Smaller frames save few bytes and are usually sensitive to latency. */
  minFrameBytes: 16 * 1024,
  /**
   * The minimum between gateways and storage nodes. It excludes batches of small operations, and does not apply to the
   * parts of a large one.
   */
  minOperationsBytes: BOUNDS.partBytes,
} as const;

export class CompressingBus extends ForwardingBus {
  /** Whether outgoing frames are compressed. Incoming compressed frames are always read. */
  isSending = false;
  /** The total bytes of the frames that were sent compressed, before and after compression. */
  readonly figures = { before: 0, after: 0 };
  /** The members that read compressed frames, by node id. */
  private readers = new Map<string, FrameReader>();

  constructor(
    bus: Bus,
    /** Must be zstd, the codec that the frames and the cluster table declare. */
    private readonly codec: FrameCodec,
  ) {
    super(bus);
  }

  /** Updates the set of members that read compressed frames. Call it with each new table. */
  follow({ nodes }: Pick<ClusterTable, 'nodes'>): void {
    const reading = nodes.filter(({ readsZstd }) => readsZstd === true);
    this.readers = new Map(reading.map(({ nodeId }) => [nodeId, this.readers.get(nodeId) ?? new FrameReader()]));
  }

  publish(subject: string, payload: Uint8Array, options?: PublishOptions): boolean {
    const isLarge = payload.length >= COMPRESSION_BOUNDS.minFrameBytes;
    return this.bus.publish(subject, isLarge && this.isSending ? this.shrunk(subject, payload) : payload, options);
  }

  subscribe(subject: string, handler: (message: BusMessage) => void, options?: SubscribeOptions): BusSubscription {
    return this.bus.subscribe(
      subject,
      (message) => handler(message.payload[5] === FRAME_TYPES.COMPRESSED ? this.restored(message) : message),
      options,
    );
  }

  private shrunk(subject: string, frame: Uint8Array): Uint8Array {
    const route = frameRouteOf(subject);
    if (route === undefined || frame.length > BOUNDS.maxFrameBytes) return frame;
    const isBulk = route.isBetweenStorageNodes || isPartOrLarge(frame);
    const reader = isBulk ? this.readers.get(route.receiver) : undefined;
    if (reader === undefined || !reader.wantsTry()) return frame;
    const compressed = this.codec.compress(frame);
    if (!reader.tried(frame.length, compressed.length)) return frame;
    const message = encodeCompressed({ codec: FRAME_CODECS.zstd, frameBytes: frame.length, compressed });
    this.figures.before += frame.length;
    this.figures.after += message.length;
    return message;
  }

  /**
   * Decompresses a message. One that cannot be decoded is passed on unchanged, so the receiver rejects, counts and logs
   * it like any unknown frame.
   */
  private restored(message: BusMessage): BusMessage {
    try {
      if (readFrameType(message.payload) !== FRAME_TYPES.COMPRESSED) return message;
      const { codec, frameBytes, compressed } = decodeCompressed(message.payload);
      if (codec !== FRAME_CODECS.zstd) return message;
      const { subject, replyTo, headers, noResponders } = message;
      return { subject, payload: this.codec.decompress(compressed, frameBytes), replyTo, headers, noResponders };
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return message;
    }
  }
}

function isPartOrLarge(frame: Uint8Array): boolean {
  return frame.length >= COMPRESSION_BOUNDS.minOperationsBytes || frame[5] === FRAME_TYPES.PART;
}
