/** Stores of the cluster table as protobuf messages; the rest of the table is in cluster-table-codec.ts. */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { ALL_DATABASES, MAX_DATABASES, latin1Bytes, latin1Text, utf8Bytes } from '#libs/foundation/kernel';
import type { Gathering, Relocation, StorePlacement, TableStore } from '../table/cluster-table.js';
import { check, toChoice, toNumber } from './decode.js';
import type {
  ClusterTable as DecodedTable,
  ClusterTableSchema,
  ForgetMarker as MarkerMessage,
  ForgetMarkerSchema,
  GatheringSchema,
  Relocation as RelocationMessage,
  RelocationSchema,
  StorePlacement as PlacementMessage,
  StorePlacementSchema,
  TableStore as StoreMessage,
} from '../generated/hypercache/control/v1/cluster_table_pb.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { CONFLICT_POLICIES, CONSISTENCY_LEVELS, FAILOVER_MODES } from '../stores/store-consistency.js';
import {
  CHANGE_LEVELS,
  DEFAULT_HISTORY_BYTES,
  STORE_TYPES,
  storeFromPreset,
  type ForgetMarker,
  type TtlPrefix,
} from '../stores/store-definition.js';
import { isStoreNameShape, TTL_PREFIX_ADVICE } from '../stores/store-faults.js';
import { STORE_NUMBERS, type StoreNumber } from '../stores/store-numbers.js';
import { MAX_MOVED_PREFIXES } from '../stores/relocations.js';
import { togetherFaults } from '../stores/store-placement.js';
import { EVICTION_SCOPES, POLICY_NAMES } from '../stores/store-policies.js';

type TableMessage = MessageInitShape<typeof ClusterTableSchema>;

/** Returns the fields of a table message that hold the stores. */
export function fromStores(
  stores: readonly TableStore[],
): Required<Pick<TableMessage, 'stores' | 'ttlPrefixes' | 'together'>> {
  return {
    stores: stores.map((store) => ({
      ...store,
      memoryLimitBytes: BigInt(store.memoryLimitBytes),
      defaultTtlMs: BigInt(store.defaultTtlMs),
      idleTtlMs: BigInt(store.idleTtlMs),
      maxTtlMs: BigInt(store.maxTtlMs),
      filterEnabled: store.filter.enabled,
      filterFalsePositiveRate: store.filter.falsePositiveRate,
      filterNearStalenessMs: store.filter.nearStalenessMs,
      // Defaults are encoded as absent fields.
      replicas: store.replicas === 1 ? 0 : store.replicas,
      changes: store.changes === 'off' ? '' : store.changes,
      changesAfterMs: BigInt(store.changesAfterMs ?? 0),
      valuesAfterMs: BigInt(store.valuesAfterMs ?? 0),
      isTiered: store.engine === 'tiered',
      maxDiskBytes: BigInt(store.maxDiskBytes),
      historyMs: BigInt(store.historyMs),
      maxHistoryBytes: store.maxHistoryBytes === DEFAULT_HISTORY_BYTES ? 0n : BigInt(store.maxHistoryBytes),
      consistency: store.consistency === 'one' ? '' : store.consistency,
      failover: store.failover === 'available' ? '' : store.failover,
      conflicts: store.conflicts === 'last-writer-wins' ? '' : store.conflicts,
      indexes: (store.indexes ?? []).map(({ name, aliases, definition }) => ({
        name,
        aliases: [...aliases],
        definition: [...definition],
      })),
      flushedIndexes: (store.flushedIndexes ?? []).map(({ name, atMs }) => ({ name, atMs: BigInt(atMs) })),
      forgetMarkers: (store.forgetMarkers ?? []).map(fromMarker),
      retentionGrace: store.retentionGrace && {
        historyMs: BigInt(store.retentionGrace.historyMs),
        untilMs: BigInt(store.retentionGrace.untilMs),
      },
      placement: store.placement && fromPlacement(store.placement),
      raises: (store.raises ?? []).map(({ from, epoch, atMs }) => ({ from, epoch, atMs: BigInt(atMs) })),
    })),
    ttlPrefixes: stores.flatMap(({ id, ttlPrefixes }) =>
      ttlPrefixes.map(({ prefix, ttlMs }) => ({ storeId: id, prefix, ttlMs: BigInt(ttlMs) })),
    ),
    together: stores.flatMap(({ id, together }) => together.map((prefix) => ({ storeId: id, prefix }))),
  };
}

