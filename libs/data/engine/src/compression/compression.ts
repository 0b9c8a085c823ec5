/**
 * Compresses a store's entries where they are, oldest first. An entry keeps its address, and so its version, its times and
 * its place in the eviction order. The owner of the engine decides when; see docs/internals/compression.md.
 */
import type { EngineParts } from '../engine-parts.js';
import { EntryView } from '../records/entry-view.js';
import { QUEUES } from '../records/page-table.js';
import { type EntryHeader, PLAIN } from '../records/record.js';
import { PAGE_SHIFT } from '../records/record-log.js';
import { SHARD_WORDS } from '../records/shard-state.js';
import { isHole, storedLength } from '../records/stored-record.js';
import type { Dictionaries, Dictionary } from './dictionaries.js';
import type { ZoneOfKey } from './dictionary-zones.js';
import type { PlainValues } from './plain-values.js';
import { ValueCompressor } from './value-compressor.js';

/** A store accepts at most five times its limit in plain bytes, so that its files and transfers stay in proportion. */
const MAX_SAVED_PER_LIMIT = 4;
/** The estimated times to turn to a shard, and to look at a record. */
const SHARD_MICROS = 2;
const RECORD_MICROS = 0.25;
/** The least gain for which an examined page is cleaned. The newest page keeps space for further records. */
const GAIN_BYTES = 256;
const NEWEST_GAIN_BYTES = 2304;

export type CompressionMode = 'off' | 'on' | 'always';

export class Compression {
  /** From this usage on, values are compressed as they are stored. */
  arrivalBytes = Infinity;
  /** So they are while less than this is saved. */
  keptSavingBytes = 0;
  /** Whether {@link step} finishes a shard before it turns to the next, and so reaches its newer values sooner. */
  finishesShards = false;
  /** Lifts the bound on the saving, for entries that were accepted under another limit. */
  savesAll = false;
  private unfinishedShard = -1;
  private isEnabled = false;
  private isRenewalDue = false;
  private hasInherited = false;
  private compressesBlind = false;
  /** Whether a renewal has passed plain values that the store was not allowed to compress. */
  private hasPassedPlain = false;
  /**
   * A renewal first passes over the store to learn new dictionaries, and lengthens no entry meanwhile. This counts the
   * records that the pass may still examine, so that it ends under constant writes too.
   */
  private learningRecords: number | undefined = undefined;
  private readonly compressor: ValueCompressor;
  private readonly dictionaries: Dictionaries;
  private readonly entry = new EntryView();

  constructor(
    private readonly parts: EngineParts,
    readonly plain: PlainValues,
  ) {
    this.dictionaries = parts.entries.dictionaries;
    this.compressor = new ValueCompressor(this.dictionaries, plain);
  }

  /** `always` is for tests: it compresses every value on arrival. Values that are compressed stay so in every mode. */
  setMode(mode: CompressionMode): void {
    this.isEnabled = mode !== 'off';
    this.compressor.isForced = mode === 'always';
  }

  /** The memory that the store may use in the long run. */
  get targetBytes(): number {
    return this.compressor.zones.limitBytes;
  }

  set targetBytes(bytes: number) {
    this.compressor.zones.limitBytes = bytes;
  }

  /** The estimated time of all compression so far. */
  get workMicros(): number {
    return this.compressor.workMicros;
  }

  /** The bytes of the keys and values of all entries that are not compressed. */
  get plainBytes(): number {
    return this.parts.entries.payloadBytes - this.dictionaries.payloadBytes;
  }

  /** Whether {@link step} may still save memory. */
  get hasWork(): boolean {
    return this.maySave && (this.hasPassedPlain || this.parts.log.examined.pending?.size !== 0);
  }

  /** Whether {@link step} must still replace dictionaries, however much memory is free. */
  get isRenewing(): boolean {
    return this.dictionaries.staleCount > 0 || this.isRenewalDue;
  }

