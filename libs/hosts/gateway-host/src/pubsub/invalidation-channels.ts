/**
 * The channels on which `@hypercache/cache` invalidates the L1 of other processes. Every user of a store must get those
 * messages, so they cross between the store's private channels and the shared ones.
 */
import { concatBytes, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { channelPrefixLength, channelPrefixOf } from '#libs/protocol/resp';
import type { Publication } from './message-writer.js';

const INVALIDATION_CHANNEL = /^hc:.*#changes@([\w.-]+)$/;
const LOWERCASE_H = 0x68;
const COLON = 0x3a;

/** Returns a copy of an invalidation under its other name, and its store. Returns undefined for any other message. */
export function crossingOf(publication: Publication): { store: string; copy: Publication } | undefined {
  const { buffer, channelOffset, channelLength, messageOffset, messageLength } = publication;
  const skipped = channelPrefixLength(buffer, channelOffset, channelLength);
  const start = channelOffset + skipped;
  if (buffer[start] !== LOWERCASE_H || buffer[start + 2] !== COLON) return undefined;
  const name = latin1Text(buffer, start, channelLength - skipped);
  const store = INVALIDATION_CHANNEL.exec(name)?.[1];
  if (store === undefined) return undefined;
  const prefix = channelPrefixOf(store);
  if (skipped > 0 && latin1Text(buffer, channelOffset, skipped) !== prefix) return undefined;
  const channel = latin1Bytes(skipped > 0 ? name : prefix + name);
  const bytes = concatBytes([channel, buffer.subarray(messageOffset, messageOffset + messageLength)]);
  const end = channel.length;
  return { store, copy: { buffer: bytes, channelOffset: 0, channelLength: end, messageOffset: end, messageLength } };
}
