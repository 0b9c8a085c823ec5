/**
 * Doubly linked lists through the records of all shards of a store, for policies that need an exact order. The links
 * are ten bytes in front of each record (layouts 1, 2, 4 and 5 of page-table.ts), preceded by the times if those are
 * kept:
 *
 *     u16 LE of listed : 1, zero : 1, high bits of both links : 7 + 7 | newer u32 LE | older u32 LE
 *
 * A link has 39 bits: the number of a chunk (link-chunks.ts), then an offset in it. Link 0 means none. The zero bit
 * keeps the first byte from looking like a hole, and that whole byte is 0 if the record is not listed.
 *
 * An address changes only when cleaning moves a record. {@link RecordLists.pageMoved} then updates the neighbours.
 */
import type { Arena } from '../memory/arena.js';
import { UNIT_BYTES } from '../memory/arena.js';
import { CHUNK_MASK, CHUNK_SHIFT, LinkChunks } from './link-chunks.js';
import { FRONT_BYTES } from './page-table.js';
import { OFFSET_MASK, PAGE_SHIFT, type RecordLog } from './record-log.js';
import { isHole, storedLength } from './stored-record.js';

const NEWER_AT = 2;
const OLDER_AT = 6;
/**
 * The offset of the five-byte last-use time, after the links in layouts 2 and 5. The creation time follows
 * (record-times.ts).
 */
export const USED_AT = 10;
const POLICY_SHIFT = 6;

export class RecordLists {
  /** The result of {@link oldest}. */
  shard = 0;
  address = 0;
  bytes: Uint8Array = new Uint8Array(0);
  at = 0;

  private readonly chunks: LinkChunks;
  private readonly front: number;
  /** Both ends of each list, low and high bits. */
  private readonly newestLow: Int32Array;
  private readonly newestHigh: Int32Array;
  private readonly oldestLow: Int32Array;
  private readonly oldestHigh: Int32Array;
  /** A link that was read last. */
  private low = 0;
  private high = 0;

  constructor(
    private readonly arena: Arena,
    private readonly log: RecordLog,
    layout: number,
    lists: number,
  ) {
    this.front = FRONT_BYTES[layout];
    this.chunks = new LinkChunks(log);
    this.newestLow = new Int32Array(lists);
    this.newestHigh = new Int32Array(lists);
    this.oldestLow = new Int32Array(lists);
    this.oldestHigh = new Int32Array(lists);
  }

  isListed(bytes: Uint8Array, at: number): boolean {
    return bytes[at - this.front] !== 0;
  }

  /** Marks a record as being in no list. */
  leaveOut(bytes: Uint8Array, at: number): void {
    bytes[at - this.front] = 0;
  }

  addNewest(list: number, shard: number, address: number, bytes: Uint8Array, at: number): void {
    this.pack(shard, address);
    this.putNewest(list, this.low, this.high, bytes, at - this.front);
  }

  addOldest(list: number, shard: number, address: number, bytes: Uint8Array, at: number): void {
    const { oldestLow, oldestHigh } = this;
    this.pack(shard, address);
    const { low, high } = this;
    const front = at - this.front;
    writeLink(bytes, front, NEWER_AT, oldestLow[list], oldestHigh[list]);
    writeLink(bytes, front, OLDER_AT, 0, 0);
    this.setOlder(list, oldestLow[list], oldestHigh[list], low, high);
    oldestLow[list] = low;
    oldestHigh[list] = high;
  }

  /** Makes a listed record the newest of its list. Its address is read from its newer neighbour. */
  refresh(list: number, bytes: Uint8Array, at: number): void {
    const front = at - this.front;
    if (!this.findSelf(bytes, front)) return;
    const { low, high } = this;
    this.unlink(list, bytes, front);
    this.putNewest(list, low, high, bytes, front);
  }