/** Throws DecodeError. The caller must check that ids and names are distinct. */
export function toStores({ stores: messages, ttlPrefixes: prefixMessages, together }: DecodedTable): TableStore[] {
  const prefixesOf = new Map<number, TtlPrefix[]>(messages.map(({ id }) => [id, []]));
  for (const message of prefixMessages) {
    const prefixes = prefixesOf.get(message.storeId);
    check(prefixes !== undefined, `TTL prefix of store ${message.storeId}, which there is not`);
    prefixes.push(toPrefix(message));
    check(prefixes.length <= CLUSTER_LIMITS.maxTtlPrefixes, `store ${message.storeId}: too many TTL prefixes`);
  }
  for (const { storeId } of together) check(prefixesOf.has(storeId), `TOGETHER prefix of the unknown store ${storeId}`);
  return messages.map((message) => ({
    ...toStore(message, prefixesOf.get(message.id) ?? []),
    ...toRaises(message),
    ...toIndexes(message),
    ...toFlushedIndexes(message),
    ...toMarkers(message),
    ...toGrace(message),
    ...(message.changesAfterMs > 0n && { changesAfterMs: toNumber(message.changesAfterMs, 'start of a feed') }),
    ...(message.valuesAfterMs > 0n && { valuesAfterMs: toNumber(message.valuesAfterMs, 'start of values') }),
    ...(message.placement && { placement: toPlacement(message.placement) }),
    ...(message.isPlacedByName && { isPlacedByName: true }),
    ...(message.isHistoryAmbiguous && { isHistoryAmbiguous: true }),
    together: toTogether(together.filter(({ storeId }) => storeId === message.id).map(({ prefix }) => prefix)),
  }));
}

function toIndexes({ id, indexes }: StoreMessage): Pick<TableStore, 'indexes'> {
  check(indexes.length <= CLUSTER_LIMITS.maxIndexes, `store ${id}: too many indexes`);
  if (indexes.length === 0) return {};
  return { indexes: indexes.map(({ name, aliases, definition }) => ({ name, aliases, definition })) };
}

function toFlushedIndexes({ id, flushedIndexes: flushed }: StoreMessage): Pick<TableStore, 'flushedIndexes'> {
  check(flushed.length <= CLUSTER_LIMITS.maxIndexes, `store ${id}: too many flushed indexes`);
  if (flushed.length === 0) return {};
  return { flushedIndexes: flushed.map(({ name, atMs }) => ({ name, atMs: toNumber(atMs, 'time of a flush') })) };
}

export function fromMarker({ database, pattern, atMs }: ForgetMarker): MessageInitShape<typeof ForgetMarkerSchema> {
  return { database, pattern: latin1Bytes(pattern), atMs: BigInt(atMs) };
}

export function toMarker({ database, pattern, atMs }: MarkerMessage): ForgetMarker {
  check(database < MAX_DATABASES || database === ALL_DATABASES, `a marker of the unknown database ${database}`);
  return { database, pattern: latin1Text(pattern, 0, pattern.length), atMs: toNumber(atMs, 'time of a marker') };
}

function toMarkers({ id, forgetMarkers }: StoreMessage): Pick<TableStore, 'forgetMarkers'> {
  check(forgetMarkers.length <= CLUSTER_LIMITS.maxForgetMarkers, `store ${id}: too many markers`);
  const markers = forgetMarkers.map(toMarker);
  check(ascend(markers.map(({ atMs }) => atMs)), `store ${id}: its markers do not ascend`);
  return markers.length === 0 ? {} : { forgetMarkers: markers };
}

