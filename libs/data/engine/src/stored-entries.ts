/**
 * Writes, replaces, removes and counts entries, and keeps the log, index and expiry heap consistent. Short entries are
 * stored in the log. A long entry has a stub there and its own block (stored-record.ts).
 */
import { assert, BOUNDS } from '#libs/foundation/kernel';
import { type Arena, UNIT_BYTES } from './memory/arena.js';
import type { OwnedTrees } from './collections/owned-trees.js';
import { Dictionaries } from './compression/dictionaries.js';
import { DatabaseCounts } from './database-counts.js';
import type { EntryFinder } from './index/entry-finder.js';
import type { EntryLocator } from './index/entry-locator.js';
import { type ExpiringHashes, isExpiringHash } from './expiry/expiring-hashes.js';
import type { ExpiryHeap } from './expiry/expiry-heap.js';
import type { MemoryBudget } from './memory/memory-budget.js';
import type { EntryView } from './records/entry-view.js';
import type { PageTable } from './records/page-table.js';
import type { ActivePolicy } from './eviction/active-policy.js';
import {
  expiryBytes,
  EXPIRY_FLAG,
  EntryHeader,
  parseEntryBody,
  PLAIN,
  POLICY_BITS,
  TYPE_BITS,
  VALUE_TYPE,
  varintLength,
  writeVarint,
} from './records/record.js';
import { PAGE_SHIFT, type RecordLog } from './records/record-log.js';
import { ENTRIES, EXPIRING, SHARD_WORDS, type ShardState } from './records/shard-state.js';
import type { SlotIndex } from './index/slot-index.js';
import {
  copyRecord,
  isHole,
  isOutside,
  makeHole,
  markExpiry,
  outsideUnits,
  readAddress,
  SPARE_FLAG,
  STUB_BYTES,
  storedLength,
  VERSION_BYTES,
  writeAddress,
  writeHole,
  writeStub,
  writeVersion,
} from './records/stored-record.js';

/** Longer records are stored outside the log, which limits the space wasted at the end of a log page. */
const MAX_LOGGED_BYTES = 1024;
const PAGE_SHARE = 8;

export class StoredEntries {
  count = 0;
  expiring = 0;
  payloadBytes = 0;
  /** The part of {@link payloadBytes} in entries that have an expiry. */
  expiringPayloadBytes = 0;
  /** The collections that have no expiry. */
  persistentCollections = 0;
  /** Bytes of the blocks of long entries. */
  outsideBytes = 0;
  /** Whether the next stored body may keep its own memory if it is large; see {@link Arena.takeOver}. */
  mayKeepBody = false;
  /** Changes with each write that is not an overwrite in place, and so may move records. */
  placements = 0;
  /** Per shard and database. */
  readonly databaseCounts: DatabaseCounts;
  /** The same for the entries with an expiry. */
  readonly expiringCounts: DatabaseCounts;
  readonly dictionaries: Dictionaries;

  private readonly maxLoggedBytes: number;
  private readonly old = new EntryHeader();

  constructor(
    private readonly arena: Arena,
    private readonly state: ShardState,
    private readonly pages: PageTable,
    private readonly log: RecordLog,
    private readonly index: SlotIndex,
    private readonly heap: ExpiryHeap,
    private readonly locator: EntryLocator,
    private readonly finder: EntryFinder,
    private readonly budget: MemoryBudget,
    private readonly activePolicy: ActivePolicy,
    private readonly trees: OwnedTrees,
    readonly expiringHashes: ExpiringHashes,
  ) {
    this.maxLoggedBytes = Math.min(MAX_LOGGED_BYTES, Math.floor(log.pageBytes / PAGE_SHARE));
    this.databaseCounts = new DatabaseCounts(state.count);
    this.expiringCounts = new DatabaseCounts(state.count);
    this.dictionaries = new Dictionaries(budget);
  }

