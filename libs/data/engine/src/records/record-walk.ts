/**
 * Walks a partition's records page by page, without the index, and can pass over short ones by reading only their lengths.
 * That is many times faster than a scan. The store must not change meanwhile.
 */
import { NO_BYTES } from '#libs/foundation/kernel';
import { isLargeHead, ROOT_BYTES } from '../collections/collection-value.js';
import type { EntryLocator } from '../index/entry-locator.js';
import { type Arena, UNIT_BYTES } from '../memory/arena.js';
import type { EntryRef } from './entry-ref.js';
import {
  databaseBytes,
  databaseOffset,
  expiryBytes,
  isCompressedAt,
  readDatabase,
  readVarint,
  TYPE_BITS,
} from './record.js';
import type { RecordLog } from './record-log.js';
import { ENTRIES, LOG_LIVE, type ShardState } from './shard-state.js';
import { isHole, isOutside, storedLength, VERSION_BYTES } from './stored-record.js';

/** The last byte of a compressed value is below this if the plain value has at most 1 KiB. */
const SHORT_HIGH_BYTE = 4;
const CACHE_LINE_BYTES = 64;
/** The pages of a shard whose records are on average longer than this are not worth loading whole. */
const MAX_PREFETCHED_RECORD_BYTES = 4 * CACHE_LINE_BYTES;

interface RecordWalkParts {
  readonly arena: Arena;
  readonly state: ShardState;
  readonly log: RecordLog;
  readonly locator: EntryLocator;
}

export class RecordWalk {
  /** The number of short records that {@link next} passes over before it stops at one. It counts down. */
  shortToSkip = 0;
  /** If this is true, the entry takes at most about 1 KiB. Otherwise it may have any size. */
  isShort = false;
  /** These four are set by {@link readKey}. The value follows the key. */
  buffer = NO_BYTES;
  keyOffset = 0;
  keyLength = 0;
  database = 0;
  /** Keeps the compiler from removing the loads that prefetch a page. */
  prefetched = 0;
  /** The shards that remain. The last one is being walked. */
  private readonly shards: number[];
  private page = -1;
  private pageAddress = 0;
  /** The page's segment, and offsets in it. */
  private bytes = NO_BYTES;
  private start = 0;
  private end = 0;
  private at = 0;
  private nextAt = 0;
  private frontBytes = 0;

  constructor(
    private readonly parts: RecordWalkParts,
    partition: number,
  ) {
    this.shards = parts.state.shardsOf(partition);
  }

  /** Moves to the next record. Returns false after the last. */
  next(): boolean {
    while (!this.nextInPage()) if (!this.openNextPage()) return false;
    return true;
  }

  get ref(): EntryRef {
    return this.pageAddress * UNIT_BYTES + this.at - this.start;
  }

  readKey(): void {
    let { bytes, at } = this;
    if (isOutside(bytes[at])) {
      const { locator } = this.parts;
      locator.open(bytes, at);
      bytes = locator.buffer;
      at = locator.bodyOffset;
    }
    const field = databaseOffset(bytes, at);
    this.buffer = bytes;
    this.keyOffset = field + databaseBytes(bytes[at], bytes, field) + expiryBytes(bytes[at]);
    this.keyLength = readVarint(bytes, at + 1, field);
    this.database = readDatabase(bytes[at], bytes, field);
  }

  private nextInPage(): boolean {
    const { bytes, end, frontBytes } = this;
    let { shortToSkip, nextAt } = this;
    let isFound = false;
    while (!isFound && nextAt < end) {
      const isLive = !isHole(bytes[nextAt]);
      const at = isLive ? nextAt + frontBytes : nextAt;
      nextAt = at + storedLength(bytes, at);
      if (!isLive) continue;
      const isSmall = (bytes[at] & TYPE_BITS) === 0 || isShortCollection(bytes, at, nextAt);
      const isShort = isSmall && (!isCompressedAt(bytes, at) || bytes[nextAt - VERSION_BYTES - 1] < SHORT_HIGH_BYTE);
      isFound = !isShort || shortToSkip === 0;
      if (!isFound) shortToSkip--;
      this.at = at;
      this.isShort = isShort;
    }
    this.shortToSkip = shortToSkip;
    this.nextAt = nextAt;
    return isFound;
  }

  private openNextPage(): boolean {
    const { shards } = this;
    const { log } = this.parts;
    for (; shards.length > 0; shards.pop(), this.page = -1) {
      const shard = shards[shards.length - 1];
      while (++this.page < log.pageCount(shard)) {
        this.pageAddress = log.memoryOf(shard, this.page);
        if (this.pageAddress === 0) continue;
        this.openPage(shard);
        return true;
      }
    }
    return false;
  }

  private openPage(shard: number): void {
    const { arena, log, state } = this.parts;
    const bytes = arena.bytes[this.pageAddress >>> arena.unitShift];
    const start = (this.pageAddress & arena.unitMask) * UNIT_BYTES;
    const end = start + log.fillOf(shard, this.page);
    this.bytes = bytes;
    this.start = this.nextAt = start;
    this.end = end;
    this.frontBytes = log.frontOf(shard, this.page);
    if (state.words[shard + LOG_LIVE] > MAX_PREFETCHED_RECORD_BYTES * state.words[shard + ENTRIES]) return;
    // The cache misses of these loads overlap, unlike those of following one record to the next.
    let loaded = 0;
    for (let at = start; at < end; at += CACHE_LINE_BYTES) loaded |= bytes[at];
    this.prefetched = loaded;
  }
}

/** A large collection's record ends with its root, so one byte rules that out for most others. */
function isShortCollection(bytes: Uint8Array, at: number, end: number): boolean {
  const rootAt = end - VERSION_BYTES - ROOT_BYTES;
  return !isOutside(bytes[at]) && (rootAt < at || !isLargeHead(bytes[rootAt]));
}
