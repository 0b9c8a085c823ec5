/** Finds entries by key or by reference, and reads them. */
import { assert, equalBytes, equalViews, inputView } from '#libs/foundation/kernel';
import type { EntryLocator } from './entry-locator.js';
import type { EntryView } from '../records/entry-view.js';
import {
  databaseBytes,
  EXPIRY_FLAG,
  expiryBytes,
  parseEntryBody,
  readDatabase,
  readExpiry,
  readVarint,
  varintLength,
} from '../records/record.js';
import type { RecordLog } from '../records/record-log.js';
import { OVERFLOW_SHARDS, SHARD_WORDS, type ShardState } from '../records/shard-state.js';
import type { SlotIndex } from './slot-index.js';
import { expiryOffset, isOutside } from '../records/stored-record.js';

export class EntryFinder {
  constructor(
    private readonly state: ShardState,
    private readonly log: RecordLog,
    private readonly index: SlotIndex,
    private readonly locator: EntryLocator,
  ) {}

  /** Returns a key's slot, or -1. It leaves the slot's index page open and the log positioned at the record. */
  find(
    shard: number,
    hash: number,
    database: number,
    keyBuffer: Uint8Array,
    keyOffset: number,
    keyLength: number,
  ): number {
    const { index, log } = this;
    if (!index.seek(shard, hash)) return -1;
    const { words, base, count, tagMask, target } = index;
    for (let slot = index.slot; slot < count; slot++) {
      const word = words[base + slot];
      if ((word & tagMask) !== target) return -1;
      log.locate(shard, word & ~tagMask);
      if (this.matches(database, keyBuffer, keyOffset, keyLength)) return slot;
    }
    return -1;
  }

  /** Whether the record of a reference has this key. It leaves the log positioned at the record. */
  hasKey(ref: number, database: number, keyBuffer: Uint8Array, keyOffset: number, keyLength: number): boolean {
    const { log } = this;
    log.open(ref);
    return this.matches(database, keyBuffer, keyOffset, keyLength);
  }

  /** The slot of the record that a reference names, or -1. */
  slotOf(shard: number, ref: number): number {
    const { log, index, locator } = this;
    log.open(ref);
    if (!index.seek(shard, locator.hashOf(log.bytes, log.at))) return -1;
    const { words, base, count, tagMask, target } = index;
    for (let slot = index.slot; slot < count && (words[base + slot] & tagMask) === target; slot++) {
      if (log.refOf(shard, words[base + slot] & ~tagMask) === ref) return slot;
    }
    return -1;
  }

  /** Returns the address of an existing entry in its shard. */
  addressOf(shard: number, ref: number): number {
    const slot = this.slotOf(shard, ref);
    assert(slot >= 0, 'change of an entry that is not there');
    return this.index.addressAt(slot);
  }

  /** The overflow shard for a hash, in a partition that has an overflow group. */
  overflowShard(partition: number, hash: number): number {
    return this.state.overflow[partition] + (hash & (OVERFLOW_SHARDS - 1)) * SHARD_WORDS;
  }

  /** The shard that holds an entry of the partition. */
  shardOf(partition: number, ref: number): number {
    const main = partition * SHARD_WORDS;
    if (this.state.overflow[partition] === 0) return main;
    const { log } = this;
    log.open(ref);
    const shard = this.overflowShard(partition, this.locator.hashOf(log.bytes, log.at));
    return this.slotOf(shard, ref) >= 0 ? shard : main;
  }

  read(ref: number, view: EntryView): void {
    const { log, locator } = this;
    log.open(ref);
    locator.open(log.bytes, log.at);
    const { buffer, bodyOffset } = locator;
    view.buffer = buffer;
    view.bodyOffset = bodyOffset;
    parseEntryBody(buffer, bodyOffset, buffer.length - bodyOffset, view, true);
    const at = bodyOffset + view.bodyLength;
    view.version = buffer[at] | (buffer[at + 1] << 8);
  }

  /** See {@link Arena.share}. */
  share(ref: number): boolean {
    const { log, locator } = this;
    log.open(ref);
    return locator.share(log.bytes, log.at);
  }

  expiresAtMs(ref: number): number {
    const { log, locator } = this;
    log.open(ref);
    if ((log.bytes[log.at] & EXPIRY_FLAG) === 0) return 0;
    locator.open(log.bytes, log.at);
    const { buffer, bodyOffset } = locator;
    return readExpiry(buffer, expiryOffset(buffer, bodyOffset), buffer[bodyOffset]);
  }

  /** Whether the record at the log's position has this key. */
  private matches(database: number, keyBuffer: Uint8Array, keyOffset: number, keyLength: number): boolean {
    const { log, locator } = this;
    let { bytes, at } = log;
    if (isOutside(bytes[at])) {
      locator.open(bytes, at);
      bytes = locator.buffer;
      at = locator.bodyOffset;
    }
    const flags = bytes[at];
    let offset = at + 1;
    let storedKeyLength = bytes[offset++];
    if (storedKeyLength >= 0x80) {
      storedKeyLength = readVarint(bytes, at + 1, bytes.length);
      offset = at + 1 + varintLength(storedKeyLength);
    }
    if (storedKeyLength !== keyLength) return false;
    while (bytes[offset++] >= 0x80);
    if (readDatabase(flags, bytes, offset) !== database) return false;
    offset += databaseBytes(flags, bytes, offset) + expiryBytes(flags);
    const keyView = inputView(keyBuffer);
    if (keyView !== undefined && bytes === log.bytes)
      return equalViews(log.view, offset, keyView, keyOffset, keyLength);
    return equalBytes(bytes, offset, keyBuffer, keyOffset, keyLength);
  }
}
