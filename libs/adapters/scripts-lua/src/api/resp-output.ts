// Writes the RESP bytes of the commands that a script calls and of its reply.

import { ByteWriter, copyBytes } from '#libs/foundation/kernel';
import { Interruption } from '../interruption.js';

const CR = 0x0d;
const LF = 0x0a;
const SPACE = 0x20;
const ZERO = 0x30;

export class RespOutput extends ByteWriter {
  constructor(maxBytes: number) {
    super();
    this.beforeGrowth = (length) => {
      if (length > maxBytes) throw new Interruption('memory');
    };
  }

  /** Writes a type and one line of Latin-1 text, in which CR and LF become spaces. */
  line(type: string, text: string): void {
    this.u8(type.charCodeAt(0));
    this.restOfLine(text);
  }

  header(type: string, count: number): void {
    if (count > 99) return this.line(type, String(count));
    this.reserve(5);
    let at = this.length;
    this.buffer[at++] = type.charCodeAt(0);
    if (count > 9) this.buffer[at++] = ZERO + Math.floor(count / 10);
    this.buffer[at++] = ZERO + (count % 10);
    this.endLine(at);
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
