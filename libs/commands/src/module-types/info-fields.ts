import type { ReplyWriter } from '#libs/protocol/resp';

/** A number is an integer, a text is a simple string, and a function writes any other reply. */
export type Fields = Record<string, number | string | (() => void)>;

/** Replies to an INFO command of a series or a sketch. */
export function writeFields(reply: ReplyWriter, fields: Fields): void {
  reply.mapHeader(Object.keys(fields).length);
  for (const [name, value] of Object.entries(fields)) {
    reply.simple(name);
    if (typeof value === 'function') value();
    else if (typeof value === 'string') reply.simple(value);
    else reply.integer(value);
  }
}
