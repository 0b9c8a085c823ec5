/**
 * Protobuf codecs of change requests and replies. All decoders throw DecodeError on invalid input and do not retain it.
 */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { assertNever } from '#libs/foundation/kernel';
import {
  INDEX_ACTIONS,
  LIBRARY_POLICIES,
  REFUSAL_CODES,
  RELOCATE_ACTIONS,
  type ChangeReply,
  type ChangeRequest,
  type Requester,
  type ClusterChange,
} from '../messages/cluster-change.js';
import { check, decodeVersioned, toChoice, toName, toNumber, toReason, toToken } from './decode.js';
import { encodeVersioned } from './encode.js';
import {
  ChangeReplySchema,
  ChangeRequestSchema,
  type Change as ChangeMessage,
  type ChangeSchema,
  type StoreFields,
  type StoreFieldsSchema,
} from '../generated/hypercache/control/v1/changes_pb.js';
import { CLUSTER_LIMITS } from '../limits.js';
import {
  fromMarker,
  fromRelocation,
  toAllowed,
  toMarker,
  toPrefix,
  toRelocation,
  toStoreNumber,
  toTogether,
} from './store-codec.js';
import { CONFLICT_POLICIES, CONSISTENCY_LEVELS, FAILOVER_MODES } from '../stores/store-consistency.js';
import {
  CHANGE_LEVELS,
  STORE_TYPES,
  storeFromPreset,
  type StoreChanges,
  type StoreFilter,
} from '../stores/store-definition.js';
import { EVICTION_SCOPES, POLICY_NAMES } from '../stores/store-policies.js';
import { fromLibrary, toLibrary } from './library-codec.js';
import { fromUser, toUser } from './user-codec.js';
import { isUserEdit } from '../users/user-edits.js';

const BOUNDS_OF_REQUEST = {
  maxBytes: CLUSTER_LIMITS.maxMessageBytes + CLUSTER_LIMITS.maxLibrariesBytes,
  maxOccurrences: { 4: CLUSTER_LIMITS.maxChangesAtOnce },
};
const BOUNDS_OF_REPLY = { maxBytes: CLUSTER_LIMITS.maxMessageBytes, maxOccurrences: {} };

/** Encodes a change request. Throws RangeError if the changes do not fit in one message. */
export function encodeChangeRequest(request: ChangeRequest): Uint8Array {
  const { clusterId, requestId, traceparent = '' } = request;
  const changes = request.changes.map(fromChange);
  const requester = request.requester && fittedRequester(request.requester);
  const bytes = encodeVersioned(ChangeRequestSchema, { clusterId, requestId, changes, traceparent, requester });
  const hasLibraries = request.changes.some(({ type }) => type === 'LoadLibraries');
  const maxBytes = hasLibraries ? BOUNDS_OF_REQUEST.maxBytes : CLUSTER_LIMITS.maxMessageBytes;
  if (bytes.length > maxBytes)
    throw new RangeError(`the changes have ${bytes.length} bytes; at most ${maxBytes} are taken`);
  return bytes;
}

export function decodeChangeRequest(bytes: Uint8Array): ChangeRequest {
  const message = decodeVersioned(ChangeRequestSchema, bytes, BOUNDS_OF_REQUEST);
  return {
    clusterId: toToken(message.clusterId, 'cluster id'),
    requestId: toToken(message.requestId, 'request id'),
    changes: message.changes.map(toChange),
    ...(message.traceparent !== '' && { traceparent: message.traceparent }),
    ...(message.requester && { requester: fittedRequester(message.requester) }),
  };
}

function fittedRequester({ user, address }: Requester): Requester {
  const { maxReasonLength } = CLUSTER_LIMITS;
  return { user: user.slice(0, maxReasonLength), address: address.slice(0, maxReasonLength) };
}

export function encodeChangeReply(reply: ChangeReply): Uint8Array {
  if (reply.accepted)
    return encodeVersioned(ChangeReplySchema, { accepted: true, tableVersion: BigInt(reply.tableVersion) });
  const reason = reply.reason.slice(0, CLUSTER_LIMITS.maxReasonLength);
  return encodeVersioned(ChangeReplySchema, { refusal: REFUSAL_CODES.indexOf(reply.code) + 1, reason });
}

