/**
 * The base of cuckoo filters, count-min sketches, Top-K lists and t-digests. A sketch is a header and an array of small
 * pages, stored as the elements of an ordered map:
 *
 * | key                    | value                                     |
 * | ---------------------- | ----------------------------------------- |
 * | 0                      | The header: little-endian f64 fields      |
 * | 2, page u32 big-endian | A page. A page of zeros is left out.      |
 * | 1 or 3, anything       | Elements that a type keeps for itself     |
 *
 * A command works on copies of the pages that it uses, so it sees its own changes, and an error discards them. Only the
 * changed pages are stored and logged.
 */
import { ByteWriter, copyBytes, equalBytes } from '#libs/foundation/kernel';
import type { Element, Mutation, OrderedElements } from '../../context/collections.js';
import { refuse } from '../../module-types/refusing-command.js';

const HEADER_KEY = Uint8Array.of(0);
export const PAGE_PREFIX = 2;
export const PAGE_KEY_BYTES = 5;
export const MAX_PAGES = 2 ** 32;
export const FIELD_BYTES = 8;
/** The pages that one write may use, and that one merge may read. */
export const MAX_COMMAND_BYTES = 128 * 1024 * 1024;
/** A read forgets its copies at this size. */
const RETAINED_BYTES = 256 * 1024;
/** Most commands use so few pages that a search is faster than a map. */
const MAX_SEARCHED_PAGES = 16;
const INITIAL_BYTES = 4096;
/** No page is longer. */
const ZEROS = new Uint8Array(512);

export const TOO_MUCH_WORK = `ERR the command would use more than ${MAX_COMMAND_BYTES} bytes of sketches`;

/** The fields of a header in their stored order, each with the check for a value from a client. */
export type Fields<Field extends string> = Readonly<Record<Field, (value: number) => boolean>>;

/** One object serves all keys of a type. An open sketch is valid as long as its collection. */
export abstract class Sketch<Field extends string = never> {
  readonly header: Uint8Array;
  /** Reads and writes the fields in {@link header}. */
  readonly head: Record<Field, number>;
  /** The stored elements. Undefined for a missing key, and for a sketch that replaces the stored one. */
  elements: OrderedElements | undefined;
  /** {@link layOut} sets these two. */
  pageBytes = 0;
  pageCount = 0;
  /** The copies of the pages. {@link page} may replace its `buffer` and `view`. */
  readonly copies = new ByteWriter(INITIAL_BYTES);
  private isWrite = false;
  private isHeaderChanged = false;
  private copyCount = 0;
  /** The page number of each copy, and whether it has changed. */
  private readonly numbers: number[] = [];
  private readonly changed: boolean[] = [];
  /** The index of each copy beyond the searched ones, by page number. */
  private readonly laterCopies = new Map<number, number>();
  private readonly key = new Uint8Array(PAGE_KEY_BYTES).fill(PAGE_PREFIX);
  private readonly keyView = new DataView(this.key.buffer);

  constructor(private readonly fields: Fields<Field>) {
    const view = new DataView(new ArrayBuffer(Object.keys(fields).length * FIELD_BYTES));
    this.header = new Uint8Array(view.buffer);
    // V8 inlines the accessors of a prototype.
    this.head = Object.create({});
    for (const [nth, name] of Object.keys(fields).entries()) {
      Object.defineProperty(Object.getPrototypeOf(this.head), name, {
        get: () => view.getFloat64(nth * FIELD_BYTES, true),
        set: (value: number) => {
          view.setFloat64(nth * FIELD_BYTES, value, true);
          this.isHeaderChanged = true;
        },
      });
    }
  }

  get exists(): boolean {
    return this.elements !== undefined;
  }

  /** A missing or empty collection leaves the sketch unusable until {@link create}. */
  open(elements: OrderedElements | undefined, isWrite: boolean): void {
    const header = elements?.at(0);
    this.begin(header === undefined ? undefined : elements, isWrite);
    if (header === undefined) return;
    copyBytes(header.valueBuffer, header.valueOffset, this.header, 0, this.header.length);
    this.layOut();
  }

  /** Starts an empty sketch, which replaces any open one. Fields that are left out are 0. */
  create(head: Partial<Record<Field, number>>): void {
    this.begin(undefined, true);
    this.header.fill(0);
    Object.assign(this.head, head);
    this.layOut();
  }

  /** Like {@link create}, for a header from a client. Returns false if it is invalid. */
  createFrom(header: Uint8Array): boolean {
    if (header.length !== this.header.length) return false;
    this.begin(undefined, true);
    this.header.set(header);
    this.isHeaderChanged = true;
    const isValid = (Object.keys(this.fields) as Field[]).every((name) => this.fields[name](this.head[name]));
    if (!isValid || this.hasConsistentHeader?.() === false) return false;
    this.layOut();
    return this.pageCount <= MAX_PAGES;
  }

