/**
 * The internal names of private channels and patterns. They begin with a prefix that names their store, so that indexes,
 * counts and frames keep them apart like any other names. Shared names have the empty prefix, and cannot begin with the mark.
 */
import { latin1Text } from '#libs/foundation/kernel';
import type { GlobSet } from './glob-set.js';

const MARK = '\0private:';
/** Neither this nor a wildcard is part of a store's name. */
const END = '\0';

export const RESERVED_CHANNEL = 'ERR names that begin with "\\x00private:" are reserved for private channels';

export function channelPrefixOf(store: string): string {
  return MARK + store + END;
}

export function isPrivateName(name: string): boolean {
  return name.startsWith(MARK);
}

export function isPrivateChannel(buffer: Uint8Array, offset: number, length: number): boolean {
  return length >= MARK.length && buffer[offset] === 0 && latin1Text(buffer, offset, MARK.length) === MARK;
}

/** Returns the length of an internal channel name's prefix. */
export function channelPrefixLength(buffer: Uint8Array, offset: number, length: number): number {
  return isPrivateChannel(buffer, offset, length) ? buffer.indexOf(0, offset + MARK.length) + 1 - offset : 0;
}

/** Returns the name that clients use. */
export function withoutChannelPrefix(name: string): string {
  return isPrivateName(name) ? name.slice(name.indexOf(END, MARK.length) + 1) : name;
}

/** Returns the patterns that match a channel. A shared pattern, such as `*`, matches no private channel. */
export function matchingPatterns(
  globs: GlobSet,
  buffer: Uint8Array,
  offset: number,
  length: number,
): readonly string[] {
  const patterns = globs.matching(buffer, offset, length);
  return patterns.length > 0 && isPrivateChannel(buffer, offset, length) ? patterns.filter(isPrivateName) : patterns;
}
