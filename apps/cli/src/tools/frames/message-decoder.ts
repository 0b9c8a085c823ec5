/** Turns a bus message into lines. A message without a decoder here prints as its subject, type and length. */
import { zstdCodec } from '#libs/adapters/runtime-node';
import {
  decodeBusyReport,
  decodeChangeRequest,
  decodeClusterTable,
  decodeDiskReport,
  decodeEpochReports,
  decodeEventNotice,
  decodeHeartbeat,
  decodeIdLost,
  decodeKillRequest,
  decodeLeave,
  decodeLogReports,
  decodeMoveFinished,
  decodePingRequest,
  decodeProbeRequest,
  decodeRecoveryRequest,
  decodeRefused,
  decodeSavedStateRequest,
  decodeTableRequest,
} from '#libs/control/cluster';
import { decodeMessage, messageText } from '#libs/control/raft';
import { decodeChangesAsked } from '#libs/data/change-feed';
import { decodeSuffixAsked } from '#libs/durability/conflicts';
import { decodeOwnership } from '#libs/durability/ownership';
import { decodeRepairAsked, decodeRepairReport } from '#libs/durability/replication';
import { BOUNDS, DecodeError, latin1Text, SLOT_COUNT } from '#libs/foundation/kernel';
import {
  decodeCompressed,
  decodeMissed,
  decodeMoveAck,
  decodePartAck,
  decodeCost,
  decodeReceipt,
  decodeRequests,
  decodeTimings,
  FRAME_CODECS,
  decodeSubscribers,
  decodeSubscribersAck,
  FRAME_TYPES,
  PartAssemblers,
  readFrameType,
} from '#libs/protocol/wire';
import { bytesText } from '#libs/tools/client';
import type { DecodeOptions } from '../event-lines.js';
import { type Line, nameOf } from '../printer.js';
import { raftEntryLines, tableFields } from '../raft-lines.js';
import { contextFields, type Decoded, move, operations, publications, replicate, replies } from './data-frames.js';

type Decoder = (bytes: Uint8Array, options: DecodeOptions) => Decoded;

/** The lines of one message, beyond which its records are left out. */
export const MAX_DETAIL_LINES = 1_000;
/** Large frames that are reassembled from their parts at the same time. */
const MAX_ASSEMBLIES = 4;
const FRAME_MAGIC = 'HYPC';

const plain =
  (decode: (bytes: Uint8Array) => object | undefined): Decoder =>
  (bytes) => ({ fields: { content: decode(bytes) } });

const text: Decoder = (bytes, { showsValues }) => ({ fields: { content: showsValues ? bytesText(bytes) : undefined } });

const raft: Decoder = (frame) => {
  const { message } = decodeMessage(frame);
  const details = message.type === 'append' ? message.entries.flatMap(raftEntryLines) : [];
  return { fields: { from: message.from, to: message.to, message: messageText(message) }, details };
};

/** Lease renewals name every group several times a second, so they print as a count. */
const ownership: Decoder = (frame) => {
  const { type, records, ...rest } = decodeOwnership(frame, SLOT_COUNT);
  const listed = type === 'renew' || type === 'granted' ? [] : records;
  const details = listed.map(({ partition, ...fields }) => ({
    type: 'group',
    fields: { group: partition, ...fields },
    isDetail: true,
  }));
  return { fields: { ...rest, count: records.length }, details };
};

const requests: Decoder = (frame) => ({
  fields: {},
  details: decodeRequests(frame).map(({ context, ...request }) => ({
    type: 'request',
    fields: { ...request, ...contextFields(context) },
    isDetail: true,
  })),
});

const heartbeat: Decoder = (bytes) => {
  const { nodeId, role, state, tableVersion, softwareVersion } = decodeHeartbeat(bytes);
  return { fields: { nodeId, role, state, tableVersion, softwareVersion } };
};

const FRAME_DECODERS: Readonly<Partial<Record<string, Decoder>>> = {
  OPERATIONS: operations,
  REPLIES: replies,
  PUBLICATIONS: publications,
  REPLICATE: replicate,
  MOVE: move,
  HEARTBEAT: raft,
  ELECTION: raft,
  APPEND: raft,
  SNAPSHOT: raft,
  SEAL: ownership,
  SEALED: ownership,
  RENEW: ownership,
  GRANTED: ownership,
  RELEASED: ownership,
  FETCH: ownership,
  REQUESTS: requests,
  TIMINGS: plain(decodeTimings),
  COST: plain(decodeCost),
  RECEIPT: (frame) => ({ fields: { replyBytes: decodeReceipt(frame) } }),
  MISSED: plain(decodeMissed),
  PART_ACK: plain(decodePartAck),
  MOVE_ACK: plain(decodeMoveAck),
  REPAIR: plain(decodeRepairAsked),
  REPAIRING: plain(decodeRepairReport),
  CHANGES_ASKED: plain(decodeChangesAsked),
  SUFFIX_ASKED: plain(decodeSuffixAsked),
  SUBSCRIBERS: (frame) => {
    const { counts, ...header } = decodeSubscribers(frame);
    return { fields: { ...header, counts: counts.length } };
  },
  SUBSCRIBERS_ACK: (frame) => ({ fields: { isAccepted: decodeSubscribersAck(frame) } }),
} satisfies Partial<Record<keyof typeof FRAME_TYPES, Decoder>>;

