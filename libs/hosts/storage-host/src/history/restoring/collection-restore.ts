/**
 * Restores one large collection in bounded steps. It first compares the past value with the key's. If they differ, it
 * copies the elements to a staging key and relinks that, so the key changes at once on every replica. A collection that
 * fits one step is written directly.
 */
import {
  ABSENT,
  beginEntryBody,
  type CollectionCursor,
  EntryView,
  isCollectionRoot,
  OperationWriter,
  VALUE_TYPE,
  type ValueType,
} from '#libs/data/engine';
import {
  encodeRelinkSource,
  EVENT_KINDS,
  EventReader,
  REPLACES_KEY,
  STAGING_DATABASE,
  stagingKey,
  writeElementChangeHead,
} from '#libs/data/events';
import type { StableCollection } from '#libs/data/history';
import { ByteWriter, equalBytes, NO_BYTES } from '#libs/foundation/kernel';
import type { Rng } from '#libs/foundation/ports';
import { EventApplier } from '../../keyspace/event-applier.js';
import type { NodeStores } from '../../node/node-stores.js';
import { putElement } from '../../stores/change-describer.js';
import type { StoreShards } from '../../stores/store-shards.js';
import { editMemoryBytes } from '../../types/edit-memory.js';

/** The limits of one step. */
const STEP = { elements: 4096, bytes: 128 * 1024 };
/** A staging key expires this long after its last step, so an interrupted restore leaves nothing behind. */
const STAGING_MS = 60_000;
const MAX_STAGING_MS = 24 * 3_600_000;
const STAGING_TRIES_PER_PARTITION = 64;

export interface RestoredKey {
  readonly database: number;
  readonly key: Uint8Array;
  readonly expiresAtMs: number;
}

export interface RestoreSite {
  readonly store: StoreShards;
  readonly partition: number;
  readonly nowMs: number;
  readonly isDryRun: boolean;
}

/** `more` and `blocked` ask for another step. `empty`: all fields have expired. `lost`: the staging key was removed. */
export type CollectionOutcome = 'more' | 'blocked' | 'set' | 'left' | 'empty' | 'refused' | 'lost';

export class CollectionRestore {
  private readonly entry = new EntryView();
  private readonly applier: EventApplier;
  /** The progress of the comparison with the key's collection. Undefined once a difference is found. */
  private comparison: { past: number; present: number; stamp?: number } | undefined = { past: 0, present: 0 };
  private copied = 0;
  private staging: Uint8Array | undefined;

  constructor(
    private readonly parts: { readonly stores: NodeStores; readonly rng: Rng },
    private readonly past: StableCollection,
    private readonly target: RestoredKey,
  ) {
    this.applier = new EventApplier(parts.stores.pressured);
  }

  step(site: RestoreSite): CollectionOutcome {
    const compared = this.compare(site);
    if (compared !== 'different') return compared;
    this.comparison = undefined;
    const outcome = this.copy(site);
    if (outcome === 'refused') this.removeStaging(site);
    return outcome;
  }

  /** Writes the whole collection as one change. The caller bounds its size. */
  atOnce(site: RestoreSite): CollectionOutcome {
    return this.copy(site, { elements: Infinity, bytes: Infinity });
  }

