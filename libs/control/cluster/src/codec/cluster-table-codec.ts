/** Protobuf codec of the cluster table. A table that decodes is consistent, so callers do not validate it again. */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { assert, concatBytes, utf8Bytes } from '#libs/foundation/kernel';
import {
  NO_MOVE,
  NO_NODE,
  type ClusterTable,
  type TableNode,
  type TablePartition,
  type TableSetting,
} from '../table/cluster-table.js';
import {
  check,
  decodeMessage,
  decodeVersioned,
  eachField,
  toName,
  toNumber,
  toToken,
  toVisibleText,
} from './decode.js';
import { encodeMessage, encodeVersioned } from './encode.js';
import { toMember } from './member-codec.js';
import {
  ClusterTableSchema,
  type ClusterTable as TableMessage,
  type TableNode as NodeMessage,
  type TableNodeSchema,
  type TablePartition as PartitionMessage,
  TablePartitionSchema,
  type TableSetting as SettingMessage,
} from '../generated/hypercache/control/v1/cluster_table_pb.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { MEMBER_ROLES, NODE_STATUSES } from '../table/member.js';
import { fromLibrary, toLibrary } from './library-codec.js';
import { sharing } from './shared-decoding.js';
import { fromStores, toStores } from './store-codec.js';
import { fromUser, toUser } from './user-codec.js';

const BOUNDS_OF_TABLE = {
  maxBytes: CLUSTER_LIMITS.maxTableBytes,
  maxOccurrences: {
    8: CLUSTER_LIMITS.maxNodes,
    9: CLUSTER_LIMITS.maxPartitions,
    10: CLUSTER_LIMITS.maxStores,
    11: CLUSTER_LIMITS.maxSettings,
    12: CLUSTER_LIMITS.maxTtlPrefixesInAll,
    // Every user counts as more than 16 bytes.
    14: CLUSTER_LIMITS.maxUsersBytes / 16,
    15: CLUSTER_LIMITS.maxTogetherPrefixesInAll + CLUSTER_LIMITS.maxStores,
    16: CLUSTER_LIMITS.maxLibraries,
  },
};

export const PARTITIONS_FIELD = 9;

/** Successive tables share the objects of their unchanged partitions, so each is encoded once. */
const partitionFields = new WeakMap<TablePartition, Uint8Array>();

export function encodeClusterTable(table: ClusterTable): Uint8Array {
  const rest = encodeWithoutPartitions(table);
  let split = 0;
  eachField('ClusterTable', rest, (field, _, end) => {
    if (field < PARTITIONS_FIELD) split = end;
    return field < PARTITIONS_FIELD;
  });
  const bytes = concatBytes([rest.subarray(0, split), ...table.partitions.map(encodePartition), rest.subarray(split)]);
  assert(bytes.length <= CLUSTER_LIMITS.maxTableBytes, 'a table within its limits fits one message');
  return bytes;
}

/** Returns the partition's field, including its tag. */
function encodePartition(partition: TablePartition): Uint8Array {
  const known = partitionFields.get(partition);
  if (known !== undefined) return known;
  const message = encodeMessage(TablePartitionSchema, fromPartition(partition));
  const field = new BinaryWriter().tag(PARTITIONS_FIELD, WireType.LengthDelimited).bytes(message).finish();
  partitionFields.set(partition, field);
  return field;
}

function encodeWithoutPartitions(table: ClusterTable): Uint8Array {
  return encodeVersioned(ClusterTableSchema, {
    ...table,
    tableVersion: BigInt(table.tableVersion),
    partitionCount: table.partitions.length,
    partitions: [],
    nodes: table.nodes.map(fromNode),
    ...fromStores(table.stores),
    settings: table.settings.map(({ path, value }) => ({ path, value })),
    users: (table.users ?? []).map(fromUser),
    libraries: (table.libraries ?? []).map(fromLibrary),
    scriptGeneration: BigInt(table.scriptGeneration ?? 0),
  });
}

/** Decodes a table without retaining `bytes`. Throws DecodeError if the table is inconsistent or oversized. */
export const decodeClusterTable = sharing(toClusterTable);

