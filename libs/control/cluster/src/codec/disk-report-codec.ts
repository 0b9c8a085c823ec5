import type { MessageInitShape } from '@bufbuild/protobuf';
import { check, decodeMessage, toNumber } from './decode.js';
import { encodeMessage } from './encode.js';
import {
  DiskReportSchema,
  type DiskStats as DiskMessage,
  type DiskStatsSchema,
} from '../generated/hypercache/control/v1/heartbeat_pb.js';
import type { DiskReport, DiskStats } from '../messages/disk-report.js';

const BOUNDS_OF_REPORT = { maxBytes: 1024, maxOccurrences: {} };

export function encodeDiskReport({ nodeId, disk }: DiskReport): Uint8Array {
  return encodeMessage(DiskReportSchema, { nodeId, disk: fromDiskStats(disk) });
}

/** Throws DecodeError on invalid input. */
export function decodeDiskReport(bytes: Uint8Array): DiskReport {
  const { nodeId, disk } = decodeMessage(DiskReportSchema, bytes, BOUNDS_OF_REPORT);
  check(disk !== undefined, 'a disk report without a disk');
  return { nodeId, disk: toDiskStats(disk) };
}

export function fromDiskStats(disk: DiskStats): MessageInitShape<typeof DiskStatsSchema> {
  return { ...disk, freeBytes: toSize(disk.freeBytes), capacityBytes: toSize(disk.capacityBytes) };
}

export function toDiskStats({ freeBytes, capacityBytes, isFull, isExhausted }: DiskMessage): DiskStats {
  return {
    freeBytes: toNumber(freeBytes, 'free bytes of a disk'),
    capacityBytes: toNumber(capacityBytes, 'capacity of a disk'),
    isFull,
    isExhausted,
  };
}

/** Elastic file systems report exabytes, which the decoder would reject. */
function toSize(bytes: number): bigint {
  return BigInt(Math.min(bytes, Number.MAX_SAFE_INTEGER));
}
