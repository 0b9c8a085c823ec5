/** Positions in a document. They point into its pages, and are valid for one version of them. */
import { itemEnd, nameEnd, OBJECT_PREFIX_BYTES, pageIdAt, payloadStart, TAG, tagAt } from '../value/encoding.js';
import { isUnsigned } from '../value/numbers.js';
import { type Span, spanOf } from '../value/span.js';
import { Pages, ROOT_PAGE } from './pages.js';

export type JsonType = 'null' | 'boolean' | 'integer' | 'number' | 'string' | 'array' | 'object';

/** By tag. */
const TYPES: readonly JsonType[] = [
  'null',
  'boolean',
  'boolean',
  'integer',
  'number',
  'string',
  'array',
  'object',
  'string',
  'array',
  'object',
];

/** A sequence of items: the payload of a container, or one of its pages. */
export type Holder = JsonNode | Page;

/** A value. As a span, it is the value's payload. */
export class JsonNode implements Span {
  readonly tag: number;
  readonly start: number;
  readonly end: number;
  readonly version: number;
  /** The array or object that has this value, and the value's index if that is an array. */
  readonly parent: JsonNode | undefined;
  /** The number of containers around the value. */
  readonly depth: number;
  index = 0;
  /** Whether `select` has counted the value as one that its matches keep on the heap. */
  isHeld = false;
  /** The offset of the member's name. For other values it equals `at`. */
  nameAt: number;

  constructor(
    readonly pages: Pages,
    readonly buffer: Uint8Array,
    /** The offset of the value's header. */
    readonly at: number,
    readonly holder: Holder | undefined,
  ) {
    this.tag = tagAt(buffer, at);
    this.start = payloadStart(buffer, at);
    this.end = itemEnd(buffer, at);
    this.version = pages.version;
    this.parent = holder?.container;
    this.depth = this.parent === undefined ? 0 : this.parent.depth + 1;
    this.nameAt = at;
  }

  get type(): JsonType {
    return isUnsigned(this.tag, this) ? 'integer' : TYPES[this.tag];
  }

  get isArray(): boolean {
    return this.tag === TAG.ARRAY || this.tag === TAG.PAGED_ARRAY;
  }

  get isObject(): boolean {
    return this.tag === TAG.OBJECT || this.tag === TAG.PAGED_OBJECT;
  }

  get isString(): boolean {
    return this.tag === TAG.STRING || this.tag === TAG.PAGED_STRING;
  }

  get isNumber(): boolean {
    return this.tag === TAG.INTEGER || this.tag === TAG.FLOAT;
  }

  /** The name of an object's member. */
  get name(): Span {
    return spanOf(this.buffer, payloadStart(this.buffer, this.nameAt), nameEnd(this.buffer, this.nameAt));
  }

  /** The bytes of a string. */
  get text(): Span {
    return this.tag === TAG.STRING ? this : this.pages.read(pageIdAt(this.buffer, this.start));
  }

  /** The value with its header. */
  get item(): Span {
    return spanOf(this.buffer, this.at, this.end);
  }

  get container(): JsonNode {
    return this;
  }

  get itemsStart(): number {
    return this.tag === TAG.PAGED_OBJECT ? this.start + OBJECT_PREFIX_BYTES : this.start;
  }
}

/** A page of an array or object. It holds either references or, as a leaf, elements or members. */
export class Page implements Span {
  readonly id: number;
  readonly buffer: Uint8Array;
  readonly start: number;
  readonly end: number;
  readonly container: JsonNode;
  isHeld = false;

  /** Reads the page of a reference in `outer`. */
  constructor(
    readonly outer: Holder,
    readonly referenceAt: number,
  ) {
    this.id = pageIdAt(outer.buffer, referenceAt);
    this.container = outer.container;
    const { buffer, start, end } = this.container.pages.read(this.id);
    this.buffer = buffer;
    this.start = start;
    this.end = end;
  }

  get itemsStart(): number {
    return this.start;
  }
}

export function hasReferences({ buffer, itemsStart, end }: Holder): boolean {
  return itemsStart < end && tagAt(buffer, itemsStart) === TAG.REFERENCE;
}

export function rootOf(pages: Pages): JsonNode {
  const { buffer, start } = pages.read(ROOT_PAGE);
  return new JsonNode(pages, buffer, start, undefined);
}

const NO_PAGES = new Pages(undefined, 0);

/** Returns the node of an item that refers to no pages, such as a parsed argument. */
export function nodeOf({ buffer, start }: Span): JsonNode {
  return new JsonNode(NO_PAGES, buffer, start, undefined);
}
