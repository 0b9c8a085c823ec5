/**
 * The format of an entry in a remote backend. Each record has a random ID, so no two writes store the same bytes.
 *
 * | Record | Bytes |
 * |---|---|
 * | Entry | `hc1`, a JSON header, a newline, the encoded value |
 * | Placeholder of a running load | `hc0`, an ID |
 */
import { randomBytes } from 'node:crypto';
import { CodecError } from '../errors.js';
import type { Lifetime } from '../policy.js';

const ENTRY = 'hc1';
const PLACEHOLDER = 'hc0';
const PROCESS_ID = randomBytes(9).toString('base64url');
let sequence = 0;

export interface EntryRecord extends Lifetime {
  readonly tags: readonly string[];
  /** The tokens that the entry's markers had before its value was produced. */
  readonly tokens: readonly string[];
  readonly payload: Buffer;
}

export function uniqueId(): string {
  return PROCESS_ID + (sequence++).toString(36);
}

export function placeholder(): Buffer {
  return Buffer.from(PLACEHOLDER + uniqueId());
}

export function isPlaceholder(bytes: Buffer): boolean {
  return bytes.toString('latin1', 0, PLACEHOLDER.length) === PLACEHOLDER;
}

/** JSON writes `Infinity` as `null`. */
export function encodeRecord(
  { refreshAt, expiresAt, keepUntil }: Lifetime,
  tags: readonly string[],
  tokens: readonly string[],
  payload: string | Buffer,
): Buffer {
  const header = `${ENTRY}${JSON.stringify([uniqueId(), refreshAt, expiresAt, keepUntil, tags, tokens])}\n`;
  return typeof payload === 'string' ? Buffer.from(header + payload) : Buffer.concat([Buffer.from(header), payload]);
}

/** Returns `undefined` for a placeholder. */
export function decodeRecord(bytes: Buffer): EntryRecord | undefined {
  if (isPlaceholder(bytes)) return undefined;
  const end = bytes.toString('latin1', 0, ENTRY.length) === ENTRY ? bytes.indexOf('\n') : -1;
  const header = end < 0 ? [] : parseHeader(bytes.toString('utf8', ENTRY.length, end));
  const [refreshAt, expiresAt, keepUntil] = header.slice(1, 4).map((time) => time ?? Infinity);
  const [tags, tokens] = header.slice(4);
  if (isTime(refreshAt) && isTime(expiresAt) && isTime(keepUntil) && isTexts(tags) && isTexts(tokens)) {
    return { refreshAt, expiresAt, keepUntil, tags, tokens, payload: bytes.subarray(end + 1) };
  }
  throw new CodecError('The stored data is not an entry of this cache');
}

function parseHeader(text: string): unknown[] {
  try {
    const header: unknown = JSON.parse(text);
    return Array.isArray(header) ? header : [];
  } catch {
    return [];
  }
}

const isTime = (value: unknown): value is number => typeof value === 'number';
const isTexts = (value: unknown): value is string[] =>
  Array.isArray(value) && value.every((text) => typeof text === 'string');
