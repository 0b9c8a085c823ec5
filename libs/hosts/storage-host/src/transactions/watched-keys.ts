/**
 * The keys that clients watch. A registration is in the primary's memory only, and has an id that no other has had. It
 * knows whether its key has changed. A token is that id and the key's version, which decides if the registration is lost.
 */
import { EVENT_KINDS, type EventBatch, EventReader, isUnwatched, keyOfRecord } from '#libs/data/events';
import { ALL_DATABASES, SLOT_COUNT } from '#libs/foundation/kernel';
import type { WatchItem } from '#libs/protocol/wire';
import type { PartitionOwnership } from '../context/partition-ownership.js';
import { keyName } from '../stores/key-name.js';
import type { StoreShards } from '../stores/store-shards.js';
import { FairMap } from './fair-map.js';

/** A registration ends this long after its last WATCH, in case its gateway has died. */
const WATCH_LIFETIME_MS = 3_600_000;
/** A long key counts as one more key for each multiple of this length. */
const BYTES_PER_WEIGHT = 256;
/** A serial must stay below 2^53. */
const SERIAL_EPOCHS = 2 ** 20;
const SERIALS_PER_EPOCH = 2 ** 32;
const VERSION_MARK = ':';

export type Verdict = 'unchanged' | 'changed' | 'unknown';

export interface WatchedKey {
  readonly storeId: number;
  readonly partition: number;
  /** The partition's current epoch. */
  readonly epoch: number;
  /** How often the store's prefixes have changed. A key may have been written in another partition in between. */
  readonly switches: number;
  readonly database: number;
  readonly key: Uint8Array;
}

type Home = Pick<WatchedKey, 'partition' | 'switches'>;

interface Registration extends Omit<WatchedKey, 'key'> {
  readonly id: string;
  /** The part of the id that is unique in the partition. It is never 0. */
  readonly serial: number;
  switches: number;
  /** Whether the key exists. A flush does not change a key that does not. */
  readonly exists: boolean;
  clients: number;
  watchedAtMs: number;
}

interface Arrival {
  readonly partition: number;
  readonly version: string;
  readonly watchedAtMs: number;
}

export class WatchedKeys {
  /** By key name, in the order of the last WATCH. */
  private readonly registrations: FairMap<Registration>;
  /** By id, the registrations whose keys have changed, until their clients end them. They have the same bounds. */
  private readonly changed: FairMap<Registration>;
  /** By registration id, the versions with which a relocation has copied watched keys to this node. */
  private readonly arrivals: FairMap<Arrival>;
  /** The number of registrations in each partition. Events of other partitions are skipped without reading their keys. */
  private readonly counts = new Uint32Array(SLOT_COUNT);
  private readonly reader = new EventReader();
  private lastNumber = 0;
  /** The offset up to which the turn's events have been read. */
  private readTo = 0;

  constructor(
    private readonly events: EventBatch,
    maxKeys: number,
  ) {
    this.registrations = new FairMap(maxKeys, weightOf, ({ partition }) => this.counts[partition]--);
    this.changed = new FairMap(maxKeys);
    this.arrivals = new FairMap(maxKeys);
  }

  get size(): number {
    return this.registrations.size;
  }

  /** Returns the key's token. Call it outside a workspace. */
  add({ key, ...place }: WatchedKey, exists: boolean, version: string, nowMs: number): string {
    this.readEvents();
    const name = keyName(place.storeId, place.database, key, 0, key.length);
    const known = this.registrations.get(place.storeId, name);
    const registration =
      known?.epoch === place.epoch && hasStayed(known, place)
        ? known
        : { ...place, exists, ...this.nextId(place), clients: 0, watchedAtMs: 0 };
    registration.switches = place.switches;
    registration.clients++;
    registration.watchedAtMs = nowMs;
    this.counts[place.partition]++;
    this.registrations.set(place.storeId, name, registration);
    return registration.id + VERSION_MARK + version;
  }

  /** Returns undefined if the token's registration is lost. Call it outside a workspace. */
  verdictOf(now: WatchedKey, token: string): Verdict | undefined {
    this.readEvents();
    const { storeId, database, key } = now;
    const id = idOf(token);
    const changed = this.changed.get(storeId, id);
    // The old copy of a key that has moved is removed, which is no change.
    if (changed !== undefined) return hasStayed(changed, now) ? 'changed' : undefined;
    const registration = this.registrations.get(storeId, keyName(storeId, database, key, 0, key.length));
    const isValid = registration?.id === id && registration.epoch === now.epoch && hasStayed(registration, now);
    return isValid ? 'unchanged' : undefined;
  }

