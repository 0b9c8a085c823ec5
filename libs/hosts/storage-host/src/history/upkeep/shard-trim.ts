/**
 * Merges the oldest layers of a shard, and leaves out what no time from the horizon on needs. Of each entry's versions up to
 * the horizon, only the last state stays.
 *
 * A change of a large value supersedes nothing by itself. When such changes are half as large as their base, or overdue, the
 * last of them is rewritten as a new base.
 *
 * For a key that a marker matches, the horizon is the marker's time. A `forgotten` version takes the place of what that removes.
 */
import type { ForgetMarker } from '#libs/control/cluster';
import { isStagingKey } from '#libs/data/events';
import {
  AUTHORS_DATABASE,
  BEGINNING,
  causeAt,
  encodeForgotten,
  versionKey,
  type Cleared,
  clearedAfter,
  encodeString,
  isLinkKind,
  isLive,
  isPartKey,
  keyAfterEntry,
  keyAfterVersion,
  prefixLength,
  readVersion,
  readVersionKey,
  SHARD_HEAD_BYTES,
  Row,
  versionMs,
} from '#libs/data/history';
import { ALL_DATABASES, compareBytes, DecodeError, equalBytes, latin1Bytes } from '#libs/foundation/kernel';
import { globMatch } from '#libs/protocol/resp';
import type { ShardWriter } from '../storage/shard-writer.js';
import { outcomeOf, type Task } from '../storage/task.js';
import type { Chain, VersionChains } from '../storage/version-chains.js';
import type { Run } from '../storage/layers/extent.js';
import type { LayerRow } from '../storage/layers/merged-rows.js';
import { RunMerge, type RunMergeParts } from './run-merge.js';

const MAX_CHANGE_SHARE = 1 / 2;

export interface ShardTrimParts extends RunMergeParts {
  readonly chains: VersionChains;
}

/**
 * What the current entry still needs from its versions up to the horizon: its last state, the value that an expiry belongs to,
 * nothing, or every row below a key.
 */
type Need = 'state' | 'value' | 'nothing' | Uint8Array;

export interface TrimPlan {
  readonly horizonMs: number;
  /** The changes of a large value up to this time are replaced by a base, however small they are. */
  readonly overdueMs?: number;
  readonly markers?: readonly ForgetMarker[];
  /** The oldest runs. They must have all versions up to the horizon and the markers. */
  readonly runs: readonly Run[];
}

export class ShardTrim {
  private readonly merge: RunMerge;
  private readonly clears: readonly Cleared[];
  private readonly markers: readonly (ForgetMarker & { readonly glob: Uint8Array })[];
  private readonly lastMarkerMs: number;
  private readonly horizonMs: number;
  /** The latest time of a change up to the horizon. Earlier times cannot be read afterwards. */
  private floorMs: number;
  private residueMs = 0;
  private need: Need = 'state';
  /** The time of the last marker of the current entry, and the time up to which it lacks versions. Each may be 0. */
  private forgetMs = 0;
  private erasedMs = 0;
  /** The last row that was not a part, and whether it was kept as a base. */
  private readonly version = new Row();
  private keepsParts = false;

  constructor(
    private readonly parts: ShardTrimParts,
    private readonly writer: ShardWriter,
    private readonly plan: TrimPlan,
  ) {
    const { horizonMs, markers = [], runs } = plan;
    this.horizonMs = horizonMs;
    this.markers = markers.map((marker) => ({ ...marker, glob: latin1Bytes(marker.pattern) }));
    this.lastMarkerMs = markers.at(-1)?.atMs ?? 0;
    this.merge = new RunMerge(parts, writer, runs, horizonMs);
    this.clears = writer.shard.flushes.all.filter(({ ms }) => ms <= horizonMs);
    this.floorMs = this.clears.at(-1)?.ms ?? 0;
  }

  /** `mayTrim` is asked last, with the new earliest time. Returns whether the shard was trimmed. */
  run(mayTrim: (floorMs: number) => boolean): Task<boolean> {
    const { store, partition, shard } = this.writer;
    return this.merge.run(
      (row) => this.decide(row),
      () => {
        this.endEntry();
        if (!mayTrim(this.floorMs)) return false;
        store.floorMs = Math.max(store.floorMs, this.floorMs);
        shard.residueMs = this.residueMs;
        shard.rewrites++;
        this.merge.writes.removeCleared(store, partition, this.clears);
        return true;
      },
      this.parts.chains.lock,
    );
  }

  private decide(row: LayerRow): boolean | Task {
    const { version } = this;
    const { buffer, keyAt, keyLength } = row;
    // An interrupted write of a base leaves parts that belong to no version.
    if (isPartKey(buffer, keyAt, keyLength)) return this.keepsParts && this.continues(row, version.keyLength);
    if (!this.continues(row, prefixLength(buffer, keyAt))) this.beginEntry(row);
    version.open(buffer, row.start);
    this.keepsParts = false;
    const cause = causeAt(buffer, row.valueAt);
    if (cause === 'forgotten') {
      this.erasedMs = Math.max(this.erasedMs, readVersion(row.key(), row.value()).forgottenUntilMs ?? 0);
      return false;
    }
    const ms = versionMs(buffer, keyAt);
    if (ms <= this.horizonMs) this.floorMs = Math.max(this.floorMs, ms);
    const isOld = ms <= this.horizonMs || ms <= this.forgetMs;
    if (!isOld && cause === 'relinked' && ms <= this.lastMarkerMs) return this.keepRelinked(row);
    const verdict = !isOld || this.decideOld(row);
    if (verdict === false && this.forgetMs > this.horizonMs) this.erasedMs = this.forgetMs;
    this.keepsParts = verdict === true && cause === 'base';
    return verdict;
  }

