import type { ReplyWriter } from '#libs/protocol/resp';
import { type ReplyData, writeData } from '../context/reply-data.js';

/** Replies to an INFO command of a series or a sketch. Its names and texts are simple strings. */
export function writeFields(reply: ReplyWriter, fields: Record<string, ReplyData>): void {
  reply.mapHeader(Object.keys(fields).length);
  for (const item of Object.entries(fields).flat()) {
    if (typeof item === 'string') reply.simple(item);
    else writeData(reply, item);
  }
}
