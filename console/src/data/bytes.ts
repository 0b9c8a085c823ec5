/** Converts between the bytes of keys and values and the text that the page shows and edits, without loss. */
export type Bytes = Uint8Array<ArrayBuffer>;
export type Encoding = 'utf8' | 'base64';

/** Bytes as text. In escaped text, `\xNN` is one byte and `\\` is a backslash. */
export interface Shown {
  readonly text: string;
  readonly isEscaped: boolean;
}

/** The scripts in whose spelling the zero-width joiner and non-joiner are ordinary characters. */
const JOINING_LETTER = `[${'Arab Syrc Mong Deva Beng Guru Gujr Orya Taml Telu Knda Mlym Sinh Khmr Mymr'.replace(/(\w+) ?/g, '\\p{scx=$1}')}]`;
/** Format characters with a visible effect: in an emoji sequence, in a regional flag, and next to such a letter. */
const VISIBLE_FORMAT = [
  String.raw`(?<=\p{Extended_Pictographic}[\ufe0f\p{Emoji_Modifier}]?)\u200d\p{Extended_Pictographic}`,
  String.raw`(?<=\u{1f3f4}[\u{e0030}-\u{e007a}]{0,6})[\u{e0030}-\u{e007a}]{0,6}\u{e007f}`,
  String.raw`(?<=${JOINING_LETTER})[\u200c\u200d]|[\u200c\u200d]${JOINING_LETTER}`,
].join('|');
/** Characters that are invisible, reorder text, or are changed by a text field (carriage returns). */
const HIDDEN = String.raw`[^\P{Cc}\n\t]|[\p{Zl}\p{Zp}]|(?=\p{Cf})(?!${VISIBLE_FORMAT})\p{Cf}`;
const HIDDEN_IN_TEXT = new RegExp(HIDDEN, 'gu');
/** A name is one line, so white space other than inner spaces is invisible too. */
const HIDDEN_IN_NAME = new RegExp(String.raw`${HIDDEN}|[\n\t]|^ | $`, 'gu');
const ESCAPE = /(\\x[\da-fA-F]{2}|\\\\)/;

export const utf8 = (text: string): Bytes => new TextEncoder().encode(text);

export function base64Of(bytes: Bytes): string {
  return btoa(latin1Of(bytes));
}

/** Returns a text with one character per byte. */
export function latin1Of(bytes: Bytes): string {
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');
}

export function base64UrlOf(bytes: Bytes): string {
  return base64Of(bytes).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/** Accepts base64 and base64url. Throws on anything else. */
export function fromBase64(text: string): Bytes {
  return fromLatin1(atob(text.replaceAll('-', '+').replaceAll('_', '/')));
}

/** Returns undefined for a malformed text, as in a link that was cut. */
export function parsedBase64(text: string): Bytes | undefined {
  try {
    return fromBase64(text);
  } catch {
    return undefined;
  }
}

export function fromLatin1(binary: string): Bytes {
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < binary.length; i++) bytes[i] = binary.charCodeAt(i);
  return bytes;
}

export function decoded(text: string, encoding: Encoding): Bytes {
  return encoding === 'base64' ? fromBase64(text) : utf8(text);
}

/** Returns undefined if the bytes are not UTF-8. With `isCut`, an incomplete last character is dropped. */
export function textOf(bytes: Bytes, isCut = false): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: isCut });
  } catch {
    return undefined;
  }
}

export const shown = (bytes: Bytes, isCut = false): Shown => escaped(bytes, isCut, HIDDEN_IN_TEXT);
export const shownName = (bytes: Bytes, isCut = false): Shown => escaped(bytes, isCut, HIDDEN_IN_NAME);

function escaped(bytes: Bytes, isCut: boolean, hidden: RegExp): Shown {
  const text = textOf(bytes, isCut);
  if (text === undefined) return { text: escapedBytes(bytes), isEscaped: true };
  if (text.search(hidden) < 0) return { text, isEscaped: false };
  const escapes = (character: string): string => Array.from(utf8(character), hexEscape).join('');
  return { text: text.replaceAll('\\', '\\\\').replace(hidden, escapes), isEscaped: true };
}

