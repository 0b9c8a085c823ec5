/** Which subjects of the bus bring what clients listen to. */
import type { SubscriptionKind } from '#libs/commands';
import { latin1Bytes, slotOfKey } from '#libs/foundation/kernel';
import type { Subjects } from '#libs/protocol/wire';

/** Slots share a subject, as many as make up a 64th of them. */
const SLOTS_PER_GROUP_BITS = 8;
/** All channels of keyspace notifications begin so. */
const KEYSPACE_PREFIX = '__key';
/** Where a pattern may match more than the text that it spells. */
const FIRST_WILDCARD = /[*?[\\]/;

export function shardGroupOf(channel: Uint8Array, offset: number, length: number): number {
  return slotOfKey(channel, offset, length) >>> SLOTS_PER_GROUP_BITS;
}

export function subjectsFor(kind: SubscriptionKind, name: string, subjects: Subjects): readonly string[] {
  if (kind === 'shardChannels') return [subjects.shardPublications(shardGroupOf(latin1Bytes(name), 0, name.length))];
  const mayBeOfKeys = kind === 'channels' ? name.startsWith(KEYSPACE_PREFIX) : mayMatchKeyspace(name);
  return mayBeOfKeys ? [subjects.publications, subjects.keyspaceEvents] : [subjects.publications];
}

function mayMatchKeyspace(pattern: string): boolean {
  const end = pattern.search(FIRST_WILDCARD);
  if (end < 0) return pattern.startsWith(KEYSPACE_PREFIX);
  const spelled = pattern.slice(0, Math.min(end, KEYSPACE_PREFIX.length));
  return KEYSPACE_PREFIX.startsWith(spelled);
}