function toGrace({ retentionGrace: grace }: StoreMessage): Pick<TableStore, 'retentionGrace'> {
  if (grace === undefined) return {};
  const historyMs = toNumber(grace.historyMs, 'previous retention');
  return { retentionGrace: { historyMs, untilMs: toNumber(grace.untilMs, 'end of a grace') } };
}

export function fromRelocation(relocation: Relocation): MessageInitShape<typeof RelocationSchema> {
  const { id, gatewayId, together, ownership, gathering, bytes = 0, isAutomatic = false } = relocation;
  const sizes = { ownership: BigInt(ownership), bytes: BigInt(bytes) };
  return { id, gatewayId, together: [...together], gathering: fromGathering(gathering), isAutomatic, ...sizes };
}

export function toRelocation(message: RelocationMessage): Relocation {
  const { id, gatewayId, together, ownership, bytes, isAutomatic } = message;
  return {
    id,
    gatewayId,
    together: toTogether(together),
    ownership: toNumber(ownership, 'digest of the owners'),
    ...toGathering(message),
    ...(bytes > 0n && { bytes: toNumber(bytes, 'size of a relocation') }),
    ...(isAutomatic && { isAutomatic }),
  };
}

function fromGathering(gathering: Gathering | undefined): MessageInitShape<typeof GatheringSchema> | undefined {
  return gathering && { ...gathering, prefixes: [...gathering.prefixes], declined: [...gathering.declined] };
}

function toGathering({ gathering }: RelocationMessage | PlacementMessage): Pick<Relocation, 'gathering'> {
  if (gathering === undefined) return {};
  toTogether(gathering.prefixes.map(({ prefix }) => prefix));
  const prefixes = gathering.prefixes.map(({ prefix, transactions }) => ({ prefix, transactions }));
  return { gathering: { revision: gathering.revision, prefixes, declined: toTogether(gathering.declined) } };
}

export function fromPlacement(placement: StorePlacement): MessageInitShape<typeof StorePlacementSchema> {
  return {
    switches: placement.switches,
    tableVersion: BigInt(placement.tableVersion),
    atMs: BigInt(placement.atMs),
    moved: placement.moved.map(({ prefix, atMs }) => ({ prefix, atMs: BigInt(atMs) })),
    pending: placement.pending && fromRelocation(placement.pending),
    gathering: fromGathering(placement.gathering),
  };
}

export function toPlacement(placement: PlacementMessage): StorePlacement {
  check(placement.moved.length <= MAX_MOVED_PREFIXES, 'a store has too many moved prefixes');
  return {
    switches: placement.switches,
    tableVersion: toNumber(placement.tableVersion, 'table version of a switch'),
    atMs: toNumber(placement.atMs, 'time of a switch'),
    moved: placement.moved.map(({ prefix, atMs }) => ({ prefix, atMs: toNumber(atMs, 'time of a switch') })),
    ...(placement.pending && { pending: toRelocation(placement.pending) }),
    ...toGathering(placement),
  };
}

function ascend(numbers: readonly number[]): boolean {
  return numbers.every((each, at) => each > (numbers[at - 1] ?? 0));
}

function toRaises({ id, replicas, raisingTo, raises }: StoreMessage): Pick<TableStore, 'raisingTo' | 'raises'> {
  const factors = [
    ...raises.map(({ from }) => from),
    replicas || 1,
    ...(raisingTo === 0 ? [] : [toAllowed('replicas', raisingTo)]),
  ];
  check(ascend(factors) && ascend(raises.map(({ epoch }) => epoch)), `store ${id}: its raises do not ascend`);
  const completed = raises.map(({ from, epoch, atMs }) => ({ from, epoch, atMs: toNumber(atMs, 'time of a raise') }));
  return { ...(raisingTo !== 0 && { raisingTo }), ...(completed.length > 0 && { raises: completed }) };
}

export function toTogether(prefixes: readonly string[]): readonly string[] {
  const faults = togetherFaults(prefixes);
  check(faults.length === 0, faults.join('; '));
  return prefixes;
}

