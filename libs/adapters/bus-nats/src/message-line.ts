/** Reads the line `MSG <subject> <sid> [reply] <length>` that precedes a message without headers. */
const SPACE = 0x20;
const DOT = 0x2e;
const ZERO = 0x30;
const LETTER_M = 0x4d;
const VERB_BYTES = 'MSG '.length;
const CRLF_BYTES = 2;
const KEPT_SUBJECTS = 256;

export class MessageLine {
  subject = '';
  subscriptionId = 0;
  /** Recent subjects, by a hash of their bytes. Decoding one again, and hashing it as a key, costs more than a short command. */
  private readonly subjects: string[] = Array.from({ length: KEPT_SUBJECTS }, () => '');
  private readonly replies: string[] = Array.from({ length: KEPT_SUBJECTS }, () => '');
  private replyAt = 0;
  private replyEnd = 0;
  /** The read buffer, and a view of it that decodes text. */
  private bytes: Uint8Array = new Uint8Array(0);
  private view: Buffer = Buffer.alloc(0);

  /** Returns false for any other line, and for a spelling that NATS servers do not use. */
  read(bytes: Uint8Array, start: number, lineEnd: number): boolean {
    if (bytes[start] !== LETTER_M || bytes[start + VERB_BYTES - 1] !== SPACE) return false;
    let lastSpace = lineEnd - CRLF_BYTES;
    while (bytes[lastSpace] !== SPACE) lastSpace--;
    const subjectAt = start + VERB_BYTES;
    let at = subjectAt;
    while (at < lastSpace && bytes[at] !== SPACE) at++;
    const subjectEnd = at++;
    let id = 0;
    while (bytes[at] >= ZERO && bytes[at] <= ZERO + 9) id = id * 10 + bytes[at++] - ZERO;
    if (id === 0 || bytes[at] !== SPACE) return false;
    while (at < lastSpace && bytes[at] === SPACE) at++;
    this.subscriptionId = id;
    if (bytes !== this.bytes)
      [this.bytes, this.view] = [bytes, Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)];
    this.subject = this.textAt(this.subjects, subjectAt, subjectEnd, subjectEnd);
    this.replyAt = at;
    this.replyEnd = lastSpace;
    return true;
  }

  /** Returns the line's reply subject, or an empty string. With `ignoresLastToken`, that token may be an earlier line's. */
  reply(ignoresLastToken: boolean): string {
    const { bytes, replyAt, replyEnd } = this;
    if (replyAt >= replyEnd) return '';
    let comparedEnd = replyEnd;
    if (ignoresLastToken) while (comparedEnd > replyAt && bytes[comparedEnd - 1] !== DOT) comparedEnd--;
    return this.textAt(this.replies, replyAt, comparedEnd > replyAt ? comparedEnd : replyEnd, replyEnd);
  }

  /** Returns the bytes up to `end` as text, or a kept text that differs from them only in the token after `comparedEnd`. */
  private textAt(texts: string[], start: number, comparedEnd: number, end: number): string {
    const { bytes } = this;
    let hash = 0;
    for (let at = start; at < comparedEnd; at++) hash = (Math.imul(hash, 31) + bytes[at]) | 0;
    const slot = hash & (KEPT_SUBJECTS - 1);
    const kept = texts[slot];
    const length = comparedEnd - start;
    let same = 0;
    if (kept.length >= length) while (same < length && kept.charCodeAt(same) === bytes[start + same]) same++;
    if (comparedEnd < end && same === length) while (same < kept.length && kept.charCodeAt(same) !== DOT) same++;
    if (same === kept.length && same >= length && (comparedEnd === end || same > length)) return kept;
    const text = this.view.toString('utf8', start, end);
    // With characters of several bytes, a text could equal the single bytes of another subject.
    if (text.length === end - start) texts[slot] = text;
    return text;
  }
}
