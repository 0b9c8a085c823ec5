/** Reads entries from the backend, checks them against their markers, and fills L1. */
import type { Serializer } from '../codecs.js';
import { MemoryEntry } from '../memory/entry.js';
import type { Namespace } from '../namespace.js';
import type { Monitor } from '../observer.js';
import type { CallOptions } from '../options.js';
import type { Found, Lookup } from '../store.js';
import type { Watch, Watches } from '../watches.js';
import type { GuardedBackend } from './guarded-backend.js';
import { type Markers, matches } from './markers.js';
import { decodeRecord, type EntryRecord } from './record.js';
import type { Tier } from './tier.js';

export interface RemoteParts {
  readonly backend: GuardedBackend;
  readonly markers: Markers;
  readonly tier: Tier;
  readonly watches: Watches;
  readonly serializer: Serializer;
  readonly monitor: Monitor;
}

export interface Fetched extends Lookup {
  /** The bytes that the backend holds for the key, usable or not. */
  readonly bytes: Buffer | undefined;
}

interface Slot {
  readonly key: string;
  readonly watch: Watch;
  bytes?: Buffer | undefined;
  record?: EntryRecord | undefined;
  error?: unknown;
}

/** Rejects if the backend fails. Data that cannot be decoded sets the `error` of its own key only. */
export async function fetchEntries(
  parts: RemoteParts,
  namespace: Namespace,
  keys: readonly string[],
  options: CallOptions,
): Promise<Fetched[]> {
  const { backend, markers, watches } = parts;
  const slots = keys.map((key): Slot => ({ key, watch: watches.open(namespace, key) }));
  try {
    const generations = keys.flatMap((key) => markers.keysOf(namespace, key, []));
    const values = await backend.get([...slots.map(({ watch }) => watch.id), ...generations], options);
    for (const slot of slots) parse(slot, values.get(slot.watch.id));
    const tagKeys = slots.flatMap(({ record }) => record?.tags.map((tag) => namespace.tagKey(tag)) ?? []);
    if (tagKeys.length > 0) for (const [key, marker] of await backend.get(tagKeys, options)) values.set(key, marker);

    return slots.map((slot) => {
      const { key, bytes, record, error } = slot;
      const isValid =
        record !== undefined &&
        record.keepUntil > Date.now() &&
        matches(markers.keysOf(namespace, key, record.tags), record.tokens, values);
      if (!slot.watch.isStale) parts.tier.lru?.invalidate(namespace.change('keys', [key]));
      try {
        return { bytes, found: isValid ? open(parts, slot, record) : undefined, error };
      } catch (error) {
        return { bytes, found: undefined, error };
      }
    });
  } finally {
    for (const { watch } of slots) watches.close(watch);
  }
}

function parse(slot: Slot, bytes: Buffer | undefined): void {
  slot.bytes = bytes;
  try {
    slot.record = bytes && decodeRecord(bytes);
  } catch (error) {
    slot.error = error;
  }
}

function open({ tier, serializer }: RemoteParts, { key, watch }: Slot, record: EntryRecord): Found {
  const { refreshAt, expiresAt, keepUntil, tags, payload } = record;
  const found = { refreshAt, expiresAt, keepUntil, isInMemory: false };
  if (tier.lru === undefined) {
    // Concurrent callers of `getOrSet` share a read, and only the first may have the value that is decoded here.
    const unread = [serializer.decode(payload)];
    return { ...found, read: () => (unread.length > 0 ? unread.pop() : serializer.decode(payload)) };
  }
  const entry = new MemoryEntry(key, tier.lru.unpack(payload), { refreshAt, expiresAt, keepUntil }, tags);
  tier.fill(watch, entry);
  return { ...found, read: () => entry.read() };
}
