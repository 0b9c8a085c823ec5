/**
 * Decompresses the entries of all stores of a node into a ring of slabs. Views point there, and a value that is read
 * again while it is in the ring needs no second decompression. A read therefore never changes the store.
 *
 *     serial of the dictionary u32 | stored length u32 | stored body | plain body
 *
 * A copy is found by a hash of the stored body, and is used only if that body is still the same. So it survives the cleaning
 * of its page, and no change of a store has to invalidate it.
 *
 * A view *holds* the slab of its latest copy. A held slab is set aside instead of overwritten, and returns to the ring once
 * it is released. So the memory depends on the copies that are in use together, and not on the number of reads.
 */
import { copyBytes, equalViews, viewedBytes, viewFor } from '#libs/foundation/kernel';
import { isExpiringHash } from '../expiry/expiring-hashes.js';
import type { EntryView } from '../records/entry-view.js';
import {
  type EntryHeader,
  entryBodyLength,
  parseEntryBody,
  POLICY_BITS,
  TRAILER_BYTES,
  VALUE_TYPE,
  type ValueType,
  writeEntryHead,
} from '../records/record.js';
import { Dictionary } from './dictionaries.js';

/** It holds both bodies of the longest entry that is compressed. */
const SLAB_BYTES = 256 * 1024;
/** The ring has this share of the node's limit, within the bounds. */
const RING_SHARE = 1 / 8;
const MIN_SLABS = 4;
const MAX_SLABS = 32;
/** Copies in the oldest slabs are not used, so that a copy outlasts one further read even if nothing holds it. */
const USED_SHARE = 7 / 8;
const SLOT_BITS = 16;
/** The hash covers this many bytes at the end of the key and of the value, where entries differ most. */
const HASHED_BYTES = 12;
const HEAD_BYTES = 8;
/** A packed collection's head, its count and the lengths of its first element; and the same with that field's expiry. */
const COLLECTION_START_BYTES = 7;
const EXPIRING_START_BYTES = 13;

/** The port of the same name. A result is valid until the next call. */
interface Codec {
  compress(value: Uint8Array, dictionary: Uint8Array): Uint8Array;
  decompress(frame: Uint8Array, dictionary: Uint8Array): Uint8Array;
}

interface Slab {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  holders: number;
}

export class PlainValues {
  /** The number of values that have been decompressed. */
  decompressions = 0;
  private readonly slabs: Slab[] = [];
  private readonly slabCount: number;
  /** The slabs that were held when the ring needed them in this turn. */
  private readonly spare: Slab[] = [];
  /** The slabs that {@link keep} holds. */
  private readonly kept: NonNullable<EntryView['slab']>[] = [];
  /** By the hash of a body, the position of its copy. Positions count all bytes that have passed through the ring. */
  private positions: Float64Array | undefined = undefined;
  private end = 0;
  private serials = 0;

  constructor(
    readonly codec: Codec,
    nodeMemoryBytes: number,
  ) {
    this.slabCount = Math.min(Math.max(Math.floor((nodeMemoryBytes * RING_SHARE) / SLAB_BYTES), MIN_SLABS), MAX_SLABS);
  }

  dictionary(bytes: Uint8Array): Dictionary {
    return new Dictionary(bytes, ++this.serials);
  }

  /** Keeps the view's copy valid through further reads into the view, until {@link releaseKept}. */
  keep({ slab }: EntryView): void {
    if (slab === undefined) return;
    slab.holders++;
    this.kept.push(slab);
  }

  releaseKept(): void {
    while (this.kept.length > 0) this.kept.pop()!.holders--;
  }

  /** Frees the memory beyond the ring. */
  endTurn(): void {
    this.releaseKept();
    if (this.spare.length > 0) this.spare.length = 0;
  }

  /** Changes the view of a compressed body to that of the plain one. */
  expand(view: EntryView, dictionary: Dictionary): void {
    const positions = (this.positions ??= new Float64Array(1 << SLOT_BITS).fill(-Infinity));
    const slot = slotOf(view);
    if (!this.isCopy(positions[slot], view, dictionary)) positions[slot] = this.add(view, dictionary);
    const slab = this.slabAt(positions[slot]);
    const { dictionary: number, savedBytes } = view;
    if (view.slab !== undefined) view.slab.holders--;
    view.slab = slab;
    slab.holders++;
    view.buffer = slab.bytes;
    view.bodyOffset = offsetInSlab(positions[slot]) + HEAD_BYTES + view.bodyLength;
    parseEntryBody(slab.bytes, view.bodyOffset, SLAB_BYTES - view.bodyOffset, view);
    view.dictionary = number;
    view.savedBytes = savedBytes;
  }

