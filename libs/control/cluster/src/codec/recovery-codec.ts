/** Protobuf codecs of the messages in `messages/recovery.ts`. The decoders throw DecodeError on invalid input. */
import { create, toBinary } from '@bufbuild/protobuf';
import {
  RecoveryReplySchema,
  RecoveryRequestSchema,
  SavedStateRequestSchema,
  SavedStateSchema,
} from '../generated/hypercache/control/v1/recovery_pb.js';
import { CLUSTER_LIMITS } from '../limits.js';
import type { RecoveryReply, RecoveryRequest, SavedState } from '../messages/recovery.js';
import { FORMAT_VERSION } from '../versions.js';
import { decodeClusterTable, encodeClusterTable } from './cluster-table-codec.js';
import { checkFormatVersion, decodeMessage, toNumber, toReason, toToken } from './decode.js';

const BOUNDS = { maxBytes: CLUSTER_LIMITS.maxStateBytes, maxOccurrences: { 2: CLUSTER_LIMITS.maxNodes } };

export function encodeRecoveryRequest({ lost, isConfirmed }: RecoveryRequest): Uint8Array {
  const message = create(RecoveryRequestSchema, { formatVersion: FORMAT_VERSION, lost: [...lost], isConfirmed });
  return toBinary(RecoveryRequestSchema, message);
}

export function decodeRecoveryRequest(bytes: Uint8Array): RecoveryRequest {
  const { formatVersion, lost, isConfirmed } = decodeMessage(RecoveryRequestSchema, bytes, BOUNDS);
  checkFormatVersion('RecoveryRequest', formatVersion);
  return { lost: lost.map((nodeId) => toToken(nodeId, 'node id')), isConfirmed };
}

export function encodeRecoveryReply({ ok, text }: RecoveryReply): Uint8Array {
  return toBinary(RecoveryReplySchema, create(RecoveryReplySchema, { formatVersion: FORMAT_VERSION, ok, text }));
}

export function decodeRecoveryReply(bytes: Uint8Array): RecoveryReply {
  const { formatVersion, ok, text } = decodeMessage(RecoveryReplySchema, bytes, BOUNDS);
  checkFormatVersion('RecoveryReply', formatVersion);
  return { ok, text };
}

/** The node saves `fence` before it replies. 0 changes nothing. */
export function encodeSavedStateRequest(fence: number): Uint8Array {
  return toBinary(SavedStateRequestSchema, create(SavedStateRequestSchema, { formatVersion: FORMAT_VERSION, fence }));
}

export function decodeSavedStateRequest(bytes: Uint8Array): { readonly fence: number } {
  const { formatVersion, fence } = decodeMessage(SavedStateRequestSchema, bytes, BOUNDS);
  checkFormatVersion('SavedStateRequest', formatVersion);
  return { fence };
}

export function encodeSavedState({ table, sealedEpoch, fence, problem, copiedAtMs = 0 }: SavedState): Uint8Array {
  const message = create(SavedStateSchema, {
    formatVersion: FORMAT_VERSION,
    table: table === undefined ? new Uint8Array(0) : encodeClusterTable(table),
    sealedEpoch,
    fence,
    problem: problem.slice(0, CLUSTER_LIMITS.maxReasonLength),
    copiedAtMs: BigInt(copiedAtMs),
  });
  return toBinary(SavedStateSchema, message);
}

export function decodeSavedState(bytes: Uint8Array): SavedState {
  const { formatVersion, table, sealedEpoch, fence, problem, copiedAtMs } = decodeMessage(
    SavedStateSchema,
    bytes,
    BOUNDS,
  );
  checkFormatVersion('SavedState', formatVersion);
  return {
    table: table.length === 0 ? undefined : decodeClusterTable(table),
    sealedEpoch,
    fence,
    problem: toReason(problem, 'problem'),
    ...(copiedAtMs > 0n && { copiedAtMs: toNumber(copiedAtMs, 'time of a copy') }),
  };
}
