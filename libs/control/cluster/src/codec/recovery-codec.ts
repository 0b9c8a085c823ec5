/** Protobuf codecs of the messages in `messages/recovery.ts`. The decoders throw DecodeError on invalid input. */
import {
  RecoveryReplySchema,
  RecoveryRequestSchema,
  SavedStateRequestSchema,
  SavedStateSchema,
} from '../generated/hypercache/control/v1/recovery_pb.js';
import { CLUSTER_LIMITS } from '../limits.js';
import type { RecoveryReply, RecoveryRequest, SavedState } from '../messages/recovery.js';
import { decodeClusterTable, encodeClusterTable } from './cluster-table-codec.js';
import { decodeVersioned, toNumber, toReason, toToken } from './decode.js';
import { encodeVersioned } from './encode.js';

const BOUNDS = { maxBytes: CLUSTER_LIMITS.maxStateBytes, maxOccurrences: { 2: CLUSTER_LIMITS.maxNodes } };

export function encodeRecoveryRequest({ lost, isConfirmed }: RecoveryRequest): Uint8Array {
  return encodeVersioned(RecoveryRequestSchema, { lost: [...lost], isConfirmed });
}

export function decodeRecoveryRequest(bytes: Uint8Array): RecoveryRequest {
  const { lost, isConfirmed } = decodeVersioned(RecoveryRequestSchema, bytes, BOUNDS);
  return { lost: lost.map((nodeId) => toToken(nodeId, 'node id')), isConfirmed };
}

export function encodeRecoveryReply({ ok, text }: RecoveryReply): Uint8Array {
  return encodeVersioned(RecoveryReplySchema, { ok, text });
}

export function decodeRecoveryReply(bytes: Uint8Array): RecoveryReply {
  const { ok, text } = decodeVersioned(RecoveryReplySchema, bytes, BOUNDS);
  return { ok, text };
}

/** The node saves `fence` before it replies. 0 changes nothing. */
export function encodeSavedStateRequest(fence: number): Uint8Array {
  return encodeVersioned(SavedStateRequestSchema, { fence });
}

export function decodeSavedStateRequest(bytes: Uint8Array): { readonly fence: number } {
  const { fence } = decodeVersioned(SavedStateRequestSchema, bytes, BOUNDS);
  return { fence };
}

export function encodeSavedState({ table, sealedEpoch, fence, problem, copiedAtMs = 0 }: SavedState): Uint8Array {
  return encodeVersioned(SavedStateSchema, {
    table: table === undefined ? new Uint8Array(0) : encodeClusterTable(table),
    sealedEpoch,
    fence,
    problem: problem.slice(0, CLUSTER_LIMITS.maxReasonLength),
    copiedAtMs: BigInt(copiedAtMs),
  });
}

export function decodeSavedState(bytes: Uint8Array): SavedState {
  const { table, sealedEpoch, fence, problem, copiedAtMs } = decodeVersioned(SavedStateSchema, bytes, BOUNDS);
  return {
    table: table.length === 0 ? undefined : decodeClusterTable(table),
    sealedEpoch,
    fence,
    problem: toReason(problem, 'problem'),
    ...(copiedAtMs > 0n && { copiedAtMs: toNumber(copiedAtMs, 'time of a copy') }),
  };
}
