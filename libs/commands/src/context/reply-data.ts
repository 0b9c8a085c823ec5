import type { ReplyWriter } from '#libs/protocol/resp';

/**
 * A reply as plain data, for commands that are not on the hot path. A number or a bigint is an integer, null is nil, and a text has one
 * character per byte. An object is a map without its undefined fields. A function writes a value of any other type.
 */
export type ReplyData =
  | number
  | bigint
  | string
  | null
  | Uint8Array
  | ((reply: ReplyWriter) => void)
  | readonly ReplyData[]
  | ReplyMap;

export interface ReplyMap {
  readonly [name: string]: ReplyData | undefined;
}

export function writeData(reply: ReplyWriter, data: ReplyData): void {
  if (data === null) return reply.nullBulk();
  if (typeof data === 'number' || typeof data === 'bigint') return reply.integer(data);
  if (typeof data === 'string') return reply.bulkText(data);
  if (typeof data === 'function') return data(reply);
  if (data instanceof Uint8Array) return reply.bulk(data);
  const isList = Array.isArray(data);
  const items = isList ? data : Object.entries(data).flatMap((pair) => (pair[1] === undefined ? [] : pair));
  if (isList) reply.arrayHeader(items.length);
  else reply.mapHeader(items.length / 2);
  for (const item of items) writeData(reply, item as ReplyData);
}

/** A set of simple strings, as Redis writes flags. */
export function flagSet(flags: readonly string[]): ReplyData {
  return (reply) => {
    reply.setHeader(flags.length);
    for (const flag of flags) reply.simple(flag);
  };
}

/** A set of bulk strings. */
export function textSet(texts: readonly string[]): ReplyData {
  return (reply) => {
    reply.setHeader(texts.length);
    for (const text of texts) reply.bulkText(text);
  };
}

/** A floating-point number, rounded to three decimals. */
export function decimal(value: number): ReplyData {
  return (reply) => reply.double(String(Number(value.toFixed(3))));
}