/** Shows hidden characters as JSON's own escapes, so that the text still means the same value. */
export function shownJson(bytes: Bytes, isCut = false): string {
  const text = textOf(bytes, isCut);
  return text === undefined ? escapedBytes(bytes) : text.replace(HIDDEN_IN_TEXT, jsonEscapes);
}

/** Whether the bytes contain the text in any case, either as they are stored or as they are shown. */
export function containsText(bytes: Bytes, text: string): boolean {
  const isIn = (whole: string): boolean => whole.toLowerCase().includes(text.toLowerCase());
  const name = shownName(bytes);
  return isIn(name.text) || (name.isEscaped && (isIn(shown(bytes).text) || isIn(new TextDecoder().decode(bytes))));
}

/** The inverse of {@link shown}. Throws on a backslash that starts no escape. */
export function bytesOf({ text, isEscaped }: Shown): Bytes {
  if (!isEscaped) return utf8(text);
  const bytes = text.split(ESCAPE).flatMap((part, index) => {
    if (index % 2 === 1) return part === '\\\\' ? 0x5c : parseInt(part.slice(2), 16);
    if (part.includes('\\')) throw new Error('A backslash must start \\xNN (one byte) or \\\\ (a backslash).');
    return [...utf8(part)];
  });
  return Uint8Array.from(bytes);
}

/** Returns a glob pattern that matches only this text. */
export function literalPattern(text: string): string {
  return text.replace(/[\\*?[\]]/g, '\\$&');
}

/** Reads a typed glob pattern, in which `\xNN` is one byte, as in the names that the page shows. */
export function patternBytes(typed: string): Bytes {
  const pattern = latin1Of(utf8(typed)).replace(/\\(?:x([\da-f]{2})|.)/gis, (escape, hex: string | undefined) =>
    hex === undefined ? escape : literalPattern(String.fromCharCode(parseInt(hex, 16))),
  );
  return fromLatin1(pattern);
}

/** Like {@link patternBytes}, for the requests that take only text. Throws if the pattern is not UTF-8. */
export function patternText(typed: string): string {
  const text = textOf(patternBytes(typed));
  if (text === undefined) throw new Error('This pattern must be UTF-8. Use ? in place of another byte.');
  return text;
}

/** Returns a pattern, as a user would type it, for the keys with a prefix. */
export function prefixPattern(prefix: Bytes): string {
  const { text, isEscaped } = shownName(prefix);
  return `${isEscaped ? text.replace(/[*?[\]]/g, '\\$&') : literalPattern(text)}*`;
}

export const exactPrefixPattern = (prefix: Bytes): Bytes => patternBytes(prefixPattern(prefix));

const hexEscape = (byte: number): string => `\\x${byte.toString(16).padStart(2, '0')}`;

function escapedBytes(bytes: Bytes): string {
  return Array.from(bytes, (byte) => {
    if (byte === 0x5c) return '\\\\';
    return byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : hexEscape(byte);
  }).join('');
}

function jsonEscapes(text: string): string {
  return text.replace(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** Returns the last bytes, without the rest of a UTF-8 character that begins before them. */
export function tailOf(bytes: Bytes, maxBytes: number): Bytes {
  const tail = bytes.subarray(-maxBytes);
  const start = tail.subarray(0, 4).findIndex((byte) => (byte & 0xc0) !== 0x80);
  return tail.subarray(Math.max(0, start));
}

/** The FNV-1a hash in hexadecimal. It distinguishes names that differ only in a part that is not shown. */
export function checksumOf(bytes: Bytes): string {
  let hash = 0x811c9dc5;
  for (let i = 0; i < bytes.length; i++) hash = Math.imul(hash ^ bytes[i], 0x01000193);
  return (hash >>> 0).toString(16).padStart(8, '0');
}
