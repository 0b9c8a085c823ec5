/**
 * Adds another owner's history to a shard. That arrives as one run, which readers see only after the commit. What the log adds
 * meanwhile stays, and a version that both have counts once.
 */
import { BEFORE_ALL_KEYS, type Cleared, pagesOf, rangeOf } from '#libs/data/history';
import { DecodeError } from '#libs/foundation/kernel';
import type { PieceEntries, SentState } from './history-piece.js';
import { HistoryWrites } from '../storage/history-writes.js';
import type { ShardWriter } from '../storage/shard-writer.js';
import { Extent, type Run } from '../storage/layers/extent.js';
import { compareKeys } from '../storage/layers/merged-rows.js';
import { PendingRun, type PendingRunParts } from '../storage/layers/pending-run.js';

export class FetchedRun {
  private readonly pending: PendingRun;
  private readonly clears: Cleared[] = [];
  private readonly replaced: { readonly runs: readonly Run[]; readonly clears: readonly Cleared[] };
  private lastKey = BEFORE_ALL_KEYS;
  private sent: SentState = { loss: undefined, forgottenMs: 0 };

  /** With `replace`, the other history must include every change that this one has now. */
  constructor(
    private readonly parts: PendingRunParts,
    private readonly writer: ShardWriter,
    mode: 'replace' | 'prepend',
  ) {
    const { shard } = writer;
    parts.historyIndex.recent.pack(shard);
    this.replaced =
      mode === 'replace' ? { runs: shard.runs, clears: [...shard.flushes.all] } : { runs: [], clears: [] };
    this.pending = new PendingRun(parts, writer);
    shard.fetch = 'asked';
  }

  /** Throws DecodeError. */
  add({ versions, clears, state }: PieceEntries): void {
    for (const version of versions) {
      if (compareKeys(version.key, this.lastKey) <= 0)
        throw new DecodeError('the versions of a history are out of order');
      this.lastKey = version.key;
      this.pending.output.add(version);
    }
    for (const cleared of clears) this.clears.push(cleared);
    this.sent = state ?? this.sent;
    this.writer.shard.fetch = 'arriving';
  }

  write(done: () => void): void {
    this.pending.write(done);
  }

  /** If this replaces versions, the caller must hold the lock of the readers of chains. */
  commit(sinceMs: number, done?: () => void): void {
    const { replaced, sent } = this;
    const { store, partition, shard } = this.writer;
    const writes = new HistoryWrites();
    // A scan may have put the bases of large collections before the replaced runs. It runs again.
    const count = 1 + shard.runs.findLastIndex((run) => replaced.runs.includes(run));
    const garbage = shard.runs.slice(0, count).map(({ id }) => pagesOf(store.storeId, id));
    if (shard.loose.bytes > 0) garbage.push(rangeOf('version', store.storeId, partition));
    shard.loose = new Extent();
    shard.runs = shard.runs.slice(count);
    writes.removeCleared(store, partition, replaced.clears);
    // The other owner may have had an older table, and has not applied its markers to this node's own changes.
    shard.forgottenMs = Math.min(sent.forgottenMs, shard.oldestMs - 1);
    const isShorter = sinceMs > (store.reachMs(partition) ?? Infinity);
    shard.loss = sent.loss ?? (isShorter ? 'damaged' : undefined);
    for (const cleared of this.clears) writes.putCleared(store, partition, cleared);
    shard.runs = [...this.pending.commit(writes), ...shard.runs];
    Object.assign(shard, { sinceMs, hasBases: false, health: 'sound', rewrites: shard.rewrites + 1 });
    writes.applyTo(this.parts.disk, garbage, done);
  }

  /** Removes the run unless it was committed. */
  end(): void {
    if (this.writer.isCurrent) this.writer.shard.fetch = 'none';
    this.pending.end();
  }
}
