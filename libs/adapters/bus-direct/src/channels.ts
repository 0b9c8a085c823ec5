/**
 * A channel stands for a subject, a reply subject and headers, so that these cross a connection only once. If the last
 * token of the reply subject is a number, the channel holds the rest of it and each message carries its own number.
 */
import { DecodeError } from '#libs/foundation/kernel';
import { type BusHeaders, isSubject } from '#libs/foundation/ports';

/** A channel number is one byte. After the last number, the sender defines its channels again from 0. */
export const MAX_CHANNELS = 256;
export const MAX_DEFINITION_BYTES = 4096;
export const NO_MATCH = -1;

const NUMBER_TOKEN = /\.(0|[1-9]\d{0,9})$/;
const MAX_U32 = 2 ** 32 - 1;
const DIGIT_ZERO = 0x30;

export interface Channel {
  readonly subject: string;
  /** The reply subject, without its last token if `isNumbered`. */
  readonly reply: string | undefined;
  readonly isNumbered: boolean;
  readonly headers: BusHeaders | undefined;
}

export function channelOf(subject: string, replyTo: string | undefined, headers: BusHeaders | undefined): Channel {
  const token = NUMBER_TOKEN.exec(replyTo ?? '')?.[1];
  if (token === undefined || Number(token) > MAX_U32) return { subject, reply: replyTo, isNumbered: false, headers };
  return { subject, reply: replyTo?.slice(0, -token.length), isNumbered: true, headers };
}

export function replyOf({ reply, isNumbered }: Channel, replyNumber: number): string | undefined {
  return isNumbered ? `${reply}${replyNumber}` : reply;
}

/** The inverse of {@link replyOf}. Returns {@link NO_MATCH} if the channel cannot express `replyTo`. */
export function replyNumberOf({ reply, isNumbered }: Channel, replyTo: string | undefined): number {
  if (!isNumbered || reply === undefined || replyTo === undefined) return replyTo === reply ? 0 : NO_MATCH;
  const digits = replyTo.length - reply.length;
  if (digits < 1 || !replyTo.startsWith(reply)) return NO_MATCH;
  if (digits > 1 && replyTo.charCodeAt(reply.length) === DIGIT_ZERO) return NO_MATCH;
  let number = 0;
  for (let at = reply.length; at < replyTo.length; at++) {
    const digit = replyTo.charCodeAt(at) - DIGIT_ZERO;
    if (digit < 0 || digit > 9) return NO_MATCH;
    number = number * 10 + digit;
  }
  return number > MAX_U32 ? NO_MATCH : number;
}

export function hasValidSubjects(channel: Channel): boolean {
  const replyTo = replyOf(channel, 0);
  return isSubject(channel.subject) && (replyTo === undefined || isSubject(replyTo));
}

/** Throws DecodeError. */
export function decodeChannel(body: Uint8Array): Channel {
  const { subject, reply, isNumbered, headers } = parseObject(body);
  const isValid =
    typeof subject === 'string' &&
    typeof isNumbered === 'boolean' &&
    (reply === undefined ? !isNumbered : typeof reply === 'string' && (!isNumbered || reply.endsWith('.'))) &&
    (headers === undefined || isHeaders(headers));
  const channel = { subject, reply, isNumbered, headers } as Channel;
  if (!isValid || !hasValidSubjects(channel)) throw new DecodeError('a channel definition is malformed');
  return channel;
}

function parseObject(body: Uint8Array): Record<string, unknown> {
  if (body.length > MAX_DEFINITION_BYTES) throw new DecodeError('a channel definition is too long');
  try {
    return { ...(JSON.parse(new TextDecoder().decode(body)) as object) };
  } catch {
    throw new DecodeError('a channel definition is not JSON');
  }
}

function isHeaders(value: unknown): boolean {
  return typeof value === 'object' && value !== null && Object.values(value).every((each) => typeof each === 'string');
}
