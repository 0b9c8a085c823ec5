/** Reads the line `MSG <subject> <sid> [reply] <length>` that precedes a message without headers. */
const SPACE = 0x20;
const ZERO = 0x30;
const LETTER_M = 0x4d;
const VERB_BYTES = 'MSG '.length;
const CRLF_BYTES = 2;
const KEPT_SUBJECTS = 256;

export class MessageLine {
  subject = '';
  subscriptionId = 0;
  /** Empty if the message has none. */
  reply = '';
  /** Recent subjects, by a hash of their bytes. Decoding one again, and hashing it as a key, costs more than a short command. */
  private readonly subjects: string[] = Array.from({ length: KEPT_SUBJECTS }, () => '');
  /** The read buffer, and a view of it that decodes text. */
  private bytes: Uint8Array | undefined;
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
    this.subject = this.subjectAt(bytes, subjectAt, subjectEnd);
    this.reply = at < lastSpace ? this.decode(bytes, at, lastSpace) : '';
    return true;
  }

  private subjectAt(bytes: Uint8Array, start: number, end: number): string {
    let hash = 0;
    for (let at = start; at < end; at++) hash = (Math.imul(hash, 31) + bytes[at]) | 0;
    const slot = hash & (KEPT_SUBJECTS - 1);
    const kept = this.subjects[slot];
    let at = start;
    if (kept.length === end - start) while (at < end && kept.charCodeAt(at - start) === bytes[at]) at++;
    if (at === end) return kept;
    const text = this.decode(bytes, start, end);
    // With characters of several bytes, a text could equal the single bytes of another subject.
    if (text.length === end - start) this.subjects[slot] = text;
    return text;
  }

  private decode(bytes: Uint8Array, start: number, end: number): string {
    if (bytes !== this.bytes)
      [this.bytes, this.view] = [bytes, Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)];
    return this.view.toString('utf8', start, end);
  }
}
