/** Checks a call against the placement of a store whose prefixes have changed. Other stores trust the gateway's partitions. */
import { KeyIndexes, type StorageCommand, usesAllKeys } from '#libs/commands';
import { OPERATION_FLAGS } from '#libs/protocol/wire';
import type { Call } from '../gateways/call.js';
import type { StoreShards } from '../stores/store-shards.js';

const KEYS = new KeyIndexes();

/** Whether the call was planned for other partitions than its keys' homes, or uses keys that are being copied. */
export function isFenced(call: Call, command: StorageCommand, store: StoreShards): boolean {
  const { homes } = store;
  if (homes === undefined) return false;
  // A replica does not know whether its primary is frozen.
  const isFrozen = homes.freeze !== undefined || (call.flags & OPERATION_FLAGS.replica) !== 0;
  if (!hasKeyRoute(command)) return isFrozen && usesAllKeys(command);
  const { buffer, offsets, lengths } = call.request;
  const count = KEYS.find(command, call.request);
  const isInKeyOrder = command.route === 'split' && count === 1 + call.routeCount;
  for (let i = 0; i < count; i++) {
    const key = KEYS.at(i);
    const home = store.partitionOf(buffer, offsets[key], lengths[key]);
    if (isInKeyOrder ? partitionAt(call, i) !== home : !hasPartition(call, home)) return true;
    if (isFrozen && homes.moves(buffer, offsets[key], lengths[key])) return true;
  }
  return false;
}

/**
 * Whether the call's gateway must first learn of a switch. Only the gateway can then tell whether a call without keys, or
 * a transaction, was planned before it. A call that has waited here has no table version.
 */
export function predatesSwitch({ store, command, tableVersion }: Call): boolean {
  if (store?.homes === undefined || command === undefined) return false;
  return tableVersion > 0 && tableVersion < store.homes.placement.tableVersion && !hasKeyRoute(command);
}

/** DBSIZE cannot subtract the strays that this node has not counted, and SWAPDB would report them as changes. */
export function awaitsSweep({ name }: StorageCommand, { homes }: StoreShards): boolean {
  if (homes === undefined || homes.unswept.size === 0) return false;
  const counts = name === 'dbsize' || name === 'hc.dbsizes';
  return name === 'swapdb' || (counts && [...homes.unswept.values()].some(({ isCounted }) => !isCounted));
}

function hasKeyRoute({ route }: StorageCommand): boolean {
  return route === 'key' || route === 'split';
}

function partitionAt(call: Call, index: number): number {
  return index === 0 ? call.partition : call.routePartition(index - 1);
}

function hasPartition(call: Call, partition: number): boolean {
  for (let i = 0; i <= call.routeCount; i++) if (partitionAt(call, i) === partition) return true;
  return false;
}
