/** How each cluster event is replicated: its code, which never changes, and its fields in their order. */
import {
  latin1Bytes,
  latin1Text,
  utf8Bytes,
  utf8Text,
  type ByteReader,
  type ByteWriter,
} from '#libs/foundation/kernel';
import { PRIMARY_CHANGE_REASONS, type ClusterEvent, type ClusterEventName } from '../state-machine/cluster-event.js';
import { fromNode, toNode } from './cluster-table-codec.js';
import type { TableNode, TableStore } from '../table/cluster-table.js';
import { check, decodeMessage, toOptionalToken, toPartitionNumber, toReason, toToken } from './decode.js';
import { encodeMessage } from './encode.js';
import { ClusterTableSchema, TableNodeSchema } from '../generated/hypercache/control/v1/cluster_table_pb.js';
import type { Requester } from '../messages/cluster-change.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { decodeLibrary, encodeLibrary } from './library-codec.js';
import { fromStores, toStores } from './store-codec.js';
import { decodeUser, encodeUser } from './user-codec.js';

/** Writes and reads one field. `read` throws DecodeError. */
export interface FieldCodec<T> {
  write(writer: ByteWriter, value: T): void;
  read(reader: ByteReader): T;
}

type EventOf<Name> = ClusterEvent extends infer E
  ? E extends { type: infer T }
    ? Name extends T
      ? E
      : never
    : never
  : never;

type EventRows = {
  readonly [Name in ClusterEventName]: {
    readonly code: number;
    readonly fields: {
      readonly [Field in Exclude<keyof EventOf<Name>, 'type' | 'requester'>]: FieldCodec<EventOf<Name>[Field]>;
    };
  };
};

const MAX_NODE_BYTES = 2048;
const BOUNDS_OF_NODE = { maxBytes: MAX_NODE_BYTES, maxOccurrences: {} };
const BOUNDS_OF_STORES = {
  maxBytes: CLUSTER_LIMITS.maxTableBytes,
  maxOccurrences: {
    10: CLUSTER_LIMITS.maxStores,
    12: CLUSTER_LIMITS.maxTtlPrefixesInAll,
    15: CLUSTER_LIMITS.maxTogetherPrefixesInAll + CLUSTER_LIMITS.maxStores,
  },
};

const U16: FieldCodec<number> = { write: (writer, value) => writer.u16(value), read: (reader) => reader.u16() };
const U32: FieldCodec<number> = { write: (writer, value) => writer.u32(value), read: (reader) => reader.u32() };
const U53: FieldCodec<number> = { write: (writer, value) => writer.u53(value), read: (reader) => reader.u53() };

const PARTITION: FieldCodec<number> = {
  write: (writer, value) => writer.u16(value),
  read: (reader) => toPartitionNumber(reader.u16()),
};

/** A name that is one subject token: u8 length and ASCII. */
function tokenOf(what: string, validate = toToken): FieldCodec<string> {
  return {
    write: (writer, value) => {
      writer.u8(value.length);
      writer.bytes(latin1Bytes(value));
    },
    read: (reader) => validate(shortText(reader), what),
  };
}

const NODE_ID = tokenOf('node id');

/** Empty if the event was not caused by a request. */
const REQUEST_ID = tokenOf('request id', toOptionalToken);

/** Encodes a choice as its index in the list, which is append-only. */
function choiceOf<Choice extends string>(choices: readonly Choice[], what: string): FieldCodec<Choice> {
  return {
    write: (writer, value) => writer.u8(choices.indexOf(value)),
    read: (reader) => {
      const choice = choices.at(reader.u8());
      check(choice !== undefined, `${what}: unknown`);
      return choice;
    },
  };
}

/** Length u16, UTF-8. */
const TEXT: FieldCodec<string> = {
  write: (writer, value) => {
    const bytes = utf8Bytes(value);
    writer.u16(bytes.length);
    writer.bytes(bytes);
  },
  read: (reader) => toReason(utf8Text(readBytes(reader, reader.u16())), 'text'),
};

/** Length u32, protobuf. */
function messageOf<T>(encode: (value: T) => Uint8Array, decode: (bytes: Uint8Array) => T): FieldCodec<T> {
  return {
    write: (writer, value) => {
      const bytes = encode(value);
      writer.u32(bytes.length);
      writer.bytes(bytes);
    },
    read: (reader) => decode(readBytes(reader, reader.u32())),
  };
}

const NODE = messageOf<TableNode>(
  (node) => encodeMessage(TableNodeSchema, fromNode(node)),
  (bytes) => toNode(decodeMessage(TableNodeSchema, bytes, BOUNDS_OF_NODE)),
);

const STORES = messageOf<readonly TableStore[]>(
  (stores) => encodeMessage(ClusterTableSchema, fromStores(stores)),
  (bytes) => toStores(decodeMessage(ClusterTableSchema, bytes, BOUNDS_OF_STORES)),
);

const STORE: FieldCodec<TableStore> = {
  write: (writer, store) => STORES.write(writer, [store]),
  read: (reader) => {
    const [store, ...others] = STORES.read(reader);
    check(store !== undefined && others.length === 0, 'an event of one store names one');
    return store;
  },
};

const USER = messageOf(encodeUser, decodeUser);
const LIBRARY = messageOf(encodeLibrary, decodeLibrary);