  /** Returns the key's version at the WATCH, or that of its copy if it has moved since. A token of feature level 9 has none. */
  versionOf({ storeId, partition }: WatchedKey, token: string): string {
    const id = idOf(token);
    const arrival = this.arrivals.get(storeId, id);
    return arrival?.partition === partition ? arrival.version : token.slice(id.length + 1);
  }

  /** Returns the serial of a key's registration, or 0 if it has none. Call it outside a workspace. */
  serialOf(now: WatchedKey): number {
    if (this.size === 0) return 0;
    this.readEvents();
    const registration = this.registrations.get(
      now.storeId,
      keyName(now.storeId, now.database, now.key, 0, now.key.length),
    );
    return registration?.epoch === now.epoch && hasStayed(registration, now) ? registration.serial : 0;
  }

  /** Notes the copy of a key that has a registration with this serial in its present home. */
  addArrival({ storeId, partition }: WatchedKey, serial: number, arrival: Arrival): void {
    this.arrivals.set(storeId, `${partition}.${serial}`, arrival);
  }

  /** Ends one client's interest in a key. */
  end(storeId: number, { database, key, token }: WatchItem): void {
    const name = keyName(storeId, database, key, 0, key.length);
    const id = idOf(token);
    const registration = this.changed.get(storeId, id) ?? this.registrations.get(storeId, name);
    if (registration?.id === id && --registration.clients === 0 && !this.changed.delete(storeId, id))
      this.registrations.delete(storeId, name);
  }

  /** Call this just before the batch is reset. */
  endTurn(): void {
    if (this.registrations.size > 0) this.readEvents();
    this.readTo = 0;
  }

  expire(nowMs: number): void {
    const isExpired = ({ watchedAtMs }: Registration | Arrival): boolean => watchedAtMs + WATCH_LIFETIME_MS <= nowMs;
    this.registrations.deleteOldestWhile(isExpired);
    this.changed.deleteOldestWhile(isExpired);
    this.arrivals.deleteOldestWhile(isExpired);
  }

  /** Only one process leads a partition in an epoch. */
  private nextId({ partition, epoch }: Omit<WatchedKey, 'key'>): Pick<Registration, 'id' | 'serial'> {
    const serial = (epoch % SERIAL_EPOCHS) * SERIALS_PER_EPOCH + (this.lastNumber++ % SERIALS_PER_EPOCH) + 1;
    return { id: `${partition}.${serial}`, serial };
  }

  private readEvents(): void {
    const { events, reader, readTo } = this;
    this.readTo = events.length;
    if (this.registrations.size === 0) return;
    let cleared: Set<string> | undefined;
    for (reader.open(events.writer.buffer, readTo, events.length - readTo); reader.advance();) {
      const { kind, storeId, partition, detail, buffer } = reader;
      if (this.counts[partition] === 0 || isUnwatched(reader)) continue;
      if (kind === EVENT_KINDS.shardCleared) (cleared ??= new Set()).add(`${storeId}/${partition}/${detail}`);
      const key = keyOfRecord(reader);
      if (key === undefined) continue;
      const name = keyName(storeId, key.database, buffer, key.keyOffset, key.keyLength);
      // An event in another partition concerns a relocation's copy of the key.
      if (this.registrations.get(storeId, name)?.partition === partition) this.noteChange(storeId, name);
    }
    if (cleared !== undefined) this.noteCleared(cleared);
  }

  private noteCleared(cleared: ReadonlySet<string>): void {
    for (const [name, { storeId, partition, database, exists }] of this.registrations.entries()) {
      const shard = `${storeId}/${partition}`;
      if (exists && (cleared.has(`${shard}/${database}`) || cleared.has(`${shard}/${ALL_DATABASES}`)))
        this.noteChange(storeId, name);
    }
  }

  private noteChange(storeId: number, name: string): void {
    const registration = this.registrations.get(storeId, name) as Registration;
    this.registrations.delete(storeId, name);
    this.changed.set(storeId, registration.id, registration);
  }
}

/** Whether the key has been in one partition all the time. After two switches, it may have left and returned. */
export function hasStayed(then: Home, now: Home): boolean {
  return then.partition === now.partition && now.switches <= then.switches + 1;
}

export function watchedKey(
  store: StoreShards,
  { epochs }: PartitionOwnership,
  database: number,
  key: Uint8Array,
): WatchedKey {
  const partition = store.partitionOf(key, 0, key.length);
  const { id: storeId, placement } = store.definition;
  return { storeId, partition, epoch: epochs[partition], switches: placement?.switches ?? 0, database, key };
}

function idOf(token: string): string {
  const end = token.indexOf(VERSION_MARK);
  return end < 0 ? token : token.slice(0, end);
}

function weightOf(name: string): number {
  return 1 + Math.floor(name.length / BYTES_PER_WEIGHT);
}
