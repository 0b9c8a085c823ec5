/** Turns keys and values into text that is safe to print. */
import { isUtf8 } from 'node:buffer';

/** Keys and values are cut to this length. */
const MAX_SHOWN_BYTES = 1024;
/** Characters that JSON leaves as they are, but that a terminal may interpret. */
const CONTROL_CHARACTERS = /[\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g;

export function safeJson(json: string): string {
  return json.replace(CONTROL_CHARACTERS, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

export function hiddenText(length: number): string {
  return `<${length} bytes>`;
}

/** Returns UTF-8 as text, and other bytes in hexadecimal after `0x`. */
export function bytesText(buffer: Uint8Array, offset = 0, length = buffer.length - offset): string {
  const bytes = Buffer.from(buffer.buffer, buffer.byteOffset + offset, length);
  const shown = bytes.subarray(0, MAX_SHOWN_BYTES);
  const text = isUtf8(bytes) ? shown.toString() : `0x${shown.toString('hex')}`;
  return length > shown.length ? `${text}...${hiddenText(length)}` : text;
}
