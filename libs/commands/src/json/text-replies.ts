/** Replies whose bulk string is JSON text. The text is written straight into the reply, so the reply's limit bounds it. */
import { formatDouble, type ReplyWriter } from '#libs/protocol/resp';
import { writeDecimal } from '../arguments/number-arguments.js';
import type { JsonNode } from './document/node.js';
import { type Layout, TextWriter } from './document/text-writer.js';
import { CHAR } from './value/characters.js';
import { TAG } from './value/encoding.js';
import { readNumber } from './value/numbers.js';

/** The header of a text of one digit, `$9\r\n`. A longer header moves the text. */
const SHORT_HEADER_BYTES = 4;
const digits = new Uint8Array(17);

/** Starts a bulk string. Pass the result to {@link endText}. */
export function beginText(reply: ReplyWriter): number {
  reply.reserve(SHORT_HEADER_BYTES);
  reply.length += SHORT_HEADER_BYTES;
  return reply.length;
}

export function endText(reply: ReplyWriter, start: number): void {
  const count = writeDecimal(digits, reply.length - start);
  reply.reserve(count + 1);
  const { buffer } = reply;
  if (count > 1) buffer.copyWithin(start + count - 1, start, reply.length);
  reply.length += count - 1;
  let at = start - SHORT_HEADER_BYTES;
  buffer[at++] = CHAR.DOLLAR;
  for (let i = 0; i < count; i++) buffer[at++] = digits[i];
  buffer[at++] = CHAR.CR;
  buffer[at] = CHAR.LF;
  buffer[reply.length++] = CHAR.CR;
  buffer[reply.length++] = CHAR.LF;
}

export function replyText(reply: ReplyWriter, node: JsonNode, layout?: Layout): void {
  const start = beginText(reply);
  new TextWriter(reply, layout).value(node);
  endText(reply, start);
}

/** Replies with an integer or a double instead of text. RESP integers are signed, so a larger one is a double with all digits. */
export function replyNumber(reply: ReplyWriter, node: JsonNode): void {
  const value = readNumber(node.tag, node);
  if (node.tag === TAG.INTEGER) reply.integer(value);
  else reply.double(typeof value === 'bigint' ? `${value}` : formatDouble(value));
}

/** Replies with the text of an array of the values. */
export function replyListText(reply: ReplyWriter, nodes: readonly (JsonNode | undefined)[], layout?: Layout): void {
  const start = beginText(reply);
  new TextWriter(reply, layout).list(nodes);
  endText(reply, start);
}
