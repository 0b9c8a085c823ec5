/**
 * Splits one connection's bytes into replies without copying them. The reply to each request is known in advance, so the reader
 * compares its first bytes and skips the rest.
 */
import type { Template } from './protocol.js';

export interface ReplyListener {
  /** The template of the oldest request that has no reply yet. */
  expected(): Template;
  /** `error` is the text of a RESP error reply. */
  onReply(error: string | undefined): void;
}

const MINUS = 0x2d;
const LINE_FEED = 0x0a;
const SHOWN_BYTES = 80;

export class ReplyReader {
  /** How many bytes of the current reply have been read. */
  private position = 0;
  private error: string | undefined;

  constructor(private readonly listener: ReplyListener) {}

  /** Reads the first `length` bytes. Throws at a reply that is neither the expected one nor a RESP error. */
  read(bytes: Buffer, length: number): void {
    for (let at = 0; at < length;) {
      const isError = this.error !== undefined || (this.position === 0 && bytes[at] === MINUS);
      at = isError ? this.readError(bytes, at, length) : this.readExpected(bytes, at, length);
    }
  }

  private readExpected(bytes: Buffer, start: number, length: number): number {
    const { replyPrefix, replyBytes } = this.listener.expected();
    const { position } = this;
    const available = Math.min(length - start, replyBytes - position);
    const compared = Math.min(available, replyPrefix.length - position);
    for (let i = 0; i < compared; i++) {
      if (bytes[start + i] === replyPrefix[position + i]) continue;
      const shown = bytes.toString('latin1', start, Math.min(length, start + SHOWN_BYTES));
      throw new Error(`unexpected reply (a missing key?): ${JSON.stringify(shown)}`);
    }
    this.position += available;
    if (this.position === replyBytes) {
      this.position = 0;
      this.listener.onReply(undefined);
    }
    return start + available;
  }

  private readError(bytes: Buffer, start: number, length: number): number {
    const lineFeed = bytes.subarray(0, length).indexOf(LINE_FEED, start);
    const end = lineFeed === -1 ? length : lineFeed + 1;
    const text = (this.error ?? '') + bytes.toString('latin1', start, end);
    this.error = lineFeed === -1 ? text : undefined;
    if (lineFeed !== -1) this.listener.onReply(text.slice(1).trimEnd());
    return end;
  }
}
