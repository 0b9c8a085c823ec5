/**
 * The data connection with large frames compressed: those that carry many records between storage nodes, and large values
 * between them and gateways. Hosts send and receive as they do without it.
 *
 * Whoever has this bus reads compressed frames; it sends them to members that do so too, as the cluster table says, and only where
 * it is told to. So a cluster is upgraded, and the setting changed, node by node.
 */
import type { ClusterTable } from '#libs/control/cluster';
import { BOUNDS, DecodeError } from '#libs/foundation/kernel';
import type {
  Bus,
  BusHeaders,
  BusMessage,
  BusStatus,
  BusSubscription,
  BusTraffic,
  FrameCodec,
  PublishOptions,
  RequestOutcome,
  SubscribeOptions,
} from '#libs/foundation/ports';
import {
  decodeCompressed,
  encodeCompressed,
  FRAME_CODECS,
  FRAME_TYPES,
  frameWayOf,
  readFrameType,
} from '#libs/protocol/wire';
import { FrameReader } from './frame-reader.js';

export const COMPRESSION_BOUNDS = {
  /** Smaller frames gain little, and are those that somebody waits for. */
  minFrameBytes: 16 * 1024,
  /** Between gateways and storage nodes: batches of small operations are smaller than this, but for parts of large ones. */
  minOperationsBytes: BOUNDS.partBytes,
} as const;

export class CompressingBus implements Bus {
  /** Whether frames are compressed; those of others are read in any case. */
  isSending = false;
  readonly figures = { before: 0, after: 0 };
  /** Members that read compressed frames, by node id. */
  private readers = new Map<string, FrameReader>();

  constructor(
    private readonly bus: Bus,
    /** Zstd, which is what the frames and the cluster table say. */
    private readonly codec: FrameCodec,
  ) {}

  get status(): BusStatus {
    return this.bus.status;
  }

  get maxPayloadBytes(): number {
    return this.bus.maxPayloadBytes;
  }

  get isDrained(): boolean {
    return this.bus.isDrained;
  }

  get traffic(): BusTraffic {
    return this.bus.traffic;
  }

  /** Learns who reads compressed frames; to be called with each new table. */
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

  request(
    subject: string,
    payload: Uint8Array,
    deadlineMs: number,
    onOutcome: (outcome: RequestOutcome) => void,
    headers?: BusHeaders,
  ): void {
    this.bus.request(subject, payload, deadlineMs, onOutcome, headers);
  }

  onStatus(listener: (status: BusStatus) => void): () => void {
    return this.bus.onStatus(listener);
  }

  private shrunk(subject: string, frame: Uint8Array): Uint8Array {
    const way = frameWayOf(subject);
    if (way === undefined || frame.length > BOUNDS.maxFrameBytes) return frame;
    const isBulk = way.isBetweenStorageNodes || isPartOrLarge(frame);
    const reader = isBulk ? this.readers.get(way.receiver) : undefined;
    if (reader === undefined || !reader.wantsTry()) return frame;
    const compressed = this.codec.compress(frame);
    if (!reader.tried(frame.length, compressed.length)) return frame;
    const message = encodeCompressed({ codec: FRAME_CODECS.zstd, frameBytes: frame.length, compressed });
    this.figures.before += frame.length;
    this.figures.after += message.length;
    return message;
  }

  /** The frame within. What does not decode is handed on as it came: receivers refuse, count and log it as any unknown frame. */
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
