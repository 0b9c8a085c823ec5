/** Protobuf codecs of the messages in `messages/log-reports.ts`. */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { check, decodeVersioned, toNumber, toToken } from './decode.js';
import { encodeVersioned } from './encode.js';
import {
  type FolderPosition as PositionMessage,
  type FolderPositionSchema,
  type LogOffset as OffsetMessage,
  type LogOffsetSchema,
  LogReportsSchema,
} from '../generated/hypercache/control/v1/log_reports_pb.js';
import { CLUSTER_LIMITS } from '../limits.js';
import type { FolderPosition, LogOffset, LogReports } from '../messages/log-reports.js';
import { sharing } from './shared-decoding.js';

/** An upper bound on one encoded report, with the longest node id. */
const LARGEST_REPORT_BYTES = 160;
const BOUNDS_OF_REPORTS = {
  maxBytes: (CLUSTER_LIMITS.maxNodes + 1) * LARGEST_REPORT_BYTES,
  maxOccurrences: { 3: CLUSTER_LIMITS.maxNodes },
};

export function encodeLogReports({ clusterId, reports }: LogReports): Uint8Array {
  return encodeVersioned(LogReportsSchema, {
    clusterId,
    reports: reports.map(({ nodeId, generation, bootId, written, synced }) => ({
      nodeId,
      generation: BigInt(generation),
      bootId: BigInt(bootId),
      written: fromOffset(written),
      synced: fromOffset(synced),
    })),
  });
}

/** Decodes log reports without retaining `bytes`. Throws DecodeError on invalid input. */
export const decodeLogReports = sharing(toLogReports);

export function fromFolderPosition(position: FolderPosition): MessageInitShape<typeof FolderPositionSchema> {
  return { generation: BigInt(position.generation), bootId: BigInt(position.bootId), end: fromOffset(position.end) };
}

export function toFolderPosition({ generation, bootId, end }: PositionMessage): FolderPosition {
  return { generation: toNumber(generation, 'generation'), bootId: toNumber(bootId, 'boot id'), end: toOffset(end) };
}

function toLogReports(bytes: Uint8Array): LogReports {
  const message = decodeVersioned(LogReportsSchema, bytes, BOUNDS_OF_REPORTS);
  return {
    clusterId: toToken(message.clusterId, 'cluster id'),
    reports: message.reports.map((report) => ({
      nodeId: toToken(report.nodeId, 'node id'),
      generation: toNumber(report.generation, 'generation'),
      bootId: toNumber(report.bootId, 'boot id'),
      written: toOffset(report.written),
      synced: toOffset(report.synced),
    })),
  };
}

function fromOffset({ segment, bytes }: LogOffset): MessageInitShape<typeof LogOffsetSchema> {
  return { segment: BigInt(segment), bytes };
}

function toOffset(message: OffsetMessage | undefined): LogOffset {
  check(message !== undefined, 'log position: missing');
  return { segment: toNumber(message.segment, 'segment'), bytes: message.bytes };
}