  private isCopy(position: number, { buffer, bodyOffset, bodyLength }: EntryView, { serial }: Dictionary): boolean {
    if (position < (Math.ceil(this.end / SLAB_BYTES) - Math.floor(this.slabCount * USED_SHARE)) * SLAB_BYTES)
      return false;
    const { bytes, view } = this.slabAt(position);
    const at = offsetInSlab(position);
    return (
      view.getUint32(at, true) === serial &&
      view.getUint32(at + 4, true) === bodyLength &&
      ((bytes[at + HEAD_BYTES] ^ buffer[bodyOffset]) & ~POLICY_BITS) === 0 &&
      equalViews(view, at + HEAD_BYTES + 1, viewFor(buffer), bodyOffset + 1, bodyLength - 1)
    );
  }

  private add(entry: EntryView, dictionary: Dictionary): number {
    const { buffer, bodyOffset, bodyLength, database, expiresAtMs, keyOffset, keyLength, valueOffset } = entry;
    const type = entry.type as ValueType;
    const plainLength = entry.valueLength + entry.savedBytes;
    const start = plainStartBytes(buffer, entry);
    const frame = buffer.subarray(valueOffset + start, valueOffset + entry.valueLength - TRAILER_BYTES);
    const rest = this.codec.decompress(frame, dictionary.bytes);
    this.decompressions++;
    const position = this.reserve(
      HEAD_BYTES + bodyLength + entryBodyLength(database, keyLength, plainLength, expiresAtMs, type),
    );
    const { bytes, view } = this.slabAt(position);
    let at = offsetInSlab(position);
    view.setUint32(at, dictionary.serial, true);
    view.setUint32(at + 4, bodyLength, true);
    copyBytes(buffer, bodyOffset, bytes, at + HEAD_BYTES, bodyLength);
    at = writeEntryHead(bytes, at + HEAD_BYTES + bodyLength, database, type, expiresAtMs, keyLength, plainLength);
    copyBytes(buffer, keyOffset, bytes, at, keyLength + start);
    bytes.set(rest, at + keyLength + start);
    return position;
  }

  private reserve(length: number): number {
    const slabEnd = Math.ceil(this.end / SLAB_BYTES) * SLAB_BYTES;
    if (this.end + length > slabEnd) {
      this.end = slabEnd;
      const index = (slabEnd / SLAB_BYTES) % this.slabCount;
      if (index === this.slabs.length) this.slabs.push(this.freeSlab());
      else if (this.slabs[index].holders > 0) {
        this.spare.push(this.slabs[index]);
        this.slabs[index] = this.freeSlab();
      }
    }
    return (this.end += length) - length;
  }

  private freeSlab(): Slab {
    const index = this.spare.findIndex(({ holders }) => holders === 0);
    if (index >= 0) return this.spare.splice(index, 1)[0];
    const bytes = viewedBytes(SLAB_BYTES);
    return { bytes, view: viewFor(bytes), holders: 0 };
  }

  private slabAt(position: number): Slab {
    return this.slabs[Math.floor(position / SLAB_BYTES) % this.slabCount];
  }
}

/** With `%`, V8 would return a float, and then use floats for the offsets of all entries. */
function offsetInSlab(position: number): number {
  return position & (SLAB_BYTES - 1);
}

function slotOf({ buffer, database, keyOffset, keyLength, valueOffset, valueLength }: EntryView): number {
  return mixEnd(mixEnd(database, buffer, keyOffset, keyLength), buffer, valueOffset, valueLength) >>> (32 - SLOT_BITS);
}

function mixEnd(start: number, buffer: Uint8Array, offset: number, length: number): number {
  let hash = start;
  for (let i = Math.max(0, length - HASHED_BYTES); i < length; i++)
    hash = Math.imul(hash ^ buffer[offset + i], 0x9e3779b1);
  return hash;
}

/**
 * Returns how many bytes at the start of a plain or compressed value are never compressed. They give a collection's form,
 * its count and its earliest field expiry, so that code which needs only those reads both alike.
 */
export function plainStartBytes(buffer: Uint8Array, header: EntryHeader): number {
  if (header.type === VALUE_TYPE.STRING) return 0;
  const bytes = isExpiringHash(buffer, header) ? EXPIRING_START_BYTES : COLLECTION_START_BYTES;
  return Math.min(bytes, header.valueLength + header.savedBytes);
}