  private beginEntry(row: Row): void {
    this.endEntry();
    this.need = 'state';
    if (this.markers.length > 0) this.forgetMs = this.markerTimeOf(row);
  }

  private endEntry(): void {
    const { erasedMs } = this;
    this.erasedMs = 0;
    if (erasedMs <= this.horizonMs) this.floorMs = Math.max(this.floorMs, erasedMs);
    else {
      const key = versionKey(readVersionKey(this.version.key()).prefix, BEGINNING);
      this.merge.pending.output.add({ key, value: encodeForgotten(erasedMs) });
    }
  }

  /** A staging key may have the elements of any key that was restored, so all markers match it. */
  private markerTimeOf(row: Row): number {
    const { database, key } = readVersionKey(row.key());
    if (database === AUTHORS_DATABASE) return 0;
    if (isStagingKey(key, { database, keyOffset: 0, keyLength: key.length })) return this.lastMarkerMs;
    const marker = this.markers.findLast(
      (each) =>
        (each.database === database || each.database === ALL_DATABASES) && globMatch(each.glob, key, 0, key.length),
    );
    return marker?.atMs ?? 0;
  }

  /** Whether a row's key begins like that of the last version. */
  private continues({ buffer, keyAt, keyLength }: Row, length: number): boolean {
    const { version } = this;
    const fits = length <= keyLength && length <= version.keyLength;
    return fits && equalBytes(buffer, keyAt, version.buffer, version.keyAt, length);
  }

  private decideOld(row: LayerRow): boolean | Task {
    const { need, forgetMs } = this;
    if (need === 'nothing') return false;
    if (typeof need === 'object') return compareBytes(row.buffer, row.keyAt, row.keyLength, need, 0, need.length) < 0;
    const cause = causeAt(row.buffer, row.valueAt);
    const isDefinition = row.buffer[row.keyAt + SHARD_HEAD_BYTES] === AUTHORS_DATABASE;
    const isNeeded = isDefinition ? this.isInUse(row) : isLive(cause) && !this.isFlushed(row);
    this.need = isNeeded && cause === 'expire' ? 'value' : 'nothing';
    if (isNeeded && cause !== 'base' && isLinkKind(cause)) return this.keepChain(row);
    // The times between a kept value and the marker can still be read, so they need their expiries.
    return isNeeded && (cause !== 'expire' || need === 'state' || forgetMs > this.horizonMs);
  }

  /** Whether versions after the horizon may refer to an author's definition. */
  private isInUse(row: Row): boolean {
    return readVersion(row.key(), row.value()).expiresAtMs > this.horizonMs;
  }

  private isFlushed(row: Row): boolean {
    if (this.clears.length === 0 && this.forgetMs === 0) return false;
    const place = readVersionKey(row.key());
    const cleared = clearedAfter(this.writer.shard.flushes.of(place.database), place.database, place);
    return cleared !== undefined && cleared.ms <= Math.max(this.horizonMs, this.forgetMs);
  }

  /** A marker may erase the versions of the collection's former key. */
  private *keepRelinked(row: LayerRow): Task {
    const chain = yield* this.parts.chains.find(row.key());
    if (chain === undefined || !(yield* this.rebase(row, chain))) this.merge.keep(row);
  }

  /** A relinked collection always gets a base, because the versions of its former key are removed. */
  private *keepChain(row: LayerRow): Task {
    const key = row.key();
    const chain = yield* this.parts.chains.find(key);
    if (chain === undefined) return this.merge.keep(row);
    const { firstChangeMs, changeBytes, baseBytes } = chain;
    const isRelinked = chain.ranges.length > 1;
    const isOverdue = firstChangeMs <= (this.plan.overdueMs ?? 0);
    if (isRelinked || isOverdue || this.forgetMs > 0 || changeBytes > MAX_CHANGE_SHARE * baseBytes) {
      if (yield* this.rebase(row, chain)) return;
      if (this.forgetMs > 0) return this.merge.keep(row);
    } else if (firstChangeMs < (this.residueMs || Infinity)) this.residueMs = firstChangeMs;
    this.need = isRelinked ? keyAfterEntry(readVersionKey(key).prefix) : keyAfterVersion(chain.root.key);
    this.merge.keep(row);
  }

  /** Returns false if the chain does not give a whole value. */
  private *rebase(row: LayerRow, chain: Chain): Task<boolean> {
    const { chains } = this.parts;
    const { pending } = this.merge;
    const { key, version } = chain.last;
    const past = yield* outcomeOf(chains.replay(chain));
    if (past instanceof DecodeError && this.writer.shard.health === 'sound') return false;
    if (past instanceof Error) throw past;
    if (past.bytes !== undefined) {
      // The new value takes the place of the old one, which is never the larger.
      yield* pending.add({ key, value: encodeString(version, past.bytes) });
      return true;
    }
    const addBase = pending.output.reserve(key);
    const head = { ...version, stamp: version.link?.stamp ?? 0 };
    addBase(yield* chains.writeParts((part) => pending.add(part), key, past, head));
    this.merge.drop(row);
    return true;
  }
}