  /** Makes a listed record the newest of another list. */
  transfer(list: number, target: number, bytes: Uint8Array, at: number): void {
    const front = at - this.front;
    if (!this.findSelf(bytes, front)) {
      this.low = this.newestLow[list];
      this.high = this.newestHigh[list];
    }
    const { low, high } = this;
    this.unlink(list, bytes, front);
    this.putNewest(target, low, high, bytes, front);
  }

  /** Makes the record at `address` the newer neighbour of the one at `older`. Both must be in the list. */
  moveAfter(list: number, shard: number, address: number, older: number): void {
    const { log } = this;
    log.locate(shard, address);
    const { bytes } = log;
    const front = log.at - this.front;
    this.unlink(list, bytes, front);
    this.pack(shard, address);
    const { low, high } = this;
    log.locate(shard, older);
    this.readLink(log.bytes, log.at - this.front, NEWER_AT);
    writeLink(bytes, front, NEWER_AT, this.low, this.high);
    this.setOlder(list, this.low, this.high, low, high);
    this.pack(shard, older);
    writeLink(bytes, front, OLDER_AT, this.low, this.high);
    this.setNewer(list, this.low, this.high, low, high);
  }

  remove(list: number, bytes: Uint8Array, at: number): void {
    this.unlink(list, bytes, at - this.front);
    bytes[at - this.front] = 0;
  }

  /** Points at the oldest record of a list. Returns false if the list is empty. */
  oldest(list: number): boolean {
    return this.openLink(this.oldestLow[list], this.oldestHigh[list]);
  }

  newest(list: number): boolean {
    return this.openLink(this.newestLow[list], this.newestHigh[list]);
  }

  /** Updates the neighbours of moved records. With several lists, a record's policy bits identify its list. */
  pageMoved(shard: number, page: number, target: number, from: number, offsets: Uint16Array): void {
    const { arena, log, front } = this;
    const memory = log.memoryOf(shard, target);
    const bytes = arena.bytes[memory >>> arena.unitShift];
    const start = (memory & arena.unitMask) * UNIT_BYTES;
    const end = log.fillOf(shard, target);
    const pageFront = log.frontOf(shard, target);
    const timeBytes = pageFront - front;
    for (let offset = from; offset < end;) {
      const at = start + offset;
      if (isHole(bytes[at])) {
        offset += storedLength(bytes, at);
        continue;
      }
      const link = at + timeBytes;
      if (bytes[link] !== 0) {
        const list = this.newestLow.length === 1 ? 0 : bytes[at + pageFront] >>> POLICY_SHIFT;
        this.relink(list, shard, page, target, (target << PAGE_SHIFT) | (offset + pageFront), offsets, bytes, link);
      }
      offset += pageFront + storedLength(bytes, at + pageFront);
    }
  }

  private relink(
    list: number,
    shard: number,
    page: number,
    target: number,
    address: number,
    offsets: Uint16Array,
    bytes: Uint8Array,
    front: number,
  ): void {
    this.pack(shard, address);
    const { low, high } = this;
    for (let link = NEWER_AT; link <= OLDER_AT; link += OLDER_AT - NEWER_AT) {
      this.readLink(bytes, front, link);
      if (this.isWithin(shard, page)) {
        this.pack(shard, (target << PAGE_SHIFT) | offsets[this.low & OFFSET_MASK]);
        writeLink(bytes, front, link, this.low, this.high);
      } else if (link === NEWER_AT) this.setOlder(list, this.low, this.high, low, high);
      else this.setNewer(list, this.low, this.high, low, high);
    }
  }

  /** Whether the link that was read names a record of that page. */
  private isWithin(shard: number, page: number): boolean {
    if ((this.low | this.high) === 0) return false;
    const chunk = chunkOf(this.low, this.high);
    return this.chunks.shardOf(chunk) === shard && this.addressOf(chunk, this.low) >>> PAGE_SHIFT === page;
  }

  private putNewest(list: number, low: number, high: number, bytes: Uint8Array, front: number): void {
    const { newestLow, newestHigh } = this;
    writeLink(bytes, front, NEWER_AT, 0, 0);
    writeLink(bytes, front, OLDER_AT, newestLow[list], newestHigh[list]);
    this.setNewer(list, newestLow[list], newestHigh[list], low, high);
    newestLow[list] = low;
    newestHigh[list] = high;
  }