  private compare(site: RestoreSite): 'left' | 'more' | 'different' {
    const { comparison: ranks, entry, past, target } = this;
    const stamp = this.stampOf(site, target.database, target.key);
    if (ranks === undefined || stamp === undefined || stamp !== (ranks.stamp ??= stamp)) return 'different';
    if (entry.type !== past.type || entry.expiresAtMs !== target.expiresAtMs) return 'different';
    const [then, now] = [past.collections.cursor(), site.store.engine.collections.cursor()];
    let [hasThen, hasNow] = [then.open(past.slot, ranks.past), now.open(entry, ranks.present)];
    const [a, b] = [new OperationWriter(), new OperationWriter()];
    for (let i = 0; (hasThen || hasNow) && i < STEP.elements && a.out.length < STEP.bytes; i++) {
      const [skipsThen, skipsNow] = [hasThen && this.isExpired(then, site), hasNow && this.isExpired(now, site)];
      if (!skipsThen && !skipsNow) {
        if (hasThen !== hasNow) return 'different';
        putElement(a, past.type, then.element);
        putElement(b, past.type, now.element);
      }
      if (skipsThen || !skipsNow) [hasThen, ranks.past] = [then.forward(), ranks.past + 1];
      if (skipsNow || !skipsThen) [hasNow, ranks.present] = [now.forward(), ranks.present + 1];
    }
    if (a.out.length !== b.out.length || !equalBytes(a.out.buffer, 0, b.out.buffer, 0, a.out.length))
      return 'different';
    return hasThen || hasNow ? 'more' : 'left';
  }

  private copy(site: RestoreSite, limits = STEP): CollectionOutcome {
    const { store, nowMs } = site;
    const { past } = this;
    const operations = this.nextElements(site, limits);
    const { storeCount, storeBytes } = operations;
    const isLast = this.copied === past.collections.count(past.slot);
    if (storeCount === 0 && !isLast) return 'more';
    if (storeCount === 0) return this.staging === undefined ? 'empty' : this.relink(site, this.staging);
    if (site.isDryRun) return 'set';
    const bytes = editMemoryBytes(past.type, storeCount, storeBytes, this.copied);
    if (
      store.journal === undefined &&
      this.parts.stores.pressured.freeMemoryForAll(store, bytes, 0, nowMs, false) !== 'made'
    )
      return 'refused';
    const follows = this.staging === undefined ? REPLACES_KEY : this.stampOf(site, STAGING_DATABASE, this.staging);
    if (follows === undefined) return 'lost';
    const change = new ByteWriter();
    writeElementChangeHead(change, follows, NO_BYTES, 0, 0);
    change.bytes(operations.out.written());
    if (isLast && this.staging === undefined)
      return this.write(site, 'change', this.target, change.written()) ? 'set' : 'refused';
    this.staging ??= this.newStagingKey(site);
    const staged = { database: STAGING_DATABASE, key: this.staging, expiresAtMs: this.stagingExpiryMs(site) };
    return this.write(site, 'change', staged, change.written()) ? 'more' : 'refused';
  }

  private nextElements(site: RestoreSite, limits: typeof STEP): OperationWriter {
    const { collections, slot, type } = this.past;
    const operations = new OperationWriter();
    const cursor = collections.cursor();
    let isMore = cursor.open(slot, this.copied);
    for (let i = 0; isMore && i < limits.elements && operations.out.length < limits.bytes; i++, this.copied++) {
      if (!this.isExpired(cursor, site)) putElement(operations, type, cursor.element);
      isMore = cursor.forward();
    }
    return operations;
  }

  private relink(site: RestoreSite, key: Uint8Array): CollectionOutcome {
    const { store, partition, nowMs } = site;
    const database = STAGING_DATABASE;
    const stamp = this.stampOf(site, database, key);
    if (stamp === undefined) return 'lost';
    // A primary must not relink in a shard that it is copying.
    if (store.copies.of(partition).length > 0) {
      if (this.entry.expiresAtMs - nowMs > STAGING_MS / 2) return 'blocked';
      const noChange = new ByteWriter();
      writeElementChangeHead(noChange, stamp, NO_BYTES, 0, 0);
      return this.write(site, 'change', { database, key, expiresAtMs: this.stagingExpiryMs(site) }, noChange.written())
        ? 'blocked'
        : 'refused';
    }
    if (!this.write(site, 'relink', this.target, encodeRelinkSource({ stamp, database, key }))) return 'refused';
    const sequence = store.nextSequence(partition);
    this.parts.stores.events.entryRemoved(
      store.definition.id,
      partition,
      sequence,
      'deleted',
      database,
      key,
      0,
      key.length,
    );
    return 'set';
  }