  /**
   * Stores a body, replacing any entry with the same key. Returns false if memory is insufficient. `keepsTrees` means
   * that the old value's trees belong to the new value or were already released.
   */
  set(
    shard: number,
    hash: number,
    version: number,
    body: Uint8Array,
    bodyOffset: number,
    header: EntryHeader,
    keepsTrees: boolean,
  ): boolean {
    const { log, trees } = this;
    const slot = this.finder.find(shard, hash, header.database, body, header.keyOffset, header.keyLength);
    const ownsTrees = slot >= 0 && !keepsTrees && trees.note(log.bytes, log.at);
    const wasExpiringHash = slot >= 0 && this.isAtExpiringHash();
    if (!this.put(shard, hash, slot, version, body, bodyOffset, header)) return false;
    if (ownsTrees) trees.releaseNoted();
    if (wasExpiringHash !== isExpiringHash(body, header))
      this.expiringHashes.add(this.state.partitionOf(shard), header.database, wasExpiringHash ? -1 : 1);
    return true;
  }

  /** Whether {@link expiringHashes} counts the record at the log's position. */
  private isAtExpiringHash(): boolean {
    const { log, locator } = this;
    if (!this.expiringHashes.isUsed || (log.bytes[log.at] & TYPE_BITS) === 0) return false;
    const header = locator.parse(log.bytes, log.at);
    return isExpiringHash(locator.buffer, header);
  }

  /**
   * Overwrites the string at `address`, where the log is positioned, with one of the same length. Returns false and
   * changes nothing in any other case.
   */
  overwriteString(
    shard: number,
    address: number,
    version: number,
    body: Uint8Array,
    bodyOffset: number,
    header: EntryHeader,
  ): boolean {
    return header.type === VALUE_TYPE.STRING && this.overwriteSame(shard, address, version, body, bodyOffset, header);
  }

  private put(
    shard: number,
    hash: number,
    slot: number,
    version: number,
    body: Uint8Array,
    bodyOffset: number,
    header: EntryHeader,
  ): boolean {
    if (slot >= 0 && this.overwriteSame(shard, this.index.addressAt(slot), version, body, bodyOffset, header))
      return true;
    this.placements = (this.placements + 1) | 0;
    if (header.expiresAtMs !== 0 && !this.heap.reserve()) return this.refuse(shard);
    const address =
      slot < 0
        ? this.insert(shard, hash, version, body, bodyOffset, header)
        : this.exchange(shard, slot, version, body, bodyOffset, header);
    if (address < 0) return this.refuse(shard);
    this.count++;
    this.dictionaries.count(header, 1);
    this.payloadBytes += header.keyLength + header.valueLength;
    this.databaseCounts.add(shard / SHARD_WORDS, header.database, 1);
    if (header.expiresAtMs !== 0) {
      this.expiring++;
      this.expiringPayloadBytes += header.keyLength + header.valueLength;
      this.state.words[shard + EXPIRING]++;
      this.expiringCounts.add(shard / SHARD_WORDS, header.database, 1);
      this.heap.add(shard, address >>> PAGE_SHIFT, header.expiresAtMs);
    } else if (header.type !== VALUE_TYPE.STRING) this.persistentCollections++;
    return true;
  }

