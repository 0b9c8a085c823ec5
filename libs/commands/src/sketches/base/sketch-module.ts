/**
 * A sketch as a series of chunks, for DUMP, RESTORE, SCANDUMP and LOADCHUNK. Clients store chunks, so their layout must
 * not change.
 *
 *     "HCSH" | type u8 | header | checksum                                               the first chunk
 *     "HCSE" | type u8 | per element: length u32, key, length u32, value | checksum      the others
 *
 * Numbers are little-endian, and the checksum is that of a Bloom filter's chunks. The chunks have the pages and the
 * elements after them. A cursor is 1 plus a page number, or beyond all page numbers, 1 plus a position in those elements.
 */
import { ByteReader, ByteWriter, crc32, latin1Text, unlessMalformed } from '#libs/foundation/kernel';
import { ByteStrings } from '#libs/protocol/rdb';
import { readString, writeString } from '#libs/protocol/wire';
import { keyOfElement, valueOfElement } from '../../backup/key-commands.js';
import { wordsOf } from '../../blocking/blocking-form.js';
import { BAD_CHUNK, DAMAGED_CHUNK, verified } from '../../bloom/chunks.js';
import { countArgument } from '../../collection/collection-arguments.js';
import { writeData } from '../../context/reply-data.js';
import type { StorageContext } from '../../context/storage-context.js';
import type { ModuleType } from '../../module-types/module-type.js';
import { messageOf, refuse } from '../../module-types/refusing-command.js';
import type { ArgumentDoc } from '../../table/command-row.js';
import { defineSketchCommand, type SketchKind, type SketchRow, WRONG_TYPE } from './sketch-command.js';
import { MAX_PAGES, numberInKey, PAGE_PREFIX } from './sketch.js';

const HEADER_MARK = 'HCSH';
const ELEMENTS_MARK = 'HCSE';
const BODY_AT = 5;
const CHUNK_BYTES = 64 * 1024;
const BAD_POSITION = 'Invalid position';
const BAD_PAYLOAD = 'ERR Bad data format';
const ITERATOR: ArgumentDoc = { name: 'iterator', type: 'integer' };

/** Builds a type's row of the registry. */
export function sketchModule(rows: readonly SketchRow[], own: Omit<SketchKind, 'feature'>): ModuleType {
  const kind: SketchKind = { ...own, feature: 'sketches' };
  const { sketch, notFound: _, typeName, name, chunks, ...identity } = kind;
  const prefix = chunks?.prefix.toUpperCase();
  return {
    ...identity,
    module: { name: 'bf', version: 80_000 },
    commands: [...rows, ...(chunks ? chunkRows(chunks) : [])].map((row) => defineSketchCommand(kind, row)),
    format: {
      typeName,
      name,
      version: 1,
      isRedisFormat: false,
      ...(chunks && { chunks: { read: `${prefix}.SCANDUMP`, write: `${prefix}.LOADCHUNK` } }),
    },
    save(elements) {
      const strings = new ByteStrings();
      const out = new ByteWriter();
      sketch.open(elements, false);
      for (let cursor = writeChunk(kind, 0, out); cursor !== 0; cursor = writeChunk(kind, cursor, out))
        strings.add(out.buffer, 0, out.length);
      return strings;
    },
    load(strings, mutation) {
      try {
        for (let i = 0; i < strings.count; i++) {
          const chunk = verified(strings.at(i));
          if (chunk === undefined || !(i === 0 ? loadHeader : loadElements)(kind, chunk)) return BAD_PAYLOAD;
        }
        if (strings.count === 0 || sketch.hasValidPages?.() === false) return BAD_PAYLOAD;
      } catch (error) {
        return messageOf(error);
      }
      return void sketch.store(mutation);
    },
  };
}