  /** Records an event, and applies it as a replica would. The memory must have been freed. */
  private write(
    site: RestoreSite,
    kind: 'change' | 'relink',
    { database, key, expiresAtMs }: RestoredKey,
    value: Uint8Array,
  ): boolean {
    const { store, partition, nowMs } = site;
    const { engine, marks, definition } = store;
    const { events, remover } = this.parts.stores;
    store.beforeChange(partition, database, key, 0, key.length);
    const old = remover.notes.valueOf(store, engine.find(partition, database, key, 0, key.length));
    const { length, count } = events;
    const sequence = store.nextSequence(partition);
    if (kind === 'relink') events.beginRelink(definition.id, partition, sequence);
    else events.begin(EVENT_KINDS.elementsChanged, 0, definition.id, partition, sequence);
    beginEntryBody(events.writer, database, this.past.type as ValueType, expiresAtMs, key, 0, key.length, value.length);
    events.writer.bytes(value);
    events.end();
    const record = new EventReader();
    record.open(events.writer.buffer, length, events.length - length);
    record.advance();
    const { limitBytes } = engine;
    let isApplied = false;
    engine.setLimit(Infinity);
    // A transaction has suspended the marks itself.
    if (store.journal === undefined) marks.suspend();
    try {
      isApplied = this.applier.apply(store, record, nowMs);
    } finally {
      engine.setLimit(limitBytes);
      if (store.journal === undefined) marks.resume();
      if (!isApplied) {
        events.truncate(length, count);
        store.returnSequence(partition);
      }
    }
    if (isApplied && kind === 'relink' && store.hasCompleteFeed) remover.notes.addCopy(store, partition, database, key);
    else if (isApplied && store.isNoted) remover.notes.add(store, partition, old);
    return isApplied;
  }

  /** The policy `ttl-only` would evict a short-lived staging key first, so there it ranks like the restored key. */
  private stagingExpiryMs({ store, nowMs }: RestoreSite): number {
    const rankMs = store.definition.policy === 'ttl-only' ? this.target.expiresAtMs || Infinity : 0;
    return Math.min(Math.max(rankMs, nowMs + STAGING_MS), nowMs + MAX_STAGING_MS);
  }

  private removeStaging({ store, partition }: RestoreSite): void {
    const { staging: key } = this;
    if (key === undefined) return;
    const ref = store.engine.find(partition, STAGING_DATABASE, key, 0, key.length);
    if (ref !== ABSENT)
      this.parts.stores.remover.remove(store, partition, ref, 'deleted', STAGING_DATABASE, key, 0, key.length);
  }

  /** Takes about as many tries as there are partitions. They are bounded, because the empty prefix gives all keys one home. */
  private newStagingKey({ store, partition, nowMs }: RestoreSite): Uint8Array {
    for (
      let number = this.parts.rng.nextU32(), tries = STAGING_TRIES_PER_PARTITION * store.engine.partitionCount;
      ;
      number++
    ) {
      const key = stagingKey(`${nowMs}:${number}`);
      if (store.partitionOf(key, 0, key.length) === partition || --tries === 0) return key;
    }
  }

  /** Reads a key into {@link entry}. Returns undefined unless it has a large collection. */
  private stampOf({ store, partition, nowMs }: RestoreSite, database: number, key: Uint8Array): number | undefined {
    const { entry } = this;
    const ref = store.engine.find(partition, database, key, 0, key.length);
    if (ref === ABSENT || store.isExpired(partition, ref, nowMs)) return undefined;
    store.engine.read(ref, entry);
    return isCollectionRoot(entry.buffer, entry)
      ? store.engine.collections.stampOf(entry.buffer, entry.valueOffset)
      : undefined;
  }

  /** The score of a hash field is its expiry. */
  private isExpired({ element: { score } }: CollectionCursor, { nowMs }: RestoreSite): boolean {
    return this.past.type === VALUE_TYPE.HASH && score !== 0 && score <= nowMs;
  }
}