  /**
   * Cuts a long string to `keptLength`, pads it with zeros up to `start`, and writes the range there. A string that outgrows
   * its block gets one with spare capacity. Returns false, with nothing changed, if the whole entry must be stored instead.
   */
  overwriteRange(
    shard: number,
    ref: number,
    version: number,
    start: number,
    range: Uint8Array,
    keptLength: number,
  ): boolean {
    const { arena, log, locator } = this;
    const address = this.finder.addressOf(shard, ref);
    log.locate(shard, address);
    const { bytes, at } = log;
    if (!isOutside(bytes[at])) return false;
    const { keyLength, valueLength, bodyLength, expiresAtMs, dictionary } = locator.parse(bytes, at);
    if (dictionary !== PLAIN) return false;
    const kept = Math.min(valueLength, keptLength);
    const growth = Math.max(kept, start + range.length) - valueLength;
    if (varintLength(valueLength + growth) !== varintLength(valueLength)) return false;
    const units = outsideUnits(bytes[at], bodyLength);
    const fits = outsideUnits(bytes[at], bodyLength + growth) === units && !locator.isShared(bytes, at);
    const flags = fits || growth <= 0 ? bytes[at] : bytes[at] | SPARE_FLAG;
    const newUnits = outsideUnits(flags, bodyLength + growth);
    const block = fits ? readAddress(bytes, at) : arena.allocate(newUnits, units * UNIT_BYTES);
    if (block === 0) return false;

    this.activePolicy.resizing(shard, address, bytes, at, -1);
    const headLength = bodyLength - valueLength;
    locator.open(bytes, at);
    if (!fits) {
      const body = locator.buffer.subarray(locator.bodyOffset, locator.bodyOffset + headLength + kept);
      arena.bytes[block >>> arena.unitShift].set(body, (block & arena.unitMask) * UNIT_BYTES);
      this.freeOutside(bytes, at, bodyLength);
      this.outsideBytes += newUnits * UNIT_BYTES;
      bytes[at] |= flags & SPARE_FLAG;
      writeAddress(bytes, at, block);
      locator.open(bytes, at);
    }
    const { buffer, bodyOffset } = locator;
    const valueOffset = bodyOffset + headLength;
    writeVarint(buffer, bodyOffset + 1 + varintLength(keyLength), valueLength + growth);
    buffer.fill(0, valueOffset + kept, valueOffset + start);
    buffer.set(range, valueOffset + start);
    writeVersion(buffer, bodyOffset + bodyLength + growth, version);
    this.payloadBytes += growth;
    if (expiresAtMs !== 0) this.expiringPayloadBytes += growth;
    log.locate(shard, address);
    this.activePolicy.resizing(shard, address, bytes, at, 1);
    log.locate(shard, address);
    this.hit(shard, address);
    return true;
  }

  /**
   * Replaces a record with another encoding of the same entry, which does not count as a use or a change. Returns false if
   * it does not fit at the same address.
   */
  recode(shard: number, address: number, body: EntryView): boolean {
    const { arena, log, locator, old, activePolicy } = this;
    log.locate(shard, address);
    const { bytes, at } = log;
    locator.open(bytes, at);
    const { buffer, bodyOffset } = locator;
    parseEntryBody(buffer, bodyOffset, buffer.length - bodyOffset, old, true);
    const version = buffer[bodyOffset + old.bodyLength] | (buffer[bodyOffset + old.bodyLength + 1] << 8);
    const outside = isOutside(bytes[at]);
    const units = outsideUnits(0, body.bodyLength);
    const block = outside ? arena.allocate(units, outsideUnits(bytes[at], old.bodyLength) * UNIT_BYTES) : 0;
    if (outside ? block === 0 : body.bodyLength > old.bodyLength) return false;
    activePolicy.resizing(shard, address, bytes, at, -1);
    if (outside) {
      this.freeOutside(bytes, at, old.bodyLength);
      this.outsideBytes += units * UNIT_BYTES;
      bytes[at] &= ~SPARE_FLAG;
      writeAddress(bytes, at, block);
    }
    log.locate(shard, address);
    locator.open(bytes, at);
    this.overwrite(shard, address, version, body.buffer, body.bodyOffset, body);
    activePolicy.resizing(shard, address, bytes, at, 1);
    this.dictionaries.count(body, 1);
    this.dictionaries.count(old, -1);
    this.payloadBytes += body.valueLength - old.valueLength;
    if (old.expiresAtMs !== 0) this.expiringPayloadBytes += body.valueLength - old.valueLength;
    return true;
  }

  /** Returns the bytes that a new record with a body of this length takes, or its stub and block. */
  recordBytesFor(bodyLength: number): number {
    const length = bodyLength + VERSION_BYTES;
    return length <= this.maxLoggedBytes ? length : outsideUnits(0, bodyLength) * UNIT_BYTES + STUB_BYTES;
  }

  /** `keepsTrees` means that the value's trees were already released. */
  remove(shard: number, ref: number, keepsTrees: boolean): void {
    const { log, index, locator } = this;
    log.open(ref);
    const { bytes, at } = log;
    const slot = this.finder.slotOf(shard, ref);
    assert(slot >= 0, 'removal of an entry that is not there');
    const address = index.addressAt(slot);
    this.countRemoved(shard, locator.parse(bytes, at));
    if (!keepsTrees) this.trees.release(locator.buffer, locator.header);
    this.discard(shard, address, bytes, at, locator.header.bodyLength);
    index.remove(shard, slot);
    if (this.state.words[shard + ENTRIES] === 0) log.drop(shard);
  }

