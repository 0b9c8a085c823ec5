/**
 * Verifies a LevelDB table, and rewrites it without its damaged blocks. A table is a sequence of blocks, each followed by its
 * compression and checksum. The footer locates the list of filter blocks, and the index of the data blocks.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { DecodeError, unlessMalformed } from '#libs/foundation/kernel';
import { checkedLength, checksumOf, Cursor, decompress, fixed, varints } from './coding.js';

const FOOTER_BYTES = 48;
const MAGIC = Buffer.from('57fb808b247547db', 'hex');
const TRAILER_BYTES = 5;
const UNCOMPRESSED = 0;
/** A stored key ends with its type (0 for a deletion, 1 for a value) and a sequence number of 7 bytes. */
export const KEY_TAG_BYTES = 8;
/** Other work gets a turn after this many bytes. */
const TURN_BYTES = 256 * 1024;

interface Entry {
  readonly key: Buffer;
  readonly value: Buffer;
}

export interface KeySpan {
  readonly smallest: Buffer;
  readonly largest: Buffer;
}

/** A data block, as it is stored. */
export interface Block extends KeySpan {
  readonly stored: Buffer;
  readonly lastSequence: number;
}

/** `keys` also finds invalid keys that a compaction has copied into a block with a valid checksum. It is much slower. */
export type CheckDepth = 'checksums' | 'keys';

export async function isIntactTable(file: Buffer, depth: CheckDepth): Promise<boolean> {
  const [filters, data] = [listed(file, 'filters'), listed(file, 'data')];
  if (filters === undefined || data === undefined || !file.subarray(-MAGIC.length).equals(MAGIC)) return false;
  const intact = await paced(
    data,
    (stored) => isIntact(stored) && (depth === 'checksums' || blockOf(stored) !== undefined),
  );
  return filters.every(isIntact) && !intact.includes(false);
}

export async function intactBlocks(file: Buffer): Promise<readonly Block[]> {
  return (await paced(listed(file, 'data') ?? leadingBlocks(file), blockOf)).filter((block) => block !== undefined);
}

/** The table has no filter until it is next compacted. */
export function encodeTable(blocks: readonly Block[]): Buffer {
  const parts: Buffer[] = [];
  let offset = 0;
  const append = (stored: Buffer): Buffer => {
    parts.push(stored);
    offset += stored.length;
    return varints(offset - stored.length, stored.length - TRAILER_BYTES);
  };
  const index = blocks.map(({ largest, stored }) => ({ key: largest, value: append(stored) }));
  const handles = Buffer.concat([append(encodeBlock([])), append(encodeBlock(index))], FOOTER_BYTES - MAGIC.length);
  return Buffer.concat([...parts, handles, MAGIC]);
}

async function paced<T>(blocks: Iterable<Buffer>, visit: (stored: Buffer) => T): Promise<T[]> {
  const results: T[] = [];
  let bytes = 0;
  for (const stored of blocks) {
    results.push(visit(stored));
    if ((bytes += stored.length) < TURN_BYTES) continue;
    bytes = 0;
    await nextTurn();
  }
  return results;
}

function listed(file: Buffer, kind: 'filters' | 'data'): readonly Buffer[] | undefined {
  const locate = (handle: Cursor): Buffer =>
    file.subarray(handle.varint()).subarray(0, handle.varint() + TRAILER_BYTES);
  return unlessMalformed(() => {
    const footer = new Cursor(file.subarray(-FOOTER_BYTES));
    const lists = { filters: locate(footer), data: locate(footer) };
    return entriesOf(lists[kind]).map(({ value }) => locate(new Cursor(value)));
  });
}

/** Without the index, only its checksum shows where a block ends. The search ends at damage, or after the last data block. */
function* leadingBlocks(file: Buffer): Generator<Buffer> {
  for (let rest = file; ;) {
    const stored = rest.subarray(0, checkedLength(rest, TRAILER_BYTES) + 4);
    if (blockOf(stored) === undefined) return;
    yield stored;
    rest = rest.subarray(stored.length);
  }
}

function isIntact(stored: Buffer): boolean {
  return stored.length > TRAILER_BYTES && checksumOf(stored.subarray(0, -4)) === stored.readUInt32LE(stored.length - 4);
}

function blockOf(stored: Buffer): Block | undefined {
  const entries = unlessMalformed(() => entriesOf(stored)) ?? [];
  let lastSequence = 0;
  for (const { key } of entries) {
    const tagAt = key.length - KEY_TAG_BYTES;
    // No store reaches a sequence number that needs the seventh byte.
    if (tagAt < 0 || key[tagAt] > 1 || key.at(-1) !== 0) return undefined;
    lastSequence = Math.max(lastSequence, key.readUIntLE(tagAt + 1, 6));
  }
  const last = entries.at(-1);
  return last && { stored, smallest: entries[0].key, largest: last.key, lastSequence };
}

/** Each key shares a prefix with the one before it. The block ends with the offsets of its whole keys, and their count. */
function entriesOf(stored: Buffer): readonly Entry[] {
  if (!isIntact(stored)) throw new DecodeError('a block is damaged');
  const body = stored.subarray(0, -TRAILER_BYTES);
  const block = stored[body.length] === UNCOMPRESSED ? body : decompress(body);
  const cursor = new Cursor(block.subarray(0, -4 * (1 + new Cursor(block.subarray(-4)).fixed(4))));
  const entries: Entry[] = [];
  for (let key = Buffer.alloc(0); cursor.remaining > 0;) {
    const [shared, added, valueLength] = [cursor.varint(), cursor.varint(), cursor.varint()];
    key = Buffer.concat([key.subarray(0, shared), cursor.bytes(added)]);
    entries.push({ key, value: cursor.bytes(valueLength) });
  }
  return entries;
}

function encodeBlock(entries: readonly Entry[]): Buffer {
  const rows = entries.map(({ key, value }) => Buffer.concat([varints(0, key.length, value.length), key, value]));
  const offsets = [0];
  for (let i = 1; i < rows.length; i++) offsets.push(offsets[i - 1] + rows[i - 1].length);
  const tail = [...offsets, offsets.length].map((each) => fixed(each, 4));
  const block = Buffer.concat([...rows, ...tail, fixed(UNCOMPRESSED, 1)]);
  return Buffer.concat([block, fixed(checksumOf(block), 4)]);
}