  private unlink(list: number, bytes: Uint8Array, front: number): void {
    this.readLink(bytes, front, NEWER_AT);
    const newerLow = this.low;
    const newerHigh = this.high;
    this.readLink(bytes, front, OLDER_AT);
    const olderLow = this.low;
    const olderHigh = this.high;
    this.setOlder(list, newerLow, newerHigh, olderLow, olderHigh);
    this.setNewer(list, olderLow, olderHigh, newerLow, newerHigh);
  }

  /** Sets the older neighbour of the linked record, or the list's newest end if the link is 0. */
  private setOlder(list: number, ofLow: number, ofHigh: number, low: number, high: number): void {
    if ((ofLow | ofHigh) === 0) {
      this.newestLow[list] = low;
      this.newestHigh[list] = high;
    } else {
      this.locate(ofLow, ofHigh);
      writeLink(this.log.bytes, this.log.at - this.front, OLDER_AT, low, high);
    }
  }

  private setNewer(list: number, ofLow: number, ofHigh: number, low: number, high: number): void {
    if ((ofLow | ofHigh) === 0) {
      this.oldestLow[list] = low;
      this.oldestHigh[list] = high;
    } else {
      this.locate(ofLow, ofHigh);
      writeLink(this.log.bytes, this.log.at - this.front, NEWER_AT, low, high);
    }
  }

  /** Reads a record's own link from its newer neighbour. Returns false if it has none. */
  private findSelf(bytes: Uint8Array, front: number): boolean {
    this.readLink(bytes, front, NEWER_AT);
    if ((this.low | this.high) === 0) return false;
    this.locate(this.low, this.high);
    this.readLink(this.log.bytes, this.log.at - this.front, OLDER_AT);
    return true;
  }

  private openLink(low: number, high: number): boolean {
    if ((low | high) === 0) return false;
    this.locate(low, high);
    const chunk = chunkOf(low, high);
    this.shard = this.chunks.shardOf(chunk);
    this.address = this.addressOf(chunk, low);
    this.bytes = this.log.bytes;
    this.at = this.log.at;
    return true;
  }

  private locate(low: number, high: number): void {
    const chunk = chunkOf(low, high);
    this.log.locate(this.chunks.shardOf(chunk), this.addressOf(chunk, low));
  }

  private addressOf(chunk: number, low: number): number {
    return this.chunks.startOf(chunk) | (low & CHUNK_MASK);
  }

  private pack(shard: number, address: number): void {
    const chunk = this.chunks.numberOf(shard, address);
    this.low = (address & CHUNK_MASK) | (chunk << CHUNK_SHIFT);
    this.high = chunk >>> (32 - CHUNK_SHIFT);
  }

  private readLink(bytes: Uint8Array, front: number, link: number): void {
    const at = front + link;
    this.low = bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24);
    this.high = link === NEWER_AT ? (bytes[front] >>> 2) | ((bytes[front + 1] & 1) << 6) : bytes[front + 1] >>> 1;
  }
}

function chunkOf(low: number, high: number): number {
  return (low >>> CHUNK_SHIFT) | (high << (32 - CHUNK_SHIFT));
}

/** Writing the link to the newer record also marks the record as listed. */
function writeLink(bytes: Uint8Array, front: number, link: number, low: number, high: number): void {
  const at = front + link;
  bytes[at] = low;
  bytes[at + 1] = low >>> 8;
  bytes[at + 2] = low >>> 16;
  bytes[at + 3] = low >>> 24;
  if (link === NEWER_AT) {
    bytes[front] = 1 | (high << 2);
    bytes[front + 1] = (bytes[front + 1] & 0xfe) | (high >>> 6);
  } else bytes[front + 1] = (bytes[front + 1] & 1) | (high << 1);
}