  /** Removes all entries of a shard. */
  clear(shard: number): void {
    const { arena, log, locator } = this;
    for (let page = 0; page < log.pageCount(shard); page++) {
      const memory = log.memoryOf(shard, page);
      if (memory === 0) continue;
      const bytes = arena.bytes[memory >>> arena.unitShift];
      const start = (memory & arena.unitMask) * UNIT_BYTES;
      const end = start + log.fillOf(shard, page);
      const front = log.frontOf(shard, page);
      for (let at = start; at < end; at += storedLength(bytes, at)) {
        if (isHole(bytes[at])) continue;
        at += front;
        this.activePolicy.removing(shard, (page << PAGE_SHIFT) | (at - start), bytes, at);
        this.countRemoved(shard, locator.parse(bytes, at));
        this.trees.release(locator.buffer, locator.header);
        if (isOutside(bytes[at])) this.freeOutside(bytes, at, locator.header.bodyLength);
      }
    }
    this.index.drop(shard);
    log.drop(shard);
    this.activePolicy.cleared(shard);
  }

  clearDatabase(shard: number, database: number): void {
    const { log, locator } = this;
    this.index.filter(shard, (address) => {
      log.locate(shard, address);
      const { bytes, at } = log;
      if (locator.parse(bytes, at).database !== database) return true;
      this.countRemoved(shard, locator.header);
      this.trees.release(locator.buffer, locator.header);
      this.discard(shard, address, bytes, at, locator.header.bodyLength);
      return false;
    });
    if (this.state.words[shard + ENTRIES] === 0) log.drop(shard);
  }

  /** The common case: overwrites an entry with the same key and value lengths, and an expiry if the new one has one. */
  private overwriteSame(
    shard: number,
    address: number,
    version: number,
    body: Uint8Array,
    bodyOffset: number,
    header: EntryHeader,
  ): boolean {
    const { log, locator } = this;
    locator.open(log.bytes, log.at);
    const { buffer, bodyOffset: at } = locator;
    if (header.bodyLength >= BOUNDS.largeBytes && !this.mayWriteOver(log.bytes, log.at)) return false;
    if (((buffer[at] ^ body[bodyOffset]) & ~POLICY_BITS) !== 0 || header.dictionary !== PLAIN) return false;
    const hasExpiry = header.expiresAtMs !== 0;
    const lengthsEnd = header.keyOffset - bodyOffset - expiryBytes(buffer[at]);
    for (let i = 1; i < lengthsEnd; i++) if (buffer[at + i] !== body[bodyOffset + i]) return false;
    this.write(buffer, at, version, body, bodyOffset, header.bodyLength, buffer[at] & POLICY_BITS);
    this.hit(shard, address);
    if (hasExpiry) this.heap.add(shard, address >>> PAGE_SHIFT, header.expiresAtMs);
    return true;
  }

  private insert(
    shard: number,
    hash: number,
    version: number,
    body: Uint8Array,
    bodyOffset: number,
    header: EntryHeader,
  ): number {
    if (this.budget.isExceeded || !this.index.reserve(shard, hash)) return -1;
    const queue = this.activePolicy.queueFor(hash, header.bodyLength);
    const address = this.append(shard, queue, version, body, bodyOffset, header.bodyLength, 0, 0);
    if (address >= 0) this.index.insert(shard, address);
    return address;
  }