  /** Begins to replace all dictionaries, because they hold pieces of values. A renewal in progress ends first. */
  renew(): void {
    const { dictionaries } = this;
    this.isRenewalDue = dictionaries.staleCount > 0;
    if (this.isRenewalDue) return;
    this.compressor.zones.clear();
    dictionaries.markAllStale();
    this.learningRecords = dictionaries.staleCount > 0 ? this.parts.entries.count : undefined;
    this.parts.log.examined.clear();
  }

  /** Makes a dictionary from the bytes in a checkpoint. The classes of its zone borrow it until they have their own. */
  load(bytes: Uint8Array): Dictionary {
    if (bytes.length === 0) return this.dictionaries.none;
    const dictionary = this.plain.dictionary(bytes);
    this.compressor.zones.lend(dictionary);
    return dictionary;
  }

  /** Compressed values keep their dictionaries, so the store needs no more memory. `hasLostZones` if a rule has ended. */
  setZones(zoneOf: ZoneOfKey | undefined, hasLostZones: boolean): void {
    const { zones } = this.compressor;
    zones.zoneOf = zoneOf;
    if (!hasLostZones) return;
    zones.prune();
    this.parts.log.examined.clear();
  }

  /**
   * Call this before each record of a replay or a transfer. Its value may have been compressed under earlier rules, so
   * the blind zone is compressed too once the store exceeds its target.
   */
  inherit(): void {
    if (this.compressor.zones.zoneOf === undefined) return;
    this.hasInherited = true;
    if (this.compressesBlind || this.parts.budget.usedBytes <= this.targetBytes) return;
    this.compressesBlind = true;
    this.parts.log.examined.clear();
  }

  /** Call this periodically. It ends the effect of {@link inherit} once the records have stopped and the store fits. */
  settle(): void {
    if (!this.hasInherited && (this.parts.budget.usedBytes <= this.targetBytes || !this.hasWork))
      this.compressesBlind = false;
    this.hasInherited = false;
  }

  /** Changes the view of a compressed body to that of the plain one. */
  expand(view: EntryView, dictionary = this.dictionaries.of(view)): void {
    this.plain.expand(view, dictionary);
  }

  /** Returns the compressed form of a body that is about to be stored, if it needs one. Release its dictionary afterwards. */
  onArrival(buffer: Uint8Array, header: EntryHeader): EntryView | undefined {
    const { compressor } = this;
    const isRestored = this.dictionaries.savedBytes < this.keptSavingBytes;
    const isShort = isRestored || this.parts.budget.usedBytes >= this.arrivalBytes;
    const isDue = compressor.isForced || (isShort && this.maySave);
    return isDue && compressor.compress(buffer, header, isRestored || this.compressesBlind) !== undefined
      ? compressor.result
      : undefined;
  }

  /** Examines the next records of one shard, for about `maxMicros` at most. Returns the estimated time that it took. */
  step(maxMicros: number): number {
    const { log, state } = this.parts;
    const startMicros = this.workMicros;
    if (this.isRenewalDue && this.dictionaries.staleCount === 0) this.renew();
    if (this.hasPassedPlain && this.dictionaries.staleCount === 0) {
      this.hasPassedPlain = false;
      log.examined.clear();
    }
    if (this.learningRecords !== undefined && (this.learningRecords <= 0 || log.examined.pending?.size === 0)) {
      this.learningRecords = undefined;
      log.examined.clear();
    }
    const pending = (log.examined.pending ??= new Set(Array.from({ length: state.count }, (_, i) => i * SHARD_WORDS)));
    const [first] = pending;
    const shard = this.finishesShards && pending.has(this.unfinishedShard) ? this.unfinishedShard : first;
    this.unfinishedShard = -1;
    this.compressor.workMicros += SHARD_MICROS;
    if (pending.delete(shard))
      for (let queue = 0; queue < QUEUES; queue++)
        if (this.examinePage(shard, queue, maxMicros)) pending.add((this.unfinishedShard = shard));
    return this.workMicros - startMicros;
  }