function toClusterTable(bytes: Uint8Array): ClusterTable {
  const message = decodeVersioned(ClusterTableSchema, bytes, BOUNDS_OF_TABLE);
  checkPartitionCount(message);
  const nodes = toNodes(message);
  const stores = toStores(message);
  checkDistinct(stores, (store) => store.id, 'store id');
  checkDistinct(stores, (store) => store.name, 'store name');
  const settings = message.settings.map(toSetting);
  checkDistinct(settings, (setting) => setting.path, 'setting');
  const users = message.users.map(toUser);
  checkDistinct(users, (user) => user.name, 'user');
  const libraries = message.libraries.map(toLibrary);
  checkDistinct(libraries, (library) => library.name, 'library');
  const scriptGeneration = toNumber(message.scriptGeneration, 'script generation');
  return {
    featureLevel: message.featureLevel,
    clusterId: toToken(message.clusterId, 'cluster id'),
    clusterName: toToken(message.clusterName, 'cluster name'),
    hashSeed: message.hashSeed,
    tableVersion: toTableVersion(message.tableVersion),
    nodes,
    partitions: message.partitions.map((partition, number) => toPartition(partition, number, nodes)),
    stores,
    settings,
    ...(message.rebalanceStopped ? { rebalanceStopped: true } : {}),
    ...(users.length === 0 ? {} : { users }),
    ...(libraries.length === 0 ? {} : { libraries }),
    ...(scriptGeneration === 0 ? {} : { scriptGeneration }),
    ...(message.switchEpoch === 0 ? {} : { switchEpoch: message.switchEpoch }),
    ...(message.fence === 0 ? {} : { fence: message.fence }),
    ...(message.lastStoreId === 0 ? {} : { lastStoreId: message.lastStoreId }),
  };
}

/** Decodes the fields, including their tags, of the partitions with these numbers in a table with these nodes. */
export function decodePartitions(
  fields: readonly Uint8Array[],
  numbers: readonly number[],
  nodes: readonly TableNode[],
): readonly TablePartition[] {
  const { partitions } = decodeMessage(ClusterTableSchema, concatBytes(fields), BOUNDS_OF_TABLE);
  return partitions.map((partition, at) => toPartition(partition, numbers[at], nodes));
}

/** Decodes the fields of all nodes, including their tags. */
export function decodeNodes(fields: Uint8Array): readonly TableNode[] {
  return toNodes(decodeMessage(ClusterTableSchema, fields, BOUNDS_OF_TABLE));
}

function toNodes(message: TableMessage): readonly TableNode[] {
  const nodes = message.nodes.map(toNode);
  checkDistinct(nodes, (node) => node.nodeId, 'node id');
  return nodes;
}

/** Decodes the version field, including its tag. */
export function decodeTableVersion(field: Uint8Array): number {
  return toTableVersion(decodeMessage(ClusterTableSchema, field, BOUNDS_OF_TABLE).tableVersion);
}

function toTableVersion(version: bigint): number {
  check(version > 0n, 'table version: 0');
  return toNumber(version, 'table version');
}

function checkPartitionCount(message: TableMessage): void {
  const count = message.partitionCount;
  check(isPartitionCount(count), `partition count ${count}: not a power of two from 1 to 16384`);
  check(message.partitions.length === count, `${message.partitions.length} partitions, expected ${count}`);
}

export function isPartitionCount(count: number): boolean {
  return Number.isInteger(count) && count >= 1 && count <= CLUSTER_LIMITS.maxPartitions && (count & (count - 1)) === 0;
}

function checkDistinct<T>(items: readonly T[], keyOf: (item: T) => string | number, what: string): void {
  const seen = new Set<string | number>();
  for (const item of items) {
    const key = keyOf(item);
    check(!seen.has(key), `${what} "${key}" occurs twice`);
    seen.add(key);
  }
}

