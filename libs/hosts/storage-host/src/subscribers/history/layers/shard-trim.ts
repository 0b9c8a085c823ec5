/**
 * Merges the oldest layers of a shard, and leaves out what no time from the horizon on needs. Of each entry's versions up to
 * the horizon, only the last state stays.
 *
 * A change of a large value supersedes nothing by itself. When such changes are half as large as their base, the last of them
 * is rewritten as a new base.
 */
import {
  AUTHORS_DATABASE,
  causeAt,
  type Cleared,
  clearedAfter,
  encodeString,
  isLinkKind,
  isLive,
  isPartKey,
  keyAfterEntry,
  keyAfterVersion,
  type PastValue,
  prefixLength,
  readVersion,
  readVersionKey,
  SHARD_HEAD_BYTES,
  Row,
  versionMs,
} from '#libs/data/history';
import { compareBytes, DecodeError, equalBytes } from '#libs/foundation/kernel';
import type { ShardWriter } from '../shard-writer.js';
import type { Task } from '../task.js';
import type { Chain, VersionChains } from '../version-chains.js';
import type { LayerRow } from './merged-rows.js';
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

export class ShardTrim {
  private readonly merge: RunMerge;
  private readonly clears: readonly Cleared[];
  /** The latest time of a change up to the horizon. Earlier times cannot be read afterwards. */
  private floorMs: number;
  private need: Need = 'state';
  /** The last row that was not a part, and whether it was kept as a base. */
  private readonly version = new Row();
  private keepsParts = false;

  /** The shard's recent versions must be after the horizon. */
  constructor(
    private readonly parts: ShardTrimParts,
    private readonly writer: ShardWriter,
    private readonly horizonMs: number,
  ) {
    const { shard } = writer;
    this.merge = new RunMerge(parts, writer, shard.runsUpTo(horizonMs), horizonMs);
    this.clears = shard.clears.filter(({ ms }) => ms <= horizonMs);
    this.floorMs = this.clears.at(-1)?.ms ?? 0;
  }

  /** `mayTrim` is asked last, with the new earliest time. Returns whether the shard was trimmed. */
  run(mayTrim: (floorMs: number) => boolean): Task<boolean> {
    const { store, partition } = this.writer;
    const { writes } = this.merge;
    return this.merge.run(
      (row) => this.decide(row),
      () => {
        if (!mayTrim(this.floorMs)) return false;
        store.floorMs = Math.max(store.floorMs, this.floorMs);
        writes.putFloor(store);
        for (let i = 0; i < this.clears.length; i++) writes.removeCleared(store, partition);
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
    if (!this.continues(row, prefixLength(buffer, keyAt))) this.need = 'state';
    version.open(buffer, row.start);
    const ms = versionMs(buffer, keyAt);
    if (ms <= this.horizonMs) this.floorMs = Math.max(this.floorMs, ms);
    const verdict = ms > this.horizonMs || this.decideOld(row);
    this.keepsParts = verdict === true && causeAt(buffer, row.valueAt) === 'base';
    return verdict;
  }

  /** Whether a row's key begins like that of the last version. */
  private continues({ buffer, keyAt, keyLength }: Row, length: number): boolean {
    const { version } = this;
    const fits = length <= keyLength && length <= version.keyLength;
    return fits && equalBytes(buffer, keyAt, version.buffer, version.keyAt, length);
  }

  private decideOld(row: LayerRow): boolean | Task {
    const { need } = this;
    if (need === 'nothing') return false;
    if (typeof need === 'object') return compareBytes(row.buffer, row.keyAt, row.keyLength, need, 0, need.length) < 0;
    const cause = causeAt(row.buffer, row.valueAt);
    const isDefinition = row.buffer[row.keyAt + SHARD_HEAD_BYTES] === AUTHORS_DATABASE;
    const isNeeded = isDefinition ? this.isInUse(row) : isLive(cause) && !this.isFlushed(row);
    this.need = isNeeded && cause === 'expire' ? 'value' : 'nothing';
    if (isNeeded && cause !== 'base' && isLinkKind(cause)) return this.keepChain(row);
    return isNeeded && (cause !== 'expire' || need === 'state');
  }

  /** Whether versions after the horizon may refer to an author's definition. */
  private isInUse(row: Row): boolean {
    return readVersion(row.key(), row.value()).expiresAtMs > this.horizonMs;
  }

  private isFlushed(row: Row): boolean {
    if (this.clears.length === 0) return false;
    const place = readVersionKey(row.key());
    return clearedAfter(this.clears, place.database, place) !== undefined;
  }

  /** A relinked collection always gets a base, because the versions of its former key are removed. */
  private *keepChain(row: LayerRow): Task {
    const key = row.key();
    const chain = yield* this.parts.chains.find(key);
    if (chain === undefined) return this.merge.keep(row);
    const isRelinked = chain.ranges.length > 1;
    if ((isRelinked || chain.changeBytes > MAX_CHANGE_SHARE * chain.baseBytes) && (yield* this.rebase(row, chain)))
      return;
    this.need = isRelinked ? keyAfterEntry(readVersionKey(key).prefix) : keyAfterVersion(chain.root.key);
    this.merge.keep(row);
  }

  /** Returns false if the chain does not give a whole value. */
  private *rebase(row: LayerRow, chain: Chain): Task<boolean> {
    const { chains } = this.parts;
    const { merge } = this;
    const { key, version } = chain.last;
    let past: PastValue;
    try {
      past = yield* chains.replay(chain);
    } catch (error) {
      if (error instanceof DecodeError) return false;
      throw error;
    }
    if (past.bytes !== undefined) {
      // The new value takes the place of the old one, which is never the larger.
      yield* merge.add({ key, value: encodeString(version, past.bytes) });
      return true;
    }
    // The base precedes its parts but is known only after them, so it gets a page of its own.
    merge.output.endPage();
    const head = { ...version, stamp: version.link?.stamp ?? 0 };
    const value = yield* chains.writeParts((part) => merge.add(part), key, past, head);
    merge.output.endPage();
    merge.output.add({ key, value });
    merge.output.endPage();
    merge.drop(row);
    return true;
  }
}