function chunkRows({ prefix, firstId, since }: Required<SketchKind>['chunks']): SketchRow[] {
  const shared = {
    since,
    complexity: 'O(N) where N is the size of the chunk.',
    differences: 'The chunks have a format of their own, so they cannot be exchanged with Redis.',
  };
  return [
    {
      ...shared,
      id: firstId,
      name: `${prefix}.scandump`,
      effect: 'read',
      summary: `Returns a chunk for ${prefix.toUpperCase()}.LOADCHUNK. Iterator 0 starts and ends the scan.`,
      arguments: [ITERATOR],
      run({ reply, request }, kind) {
        const out = new ByteWriter();
        const next = writeChunk(kind, countArgument(request, 2) ?? refuse(BAD_POSITION), out);
        writeData(reply, [next, next === 0 ? null : out.written()]);
      },
    },
    {
      ...shared,
      id: firstId + 1,
      name: `${prefix}.loadchunk`,
      effect: 'update',
      refuses: { otherType: WRONG_TYPE },
      summary: `Stores a chunk that ${prefix.toUpperCase()}.SCANDUMP returned. The first chunk replaces the value.`,
      arguments: [ITERATOR, { name: 'data', type: 'string' }],
      run: loadChunk,
    },
  ];
}

/** A chunk states its own position, so the iterator is only validated. */
function loadChunk({ reply, request }: StorageContext, kind: SketchKind): void {
  const iterator = countArgument(request, 2, 1) ?? refuse(BAD_POSITION);
  if (iterator > 1 && !kind.sketch.exists) refuse(kind.notFound);
  const chunk = verified(wordsOf(request)[3]) ?? refuse(DAMAGED_CHUNK);
  if (!loadHeader(kind, chunk) && !(kind.sketch.exists && loadElements(kind, chunk))) refuse(BAD_CHUNK);
  reply.ok();
}

/** Puts the open sketch's chunk at a cursor into `out`, and returns the next cursor. Returns 0 if no chunk is left. */
function writeChunk(kind: SketchKind, cursor: number, out: ByteWriter): number {
  out.reset();
  out.latin1(cursor === 0 ? HEADER_MARK : ELEMENTS_MARK);
  out.u8(kind.type);
  if (cursor === 0) out.bytes(kind.sketch.header);
  const next = cursor === 0 ? 1 : writeElements(kind, cursor - 1, out);
  out.u32(crc32(out.buffer, 0, out.length));
  return next;
}

function writeElements({ sketch }: SketchKind, position: number, out: ByteWriter): number {
  const elements = sketch.elements!;
  const pagesEnd = sketch.rankOfPage(MAX_PAGES);
  let rank = position < MAX_PAGES ? sketch.rankOfPage(position) : pagesEnd + position - MAX_PAGES;
  let next = 0;
  let element = rank < elements.count ? elements.at(rank) : undefined;
  for (; element !== undefined && out.length < CHUNK_BYTES; element = elements.next(), rank++) {
    const key = keyOfElement(element);
    writeString(out, key);
    writeString(out, valueOfElement(element));
    next = 2 + (key[0] === PAGE_PREFIX ? numberInKey(key, 0) : MAX_PAGES + rank - pagesEnd);
  }
  return next;
}

function loadHeader(kind: SketchKind, chunk: Uint8Array): boolean {
  return hasMark(kind, chunk, HEADER_MARK) && kind.sketch.createFrom(chunk.subarray(BODY_AT));
}

function loadElements(kind: SketchKind, chunk: Uint8Array): boolean {
  let isValid = hasMark(kind, chunk, ELEMENTS_MARK);
  for (const input = new ByteReader(chunk, BODY_AT); isValid && input.remaining > 0;)
    isValid = unlessMalformed(() => kind.sketch.loadElement(readString(input), readString(input))) === true;
  return isValid;
}

function hasMark({ type }: SketchKind, chunk: Uint8Array, mark: string): boolean {
  return chunk[mark.length] === type && latin1Text(chunk, 0, mark.length) === mark;
}