  private get maySave(): boolean {
    return this.isEnabled && (this.savesAll || this.dictionaries.savedBytes < MAX_SAVED_PER_LIMIT * this.targetBytes);
  }

  /** Continues in the page that has the queue's mark. Returns whether the queue has further records. */
  private examinePage(shard: number, queue: number, maxMicros: number): boolean {
    const { compressor } = this;
    const { log, pages, cleaner } = this.parts;
    const { examined } = log;
    const page = examined.pageOf(shard, queue);
    if (page < 0) return false;
    const endMicros = compressor.workMicros + maxMicros;
    let offset = Math.max(0, examined.offsetIn(shard, page));
    while (offset < log.fillOf(shard, page) && compressor.workMicros < endMicros && (this.maySave || this.isRenewing)) {
      log.locate(shard, (page << PAGE_SHIFT) | offset);
      const isLive = !isHole(log.bytes[log.at]);
      const front = isLive ? log.frontOf(shard, page) : 0;
      const address = (page << PAGE_SHIFT) | (offset + front);
      offset += front + storedLength(log.bytes, log.at + front);
      compressor.workMicros += RECORD_MICROS;
      examined.set(shard, page, offset);
      if (isLive && !this.examine(shard, address)) return true;
    }
    const next = pages.next(shard, page);
    const isFinished = offset === log.fillOf(shard, page);
    if (isFinished && next >= 0) examined.set(shard, next, 0);
    cleaner.cleanPage(shard, page, next < 0 ? NEWEST_GAIN_BYTES : GAIN_BYTES);
    return !isFinished || next >= 0;
  }

  /** Returns false if the record had to move, which may have freed its page. */
  private examine(shard: number, address: number): boolean {
    const { entry, compressor, dictionaries } = this;
    const { log, finder, entries } = this.parts;
    const ref = log.refOf(shard, address);
    finder.read(ref, entry);
    const isStale = entry.isCompressed && dictionaries.of(entry).isStale;
    const storedBytes = entry.bodyLength;
    if (this.learningRecords !== undefined) this.learningRecords--;
    this.hasPassedPlain ||= !entry.isCompressed && !this.maySave;
    if (entry.isCompressed ? !isStale : !this.maySave) return true;
    if (isStale) {
      this.expand(entry);
      entry.dictionary = PLAIN;
      entry.savedBytes = 0;
    }
    const dictionary = compressor.compress(entry.buffer, entry, isStale || this.compressesBlind);
    if (dictionary === undefined && !isStale) return true;
    const body = dictionary === undefined ? entry : compressor.result;
    const isPostponed = this.learningRecords !== undefined && isStale && body.bodyLength > storedBytes;
    const isInPlace = isPostponed || entries.recode(shard, address, body) || !isStale;
    if (!isInPlace) this.storeAgain(shard, ref, body);
    if (dictionary !== undefined) dictionaries.release(dictionary);
    return isInPlace;
  }

  /** Stores an entry that has become longer with a new dictionary. Others have become shorter, so the limit is lifted. */
  private storeAgain(shard: number, ref: number, body: EntryView): void {
    const { budget, state, hasher, times, partitions, finder, log, activePolicy } = this.parts;
    const { buffer, bodyOffset, database, keyOffset, keyLength } = body;
    const partition = state.partitionOf(shard);
    const modifiedAtMs = times.modifiedAtMs(partition, ref);
    const hash = hasher.hash(database, buffer, keyOffset, keyLength);
    const { limitBytes } = budget;
    budget.limitBytes = Infinity;
    activePolicy.isRecoding = true;
    partitions.set(partition, hash, this.entry.version, buffer, bodyOffset, body, true);
    activePolicy.isRecoding = false;
    budget.limitBytes = limitBytes;
    if (modifiedAtMs !== 0 && finder.find(shard, hash, database, buffer, keyOffset, keyLength) >= 0)
      times.setModified(partition, log.ref, modifiedAtMs);
  }
}
