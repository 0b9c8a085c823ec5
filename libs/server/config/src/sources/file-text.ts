/** Reads a text file, which is UTF-8 unless a byte order mark names UTF-16, and encodes edited text the same way. */
import { closeSync, openSync, readSync } from 'node:fs';

export interface FileText {
  /** The text without a byte order mark. Lines end with LF or CRLF. */
  readonly text: string;
  /** Encodes an edited text with the encoding, byte order mark and line ends of the file. */
  encode(edited: string): Buffer;
}

export const MAX_FILE_BYTES = 16 * 2 ** 20;
const CHUNK_BYTES = 2 ** 16;
const LONE_CR = /\r(?!\n)/g;
const MARK = '\uFEFF';
const LABELS_BY_MARK: Readonly<Record<string, string>> = { fffe: 'UTF-16LE', feff: 'UTF-16BE' };

/** Throws if the file cannot be read, is too large or is not text. A number is an open descriptor. */
export function readFileText(file: string | number): FileText {
  const bytes = readBounded(file);
  const label = LABELS_BY_MARK[bytes.toString('hex', 0, 2)] ?? 'UTF-8';
  const decoded = decode(bytes, label);
  const mark = decoded.startsWith(MARK) ? MARK : '';
  const usesCr = decoded.includes('\r') && !decoded.includes('\n');
  return {
    text: decoded.slice(mark.length).replace(LONE_CR, '\n'),
    encode: (edited) => encode(mark + (usesCr ? edited.replaceAll('\n', '\r') : edited), label),
  };
}

/** Reads in chunks, because a pipe or a device does not report its size. */
function readBounded(file: string | number): Buffer {
  const descriptor = typeof file === 'number' ? file : openSync(file, 'r');
  try {
    const chunks: Buffer[] = [];
    const chunk = Buffer.alloc(CHUNK_BYTES);
    for (let total = 0; total <= MAX_FILE_BYTES;) {
      const length = readSync(descriptor, chunk);
      if (length === 0) return Buffer.concat(chunks);
      chunks.push(Buffer.from(chunk.subarray(0, length)));
      total += length;
    }
    throw new Error(`it is larger than ${MAX_FILE_BYTES / 2 ** 20} MiB`);
  } finally {
    if (descriptor !== file) closeSync(descriptor);
  }
}

function decode(bytes: Buffer, label: string): string {
  let text: string;
  try {
    text = new TextDecoder(label, { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    throw new Error(
      `it is not valid ${label} (it may be Latin-1 or UTF-16 without a byte order mark or binary); save it as UTF-8`,
    );
  }
  if (!text.includes('\0')) return text;
  throw new Error(
    'it has zero bytes (it may be UTF-16 without a byte order mark or UTF-32 or binary); save it as UTF-8',
  );
}

function encode(text: string, label: string): Buffer {
  const bytes = Buffer.from(text, label === 'UTF-8' ? 'utf8' : 'utf16le');
  return label === 'UTF-16BE' ? bytes.swap16() : bytes;
}
