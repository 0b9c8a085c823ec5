/** Protobuf codec of a member's statistics, which heartbeats and the reply to HC.NODESTATS carry. */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { check, decodeMessage, toNumber } from './decode.js';
import { encodeMessage } from './encode.js';
import { fromDiskStats, toDiskStats } from './disk-report-codec.js';
import {
  type InfoFigures as FiguresMessage,
  type MemberStats as StatsMessage,
  MemberStatsSchema,
  type StorageDetails as DetailsMessage,
  type StorageDetailsSchema,
} from '../generated/hypercache/control/v1/heartbeat_pb.js';
import type { InfoFigures, MemberStats, StorageDetails } from '../messages/heartbeat.js';
import { CLUSTER_LIMITS } from '../limits.js';

const BOUNDS_OF_STATS = {
  maxBytes: CLUSTER_LIMITS.maxHeartbeatBytes,
  maxOccurrences: { 14: CLUSTER_LIMITS.maxStores },
};

/** The 64-bit counts of each message, with their names in errors. */
const MEMBER_COUNTS = {
  keys: 'keys',
  expiringKeys: 'expiring keys',
  usedBytes: 'used bytes',
  limitBytes: 'limit bytes',
  hits: 'hits',
  misses: 'misses',
  operations: 'operations',
  evicted: 'evicted',
  expired: 'expired',
  connections: 'connections',
  cpuMs: 'CPU time',
  rssBytes: 'resident bytes',
};
const STORE_COUNTS = {
  keys: 'keys of a store',
  expiringKeys: 'expiring keys of a store',
  usedBytes: 'used bytes of a store',
  limitBytes: 'limit bytes of a store',
};
const STORE_COUNTERS = {
  hits: 'hits of a store',
  misses: 'misses of a store',
  expired: 'expired keys of a store',
  evicted: 'evicted keys of a store',
};
const SERVED_COUNTS = {
  keys: 'served keys',
  expiringKeys: 'served expiring keys',
  expiringHashes: 'served expiring hashes',
};
const DATABASE_COUNTS = { ...SERVED_COUNTS, ttlMs: 'time to live' };
const DETAIL_COUNTS = {
  servedSequences: 'served sequences',
  trackedKeys: 'tracked keys',
  trackedItems: 'tracked items',
  logBytes: 'log bytes',
  checkpointBytes: 'checkpoint bytes',
  savedAtMs: 'saved at ms',
  unsavedChanges: 'unsaved changes',
  saves: 'saves',
  lastSaveMs: 'last save ms',
};
const FIGURE_COUNTS = {
  allocatedBytes: 'allocated bytes',
  activeBytes: 'active bytes',
  residentBytes: 'resident bytes',
  overheadBytes: 'overhead bytes',
  defaultOverheadBytes: 'default overhead bytes',
  compactingStores: 'compacting stores',
  movedBlocks: 'moved blocks',
  unmovedBlocks: 'unmoved blocks',
  movedEntries: 'moved entries',
  unmovedEntries: 'unmoved entries',
  releasedTrees: 'released trees',
  sampledExpiries: 'sampled expiries',
  staleExpiries: 'stale expiries',
  cappedExpirySlices: 'capped expiry slices',
  leaseWaits: 'lease waits',
  leaseWaitUs: 'lease wait us',
  savingMs: 'saving ms',
  scheduledSaves: 'scheduled saves',
  pendingLogBytes: 'pending log bytes',
  pendingSyncs: 'pending syncs',
  delayedSyncs: 'delayed syncs',
};

export function encodeMemberStats(stats: MemberStats): Uint8Array {
  return encodeMessage(MemberStatsSchema, fromStats(stats));
}

/** Throws DecodeError on invalid input. */
export function decodeMemberStats(bytes: Uint8Array): MemberStats {
  return toStats(decodeMessage(MemberStatsSchema, bytes, BOUNDS_OF_STATS));
}

export function fromStats(stats: MemberStats): MessageInitShape<typeof MemberStatsSchema> {
  return {
    ...fromCounts(stats, MEMBER_COUNTS),
    databaseKeys: stats.databaseKeys.map(toCount),
    stores: stats.stores.map((store) => ({
      storeId: store.storeId,
      ...fromCounts(store, STORE_COUNTS),
      erasedAtMs: toCount(store.erasedAtMs ?? 0),
      ...(store.counters && { counters: fromCounts(store.counters, STORE_COUNTERS) }),
    })),
    logRefuses: stats.logRefuses,
    ...(stats.disk && { disk: fromDiskStats(stats.disk) }),
    ...(stats.details && { details: fromDetails(stats.details) }),
  };
}

