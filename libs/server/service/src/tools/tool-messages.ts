/**
 * The messages on `tool.<node>`. A request is a JSON object. A reply is one status byte, followed by a gzip-compressed
 * JSON document (0) or by the reason for a refusal in UTF-8 (1).
 */
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import { concatBytes, utf8Bytes, utf8Text } from '#libs/foundation/kernel';
import { MAX_PROFILE_SECONDS, PROFILE_TYPES, type ToolOutcome, type ToolRequest } from '#libs/server/rest';

const STATUS = { document: 0, refusal: 1 } as const;
const MAX_REQUEST_BYTES = 1024;
export const MAX_DOCUMENT_BYTES = 16 * 1024 * 1024;
/** The longest message that the NATS adapter delivers. */
const MAX_REPLY_BYTES = 1024 * 1024;

export interface AddressedRequest {
  /** Empty if the sender has no cluster table yet. */
  readonly clusterId: string;
  readonly request: ToolRequest;
}

export function encodeToolRequest({ clusterId, request }: AddressedRequest): Uint8Array {
  return utf8Bytes(JSON.stringify({ clusterId, ...request }));
}

/** Returns undefined for a request that is malformed, exceeds a bound or comes from a later release. */
export function decodeToolRequest(bytes: Uint8Array): AddressedRequest | undefined {
  if (bytes.length > MAX_REQUEST_BYTES) return undefined;
  try {
    const { clusterId, tool, seconds, force } = JSON.parse(utf8Text(bytes));
    if (typeof clusterId !== 'string') return undefined;
    if (tool === 'state') return { clusterId, request: { tool } };
    const isBounded = Number.isInteger(seconds) && seconds >= 1 && seconds <= MAX_PROFILE_SECONDS;
    return isBounded && PROFILE_TYPES.includes(tool)
      ? { clusterId, request: { tool, seconds, force: force === true } }
      : undefined;
  } catch {
    return undefined;
  }
}

/** Compresses on the thread pool. A document that does not fit a message becomes a refusal. */
export async function encodeToolReply(outcome: ToolOutcome): Promise<Uint8Array> {
  if (!outcome.ok) return concatBytes([Uint8Array.of(STATUS.refusal), utf8Bytes(outcome.reason)]);
  const compressed = await promisify(gzip)(outcome.json);
  if (compressed.length >= MAX_REPLY_BYTES) return encodeToolReply(TOO_LARGE);
  return concatBytes([Uint8Array.of(STATUS.document), compressed]);
}

export async function decodeToolReply(bytes: Uint8Array): Promise<ToolOutcome> {
  const body = bytes.subarray(1);
  if (bytes[0] === STATUS.refusal) return refusal(utf8Text(body));
  try {
    return { ok: true, json: await promisify(gunzip)(body, { maxOutputLength: MAX_DOCUMENT_BYTES }) };
  } catch {
    return { ok: false, code: 'unavailable', reason: 'the reply of the node cannot be decoded' };
  }
}

export function refusal(reason: string): ToolOutcome {
  return { ok: false, code: 'refused', reason };
}

export const TOO_LARGE = refusal('the result is too large; record a shorter profile');
