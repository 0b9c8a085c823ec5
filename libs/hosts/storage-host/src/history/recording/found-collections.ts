/**
 * Gives a base to each large collection that a scan of a shard finds without a complete chain. Element operations are
 * not idempotent, so the base is copied from a frozen view and attached to the very version that the view shows.
 */
import type { CollectionEntry, EntryView, FrozenCollection } from '#libs/data/engine';
import { isPartialStamp } from '#libs/data/events';
import { BEGINNING, encodeLeftOut, entryPrefix, LATEST, versionKey } from '#libs/data/history';
import { latin1Text } from '#libs/foundation/kernel';
import type { OrderedEntry } from '#libs/foundation/ports';
import type { ShardCopy } from '../../stores/shard-copies.js';
import type { StoreShards } from '../../stores/store-shards.js';
import { HistoryWrites } from '../storage/history-writes.js';
import { compareKeys } from '../storage/layers/merged-rows.js';
import { PendingRun } from '../storage/layers/pending-run.js';
import type { RecordedParts } from './log-recorder.js';
import type { ShardWriter } from '../storage/shard-writer.js';
import { attempt, type Task, waitFor } from '../storage/task.js';

/** A failing log drops its callbacks, so the wait for the recorder is repeated after this time. */
const CATCH_UP_MS = 5_000;

interface View {
  readonly prefix: Uint8Array;
  readonly type: number;
  readonly expiresAtMs: number;
  readonly stamp: number;
  /** Undefined if the process could not allocate memory. */
  readonly slot: FrozenCollection | undefined;
}

export class FoundCollections implements ShardCopy {
  readonly partition: number;
  private readonly views: View[] = [];
  /** Each key is frozen once, so the shard's large collections bound this set and the views. */
  private readonly seen = new Set<string>();

  constructor(
    private readonly parts: RecordedParts,
    private readonly store: StoreShards,
    private readonly writer: ShardWriter,
  ) {
    this.partition = writer.partition;
    store.copies.add(this);
  }

  get pending(): number {
    return this.views.length;
  }

  add(entry: EntryView): void {
    const { database, buffer, keyOffset, keyLength, valueOffset, type, expiresAtMs } = entry;
    const { collections } = this.store.engine;
    const prefix = entryPrefix(this.writer.store.storeId, this.partition, database, buffer, keyOffset, keyLength);
    const name = latin1Text(prefix, 0, prefix.length);
    const stamp = collections.stampOf(buffer, valueOffset);
    // The log has all units of a collection that is still arriving.
    if (this.seen.has(name) || isPartialStamp(stamp)) return;
    this.seen.add(name);
    this.views.push({ prefix, type, expiresAtMs, stamp, slot: collections.freeze(entry) });
  }

  /** The scan may have passed the target, whose chain then leads to the source. */
  beforeRelink(source: CollectionEntry): void {
    this.add(source);
  }

  /** Writes the bases of the views so far. */
  *write(): Task {
    const { views, writer } = this;
    const count = views.length;
    while (count > 0 && writer.isCurrent && this.parts.recorder.isReading) {
      if (!(yield* this.catchUp())) continue;
      yield* this.writeRun(views.slice(0, count));
      break;
    }
    for (const { slot } of views.splice(0, count)) slot?.release();
  }

  end(): void {
    for (const { slot } of this.views.splice(0)) slot?.release();
    this.store.copies.delete(this);
  }

  private catchUp(): Task<boolean> {
    return waitFor((done) => {
      const late = this.parts.timers.after(CATCH_UP_MS, () => done(false));
      this.parts.recorder.whenCaughtUp(() => {
        late.cancel();
        done(true);
      });
    });
  }

  /** The run is the shard's oldest, so its bases hide the versions with the same keys. */
  private *writeRun(views: readonly View[]): Task {
    const { writer, parts } = this;
    const run = new PendingRun(parts, writer);
    try {
      for (const view of views.toSorted((a, b) => compareKeys(a.prefix, b.prefix)))
        if (writer.isCurrent) yield* this.writeBase(view, run);
      if (!writer.isCurrent || run.output.run.extent.bytes === 0) return;
      const writes = new HistoryWrites();
      writer.shard.runs = [...run.commit(writes), ...writer.shard.runs];
      yield* waitFor((done) => writes.applyTo(parts.disk, [], done));
    } finally {
      run.end();
    }
  }

  private *writeBase(view: View, run: PendingRun): Task {
    const { writer } = this;
    const { chains } = this.parts;
    const { prefix, stamp, slot, type } = view;
    // A version without contents has no stamp. It is the view's version if no later one has the view's stamp.
    const shown = yield* chains.search(
      versionKey(prefix, LATEST),
      ({ version }) => version.link?.stamp === stamp || version.cause === 'left-out',
    );
    if (shown === undefined ? writer.shard.sinceMs > 0 : (yield* chains.find(shown.key)) !== undefined) return;
    const key = shown?.key ?? versionKey(prefix, BEGINNING);
    const head = { epoch: 0, ...(shown?.version ?? view), stamp };
    const { collections } = this.store.engine;
    const addBase = run.output.reserve(key);
    const put = (part: OrderedEntry): Task => run.add(part);
    const base = slot && (yield* attempt(chains.writeParts(put, key, { collections, slot, type }, head)));
    addBase(base ?? encodeLeftOut(head.epoch, head));
  }
}