function fromDetails({ figures, ...details }: StorageDetails): MessageInitShape<typeof StorageDetailsSchema> {
  return {
    ...details,
    ...fromCounts(details, DETAIL_COUNTS),
    served: details.served.map((store) => ({
      storeId: store.storeId,
      ...fromCounts(store, SERVED_COUNTS),
      leaseDatabases: [...(store.leaseDatabases ?? [])],
      databases: (store.databases ?? []).map((each) => ({
        database: each.database,
        ...fromCounts(each, DATABASE_COUNTS),
      })),
    })),
    databaseExpiringKeys: details.databaseExpiringKeys.map(toCount),
    databaseExpiringHashes: details.databaseExpiringHashes.map(toCount),
    ...(figures && {
      figures: {
        ...fromCounts(figures, FIGURE_COUNTS),
        databaseTtlMs: figures.databaseTtlMs.map(toCount),
        storeTtlMs: figures.storeTtlMs.map(toCount),
      },
    }),
  };
}

function toDetails(message: DetailsMessage): StorageDetails {
  check(message.served.length <= CLUSTER_LIMITS.maxStores, 'served keys of too many stores');
  const listed = message.served.flatMap((store) => [
    ...store.databases.map(({ database }) => database),
    ...store.leaseDatabases,
  ]);
  check(
    listed.every((database) => database < CLUSTER_LIMITS.maxDatabases),
    'invalid database',
  );
  check(message.databaseExpiringHashes.length <= CLUSTER_LIMITS.maxDatabases, 'too many databases');
  check(message.databaseExpiringKeys.length <= CLUSTER_LIMITS.maxDatabases, 'too many databases');
  return {
    served: message.served.map((store) => ({
      storeId: store.storeId,
      ...toCounts(store, SERVED_COUNTS),
      ...(store.leaseDatabases.length > 0 && { leaseDatabases: store.leaseDatabases }),
      ...(store.databases.length > 0 && {
        databases: store.databases.map((each) => ({ database: each.database, ...toCounts(each, DATABASE_COUNTS) })),
      }),
    })),
    databaseExpiringKeys: message.databaseExpiringKeys.map((keys) => toNumber(keys, 'expiring keys of a database')),
    databaseExpiringHashes: message.databaseExpiringHashes.map((keys) => toNumber(keys, 'expiring hashes')),
    ...toCounts(message, DETAIL_COUNTS),
    isLogging: message.isLogging,
    isSaving: message.isSaving,
    lastSaveFailed: message.lastSaveFailed,
    ...(message.orderedFault !== '' && { orderedFault: message.orderedFault }),
    ...(message.neededDatabases > 0 && { neededDatabases: message.neededDatabases }),
    ...(message.hasRdbFile && { hasRdbFile: true }),
    ...(message.figures && { figures: toFigures(message.figures) }),
  };
}

function toFigures(message: FiguresMessage): InfoFigures {
  check(message.databaseTtlMs.length <= CLUSTER_LIMITS.maxDatabases, 'too many databases');
  check(message.storeTtlMs.length <= CLUSTER_LIMITS.maxStores, 'times to live of too many stores');
  return {
    ...toCounts(message, FIGURE_COUNTS),
    databaseTtlMs: message.databaseTtlMs.map((ms) => toNumber(ms, 'time to live')),
    storeTtlMs: message.storeTtlMs.map((ms) => toNumber(ms, 'time to live')),
  };
}

export function toStats(message: StatsMessage): MemberStats {
  check(message.stores.length <= CLUSTER_LIMITS.maxStores, 'statistics of too many stores');
  check(message.databaseKeys.length <= CLUSTER_LIMITS.maxDatabases, 'too many databases');
  return {
    ...toCounts(message, MEMBER_COUNTS),
    databaseKeys: message.databaseKeys.map((keys) => toNumber(keys, 'keys of a database')),
    stores: message.stores.map((store) => ({
      storeId: store.storeId,
      ...toCounts(store, STORE_COUNTS),
      ...(store.erasedAtMs > 0n && { erasedAtMs: toNumber(store.erasedAtMs, 'erased at ms') }),
      ...(store.counters && { counters: toCounts(store.counters, STORE_COUNTERS) }),
    })),
    logRefuses: message.logRefuses,
    ...(message.disk && { disk: toDiskStats(message.disk) }),
    ...(message.details && { details: toDetails(message.details) }),
  };
}

function fromCounts<Field extends string>(
  values: Readonly<Record<NoInfer<Field>, number>>,
  names: Readonly<Record<Field, string>>,
): Record<Field, bigint> {
  const counts = {} as Record<Field, bigint>;
  for (const field in names) counts[field] = toCount(values[field]);
  return counts;
}

function toCounts<Field extends string>(
  message: Readonly<Record<NoInfer<Field>, bigint>>,
  names: Readonly<Record<Field, string>>,
): Record<Field, number> {
  const counts = {} as Record<Field, number>;
  for (const field in names) counts[field] = toNumber(message[field], names[field]);
  return counts;
}

/** Statistics must never prevent a heartbeat, so an invalid count is replaced by the nearest valid one. */
export function toCount(value: number): bigint {
  return value > 0 && value <= Number.MAX_SAFE_INTEGER ? BigInt(Math.floor(value)) : 0n;
}
