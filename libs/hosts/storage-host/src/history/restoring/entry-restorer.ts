/** Gives one key a past state. An entry that would have expired meanwhile is not restored, because expiries are absolute times. */
import {
  ABSENT,
  encodeEntryBody,
  type EntryRef,
  EntryView,
  isCollectionRoot,
  VALUE_TYPE,
  type ValueType,
} from '#libs/data/engine';
import type { HistoricalEntry } from '#libs/data/history';
import { ByteWriter, equalBytes } from '#libs/foundation/kernel';
import type { Rng } from '#libs/foundation/ports';
import type { NodeStores } from '../../node/node-stores.js';
import type { StoreShards } from '../../stores/store-shards.js';
import { type CollectionOutcome, CollectionRestore, type RestoreSite } from './collection-restore.js';
import { countLiveFields, type Hash, haveSameLiveFields } from './live-fields.js';
import type { LargeValue } from './open-piece.js';

export interface RestorationTarget extends RestoreSite {
  readonly database: number;
  /** Whether a large collection is written in one step. */
  readonly isAtOnce?: boolean;
}

/** `absent`: the entry existed neither then nor now. */
export type Effect = Exclude<CollectionOutcome, 'empty'> | 'deleted' | 'absent' | 'skipped';

export class EntryRestorer {
  private readonly view = new EntryView();
  private readonly body = new ByteWriter();

  constructor(private readonly parts: { readonly stores: NodeStores; readonly rng: Rng }) {}

  restore(
    target: RestorationTarget,
    key: Uint8Array,
    entry: HistoricalEntry | undefined,
    load: () => LargeValue,
  ): Effect {
    const { database, nowMs } = target;
    if (entry === undefined || (entry.expiresAtMs !== 0 && entry.expiresAtMs <= nowMs)) return this.remove(target, key);
    if (entry.value !== undefined) return this.replace(target, key, entry, entry.value);
    const large = load();
    const { past } = large;
    if (past === 'loading') return 'more';
    if (past === 'missing') return 'skipped';
    if (past.bytes !== undefined) return this.replace(target, key, entry, past.bytes);
    if (past.type === VALUE_TYPE.HASH && large.restore === undefined) {
      // Expiry may have shrunk the hash to its packed form.
      const present = this.presentHash(target, key, entry);
      const isPacked = present !== undefined && !isCollectionRoot(this.view.buffer, this.view);
      if (isPacked && haveSameLiveFields(present, past, nowMs)) return 'left';
    }
    large.restore ??= new CollectionRestore(this.parts, past, { database, key, expiresAtMs: entry.expiresAtMs });
    const outcome = target.isAtOnce === true ? large.restore.atOnce(target) : large.restore.step(target);
    return outcome === 'empty' ? this.remove(target, key) : outcome;
  }

  private remove(target: RestorationTarget, key: Uint8Array): Effect {
    const { store, partition, database, isDryRun } = target;
    const ref = find(target, key);
    if (ref === ABSENT) return 'absent';
    if (!isDryRun) this.parts.stores.remover.remove(store, partition, ref, 'deleted', database, key, 0, key.length);
    return 'deleted';
  }

  private replace(target: RestorationTarget, key: Uint8Array, entry: HistoricalEntry, value: Uint8Array): Effect {
    if (entry.type === VALUE_TYPE.HASH) {
      const slot = { buffer: value, valueOffset: 0, valueLength: value.length };
      const past = { collections: target.store.engine.collections, slot };
      const liveCount = countLiveFields(past, target.nowMs);
      if (liveCount === 0) return this.remove(target, key);
      const present = liveCount < past.collections.count(slot) ? this.presentHash(target, key, entry) : undefined;
      if (present !== undefined && haveSameLiveFields(past, present, target.nowMs)) return 'left';
    }
    const ref = find(target, key);
    if (ref !== ABSENT && this.isSame(target.store, ref, entry, value)) return 'left';
    return target.isDryRun || this.set(target, key, entry, value, ref) ? 'set' : 'refused';
  }

  /** Reads the key into {@link view}. Returns undefined unless it is a hash with the entry's expiry. */
  private presentHash(target: RestorationTarget, key: Uint8Array, { expiresAtMs }: HistoricalEntry): Hash | undefined {
    const { view } = this;
    const { engine } = target.store;
    const ref = find(target, key);
    if (ref === ABSENT) return undefined;
    engine.read(ref, view);
    if (view.type !== VALUE_TYPE.HASH || view.expiresAtMs !== expiresAtMs) return undefined;
    return { collections: engine.collections, slot: view };
  }

  private isSame(
    store: StoreShards,
    ref: EntryRef,
    { type, expiresAtMs }: HistoricalEntry,
    value: Uint8Array,
  ): boolean {
    const { view } = this;
    store.engine.read(ref, view);
    return (
      view.type === type &&
      view.expiresAtMs === expiresAtMs &&
      view.valueLength === value.length &&
      equalBytes(view.buffer, view.valueOffset, value, 0, value.length)
    );
  }

  private set(
    { store, partition, database, nowMs }: RestorationTarget,
    key: Uint8Array,
    { type, expiresAtMs }: HistoricalEntry,
    value: Uint8Array,
    ref: EntryRef,
  ): boolean {
    const { body } = this;
    const { pressured, remover } = this.parts.stores;
    const old = store.isNoted ? remover.notes.valueOf(store, ref) : undefined;
    store.beforeChange(partition, database, key, 0, key.length);
    body.reset();
    encodeEntryBody(body, database, type as ValueType, expiresAtMs, key, 0, key.length, value, 0, value.length);
    if (pressured.set(store, partition, body.buffer, 0, body.length, nowMs) !== 'made') return false;
    if (store.isNoted) remover.notes.add(store, partition, old);
    return true;
  }
}

function find({ store, partition, database, nowMs }: RestorationTarget, key: Uint8Array): EntryRef {
  const ref = store.entries.find(partition, database, key, 0, key.length);
  return ref === ABSENT || store.isExpired(partition, ref, nowMs) ? ABSENT : ref;
}