  /** Replaces the entry at `slot`, where the log is positioned, with the body. */
  private exchange(
    shard: number,
    slot: number,
    version: number,
    body: Uint8Array,
    bodyOffset: number,
    header: EntryHeader,
  ): number {
    const { log, index, locator, old } = this;
    const { bytes, at } = log;
    const address = index.addressAt(slot);
    locator.open(bytes, at);
    parseEntryBody(locator.buffer, locator.bodyOffset, locator.buffer.length - locator.bodyOffset, old, true);
    const wasOutside = isOutside(bytes[at]);
    const isFree = header.bodyLength < BOUNDS.largeBytes || this.mayWriteOver(bytes, at);
    if (isFree && this.fitsInPlace(bytes[at], old.bodyLength, header.bodyLength)) {
      this.countOut(shard, old);
      this.activePolicy.resizing(shard, address, bytes, at, -1);
      log.locate(shard, address);
      locator.open(bytes, at);
      this.overwrite(shard, address, version, body, bodyOffset, header);
      this.activePolicy.resizing(shard, address, bytes, at, 1);
      log.locate(shard, address);
      this.hit(shard, address);
      return address;
    }
    if (this.budget.isExceeded && header.bodyLength > old.bodyLength) return -1;
    const creditBytes = wasOutside ? outsideUnits(bytes[at], old.bodyLength) * UNIT_BYTES : 0;
    const bits = bytes[at] & POLICY_BITS;
    const queue = this.pages.queueOf(shard, address >>> PAGE_SHIFT);
    const moved = this.append(shard, queue, version, body, bodyOffset, header.bodyLength, creditBytes, bits);
    if (moved < 0) return -1;
    this.activePolicy.succeeds(shard, address, moved);
    log.locate(shard, moved);
    this.activePolicy.hit(shard, moved, log.bytes, log.at);
    this.countOut(shard, old);
    index.replace(shard, slot, moved);
    log.locate(shard, address);
    this.discard(shard, address, log.bytes, log.at, old.bodyLength);
    return moved;
  }

  /** Whether a large entry's memory can be reused, and the new body has no memory of its own to keep. */
  private mayWriteOver(bytes: Uint8Array, at: number): boolean {
    return !this.mayKeepBody && !this.locator.isShared(bytes, at);
  }

  private fitsInPlace(flags: number, oldLength: number, newLength: number): boolean {
    const wasOutside = isOutside(flags);
    const isOutsideNow = newLength + VERSION_BYTES > this.maxLoggedBytes;
    if (wasOutside !== isOutsideNow) return false;
    return wasOutside ? outsideUnits(flags, oldLength) === outsideUnits(flags, newLength) : newLength <= oldLength;
  }

  /** Overwrites the body that the locator has open, and turns any remainder into a hole. */
  private overwrite(
    shard: number,
    address: number,
    version: number,
    body: Uint8Array,
    bodyOffset: number,
    header: EntryHeader,
  ): void {
    const { log, locator, old } = this;
    const { bytes, at } = log;
    const { buffer, bodyOffset: target } = locator;
    const freed = old.bodyLength - header.bodyLength;
    this.write(buffer, target, version, body, bodyOffset, header.bodyLength, buffer[target] & POLICY_BITS);
    if (isOutside(bytes[at])) {
      markExpiry(bytes, at, header.expiresAtMs !== 0);
    } else if (freed > 0) {
      writeHole(buffer, target + header.bodyLength + VERSION_BYTES, freed);
      log.release(shard, address >>> PAGE_SHIFT, freed);
    }
  }

  /** Writes a new record, or a stub and its block. Returns the address, or -1 if memory is insufficient. */
  private append(
    shard: number,
    queue: number,
    version: number,
    body: Uint8Array,
    bodyOffset: number,
    bodyLength: number,
    creditBytes: number,
    policyBits: number,
  ): number {
    const { arena, log } = this;
    const length = bodyLength + VERSION_BYTES;
    if (length <= this.maxLoggedBytes) {
      const address = log.append(shard, queue, length, creditBytes);
      if (address < 0) return -1;
      this.write(log.bytes, log.at, version, body, bodyOffset, bodyLength, policyBits);
      this.activePolicy.inserted(shard, address, log.bytes, log.at);
      return address;
    }
    const units = outsideUnits(0, bodyLength);
    const kept = this.keepBody(body, bodyOffset, units, creditBytes);
    const block = kept === 0 ? arena.allocate(units, creditBytes) : kept;
    if (block === 0) return -1;
    const address = log.append(shard, queue, STUB_BYTES, 0);
    if (address < 0) {
      arena.free(block, units);
      return -1;
    }
    this.outsideBytes += units * UNIT_BYTES;
    writeStub(log.bytes, log.at, block);
    markExpiry(log.bytes, log.at, (body[bodyOffset] & EXPIRY_FLAG) !== 0);
    log.bytes[log.at] |= policyBits;
    const bytes = arena.bytes[block >>> arena.unitShift];
    if (kept === 0) this.write(bytes, (block & arena.unitMask) * UNIT_BYTES, version, body, bodyOffset, bodyLength, 0);
    else writeVersion(bytes, bodyLength, version);
    this.activePolicy.inserted(shard, address, log.bytes, log.at);
    return address;
  }

