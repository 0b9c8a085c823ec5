/** Finds a record's index slot from its bytes. All code that moves or removes records uses this. */
import type { Arena } from '../memory/arena.js';
import { UNIT_BYTES } from '../memory/arena.js';
import { assert } from '#libs/foundation/kernel';
import type { KeyHasher } from './key-hash.js';
import { EntryHeader, parseEntryBody } from '../records/record.js';
import type { SlotIndex } from './slot-index.js';
import { isOutside, outsideUnits, readAddress } from '../records/stored-record.js';

export class EntryLocator {
  /** Filled by {@link parse}; offsets are absolute in {@link buffer}. */
  readonly header = new EntryHeader();
  /** The buffer and offset of the parsed body. */
  buffer: Uint8Array = new Uint8Array(0);
  bodyOffset = 0;

  constructor(
    private readonly arena: Arena,
    private readonly index: SlotIndex,
    private readonly hasher: KeyHasher,
  ) {}

  /** Points at the body of the record or stub at `at`. */
  open(bytes: Uint8Array, at: number): void {
    this.buffer = bytes;
    this.bodyOffset = at;
    if (!isOutside(bytes[at])) return;
    const { arena } = this;
    const address = readAddress(bytes, at);
    this.buffer = arena.bytes[address >>> arena.unitShift];
    this.bodyOffset = (address & arena.unitMask) * UNIT_BYTES;
  }

  /** Whether the record or stub at `at` has a block that others may be reading. */
  isShared(bytes: Uint8Array, at: number): boolean {
    return isOutside(bytes[at]) && this.arena.isShared(readAddress(bytes, at));
  }

  /** See {@link Arena.share}. */
  share(bytes: Uint8Array, at: number): boolean {
    return (
      isOutside(bytes[at]) &&
      this.arena.share(readAddress(bytes, at), outsideUnits(bytes[at], this.parse(bytes, at).bodyLength))
    );
  }

  parse(bytes: Uint8Array, at: number): EntryHeader {
    this.open(bytes, at);
    parseEntryBody(this.buffer, this.bodyOffset, this.buffer.length - this.bodyOffset, this.header, true);
    return this.header;
  }

  hashOf(bytes: Uint8Array, at: number): number {
    const { database, keyOffset, keyLength } = this.parse(bytes, at);
    return this.hasher.hash(database, this.buffer, keyOffset, keyLength);
  }

  /** Updates the index after a record has moved within its shard. */
  redirect(shard: number, bytes: Uint8Array, at: number, oldAddress: number, newAddress: number): void {
    const slot = this.index.slotOf(shard, this.hashOf(bytes, at), oldAddress);
    assert(slot >= 0, 'a live record is not in the index');
    this.index.replace(shard, slot, newAddress);
  }
}