export function decodeChangeReply(bytes: Uint8Array): ChangeReply {
  const message = decodeVersioned(ChangeReplySchema, bytes, BOUNDS_OF_REPLY);
  if (message.accepted) return { accepted: true, tableVersion: toNumber(message.tableVersion, 'table version') };
  const code = toName(['unspecified', ...REFUSAL_CODES], message.refusal, 'refusal');
  return { accepted: false, code, reason: toReason(message.reason, 'reason') };
}

function fromChange(change: ClusterChange): MessageInitShape<typeof ChangeSchema> {
  switch (change.type) {
    case 'CreateStore':
      return { change: { case: 'createStore', value: fromFields(change.definition.name, change.definition) } };
    case 'AlterStore':
      return { change: { case: 'alterStore', value: fromFields(change.name, change.changes) } };
    case 'DropStore':
      return { change: { case: 'dropStore', value: { name: change.name } } };
    case 'ChangeSetting':
      return { change: { case: 'changeSetting', value: { path: change.path, value: change.value } } };
    case 'ResetSetting':
      return { change: { case: 'resetSetting', value: { path: change.path } } };
    case 'ChangeUser':
      return {
        change: {
          case: 'changeUser',
          value: { initial: fromUser(change.initial), edits: [...change.edits], newBasis: change.newBasis ?? 0 },
        },
      };
    case 'RemoveUser':
      return { change: { case: 'removeUser', value: { name: change.name } } };
    case 'LoadLibraries':
      return { change: { case: 'loadLibraries', value: { ...change, libraries: change.libraries.map(fromLibrary) } } };
    case 'ChangeIndex':
      return { change: { case: 'changeIndex', value: { ...change, words: [...change.words] } } };
    case 'Relocate': {
      const value = { ...change, relocation: fromRelocation(change.relocation), atMs: BigInt(change.atMs) };
      return { change: { case: 'relocate', value } };
    }
    case 'ForgetHistory':
      return { change: { case: 'forgetHistory', value: { ...change, marker: fromMarker(change.marker) } } };
    case 'DeleteLibrary':
      return { change: { case: 'deleteLibrary', value: { name: change.name } } };
    case 'FlushScripts':
      return { change: { case: 'flushScripts', value: {} } };
    case 'AuditCommand':
      return { change: { case: 'auditCommand', value: change } };
    case 'DrainNode':
      return { change: { case: 'drainNode', value: { nodeId: change.nodeId } } };
    case 'UndrainNode':
      return { change: { case: 'undrainNode', value: { nodeId: change.nodeId } } };
    case 'ForgetNode':
      return { change: { case: 'forgetNode', value: { nodeId: change.nodeId, force: change.force === true } } };
    case 'FailOverNode':
      return { change: { case: 'failOverNode', value: { nodeId: change.nodeId } } };
    case 'MovePrimary':
      return { change: { case: 'movePrimary', value: { partition: change.partition, target: change.target } } };
    case 'Rebalance':
      return { change: { case: 'rebalance', value: {} } };
    case 'CancelMoves':
      return { change: { case: 'cancelMoves', value: { nodeId: change.nodeId } } };
    default:
      return assertNever(change);
  }
}

function fromFields(name: string, changes: StoreChanges): MessageInitShape<typeof StoreFieldsSchema> {
  const { ttlPrefixes, ttlPrefixChanges, filter } = changes;
  return {
    ...changes,
    name,
    memoryLimitBytes: toBigInt(changes.memoryLimitBytes),
    defaultTtlMs: toBigInt(changes.defaultTtlMs),
    replacesTtlPrefixes: ttlPrefixes !== undefined,
    ttlPrefixes: (ttlPrefixes ?? []).map(({ prefix, ttlMs }) => ({ prefix, ttlMs: BigInt(ttlMs) })),
    ttlPrefixChanges: (ttlPrefixChanges ?? []).map(({ prefix, ttlMs }) => ({ prefix, ttlMs: toBigInt(ttlMs) })),
    idleTtlMs: toBigInt(changes.idleTtlMs),
    maxTtlMs: toBigInt(changes.maxTtlMs),
    isTiered: changes.engine === undefined ? undefined : changes.engine === 'tiered',
    maxDiskBytes: toBigInt(changes.maxDiskBytes),
    historyMs: toBigInt(changes.historyMs),
    maxHistoryBytes: toBigInt(changes.maxHistoryBytes),
    filterEnabled: filter?.enabled,
    filterFalsePositiveRate: filter?.falsePositiveRate,
    filterNearStalenessMs: filter?.nearStalenessMs,
    together: changes.together && { prefixes: [...changes.together] },
  };
}