  /**
   * Adopts a large body's memory as its block, using the bytes after it for the version. Returns 0 if it must be
   * copied.
   */
  private keepBody(body: Uint8Array, bodyOffset: number, units: number, creditBytes: number): number {
    const bytes = units * UNIT_BYTES;
    const isString = (body[bodyOffset] & TYPE_BITS) === 0;
    if (!this.mayKeepBody || !isString || bytes < BOUNDS.largeBytes) return 0;
    const start = body.byteOffset + bodyOffset;
    if (start + bytes > body.buffer.byteLength) return 0;
    return this.arena.takeOver(new Uint8Array(body.buffer, start, bytes), creditBytes);
  }

  private write(
    target: Uint8Array,
    at: number,
    version: number,
    body: Uint8Array,
    bodyOffset: number,
    bodyLength: number,
    policyBits: number,
  ): void {
    copyRecord(body, bodyOffset, target, at, bodyLength);
    target[at] = (target[at] & ~POLICY_BITS) | policyBits;
    writeVersion(target, at + bodyLength, version);
  }

  /** Makes the record or stub a hole and frees what belongs to it. */
  private discard(shard: number, address: number, bytes: Uint8Array, at: number, bodyLength: number): void {
    this.activePolicy.removing(shard, address, bytes, at);
    const page = address >>> PAGE_SHIFT;
    const front = this.log.frontOf(shard, page);
    const outside = isOutside(bytes[at]);
    const length = outside ? STUB_BYTES : bodyLength + VERSION_BYTES;
    if (outside) this.freeOutside(bytes, at, bodyLength);
    if (front === 0) makeHole(bytes, at);
    else writeHole(bytes, at - front, front + length);
    this.log.release(shard, page, front + length);
  }

  /** Reports a use of the record at the log's position, which was overwritten in place. */
  private hit(shard: number, address: number): void {
    const { activePolicy, log } = this;
    activePolicy.modified(shard, address, log.bytes, log.at);
    if (!activePolicy.isUnknown(shard, address >>> PAGE_SHIFT)) activePolicy.hit(shard, address, log.bytes, log.at);
  }

  private freeOutside(bytes: Uint8Array, stub: number, bodyLength: number): void {
    const units = outsideUnits(bytes[stub], bodyLength);
    this.outsideBytes -= units * UNIT_BYTES;
    this.arena.free(readAddress(bytes, stub), units);
  }

  /** Frees anything that a rejected entry left in an empty shard. */
  private refuse(shard: number): boolean {
    if (this.state.words[shard + ENTRIES] === 0) {
      this.index.drop(shard);
      this.log.drop(shard);
    }
    return false;
  }

  /** The locator must have the entry open. */
  private countRemoved(shard: number, header: EntryHeader): void {
    this.countOut(shard, header);
    this.expiringHashes.track(this.state.partitionOf(shard), this.locator.buffer, header, -1);
  }

  private countOut(shard: number, header: EntryHeader): void {
    this.count--;
    this.dictionaries.count(header, -1);
    this.payloadBytes -= header.keyLength + header.valueLength;
    this.databaseCounts.add(shard / SHARD_WORDS, header.database, -1);
    if (header.expiresAtMs === 0) {
      if (header.type !== VALUE_TYPE.STRING) this.persistentCollections--;
      return;
    }
    this.expiring--;
    this.expiringPayloadBytes -= header.keyLength + header.valueLength;
    this.state.words[shard + EXPIRING]--;
    this.expiringCounts.add(shard / SHARD_WORDS, header.database, -1);
  }
}