export function fromNode(node: TableNode): MessageInitShape<typeof TableNodeSchema> {
  return {
    ...node,
    role: MEMBER_ROLES.indexOf(node.role),
    incarnation: BigInt(node.incarnation),
    status: NODE_STATUSES.indexOf(node.status),
  };
}

export function toNode(message: NodeMessage): TableNode {
  return {
    ...toMember(message),
    status: toName(NODE_STATUSES, message.status, 'status'),
    ...(message.raftId === 0 ? {} : { raftId: message.raftId }),
    ...(message.readsZstd ? { readsZstd: true } : {}),
    ...(message.isVolatile ? { isVolatile: true } : {}),
  };
}

/** Omits the values that every single-owner table has, so that the encoding of such tables does not change. */
function fromPartition(partition: TablePartition): MessageInitShape<typeof TablePartitionSchema> {
  const { epoch, owners, primary, outgoing, movingTo, movingFrom, moveId, moveTraceparent = '' } = partition;
  return {
    epoch,
    owners: [...owners],
    movingTo: movingTo + 1,
    moveId: BigInt(moveId),
    primary: primary === (owners[0] ?? NO_NODE) ? 0 : primary + 1,
    outgoing: [...outgoing],
    ...(movingTo === NO_NODE || movingFrom === primary ? {} : { movingFrom: movingFrom + 1 }),
    moveTraceparent: movingTo === NO_NODE ? '' : moveTraceparent,
  };
}

function toPartition(message: PartitionMessage, number: number, nodes: readonly TableNode[]): TablePartition {
  const { epoch, owners, outgoing } = message;
  checkOwners(owners, number, nodes);
  checkOwners(outgoing, number, nodes);
  const primary = message.primary === 0 ? (owners[0] ?? NO_NODE) : message.primary - 1;
  check(primary === NO_NODE || owners.includes(primary), `partition ${number}: its primary is none of its owners`);
  const movingTo = message.movingTo - 1;
  const moveId = toNumber(message.moveId, 'move id');
  check(moveId > 0 === (movingTo !== NO_NODE), `partition ${number}: a move has an id, and only a move`);
  if (movingTo === NO_NODE) return { epoch, owners, primary, outgoing, ...NO_MOVE };
  checkStorageNode(movingTo, number, nodes);
  const movingFrom = message.movingFrom === undefined ? primary : message.movingFrom - 1;
  // The target may already be an owner at a later position than the one it replaces. The two then swap positions.
  const place = owners.indexOf(movingTo);
  check(
    owners.length > 0 && (place < 0 || place > owners.indexOf(movingFrom)),
    `partition ${number}: moves to its owner`,
  );
  check(place < 0 || movingFrom !== NO_NODE, `partition ${number}: moves to its owner`);
  check(movingFrom === NO_NODE || owners.includes(movingFrom), `partition ${number}: moves from none of its owners`);
  const { moveTraceparent } = message;
  return {
    epoch,
    owners,
    primary,
    outgoing,
    movingTo,
    movingFrom,
    moveId,
    ...(moveTraceparent && { moveTraceparent }),
  };
}

function checkOwners(owners: readonly number[], partition: number, nodes: readonly TableNode[]): void {
  check(owners.length <= CLUSTER_LIMITS.maxOwners, `partition ${partition}: ${owners.length} owners`);
  for (let rank = 0; rank < owners.length; rank++) {
    checkStorageNode(owners[rank], partition, nodes);
    check(owners.indexOf(owners[rank]) === rank, `partition ${partition}: an owner occurs twice`);
  }
}

function checkStorageNode(index: number, partition: number, nodes: readonly TableNode[]): void {
  check(index < nodes.length, `partition ${partition}: there is no node ${index}`);
  check(nodes[index].role === 'storage-node', `partition ${partition}: node ${index} is no storage node`);
}

function toSetting({ path, value }: SettingMessage): TableSetting {
  const { maxSettingPathLength, maxSettingValueBytes } = CLUSTER_LIMITS;
  check(utf8Bytes(value).length <= maxSettingValueBytes, 'value of a setting: too long');
  return { path: toVisibleText(path, 'path of a setting', maxSettingPathLength), value };
}
