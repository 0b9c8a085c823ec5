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

/** Returns whether an internal name is among those with this prefix. */
export function hasChannelPrefix(name: string, prefix: string): boolean {
  return prefix === '' ? !isPrivateName(name) : name.startsWith(prefix);
}

/** Returns the patterns that match a channel or were skipped, if they have its prefix. So `*` matches no private channel. */
export function matchingPatterns(
  globs: GlobSet,
  buffer: Uint8Array,
  offset: number,
  length: number,
): readonly string[] {
  const patterns = globs.matching(buffer, offset, length);
  if (patterns.length === 0) return patterns;
  const prefixBytes = channelPrefixLength(buffer, offset, length);
  if (prefixBytes === 0 && globs.skipped.size === 0) return patterns;
  return withPrefix(patterns, latin1Text(buffer, offset, prefixBytes));
}

function withPrefix(names: readonly string[], prefix: string): string[] {
  return names.filter((name) => hasChannelPrefix(name, prefix));
}
