/** Protobuf codec of a member's statistics, which heartbeats and the reply to HC.NODESTATS carry. */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { check, decodeMessage, toNumber } from './decode.js';
import { encodeMessage } from './encode.js';
import { fromDiskStats, toDiskStats } from './disk-report-codec.js';
import {
  type MemberStats as StatsMessage,
  MemberStatsSchema,
  type StorageDetails as DetailsMessage,
  type StorageDetailsSchema,
  type StoreStats as StoreMessage,
} from '../generated/hypercache/control/v1/heartbeat_pb.js';
import type { MemberStats, StorageDetails, StoreStats } from '../messages/heartbeat.js';
import { CLUSTER_LIMITS } from '../limits.js';

const BOUNDS_OF_STATS = {
  maxBytes: CLUSTER_LIMITS.maxHeartbeatBytes,
  maxOccurrences: { 14: CLUSTER_LIMITS.maxStores },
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
    keys: toCount(stats.keys),
    expiringKeys: toCount(stats.expiringKeys),
    usedBytes: toCount(stats.usedBytes),
    limitBytes: toCount(stats.limitBytes),
    databaseKeys: stats.databaseKeys.map(toCount),
    hits: toCount(stats.hits),
    misses: toCount(stats.misses),
    operations: toCount(stats.operations),
    evicted: toCount(stats.evicted),
    expired: toCount(stats.expired),
    connections: toCount(stats.connections),
    cpuMs: toCount(stats.cpuMs),
    rssBytes: toCount(stats.rssBytes),
    stores: stats.stores.map((store) => ({
      storeId: store.storeId,
      keys: toCount(store.keys),
      expiringKeys: toCount(store.expiringKeys),
      usedBytes: toCount(store.usedBytes),
      limitBytes: toCount(store.limitBytes),
    })),
    logRefuses: stats.logRefuses,
    ...(stats.disk && { disk: fromDiskStats(stats.disk) }),
    ...(stats.details && { details: fromDetails(stats.details) }),
  };
}

function fromDetails(details: StorageDetails): MessageInitShape<typeof StorageDetailsSchema> {
  return {
    served: details.served.map(({ storeId, keys, expiringKeys, expiringHashes }) => ({
      storeId,
      keys: toCount(keys),
      expiringKeys: toCount(expiringKeys),
      expiringHashes: toCount(expiringHashes),
    })),
    databaseExpiringKeys: details.databaseExpiringKeys.map(toCount),
    databaseExpiringHashes: details.databaseExpiringHashes.map(toCount),
    servedSequences: toCount(details.servedSequences),
    trackedKeys: toCount(details.trackedKeys),
    trackedItems: toCount(details.trackedItems),
    logBytes: toCount(details.logBytes),
    checkpointBytes: toCount(details.checkpointBytes),
    savedAtMs: toCount(details.savedAtMs),
    unsavedChanges: toCount(details.unsavedChanges),
    saves: toCount(details.saves),
    lastSaveMs: toCount(details.lastSaveMs),
    isLogging: details.isLogging,
    isSaving: details.isSaving,
    lastSaveFailed: details.lastSaveFailed,
    orderedFault: details.orderedFault ?? '',
    hasRdbFile: details.hasRdbFile === true,
  };
}

function toDetails(message: DetailsMessage): StorageDetails {
  check(message.served.length <= CLUSTER_LIMITS.maxStores, 'served keys of too many stores');
  check(message.databaseExpiringHashes.length <= CLUSTER_LIMITS.maxDatabases, 'too many databases');
  check(message.databaseExpiringKeys.length <= CLUSTER_LIMITS.maxDatabases, 'too many databases');
  return {
    served: message.served.map(({ storeId, keys, expiringKeys, expiringHashes }) => ({
      storeId,
      keys: toNumber(keys, 'served keys'),
      expiringKeys: toNumber(expiringKeys, 'served expiring keys'),
      expiringHashes: toNumber(expiringHashes, 'served expiring hashes'),
    })),
    databaseExpiringKeys: message.databaseExpiringKeys.map((keys) => toNumber(keys, 'expiring keys of a database')),
    databaseExpiringHashes: message.databaseExpiringHashes.map((keys) => toNumber(keys, 'expiring hashes')),
    servedSequences: toNumber(message.servedSequences, 'served sequences'),
    trackedKeys: toNumber(message.trackedKeys, 'tracked keys'),
    trackedItems: toNumber(message.trackedItems, 'tracked items'),
    logBytes: toNumber(message.logBytes, 'log bytes'),
    checkpointBytes: toNumber(message.checkpointBytes, 'checkpoint bytes'),
    savedAtMs: toNumber(message.savedAtMs, 'saved at ms'),
    unsavedChanges: toNumber(message.unsavedChanges, 'unsaved changes'),
    saves: toNumber(message.saves, 'saves'),
    lastSaveMs: toNumber(message.lastSaveMs, 'last save ms'),
    isLogging: message.isLogging,
    isSaving: message.isSaving,
    lastSaveFailed: message.lastSaveFailed,
    ...(message.orderedFault !== '' && { orderedFault: message.orderedFault }),
    ...(message.hasRdbFile && { hasRdbFile: true }),
  };
}

export function toStats(message: StatsMessage): MemberStats {
  check(message.stores.length <= CLUSTER_LIMITS.maxStores, 'statistics of too many stores');
  check(message.databaseKeys.length <= CLUSTER_LIMITS.maxDatabases, 'too many databases');
  return {
    keys: toNumber(message.keys, 'keys'),
    expiringKeys: toNumber(message.expiringKeys, 'expiring keys'),
    usedBytes: toNumber(message.usedBytes, 'used bytes'),
    limitBytes: toNumber(message.limitBytes, 'limit bytes'),
    databaseKeys: message.databaseKeys.map((keys) => toNumber(keys, 'keys of a database')),
    hits: toNumber(message.hits, 'hits'),
    misses: toNumber(message.misses, 'misses'),
    operations: toNumber(message.operations, 'operations'),
    evicted: toNumber(message.evicted, 'evicted'),
    expired: toNumber(message.expired, 'expired'),
    connections: toNumber(message.connections, 'connections'),
    cpuMs: toNumber(message.cpuMs, 'CPU time'),
    rssBytes: toNumber(message.rssBytes, 'resident bytes'),
    stores: message.stores.map(toStoreStats),
    logRefuses: message.logRefuses,
    ...(message.disk && { disk: toDiskStats(message.disk) }),
    ...(message.details && { details: toDetails(message.details) }),
  };
}

function toStoreStats(message: StoreMessage): StoreStats {
  return {
    storeId: message.storeId,
    keys: toNumber(message.keys, 'keys of a store'),
    expiringKeys: toNumber(message.expiringKeys, 'expiring keys of a store'),
    usedBytes: toNumber(message.usedBytes, 'used bytes of a store'),
    limitBytes: toNumber(message.limitBytes, 'limit bytes of a store'),
  };
}

/** Statistics must never prevent a heartbeat, so an invalid count is replaced by the nearest valid one. */
export function toCount(value: number): bigint {
  return value > 0 && value <= Number.MAX_SAFE_INTEGER ? BigInt(Math.floor(value)) : 0n;
}
