/**
 * The pages of one document during one command. Each page is an element of the key's ordered map. Changes are staged
 * here, where later reads of the command see them, until the command passes them to a mutation.
 */
import { assert, type ByteWriter } from '#libs/foundation/kernel';
import type { Collection, Mutation } from '../../context/collections.js';
import { PAGE_ID_BYTES, readUint, writeUint } from '../value/encoding.js';
import { JsonError } from '../value/json-error.js';
import { allocate, detached, lengthOf, type Span, spanOf } from '../value/span.js';

/** This page holds the root value. Its key is empty. */
export const ROOT_PAGE = 0;
/** This element holds the size of the document's text, as a u32. Its key is one zero byte. */
const SIZE_PAGE = -1;
const SIZE_BYTES = 4;
/** With a header, a page of this size is still stored inside a node of the map's tree. */
export const PAGE_BYTES = 500;

/** A staged page keeps its whole block of scratch memory alive, so pages are copied out after this many changes. */
const CHANGES_PER_DETACH = 256;

const key = new Uint8Array(PAGE_ID_BYTES);

/** Writes the id to `key` in big-endian order, so that the map's last key is the highest id. Returns the length. */
function encodeKey(id: number): number {
  if (id === ROOT_PAGE) return 0;
  key[0] = id / 2 ** 32;
  if (id === SIZE_PAGE) return 1;
  for (let i = 1; i < PAGE_ID_BYTES; i++) key[i] = id >>> (8 * (PAGE_ID_BYTES - 1 - i));
  return PAGE_ID_BYTES;
}

export class Pages {
  /** Grows with every change, which invalidates the positions in all nodes. */
  version = 0;
  /** Undefined marks a removed page. */
  private staged: Map<number, Span | undefined> | undefined = undefined;
  private lastId = -1;
  /** The pages that have changed since they were last copied out. The first changes of a command are not listed. */
  private recentIds: number[] | undefined = undefined;

  /** `stored` is undefined for a document that starts empty. */
  constructor(
    private stored: Collection | undefined,
    private readonly maxTextBytes: number,
    /** See edit-log.ts. Undefined if no feed needs the edits. */
    readonly edits?: ByteWriter,
  ) {}

  get exists(): boolean {
    return this.staged === undefined ? this.stored !== undefined && this.stored.count > 0 : true;
  }

  get hasChanged(): boolean {
    return this.version > 0;
  }

  /** Whether the staged pages are the whole document. */
  get isReplaced(): boolean {
    return this.stored === undefined;
  }

  get textBytes(): number {
    if (!this.exists) return 0;
    const { buffer, start } = this.read(SIZE_PAGE);
    return readUint(buffer, start, SIZE_BYTES);
  }

  read(id: number): Span {
    const staged = this.staged?.get(id);
    if (staged !== undefined) return staged;
    const element = this.stored?.find(key, 0, encodeKey(id));
    assert(element !== undefined, 'a document refers to a page that it does not have');
    return spanOf(element.valueBuffer, element.valueOffset, element.valueOffset + element.valueLength);
  }

  put(id: number, page: Span | undefined): void {
    this.version++;
    (this.staged ??= new Map()).set(id, page);
    if (this.version > CHANGES_PER_DETACH && (this.recentIds ??= []).push(id) === CHANGES_PER_DETACH)
      this.detachRecent();
  }

  /** Makes the command count as a write, for notifications and WATCH, even if it has changed no page. */
  touch(): void {
    if (!this.hasChanged) this.put(SIZE_PAGE, detached(this.read(SIZE_PAGE)));
  }

  /** Returns the new page's id. */
  add(page: Span): number {
    if (this.lastId < 0) this.lastId = this.lastStoredId();
    this.put(++this.lastId, page);
    return this.lastId;
  }

  remove(id: number): void {
    this.put(id, undefined);
  }

  /** Removes all pages, without reading them. */
  clear(): void {
    this.version++;
    this.stored = undefined;
    this.staged = undefined;
    this.lastId = ROOT_PAGE;
  }

  /** Records that the text becomes longer or shorter. Throws if it would exceed the limit. */
  resize(addedBytes: number): void {
    if (addedBytes === 0) return;
    const bytes = this.textBytes + addedBytes;
    if (addedBytes > 0 && bytes > this.maxTextBytes) throw tooLarge(this.maxTextBytes);
    const size = allocate(SIZE_BYTES);
    writeUint(size.buffer, size.start, SIZE_BYTES, bytes);
    this.put(SIZE_PAGE, size);
  }

  writeTo(mutation: Mutation): void {
    mutation.edits = this.edits;
    this.staged?.forEach((page, id) => {
      const keyLength = encodeKey(id);
      if (page === undefined) mutation.remove(key, 0, keyLength);
      else mutation.put(key, 0, keyLength, page.buffer, page.start, lengthOf(page));
    });
  }

  private detachRecent(): void {
    const staged = this.staged!;
    for (const id of this.recentIds!.splice(0)) {
      const page = staged.get(id);
      if (page !== undefined) staged.set(id, detached(page));
    }
  }

  private lastStoredId(): number {
    const last = this.stored?.at(this.stored.count - 1);
    let id = ROOT_PAGE;
    for (let i = 0; last !== undefined && i < last.keyLength; i++) id = id * 256 + last.keyBuffer[last.keyOffset + i];
    return id;
  }
}

export function tooLarge(maxBytes: number): JsonError {
  return new JsonError(`ERR a JSON document has at most ${maxBytes} bytes of text (limits.max_value_bytes)`);
}
