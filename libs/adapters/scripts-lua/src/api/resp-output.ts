// Writes the RESP bytes of a script's reply.

import { ByteWriter, copyBytes } from '#libs/foundation/kernel';
import type { ScriptReply } from '#libs/foundation/ports';
import { Interruption } from '../interruption.js';
import { MAX_INTEGER_BYTES, writeInteger } from './number-text.js';

const CR = 0x0d;
const LF = 0x0a;
const SPACE = 0x20;
const FIRST_BYTES = 4_096;

export class RespOutput extends ByteWriter implements ScriptReply {
  readonly offset = 0;

  constructor(maxBytes: number) {
    super(FIRST_BYTES);
    this.beforeGrowth = (length) => {
      if (length > maxBytes) throw new Interruption('memory');
    };
  }

  /** Writes a type and one line of Latin-1 text, in which CR and LF become spaces. */
  line(type: string, text: string): void {
    this.u8(type.charCodeAt(0));
    this.restOfLine(text);
  }

  /** Writes a type and a line with a safe integer. */
  header(type: string, value: number): void {
    this.reserve(MAX_INTEGER_BYTES + 3);
    this.buffer[this.length] = type.charCodeAt(0);
    this.endLine(writeInteger(this.buffer, this.length + 1, value));
  }

  bulk(source: Uint8Array, offset: number, length: number): void {
    this.header('$', length);
    this.payload(source, offset, length);
  }

  /** Writes bytes and the CRLF after them. */
  payload(source: Uint8Array, offset: number, length: number): void {
    this.reserve(length + 2);
    copyBytes(source, offset, this.buffer, this.length, length);
    this.endLine(this.length + length);
  }

  /** Writes Latin-1 text, in which CR and LF become spaces. */
  bulkText(text: string): void {
    this.header('$', text.length);
    this.restOfLine(text);
  }

  private restOfLine(text: string): void {
    this.reserve(text.length + 2);
    const { buffer } = this;
    let at = this.length;
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i);
      buffer[at++] = code === CR || code === LF ? SPACE : code;
    }
    this.endLine(at);
  }

  private endLine(at: number): void {
    this.buffer[at] = CR;
    this.buffer[at + 1] = LF;
    this.length = at + 2;
  }
}