/** The messages without an envelope, by their subject after the cluster's prefix. */
const SUBJECT_DECODERS: readonly (readonly [RegExp, Decoder])[] = [
  [/^ctl\.heartbeat$/, heartbeat],
  [/^(?:ctl\.table|node\..+\.prepare)$/, (bytes) => ({ fields: tableFields(decodeClusterTable(bytes)) })],
  [/^ctl\.table\.get$/, plain(decodeTableRequest)],
  [/^ctl\.change$/, plain(decodeChangeRequest)],
  [/^ctl\.epochs$/, plain(decodeEpochReports)],
  [/^ctl\.logs$/, plain(decodeLogReports)],
  [/^ctl\.leave$/, plain(decodeLeave)],
  [/^ctl\.move\.finished$/, plain(decodeMoveFinished)],
  [/^ev\./, plain(decodeEventNotice)],
  [/^node\.~busy\.ping$/, plain(decodeBusyReport)],
  [/^node\.~disk\.ping$/, plain(decodeDiskReport)],
  [/^node\.~kill\.ping$/, plain((bytes) => ({ work: decodeKillRequest(bytes) }))],
  [/^node\..+\.ping$/, plain(decodePingRequest)],
  [/^node\..+\.probe$/, plain(decodeProbeRequest)],
  [/^node\..+\.refused$/, plain(decodeRefused)],
  [/^node\..+\.lost$/, plain(decodeIdLost)],
  [/^node\..+\.recover$/, plain(decodeRecoveryRequest)],
  [/^node\..+\.saved$/, plain(decodeSavedStateRequest)],
  [/^(?:changes|mon|diag|tool)\./, text],
];

export class MessageDecoder {
  private readonly parts = new PartAssemblers(BOUNDS.maxAssemblyBytes, MAX_ASSEMBLIES);

  constructor(private readonly options: DecodeOptions) {}

  /** `subject` lacks the cluster's prefix. A malformed message ends with a line that names its problem. */
  lines(subject: string, payload: Uint8Array, time: string): Line[] {
    const lines: Line[] = [];
    let head: Line = { type: 'message', fields: { time, subject, bytes: payload.length } };
    try {
      const { type, bytes, via } = this.unwrap(payload);
      head = { type: type ?? head.type, fields: { ...head.fields, via } };
      const decode =
        type === undefined ? SUBJECT_DECODERS.find(([name]) => name.test(subject))?.[1] : FRAME_DECODERS[type];
      const { fields, details = [] } = decode?.(bytes, this.options) ?? { fields: {} };
      head = { ...head, fields: { ...head.fields, ...fields } };
      for (const line of details) {
        const isFull = lines.length === MAX_DETAIL_LINES;
        lines.push(isFull ? { type: 'truncated', fields: { after: MAX_DETAIL_LINES }, isDetail: true } : line);
        if (isFull) break;
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      lines.push({ type: 'malformed', fields: { problem: error.message }, isDetail: true });
    }
    return [head, ...lines];
  }

  /** Decompresses a frame, and returns a large frame in place of its last part. `type` is unset without an envelope. */
  private unwrap(payload: Uint8Array): { type?: string; bytes: Uint8Array; via?: string[] | undefined } {
    if (payload.length < FRAME_MAGIC.length || latin1Text(payload, 0, FRAME_MAGIC.length) !== FRAME_MAGIC)
      return { bytes: payload };
    const via: string[] = [];
    let bytes = payload;
    const replaceBy = (inner: Uint8Array | undefined, wrapper: string): void => {
      if (inner === undefined) return;
      bytes = inner;
      via.push(wrapper);
    };
    if (readFrameType(bytes) === FRAME_TYPES.COMPRESSED) replaceBy(decompress(bytes), 'zstd');
    if (readFrameType(bytes) === FRAME_TYPES.PART) replaceBy(this.parts.accept(bytes), 'parts');
    return { type: nameOf(FRAME_TYPES, readFrameType(bytes)), bytes, via: via.length > 0 ? via : undefined };
  }
}

/** Returns undefined if this process lacks the codec. */
function decompress(frame: Uint8Array): Uint8Array | undefined {
  const { codec, compressed, frameBytes } = decodeCompressed(frame);
  return codec === FRAME_CODECS.zstd ? zstdCodec()?.decompress(compressed, frameBytes) : undefined;
}
