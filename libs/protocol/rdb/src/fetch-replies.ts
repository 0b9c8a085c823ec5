/** The protocol between a fetch and the code that talks to the server, and access to replies in RESP2 or RESP3. */
import { isTransientError, latin1Text } from '#libs/foundation/kernel';
import { RespError, type RespValue, RespVerbatim } from '#libs/protocol/resp';

export type Words = readonly (string | Uint8Array)[];

/** Yields read-only commands and receives their replies. The caller repeats commands that fail with a transient error. */
export type Fetch<Result> = Generator<readonly Words[], Result, readonly RespValue[]>;

/** The server has refused a command, or its reply is unusable. */
export class FetchError extends Error {
  override readonly name = 'FetchError';

  constructor(
    message: string,
    readonly key?: Uint8Array,
  ) {
    super(message);
  }
}

/** Whether the reply is an error that a later attempt may not get. The command may have been executed. */
export function isTransient(reply: RespValue): boolean {
  return reply instanceof RespError && isTransientError(reply.message);
}

export function listOf(reply: RespValue | undefined): readonly RespValue[] {
  if (Array.isArray(reply)) return reply as readonly RespValue[];
  throw unexpected(reply);
}

export function bulkOf(reply: RespValue | undefined): Uint8Array {
  if (reply instanceof Uint8Array) return reply;
  throw unexpected(reply);
}

/** Returns a string or a number as Latin-1 text. */
export function textOf(reply: RespValue | undefined): string {
  if (typeof reply === 'string' || typeof reply === 'number' || typeof reply === 'bigint') return String(reply);
  const bytes = reply instanceof RespVerbatim ? reply.content : bulkOf(reply);
  return latin1Text(bytes, 0, bytes.length);
}

/** Reads a map, which is a list of pairs in RESP3 and a flat list in RESP2. */
export function fieldsOf(reply: RespValue | undefined): ReadonlyMap<string, RespValue> {
  const items = listOf(reply);
  const flat = Array.isArray(items[0]) ? items.flatMap(listOf) : items;
  const fields = new Map<string, RespValue>();
  for (let i = 0; i < flat.length; i += 2) fields.set(textOf(flat[i]), flat[i + 1]);
  return fields;
}

export function unexpected(reply: RespValue | undefined): FetchError {
  return new FetchError(reply instanceof RespError ? reply.message : 'the reply has an unexpected type');
}
