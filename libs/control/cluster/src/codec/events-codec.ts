/** Protobuf codecs of requests for the events that coordinators retain, and of the replies. */
import { check, decodeVersioned, toNumber, toOptionalToken } from './decode.js';
import { encodeVersioned } from './encode.js';
import { decodeEventNotice, encodeEventNotice } from './event-notice-codec.js';
import type { AnyEventNotice } from '../messages/event-notice.js';
import { EventsReplySchema, EventsRequestSchema } from '../generated/hypercache/control/v1/events_pb.js';
import { CLUSTER_LIMITS } from '../limits.js';

export interface EventsRequest {
  /** The index of the first event to return; 0 requests the newest events. */
  readonly since: number;
  /** From 1 to `CLUSTER_LIMITS.maxListedEvents`. */
  readonly limit: number;
  /** The {@link EVENT_KINDS} to return; empty requests all kinds. */
  readonly kinds: readonly string[];
}

/**
 * A request as sent. Only coordinators of `clusterId` reply; if it is empty, those of any cluster with this name do.
 */
export interface SentEventsRequest extends EventsRequest {
  readonly clusterId: string;
}

export interface EventsReply {
  /** Index of the oldest retained event; 0 if there is none. */
  readonly firstIndex: number;
  /** Index of the newest event; 0 if there is none. */
  readonly lastIndex: number;
  /** Ordered oldest first. */
  readonly notices: readonly AnyEventNotice[];
}

const BOUNDS_OF_REQUEST = { maxBytes: CLUSTER_LIMITS.maxMessageBytes, maxOccurrences: {} };
const BOUNDS_OF_REPLY = {
  maxBytes: CLUSTER_LIMITS.maxListedEventsBytes,
  maxOccurrences: { 4: CLUSTER_LIMITS.maxListedEvents },
};
/** The format version, the two indexes and their tags. */
const REPLY_HEAD_BYTES = 32;
/** Tag and length of an event. */
const EVENT_HEAD_BYTES = 5;

export function encodeEventsRequest({ since, kinds, ...rest }: SentEventsRequest): Uint8Array {
  return encodeVersioned(EventsRequestSchema, { since: BigInt(since), kinds: [...kinds], ...rest });
}

/** Decodes a request without retaining `bytes`. Throws DecodeError on invalid input. */
export function decodeEventsRequest(bytes: Uint8Array): SentEventsRequest {
  const message = decodeVersioned(EventsRequestSchema, bytes, BOUNDS_OF_REQUEST);
  const { limit, kinds } = message;
  check(limit >= 1 && limit <= CLUSTER_LIMITS.maxListedEvents, `limit ${limit}: out of range`);
  const clusterId = toOptionalToken(message.clusterId, 'cluster id');
  return { since: toNumber(message.since, 'event index'), limit, kinds, clusterId };
}

/** Encodes a reply, omitting the last notices if they do not fit. The requester resumes after the last it received. */
export function encodeEventsReply({ firstIndex, lastIndex, notices }: EventsReply): Uint8Array {
  const events: Uint8Array[] = [];
  let bytes = REPLY_HEAD_BYTES;
  for (const notice of notices.slice(0, CLUSTER_LIMITS.maxListedEvents)) {
    const event = encodeEventNotice(notice);
    bytes += event.length + EVENT_HEAD_BYTES;
    if (bytes > CLUSTER_LIMITS.maxListedEventsBytes) break;
    events.push(event);
  }
  return encodeVersioned(EventsReplySchema, {
    firstIndex: BigInt(firstIndex),
    lastIndex: BigInt(lastIndex),
    events,
  });
}

/**
 * Decodes a reply without retaining `bytes`, omitting events that this release does not know. Throws DecodeError on
 * invalid input.
 */
export function decodeEventsReply(bytes: Uint8Array): EventsReply {
  const message = decodeVersioned(EventsReplySchema, bytes, BOUNDS_OF_REPLY);
  return {
    firstIndex: toNumber(message.firstIndex, 'first event index'),
    lastIndex: toNumber(message.lastIndex, 'last event index'),
    notices: message.events.map(decodeEventNotice).filter((notice) => notice !== undefined),
  };
}
