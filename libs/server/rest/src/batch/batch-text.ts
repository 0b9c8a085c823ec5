/** Losslessly encodes bytes in the JSON of batches: as text if they are UTF-8, and otherwise as base64. */
import { isUtf8 } from 'node:buffer';
import type { TextEncoding } from '../http/schema.js';
import { decodeBase64 } from '../http/percent-decoding.js';

/** Returns undefined if the text does not match the encoding: invalid base64, or a lone surrogate. */
export function bytesOf(text: string, encoding: TextEncoding = 'utf8'): Uint8Array | undefined {
  if (encoding === 'base64') return decodeBase64(text);
  return text.isWellFormed() ? Buffer.from(text, 'utf8') : undefined;
}

interface EncodedText {
  readonly value: string;
  readonly encoding: TextEncoding;
}

/** Uses the requested encoding, or base64 if the bytes are not UTF-8. */
export function textOfBytes(bytes: Uint8Array, wanted: TextEncoding = 'utf8'): EncodedText {
  const encoding = wanted === 'utf8' && isUtf8(bytes) ? 'utf8' : 'base64';
  const value = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString(encoding);
  return { value, encoding };
}