export function toPrefix({ prefix, ttlMs }: { readonly prefix: string; readonly ttlMs: bigint }): TtlPrefix {
  const { length } = utf8Bytes(prefix);
  const { maxTtlPrefixBytes } = CLUSTER_LIMITS;
  const shown = `ttlPrefixes ${JSON.stringify(prefix.slice(0, maxTtlPrefixBytes))}`;
  check(length >= 1 && length <= maxTtlPrefixBytes, `${shown}: ${TTL_PREFIX_ADVICE}`);
  return { prefix, ttlMs: toStoreNumber('ttlPrefixes.ttlMs', ttlMs, shown) };
}

function toStore(message: StoreMessage, ttlPrefixes: readonly TtlPrefix[]): Omit<TableStore, 'together'> {
  check(message.id <= CLUSTER_LIMITS.maxStoreId, `store id ${message.id}: has more than 16 bits`);
  check(isStoreNameShape(message.name), 'store name: use 1 to 64 letters, digits, "_", "." and "-"');
  const type = toChoice(STORE_TYPES, message.type, 'store type');
  const limits = {
    name: message.name,
    memoryLimitBytes: toNumber(message.memoryLimitBytes, 'memory limit'),
    defaultTtlMs: toNumber(message.defaultTtlMs, 'default TTL'),
  };
  // Written by a release whose stores had only these fields.
  if (message.policy === '') return { id: message.id, ...storeFromPreset(type, limits), ttlPrefixes };
  const { filterEnabled: enabled, filterFalsePositiveRate: falsePositiveRate, filterNearStalenessMs } = message;
  return {
    id: message.id,
    ...limits,
    type,
    ttlPrefixes,
    policy: toChoice(POLICY_NAMES, message.policy, 'policy'),
    evictionScope: toChoice(EVICTION_SCOPES, message.evictionScope, 'eviction scope'),
    standsForRandom: message.standsForRandom,
    idleTtlMs: toNumber(message.idleTtlMs, 'idle TTL'),
    maxTtlMs: toNumber(message.maxTtlMs, 'longest TTL'),
    timestamps: message.timestamps,
    durable: message.durable,
    replicas: message.replicas === 0 ? 1 : toAllowed('replicas', message.replicas),
    engine: message.isTiered ? 'tiered' : 'memory',
    maxDiskBytes: toNumber(message.maxDiskBytes, 'limit on disk'),
    historyMs: toNumber(message.historyMs, 'age of the history'),
    maxHistoryBytes: toNumber(message.maxHistoryBytes, 'limit of the history') || DEFAULT_HISTORY_BYTES,
    consistency: message.consistency === '' ? 'one' : toChoice(CONSISTENCY_LEVELS, message.consistency, 'consistency'),
    failover: message.failover === '' ? 'available' : toChoice(FAILOVER_MODES, message.failover, 'failover'),
    conflicts:
      message.conflicts === '' ? 'last-writer-wins' : toChoice(CONFLICT_POLICIES, message.conflicts, 'conflicts'),
    replicaStalenessMs: toAllowed('replicaStalenessMs', message.replicaStalenessMs),
    filter: {
      enabled,
      falsePositiveRate: toAllowed('filter.falsePositiveRate', falsePositiveRate),
      nearStalenessMs: toAllowed('filter.nearStalenessMs', filterNearStalenessMs),
    },
    changes: message.changes === '' ? 'off' : toChoice(CHANGE_LEVELS, message.changes, 'changes'),
  };
}

export function toAllowed(field: StoreNumber, value: number): number {
  const { allows, advice } = STORE_NUMBERS[field];
  check(allows(value), `${field} ${value}: ${advice}`);
  return value;
}

/** Rejects only values that are not representable. `storeFaults` checks the rest, and reports all errors at once. */
export function toStoreNumber(field: StoreNumber, value: bigint, shown: string = field): number {
  check(value <= BigInt(Number.MAX_SAFE_INTEGER), `${shown} ${value}: ${STORE_NUMBERS[field].advice}`);
  return Number(value);
}
