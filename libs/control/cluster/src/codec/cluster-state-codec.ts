/** Protobuf codec of a coordinator's state, as stored on disk. */
import type { ClusterState } from '../state-machine/cluster-state.js';
import { decodeClusterTable, encodeClusterTable } from './cluster-table-codec.js';
import { check, decodeVersioned, toNumber, toToken } from './decode.js';
import { encodeVersioned } from './encode.js';
import { CoordinatorStateSchema } from '../generated/hypercache/control/v1/coordinator_state_pb.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { RememberedRequests } from '../state-machine/remembered-requests.js';

const BOUNDS_OF_STATE = {
  maxBytes: CLUSTER_LIMITS.maxStateBytes,
  maxOccurrences: {
    4: CLUSTER_LIMITS.maxNodes,
    6: CLUSTER_LIMITS.maxRememberedRequests,
    7: CLUSTER_LIMITS.maxNodes,
  },
};

export function encodeClusterState(state: ClusterState): Uint8Array {
  return encodeVersioned(CoordinatorStateSchema, {
    eventIndex: BigInt(state.eventIndex),
    table: state.table === undefined ? new Uint8Array(0) : encodeClusterTable(state.table),
    superseded: [...state.superseded].map(([nodeId, incarnations]) => ({
      nodeId,
      incarnations: incarnations.map(BigInt),
    })),
    lastStoreId: state.lastStoreId,
    draining: [...state.draining].map(([nodeId, drained]) => ({ nodeId, drained })),
    rebalanceStopped: state.table?.rebalanceStopped === true,
    requests: [...state.requests].map(([requestId, tableVersion]) => ({
      requestId,
      tableVersion: BigInt(tableVersion),
    })),
  });
}

/** Decodes a coordinator's state without retaining `bytes`. Throws DecodeError on invalid input. */
export function decodeClusterState(bytes: Uint8Array): ClusterState {
  const message = decodeVersioned(CoordinatorStateSchema, bytes, BOUNDS_OF_STATE);
  const superseded = new Map<string, readonly number[]>();
  for (const { nodeId, incarnations } of message.superseded) {
    check(incarnations.length <= CLUSTER_LIMITS.maxSuperseded, `superseded processes of "${nodeId}": too many`);
    superseded.set(
      toToken(nodeId, 'node id'),
      incarnations.map((incarnation) => toNumber(incarnation, 'incarnation')),
    );
  }
  const written = message.table.length === 0 ? undefined : decodeClusterTable(message.table);
  const table = written && message.rebalanceStopped ? { ...written, rebalanceStopped: true as const } : written;
  const highestStoreId = Math.max(0, ...(table?.stores ?? []).map(({ id }) => id));
  return {
    eventIndex: toNumber(message.eventIndex, 'event index'),
    table,
    superseded,
    // An earlier release derived ids from names and did not store the last id.
    lastStoreId: message.lastStoreId === 0 ? highestStoreId : message.lastStoreId,
    draining: new Map(message.draining.map(({ nodeId, drained }) => [toToken(nodeId, 'draining node'), drained])),
    requests: RememberedRequests.from(
      message.requests.map(({ requestId, tableVersion }) => [
        toToken(requestId, 'request id'),
        toNumber(tableVersion, 'table version'),
      ]),
    ),
  };
}
