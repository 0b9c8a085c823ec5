/** Changes an entry's expiry: in place if its encoding keeps its form, otherwise by encoding a new body to store. */
import { BOUNDS, type ByteWriter } from '#libs/foundation/kernel';
import type { EntryLocator } from '../index/entry-locator.js';
import type { ExpiryHeap } from './expiry-heap.js';
import {
  COMPRESSED_TYPE,
  encodeEntryBody,
  expiryFlags,
  expiryFlagsOf,
  PLAIN,
  type ValueType,
  writeExpiry,
} from '../records/record.js';
import type { ActivePolicy } from '../eviction/active-policy.js';
import { PAGE_SHIFT, type RecordLog } from '../records/record-log.js';
import { expiryOffset, writeVersion } from '../records/stored-record.js';

export class EntryExpiry {
  constructor(
    private readonly log: RecordLog,
    private readonly heap: ExpiryHeap,
    private readonly locator: EntryLocator,
    private readonly activePolicy: ActivePolicy,
  ) {}

  /** Changes the version and expiry in place. Returns false if that would change the entry's form. */
  change(shard: number, address: number, ref: number, version: number, expiresAtMs: number): boolean {
    const { log, locator, heap } = this;
    log.open(ref);
    const header = locator.parse(log.bytes, log.at);
    const { buffer, bodyOffset } = locator;
    const flags = buffer[bodyOffset];
    if (expiryFlagsOf(flags) !== expiryFlags(expiresAtMs)) return false;
    if (header.bodyLength >= BOUNDS.largeBytes && locator.isShared(log.bytes, log.at)) return false;
    writeVersion(buffer, bodyOffset + header.bodyLength, version);
    this.activePolicy.modified(shard, address, log.bytes, log.at);
    if (expiresAtMs === 0) return true;
    writeExpiry(buffer, expiryOffset(buffer, bodyOffset), flags, expiresAtMs);
    heap.add(shard, address >>> PAGE_SHIFT, expiresAtMs);
    return true;
  }

  /** Appends the entry's body with another expiry to `writer`. */
  encode(ref: number, expiresAtMs: number, writer: ByteWriter): void {
    const { log, locator } = this;
    log.open(ref);
    const { database, type, dictionary, keyOffset, keyLength, valueOffset, valueLength } = locator.parse(
      log.bytes,
      log.at,
    );
    const { buffer } = locator;
    const valueType = (dictionary === PLAIN ? type : type + COMPRESSED_TYPE) as ValueType;
    encodeEntryBody(
      writer,
      database,
      valueType,
      expiresAtMs,
      buffer,
      keyOffset,
      keyLength,
      buffer,
      valueOffset,
      valueLength,
    );
  }
}
