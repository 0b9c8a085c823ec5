/** Protobuf codec of cluster event notices. */
import { check, decodeVersioned, toNumber, toReason } from './decode.js';
import { encodeVersioned } from './encode.js';
import { LATER_FIELDS, NOTICE_FIELDS, isEventNoticeName, type AnyEventNotice } from '../messages/event-notice.js';
import { ClusterEventSchema } from '../generated/hypercache/control/v1/cluster_event_pb.js';
import { CLUSTER_LIMITS } from '../limits.js';

const BOUNDS_OF_NOTICE = {
  maxBytes: CLUSTER_LIMITS.maxMessageBytes,
  maxOccurrences: { 5: CLUSTER_LIMITS.maxEventFields },
};

export function encodeEventNotice(notice: AnyEventNotice): Uint8Array {
  return encodeVersioned(ClusterEventSchema, { ...notice, index: BigInt(notice.index), atMs: BigInt(notice.atMs) });
}

/**
 * Encodes a notice that a storage node or gateway publishes itself and that does not change the cluster. It has no index,
 * coordinators do not retain it, and subscribers that do not know its name ignore it.
 */
export function encodeNodeNotice(name: string, atMs: number, fields: Readonly<Record<string, string>>): Uint8Array {
  return encodeVersioned(ClusterEventSchema, { atMs: BigInt(Math.floor(atMs)), name, fields });
}

/**
 * Decodes a notice without retaining `bytes`. Returns undefined for an event that this release does not know. Throws
 * DecodeError on invalid input.
 */
export function decodeEventNotice(bytes: Uint8Array): AnyEventNotice | undefined {
  const message = decodeVersioned(ClusterEventSchema, bytes, BOUNDS_OF_NOTICE);
  const { name } = message;
  if (!isEventNoticeName(name)) return undefined;
  const fields: Record<string, string> = {};
  for (const field of NOTICE_FIELDS[name]) {
    const isPresent = Object.hasOwn(message.fields, field);
    check(isPresent || LATER_FIELDS[name]?.includes(field) === true, `${name}: field "${field}" is missing`);
    fields[field] = isPresent ? toReason(message.fields[field], field) : '';
  }
  return {
    index: toNumber(message.index, 'event index'),
    atMs: toNumber(message.atMs, 'time'),
    name,
    fields,
  } as AnyEventNotice;
}
