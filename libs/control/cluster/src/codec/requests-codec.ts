/**
 * Protobuf codecs of the messages in `messages/requests.ts`. All decoders throw DecodeError on invalid input and do not
 * retain it.
 */
import { decodeVersioned, toName, toNumber, toOptionalToken, toPartitionNumber, toReason, toToken } from './decode.js';
import { encodeVersioned } from './encode.js';
import {
  EpochReportsReplySchema,
  EpochReportsSchema,
  IdLostSchema,
  RefusedSchema,
  LeaveSchema,
  MoveFinishedReplySchema,
  MoveFinishedSchema,
  TableRequestSchema,
} from '../generated/hypercache/control/v1/requests_pb.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { ROLLBACKS } from '../messages/log-reports.js';
import {
  PROMOTION_FAILURES,
  type EpochReports,
  type EpochReportsReply,
  type IdLost,
  type Refused,
  type Leave,
  type MoveFinished,
  type MoveFinishedReply,
  type TableRequest,
} from '../messages/requests.js';

const BOUNDS_OF_REQUEST = { maxBytes: CLUSTER_LIMITS.maxMessageBytes, maxOccurrences: {} };
const BOUNDS_OF_REPORTS = {
  maxBytes: CLUSTER_LIMITS.maxMessageBytes,
  maxOccurrences: { 5: CLUSTER_LIMITS.maxEpochReports, 6: CLUSTER_LIMITS.maxEpochReports },
};

export function encodeTableRequest(request: TableRequest): Uint8Array {
  return encodeVersioned(TableRequestSchema, { ...request, tableVersion: BigInt(request.tableVersion) });
}

export function decodeTableRequest(bytes: Uint8Array): TableRequest {
  const message = decodeVersioned(TableRequestSchema, bytes, BOUNDS_OF_REQUEST);
  return {
    nodeId: toToken(message.nodeId, 'node id'),
    tableVersion: toNumber(message.tableVersion, 'table version'),
    clusterId: toOptionalToken(message.clusterId, 'cluster id'),
  };
}

export function encodeMoveFinished(report: MoveFinished): Uint8Array {
  return encodeVersioned(MoveFinishedSchema, {
    ...report,
    incarnation: BigInt(report.incarnation),
    targetIncarnation: BigInt(report.targetIncarnation),
    moveId: BigInt(report.moveId),
    reason: shortened(report.reason),
  });
}

export function decodeMoveFinished(bytes: Uint8Array): MoveFinished {
  const message = decodeVersioned(MoveFinishedSchema, bytes, BOUNDS_OF_REQUEST);
  return {
    clusterId: toToken(message.clusterId, 'cluster id'),
    partition: toPartitionNumber(message.partition),
    epoch: message.epoch,
    source: toToken(message.source, 'source'),
    target: toToken(message.target, 'target'),
    moveId: toNumber(message.moveId, 'move id'),
    incarnation: toNumber(message.incarnation, 'incarnation'),
    targetIncarnation: toNumber(message.targetIncarnation, "the target's incarnation"),
    ok: message.ok,
    reason: toReason(message.reason, 'reason'),
  };
}

export function encodeMoveFinishedReply(reply: MoveFinishedReply): Uint8Array {
  return encodeVersioned(MoveFinishedReplySchema, {
    accepted: reply.accepted,
    reason: shortened(reply.reason),
    tableVersion: BigInt(reply.tableVersion),
  });
}

export function decodeMoveFinishedReply(bytes: Uint8Array): MoveFinishedReply {
  const message = decodeVersioned(MoveFinishedReplySchema, bytes, BOUNDS_OF_REQUEST);
  return {
    accepted: message.accepted,
    reason: toReason(message.reason, 'reason'),
    tableVersion: toNumber(message.tableVersion, 'table version'),
  };
}

export function encodeEpochReports({ served, failed, ...rest }: EpochReports): Uint8Array {
  return encodeVersioned(EpochReportsSchema, {
    ...rest,
    incarnation: BigInt(rest.incarnation),
    served: served.map(({ partition, epoch }) => ({ partition, epoch })),
    failed: failed.map((failure) => ({ ...failure, reason: PROMOTION_FAILURES.indexOf(failure.reason) })),
  });
}

export function decodeEpochReports(bytes: Uint8Array): EpochReports {
  const message = decodeVersioned(EpochReportsSchema, bytes, BOUNDS_OF_REPORTS);
  return {
    clusterId: toToken(message.clusterId, 'cluster id'),
    nodeId: toToken(message.nodeId, 'node id'),
    incarnation: toNumber(message.incarnation, 'incarnation'),
    served: message.served.map(({ partition, epoch }) => ({ partition: toPartitionNumber(partition), epoch })),
    failed: message.failed.map(({ partition, epoch, reason }) => ({
      partition: toPartitionNumber(partition),
      epoch,
      reason: toName(PROMOTION_FAILURES, reason, 'reason of a failed promotion'),
    })),
  };
}

export function encodeEpochReportsReply({ tableVersion }: EpochReportsReply): Uint8Array {
  return encodeVersioned(EpochReportsReplySchema, { tableVersion: BigInt(tableVersion) });
}

export function decodeEpochReportsReply(bytes: Uint8Array): EpochReportsReply {
  const message = decodeVersioned(EpochReportsReplySchema, bytes, BOUNDS_OF_REQUEST);
  return { tableVersion: toNumber(message.tableVersion, 'table version') };
}

export function encodeLeave(leave: Leave): Uint8Array {
  return encodeVersioned(LeaveSchema, { ...leave, incarnation: BigInt(leave.incarnation) });
}

export function decodeLeave(bytes: Uint8Array): Leave {
  const message = decodeVersioned(LeaveSchema, bytes, BOUNDS_OF_REQUEST);
  return {
    cluster: toToken(message.cluster, 'cluster'),
    nodeId: toToken(message.nodeId, 'node id'),
    incarnation: toNumber(message.incarnation, 'incarnation'),
  };
}

export function encodeRefused({ incarnation, reason, rollback }: Refused): Uint8Array {
  return encodeVersioned(RefusedSchema, {
    incarnation: BigInt(incarnation),
    reason: shortened(reason),
    rollback: ROLLBACKS.indexOf(rollback ?? 'unspecified'),
  });
}

export function decodeRefused(bytes: Uint8Array): Refused {
  const message = decodeVersioned(RefusedSchema, bytes, BOUNDS_OF_REQUEST);
  return {
    incarnation: toNumber(message.incarnation, 'incarnation'),
    reason: shortened(message.reason),
    ...(message.rollback === 0 ? {} : { rollback: toName(ROLLBACKS, message.rollback, 'rollback') }),
  };
}

export function encodeIdLost({ incarnation }: IdLost): Uint8Array {
  return encodeVersioned(IdLostSchema, { incarnation: BigInt(incarnation) });
}

export function decodeIdLost(bytes: Uint8Array): IdLost {
  const message = decodeVersioned(IdLostSchema, bytes, BOUNDS_OF_REQUEST);
  return { incarnation: toNumber(message.incarnation, 'incarnation') };
}

function shortened(reason: string): string {
  return reason.slice(0, CLUSTER_LIMITS.maxReasonLength);
}