  /** Returns the offset of a page in {@link copies}. In a read, it is valid only until the next call. */
  page(number: number): number {
    const { numbers, pageBytes } = this;
    const searched = Math.min(this.copyCount, MAX_SEARCHED_PAGES);
    for (let index = 0; index < searched; index++) if (numbers[index] === number) return index * pageBytes;
    const index = this.copyCount > MAX_SEARCHED_PAGES ? this.laterCopies.get(number) : undefined;
    return (index ?? this.copy(number)) * pageBytes;
  }

  /** Marks the page that contains this offset of {@link copies} as changed. */
  touch(offset: number): void {
    this.changed[Math.floor(offset / this.pageBytes)] = true;
  }

  /** The rank of the first stored element from this page on. From {@link MAX_PAGES} on, it follows all pages. */
  rankOfPage(number: number): number {
    if (number >= MAX_PAGES) return this.elements!.countBelowKey(Uint8Array.of(PAGE_PREFIX + 1), 0, 1);
    return this.elements!.countBelowKey(this.pageKey(number), 0, PAGE_KEY_BYTES);
  }

  /** The stored pages from a number on, without the command's changes. */
  *storedPages(first: number): Generator<Element> {
    const elements = this.elements!;
    let element = elements.at(this.rankOfPage(first));
    for (; element?.keyBuffer[element.keyOffset] === PAGE_PREFIX; element = elements.next()) yield element;
  }

  /** Adds the changes to a mutation. */
  store(mutation: Mutation): void {
    const { header, pageBytes, numbers, changed } = this;
    const { buffer } = this.copies;
    // A packed value would be logged whole.
    mutation.keepLarge();
    if (this.isHeaderChanged) mutation.put(HEADER_KEY, 0, HEADER_KEY.length, header, 0, header.length);
    for (let index = 0; index < this.copyCount; index++) {
      if (!changed[index]) continue;
      const key = this.pageKey(numbers[index]);
      const at = index * pageBytes;
      if (equalBytes(buffer, at, ZEROS, 0, pageBytes)) mutation.remove(key, 0, PAGE_KEY_BYTES);
      else mutation.put(key, 0, PAGE_KEY_BYTES, buffer, at, pageBytes);
    }
  }

  /** Adds an element of a client's chunk. Returns false if it does not belong to this sketch. */
  loadElement(key: Uint8Array, value: Uint8Array): boolean {
    if (key.length !== PAGE_KEY_BYTES || key[0] !== PAGE_PREFIX || value.length !== this.pageBytes) return false;
    const number = numberInKey(key, 0);
    if (number >= this.pageCount) return false;
    const at = this.page(number);
    this.copies.buffer.set(value, at);
    this.touch(at);
    return true;
  }

  /** Whether the pages of a restored sketch agree with its header. */
  hasValidPages?(): boolean;

  /** Derives {@link pageBytes}, {@link pageCount} and the type's own state from the header. */
  protected abstract layOut(): void;

  /** Whether valid fields agree with each other. */
  protected hasConsistentHeader?(): boolean;

  private begin(elements: OrderedElements | undefined, isWrite: boolean): void {
    this.elements = elements;
    this.isWrite = isWrite;
    this.isHeaderChanged = false;
    this.forgetCopies();
  }

  private forgetCopies(): void {
    if (this.copyCount > MAX_SEARCHED_PAGES) {
      this.laterCopies.clear();
      this.numbers.length = this.changed.length = 0;
    }
    this.copyCount = 0;
    this.copies.reset();
  }

  /** Returns the index of the new copy. */
  private copy(number: number): number {
    const { copies, pageBytes } = this;
    if (!this.isWrite && copies.length >= RETAINED_BYTES) this.forgetCopies();
    if (copies.length >= MAX_COMMAND_BYTES) refuse(TOO_MUCH_WORK);
    const stored = this.elements?.find(this.pageKey(number), 0, PAGE_KEY_BYTES);
    copies.bytes(stored?.valueBuffer ?? ZEROS, stored?.valueOffset ?? 0, pageBytes);
    const index = this.copyCount++;
    this.numbers[index] = number;
    this.changed[index] = false;
    if (index >= MAX_SEARCHED_PAGES) this.laterCopies.set(number, index);
    return index;
  }

  /** The next call overwrites the result. */
  private pageKey(number: number): Uint8Array {
    this.keyView.setUint32(1, number);
    return this.key;
  }
}

/** Reads the big-endian u32 that follows the prefix of the key at `offset`. */
export function numberInKey(buffer: Uint8Array, offset: number): number {
  return buffer[offset + 1] * 2 ** 24 + ((buffer[offset + 2] << 16) | (buffer[offset + 3] << 8) | buffer[offset + 4]);
}

export function integerIn(least: number, most = Number.MAX_SAFE_INTEGER): (value: number) => boolean {
  return (value) => Number.isInteger(value) && value >= least && value <= most;
}

/** Returns the first index for which a monotonic condition holds, or `length`. */
export function firstWhere(length: number, holds: (index: number) => boolean): number {
  let low = 0;
  for (let high = length; low < high;) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
