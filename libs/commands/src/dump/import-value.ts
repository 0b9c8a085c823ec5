/** Stores a value that the RDB library has read. */
import { levelError } from '#libs/control/cluster';
import { assertNever, MAX_EXPIRES_AT_MS } from '#libs/foundation/kernel';
import {
  isPlaceholder,
  isReleased,
  type RdbGroup,
  type RdbHash,
  type RdbModuleValue,
  type RdbStream,
  type RdbValue,
} from '#libs/protocol/rdb';
import { HASH_TYPE, LIST_TYPE, type Mutation, SET_TYPE, STREAM_TYPE, ZSET_TYPE } from '../context/collections.js';
import type { StorageContext } from '../context/storage-context.js';
import { EVENT_CLASSES } from '../key-events/event-classes.js';
import { MODULE_TYPES } from '../module-types/registry.js';
import { StreamChanges } from '../stream/stream-changes.js';
import { released } from '../stream/stream-layout.js';

type CollectionValue = Exclude<RdbValue, { type: 'string' | 'module' }>;

const COLLECTION_TYPES = {
  hash: HASH_TYPE,
  list: LIST_TYPE,
  set: SET_TYPE,
  zset: ZSET_TYPE,
  stream: STREAM_TYPE,
} as const;

/** Replaces key 1 with the value in one change. Returns false if it is invalid, and as `Keyspace.setString` does. */
export function importValue(context: StorageContext, value: RdbValue, expiresAtMs: number): boolean {
  const { keyspace } = context;
  if (value.type === 'string') return keyspace.setString(1, value.bytes, 0, value.bytes.length, expiresAtMs);
  if (value.type === 'module') return importModuleValue(context, value, expiresAtMs);
  const mutation = keyspace.replacement(1, COLLECTION_TYPES[value.type], expiresAtMs);
  addElements(context, mutation, value);
  return restoreWith(context, mutation);
}

function importModuleValue(context: StorageContext, { format, strings }: RdbModuleValue, expiresAtMs: number): boolean {
  const moduleType = MODULE_TYPES.find((row) => row.format === format)!;
  const mutation = context.keyspace.replacement(1, moduleType.type, expiresAtMs);
  const { feature } = moduleType;
  const error =
    (feature && levelError(`the type ${format.typeName}`, feature, context.featureLevel)) ??
    moduleType.load(strings, mutation, context);
  if (error !== undefined) context.reply.error(error);
  return error === undefined && restoreWith(context, mutation);
}

function restoreWith({ keyspace }: StorageContext, mutation: Mutation): boolean {
  mutation.notify('restore', EVENT_CLASSES.generic);
  return keyspace.mutate(mutation);
}

/** Whether the value is a hash whose fields have all expired. */
export function hasOnlyExpiredFields({ nowMs, aheadMs }: StorageContext, value: RdbValue): boolean {
  return value.type === 'hash' && value.expiries.every((timeMs) => timeMs !== 0 && timeMs + aheadMs <= nowMs);
}

function addElements(context: StorageContext, mutation: Mutation, value: CollectionValue): void {
  switch (value.type) {
    case 'list':
    case 'set': {
      const { elements } = value;
      for (let i = 0; i < elements.count; i++) {
        if (value.type === 'list') mutation.append(elements.buffer, elements.offsetOf(i), elements.lengthOf(i));
        else mutation.putMember(elements.buffer, elements.offsetOf(i), elements.lengthOf(i));
      }
      return;
    }
    case 'zset': {
      const { members, scores } = value;
      return scores.forEach((score, i) =>
        mutation.putMember(members.buffer, members.offsetOf(i), members.lengthOf(i), score),
      );
    }
    case 'hash':
      return addFields(context, mutation, value);
    case 'stream':
      return addStream(context, mutation, value);
    default:
      return assertNever(value);
  }
}

/** Omits the fields that have expired. */
function addFields(
  { nowMs, aheadMs }: StorageContext,
  mutation: Mutation,
  { fields, values, expiries }: RdbHash,
): void {
  for (const [i, timeMs] of expiries.entries()) {
    if (timeMs !== 0 && timeMs + aheadMs <= nowMs) continue;
    const expiresAtMs = timeMs === 0 ? 0 : Math.min(Math.floor(timeMs + aheadMs), MAX_EXPIRES_AT_MS);
    mutation.put(
      fields.buffer,
      fields.offsetOf(i),
      fields.lengthOf(i),
      values.buffer,
      values.offsetOf(i),
      values.lengthOf(i),
      expiresAtMs,
    );
  }
}

function addStream({ keyspace }: StorageContext, mutation: Mutation, stream: RdbStream): void {
  const changes = new StreamChanges(keyspace, mutation);
  const { producers } = stream;
  changes.setHeader({ ...stream, idempotence: producers });
  for (const message of producers?.messages ?? []) changes.addMessage(message);
  for (const group of stream.groups) addGroup(changes, group);
  for (const { id, start, end } of stream.entries)
    changes.addEntryOf(id, end - start, (i) => stream.strings.at(start + i));
}

function addGroup(changes: StreamChanges, source: RdbGroup): void {
  const group = { ...source, isIndexed: false };
  const hasPlaceholder = group.consumers.some(isPlaceholder);
  changes.setGroup(group);
  for (const consumer of group.consumers) {
    if (!isPlaceholder(consumer)) changes.setConsumer(group.name, consumer);
  }
  for (const [number, pending] of group.pending.entries()) {
    const isFree = isReleased(pending, hasPlaceholder);
    changes.setPending(group, isFree ? released(pending.id, pending.deliveries, number) : pending, undefined);
  }
}
