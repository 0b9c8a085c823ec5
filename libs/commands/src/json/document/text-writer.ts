/** Writes values as JSON text, in the layout that JSON.GET's options select. */
import { type ByteWriter, latin1Bytes } from '#libs/foundation/kernel';
import { CHAR, SHORT_ESCAPES } from '../value/characters.js';
import { TAG } from '../value/encoding.js';
import { lengthOf, type Span } from '../value/span.js';
import { forEachChild } from './children.js';
import type { JsonNode } from './node.js';

export interface Layout {
  /** Written once per level at the start of a line. */
  readonly indent: Span;
  readonly newline: Span;
  /** Written between a name's colon and its value. */
  readonly space: Span;
}

/** By tag. */
const WORDS = ['null', 'false', 'true'].map(latin1Bytes);
/** By byte, up to the backslash. */
const ESCAPES = Array.from({ length: CHAR.BACKSLASH + 1 }, (_, byte) => {
  if (!needsEscape(byte)) return undefined;
  const letter = Object.keys(SHORT_ESCAPES).find((each) => SHORT_ESCAPES[each] === String.fromCharCode(byte));
  return latin1Bytes(`\\${letter ?? `u${byte.toString(16).padStart(4, '0')}`}`);
});

function needsEscape(byte: number): boolean {
  return byte < CHAR.SPACE || byte === CHAR.QUOTE || byte === CHAR.BACKSLASH;
}

/** The length of a string's text, without its quotes. */
export function escapedLength(buffer: Uint8Array, start: number, end: number): number {
  let length = end - start;
  for (let at = start; at < end; at++) if (needsEscape(buffer[at])) length += ESCAPES[buffer[at]]!.length - 1;
  return length;
}

export class TextWriter {
  private level = 0;
  /** Whether the innermost open container has no child yet. */
  private isEmpty = true;

  /** Without a layout, the text has no whitespace. */
  constructor(
    private readonly out: ByteWriter,
    private readonly layout?: Layout,
  ) {}

  /** Writes undefined as null. */
  value(node: JsonNode | undefined): void {
    if (node === undefined || node.tag <= TAG.TRUE) this.out.bytes(WORDS[node?.tag ?? TAG.NULL]);
    else if (node.isNumber) this.raw(node);
    else if (node.isString) this.string(node.text);
    else this.container(node);
  }

  list(nodes: readonly (JsonNode | undefined)[]): void {
    this.open(CHAR.OPEN_BRACKET);
    for (const node of nodes) {
      this.beginChild();
      this.value(node);
    }
    this.close(CHAR.CLOSE_BRACKET);
  }

  open(bracket: number): void {
    this.out.u8(bracket);
    this.level++;
    this.isEmpty = true;
  }

  /** Starts a member. Its value must follow. */
  name(name: Span): void {
    this.beginChild();
    this.string(name);
    this.out.u8(CHAR.COLON);
    if (this.layout !== undefined) this.raw(this.layout.space);
  }

  close(bracket: number): void {
    this.level--;
    if (!this.isEmpty) this.breakLine();
    this.out.u8(bracket);
    this.isEmpty = false;
  }

  private container(node: JsonNode): void {
    const { isArray } = node;
    this.open(isArray ? CHAR.OPEN_BRACKET : CHAR.OPEN_BRACE);
    forEachChild(node, (child) => {
      if (isArray) this.beginChild();
      else this.name(child.name);
      this.value(child);
    });
    this.close(isArray ? CHAR.CLOSE_BRACKET : CHAR.CLOSE_BRACE);
  }

  private beginChild(): void {
    if (!this.isEmpty) this.out.u8(CHAR.COMMA);
    this.isEmpty = false;
    this.breakLine();
  }

  private breakLine(): void {
    if (this.layout === undefined) return;
    this.raw(this.layout.newline);
    if (lengthOf(this.layout.indent) === 0) return;
    for (let i = 0; i < this.level; i++) this.raw(this.layout.indent);
  }

  string({ buffer, start, end }: Span): void {
    const { out } = this;
    out.u8(CHAR.QUOTE);
    let from = start;
    for (let at = start; at < end; at++) {
      if (!needsEscape(buffer[at])) continue;
      out.bytes(buffer, from, at - from);
      out.bytes(ESCAPES[buffer[at]]!);
      from = at + 1;
    }
    out.bytes(buffer, from, end - from);
    out.u8(CHAR.QUOTE);
  }

  private raw(span: Span): void {
    this.out.bytes(span.buffer, span.start, lengthOf(span));
  }
}
