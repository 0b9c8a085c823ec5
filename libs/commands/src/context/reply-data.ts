import type { ReplyWriter } from '#libs/protocol/resp';

/**
 * A reply as plain data, for commands that are not on the hot path. A number is an integer, null is nil, and a text has one
 * character per byte. An object is a map without its undefined fields. A function writes a value of any other type.
 */
export type ReplyData =
  | number
  | string
  | null
  | Uint8Array
  | ((reply: ReplyWriter) => void)
  | readonly ReplyData[]
  | { readonly [name: string]: ReplyData | undefined };

export function writeData(reply: ReplyWriter, data: ReplyData): void {
  if (data === null) return reply.nullBulk();
  if (typeof data === 'number') return reply.integer(data);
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