function toBigInt(value: number | undefined): bigint | undefined {
  return value === undefined ? undefined : BigInt(value);
}

function toChange({ change }: ChangeMessage): ClusterChange {
  switch (change.case) {
    case 'createStore': {
      const changes = toChanges(change.value);
      const { type, ttlPrefixChanges, filter, ...given } = changes;
      check(type !== undefined && filter !== undefined, 'a new store: fields are missing');
      check(ttlPrefixChanges === undefined, 'a new store: has no prefixes to change');
      const { enabled, falsePositiveRate, nearStalenessMs = 0 } = filter;
      check(enabled !== undefined && falsePositiveRate !== undefined, 'a new store: its filter is missing');
      const overrides = { ...given, name: change.value.name, filter: { enabled, falsePositiveRate, nearStalenessMs } };
      return { type: 'CreateStore', definition: storeFromPreset(type, overrides) };
    }
    case 'alterStore':
      return { type: 'AlterStore', name: change.value.name, changes: toChanges(change.value) };
    case 'dropStore':
      return { type: 'DropStore', name: change.value.name };
    case 'changeSetting':
      return { type: 'ChangeSetting', path: change.value.path, value: change.value.value };
    case 'resetSetting':
      return { type: 'ResetSetting', path: change.value.path };
    case 'changeUser': {
      const { initial, edits, newBasis } = change.value;
      check(initial !== undefined, 'a change of a user: without the user');
      check(edits.every(isUserEdit), 'a change of a user: unknown edit');
      return { type: 'ChangeUser', initial: toUser(initial), edits, ...(newBasis !== 0 && { newBasis }) };
    }
    case 'removeUser':
      return { type: 'RemoveUser', name: change.value.name };
    case 'loadLibraries': {
      const { libraries, maxBytes } = change.value;
      const policy = toChoice(LIBRARY_POLICIES, change.value.policy, 'policy for libraries');
      return { type: 'LoadLibraries', libraries: libraries.map(toLibrary), policy, maxBytes };
    }
    case 'changeIndex': {
      const { storeId, name, words, maxBytes, isConfined } = change.value;
      const action = toChoice(INDEX_ACTIONS, change.value.action, 'action on an index');
      return { type: 'ChangeIndex', storeId, action, name, words, maxBytes, ...(isConfined && { isConfined }) };
    }
    case 'relocate': {
      const { storeId, relocation, atMs } = change.value;
      check(relocation !== undefined, 'a change of prefixes: without its prefixes');
      const action = toChoice(RELOCATE_ACTIONS, change.value.action, 'step of a change of prefixes');
      return {
        type: 'Relocate',
        storeId,
        action,
        relocation: toRelocation(relocation),
        atMs: toNumber(atMs, 'time of a switch'),
      };
    }
    case 'forgetHistory': {
      const { storeId, marker, maxBytes } = change.value;
      check(marker !== undefined, 'a request to forget versions: without its marker');
      return { type: 'ForgetHistory', storeId, marker: toMarker(marker), maxBytes };
    }
    case 'deleteLibrary':
      return { type: 'DeleteLibrary', name: change.value.name };
    case 'flushScripts':
      return { type: 'FlushScripts' };
    case 'auditCommand': {
      const { database, count } = change.value;
      const [command, store, error] = (['command', 'store', 'error'] as const).map((n) => toReason(change.value[n], n));
      return { type: 'AuditCommand', command, store, database, error, count };
    }
    case 'drainNode':
      return { type: 'DrainNode', nodeId: change.value.nodeId };
    case 'undrainNode':
      return { type: 'UndrainNode', nodeId: change.value.nodeId };
    case 'forgetNode':
      return { type: 'ForgetNode', nodeId: change.value.nodeId, ...(change.value.force && { force: true }) };
    case 'failOverNode':
      return { type: 'FailOverNode', nodeId: change.value.nodeId };
    case 'movePrimary':
      return { type: 'MovePrimary', partition: change.value.partition, target: change.value.target };
    case 'rebalance':
      return { type: 'Rebalance' };
    case 'cancelMoves':
      return { type: 'CancelMoves', nodeId: change.value.nodeId };
    case undefined:
      check(false, 'a change of a kind that this release does not know');
      break;
    default:
      return assertNever(change);
  }
}