function listOf<T>(element: FieldCodec<T>, maxLength: number): FieldCodec<readonly T[]> {
  return {
    write: (writer, values) => {
      writer.u16(values.length);
      for (const value of values) element.write(writer, value);
    },
    read: (reader) => {
      const length = reader.u16();
      check(length <= maxLength, `a list of ${length}: too long`);
      const values: T[] = [];
      for (let i = 0; i < length; i++) values.push(element.read(reader));
      return values;
    },
  };
}

/** Precedes an event that has a requester. No event may have this code. */
export const REQUESTER_PREFIX: FieldCodec<Requester> & { readonly code: number } = {
  code: 42,
  write: (writer, { user, address }) => {
    TEXT.write(writer, user);
    TEXT.write(writer, address);
  },
  read: (reader) => ({ user: TEXT.read(reader), address: TEXT.read(reader) }),
};

const MOVE = { partition: PARTITION, source: NODE_ID, target: NODE_ID };

export const EVENT_ROWS: EventRows = {
  ClusterFormed: {
    code: 1,
    fields: {
      clusterId: tokenOf('cluster id'),
      clusterName: tokenOf('cluster name'),
      hashSeed: U32,
      nodes: listOf(NODE, CLUSTER_LIMITS.maxNodes),
      owners: listOf(listOf(U16, CLUSTER_LIMITS.maxOwners), CLUSTER_LIMITS.maxPartitions),
      stores: STORES,
    },
  },
  NodeJoined: { code: 2, fields: { node: NODE } },
  NodeRestarted: { code: 3, fields: { node: NODE } },
  NodeSuspected: { code: 4, fields: { nodeId: NODE_ID } },
  NodeDown: { code: 5, fields: { nodeId: NODE_ID } },
  NodeUp: { code: 6, fields: { nodeId: NODE_ID } },
  NodeLeft: { code: 7, fields: { nodeId: NODE_ID } },
  NodeForgotten: { code: 8, fields: { nodeId: NODE_ID, requestId: REQUEST_ID } },
  MoveStarted: { code: 23, fields: { ...MOVE, replaces: tokenOf('node id', toOptionalToken), requestId: REQUEST_ID } },
  PartitionMoved: { code: 10, fields: MOVE },
  MoveAborted: { code: 11, fields: { ...MOVE, reason: TEXT } },
  StoreDefined: { code: 12, fields: { store: STORE, requestId: REQUEST_ID } },
  StoreAltered: { code: 13, fields: { store: STORE, requestId: REQUEST_ID } },
  StoreDropped: { code: 14, fields: { id: U16, name: TEXT, requestId: REQUEST_ID } },
  SettingChanged: { code: 15, fields: { path: TEXT, value: TEXT, requestId: REQUEST_ID } },
  SettingReset: { code: 16, fields: { path: TEXT, requestId: REQUEST_ID } },
  NodeChanged: { code: 17, fields: { nodeId: NODE_ID, weight: U16 } },
  NodeDraining: { code: 18, fields: { nodeId: NODE_ID, requestId: REQUEST_ID } },
  NodeDrained: { code: 19, fields: { nodeId: NODE_ID } },
  NodeUndrained: { code: 20, fields: { nodeId: NODE_ID, requestId: REQUEST_ID } },
  RebalanceRequested: { code: 21, fields: { requestId: REQUEST_ID } },
  RebalanceStopped: { code: 22, fields: { requestId: REQUEST_ID } },
  OwnerRemoved: { code: 24, fields: { partition: PARTITION, nodeId: NODE_ID } },
  PrimaryChanged: {
    code: 25,
    fields: {
      partition: PARTITION,
      primary: NODE_ID,
      reason: choiceOf(PRIMARY_CHANGE_REASONS, 'reason of another primary'),
      requestId: REQUEST_ID,
    },
  },
  LeaderElected: { code: 32, fields: { nodeId: NODE_ID, term: U53 } },
  FeatureLevelRaised: { code: 33, fields: { level: U16 } },
  UserChanged: { code: 34, fields: { user: USER, requestId: REQUEST_ID } },
  UserRemoved: { code: 35, fields: { name: TEXT, requestId: REQUEST_ID } },
  LibraryLoaded: { code: 36, fields: { library: LIBRARY, requestId: REQUEST_ID } },
  LibraryDeleted: { code: 37, fields: { name: TEXT, requestId: REQUEST_ID } },
  ScriptsFlushed: { code: 38, fields: { requestId: REQUEST_ID } },
  FactorSwitchBegun: { code: 39, fields: { epoch: U32 } },
  FactorSwitchAborted: { code: 40, fields: { epoch: U32 } },
  FactorsRaised: { code: 41, fields: { epoch: U32, atMs: U53 } },
  CommandAudited: {
    code: 43,
    fields: { command: TEXT, store: TEXT, database: U32, error: TEXT, count: U32, requestId: REQUEST_ID },
  },
  EpochServed: { code: 26, fields: { partition: PARTITION, epoch: U32 } },
};

function shortText(reader: ByteReader): string {
  const length = reader.u8();
  return latin1Text(reader.buffer, reader.skip(length), length);
}

function readBytes(reader: ByteReader, length: number): Uint8Array {
  const at = reader.skip(length);
  return reader.buffer.subarray(at, at + length);
}