const NUMBER_FIELDS = [
  'memoryLimitBytes',
  'defaultTtlMs',
  'idleTtlMs',
  'maxTtlMs',
  'maxDiskBytes',
  'historyMs',
  'maxHistoryBytes',
] as const;

function toChanges(fields: StoreFields): StoreChanges {
  const changes: { -readonly [Field in keyof StoreChanges]: StoreChanges[Field] } = {};
  if (fields.type !== undefined) changes.type = toChoice(STORE_TYPES, fields.type, 'store type');
  if (fields.policy !== undefined) changes.policy = toChoice(POLICY_NAMES, fields.policy, 'policy');
  if (fields.evictionScope !== undefined) {
    changes.evictionScope = toChoice(EVICTION_SCOPES, fields.evictionScope, 'eviction scope');
  }
  for (const field of NUMBER_FIELDS) {
    const value = fields[field];
    if (value !== undefined) changes[field] = toStoreNumber(field, value);
  }
  if (fields.isHistoryAmbiguous) changes.isHistoryAmbiguous = true;
  if (fields.durable !== undefined) changes.durable = fields.durable;
  if (fields.timestamps !== undefined) changes.timestamps = fields.timestamps;
  if (fields.standsForRandom !== undefined) changes.standsForRandom = fields.standsForRandom;
  if (fields.isTiered !== undefined) changes.engine = fields.isTiered ? 'tiered' : 'memory';
  if (fields.replicas !== undefined) changes.replicas = toAllowed('replicas', fields.replicas);
  if (fields.changes !== undefined) changes.changes = toChoice(CHANGE_LEVELS, fields.changes, 'changes');
  if (fields.consistency !== undefined) {
    changes.consistency = toChoice(CONSISTENCY_LEVELS, fields.consistency, 'consistency');
  }
  if (fields.failover !== undefined) changes.failover = toChoice(FAILOVER_MODES, fields.failover, 'failover');
  if (fields.conflicts !== undefined) changes.conflicts = toChoice(CONFLICT_POLICIES, fields.conflicts, 'conflicts');
  if (fields.replicaStalenessMs !== undefined) {
    changes.replicaStalenessMs = toAllowed('replicaStalenessMs', fields.replicaStalenessMs);
  }
  if (fields.together !== undefined) changes.together = toTogether(fields.together.prefixes);
  if (fields.replacesTtlPrefixes) changes.ttlPrefixes = fields.ttlPrefixes.map(toPrefix);
  if (fields.ttlPrefixChanges.length > 0) {
    changes.ttlPrefixChanges = fields.ttlPrefixChanges.map(({ prefix, ttlMs }) => {
      const read = toPrefix({ prefix, ttlMs: ttlMs ?? 0n });
      return ttlMs === undefined ? { prefix, ttlMs } : read;
    });
  }
  const filter = toFilter(fields);
  if (filter !== undefined) changes.filter = filter;
  return changes;
}

function toFilter(fields: StoreFields): Partial<StoreFilter> | undefined {
  const { filterEnabled, filterFalsePositiveRate, filterNearStalenessMs } = fields;
  const given = {
    ...(filterEnabled === undefined ? {} : { enabled: filterEnabled }),
    ...(filterFalsePositiveRate === undefined
      ? {}
      : { falsePositiveRate: toAllowed('filter.falsePositiveRate', filterFalsePositiveRate) }),
    ...(filterNearStalenessMs === undefined
      ? {}
      : { nearStalenessMs: toAllowed('filter.nearStalenessMs', filterNearStalenessMs) }),
  };
  return Object.keys(given).length === 0 ? undefined : given;
}
