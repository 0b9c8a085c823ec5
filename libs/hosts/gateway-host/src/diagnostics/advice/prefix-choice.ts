/** Decides which TOGETHER prefixes would make transactions local. All text here has one character per byte. */
import type { NodeMemory } from '#libs/commands';
import { CLUSTER_LIMITS, isTogetherPrefix, type StoreDefinition } from '#libs/control/cluster';
import { latin1Bytes, latin1Text, utf8Bytes, utf8Text } from '#libs/foundation/kernel';
import { headOf, tagOrKey, withoutIds } from './key-names.js';

/** Fewer transactions than this in the sampled one to two minutes are rare. */
export const MIN_TRANSACTIONS = 300;
/** A longer prefix moves fewer keys. It is preferred if it covers this share of a shorter one's transactions. */
const NARROWING_SHARE = 0.98;
/** The keys may take this share of a limit, so that they can grow. */
const MAX_LIMIT_SHARE = 0.5;
/** A node may be this full after it has received the keys, unless they add only the negligible share. */
const MAX_FILL_SHARE = 0.85;
const NEGLIGIBLE_SHARE = 0.01;
/** A transaction across partitions may have this many times the commands that it counts for. */
const UNCOUNTED_FACTOR = 4;
const PARTITION_BYTES = 8 * 1024 ** 3;
const LETTER = /[A-Za-z\x80-\xff]/;
const SEPARATOR = /[^A-Za-z0-9\x80-\xff]/;

/** Transactions across partitions whose keys all begin with one prefix. */
export interface Crossings {
  readonly prefix: string;
  /** Whether a hash tag placed any of the keys. A prefix applies to the tag of such a key. */
  readonly hasTags: boolean;
  readonly count: number;
  /** Their commands, up to a few for each. */
  readonly commands: number;
  /** Those that used a queue that has consumers, and those that used one that others had used before. */
  readonly withQueue: number;
  readonly withSameQueue: number;
  /** Those that used only keys that others had used before. */
  readonly withSameKeys: number;
  /** Those that used the queue of a known program. They count in `withQueue` and `withSameQueue`, even without consumers. */
  readonly withKnownQueue: number;
}

/** The commands on keys that begin with one prefix. */
export interface PlainCommands {
  readonly prefix: string;
  /** Those outside transactions and scripts. */
  readonly pops: number;
  readonly others: number;
  /** Those inside, whether they cross partitions or not. */
  readonly grouped: number;
}

/** The recent requests of all gateways to one store. */
export interface Traffic {
  readonly crossings: readonly Crossings[];
  readonly plain: readonly PlainCommands[];
}

export type Candidate = Pick<Crossings, 'prefix' | 'hasTags' | 'count'>;

export interface KeysSize {
  readonly keys: number;
  readonly bytes: number;
  readonly diskBytes: number;
}

/** Returns the longest common prefix that has no id, and ends with a separator or with a whole word of one of the keys. */
export function sharedPrefix(keys: readonly Uint8Array[]): Pick<Crossings, 'prefix' | 'hasTags'> {
  const maxBytes = CLUSTER_LIMITS.maxTogetherPrefixBytes;
  const placing = keys.map(tagOrKey);
  const texts = placing.map(headOf);
  const [first] = texts;
  let end = 0;
  for (let at = 0; at < Math.min(first.length, maxBytes) && texts.every((text) => text[at] === first[at]); at++)
    if (texts.some((text) => isBoundary(text, at + 1))) end = at + 1;
  return { prefix: withoutIds(first.slice(0, end)), hasTags: placing.some((bytes, i) => bytes !== keys[i]) };
}

function isBoundary(text: string, end: number): boolean {
  return SEPARATOR.test(text[end - 1]) || (LETTER.test(text[end - 1]) && !LETTER.test(text.charAt(end)));
}

export function totalOf(crossings: readonly Crossings[]): number {
  return sumOf(crossings, 'count');
}

export function sumOf<Field extends string>(rows: readonly Readonly<Record<Field, number>>[], field: Field): number {
  return rows.reduce((sum, row) => sum + row[field], 0);
}

export function trafficUnder({ crossings, plain }: Traffic, prefix: string): Traffic {
  const isUnder = (each: { readonly prefix: string }): boolean => each.prefix.startsWith(prefix);
  return { crossings: crossings.filter(isUnder), plain: plain.filter(isUnder) };
}

/** Gathering such keys would put most of their requests on one node, for the sake of a few. */
export function isMostlyPlain({ crossings, plain }: Traffic): boolean {
  const commands = sumOf(crossings, 'commands');
  const local = Math.max(0, sumOf(plain, 'grouped') - UNCOUNTED_FACTOR * commands);
  return sumOf(plain, 'others') + local > commands + sumOf(plain, 'pops');
}

/** Decodes a prefix. Returns undefined if a store cannot have it. */
export function validPrefix(latin1: string): string | undefined {
  const prefix = utf8Text(latin1Bytes(latin1));
  return isTogetherPrefix(prefix) && bytesText(prefix) === latin1 ? prefix : undefined;
}

export function bytesText(text: string): string {
  const bytes = utf8Bytes(text);
  return latin1Text(bytes, 0, bytes.length);
}

/**
 * Returns the prefixes to consider, each with all transactions that it covers, the most first. The empty prefix is among
 * them only if no other one can cover most of the transactions.
 */
export function candidatesOf(crossings: readonly Crossings[], minCount = MIN_TRANSACTIONS): Candidate[] {
  const covered = new Map<string, Crossings[]>();
  for (const each of crossings) {
    for (let end = 1; end <= each.prefix.length; end++) {
      if (!isBoundary(each.prefix, end)) continue;
      const prefix = each.prefix.slice(0, end);
      const group = covered.get(prefix) ?? [];
      covered.set(prefix, group);
      group.push(each);
    }
  }
  const unrelated = totalOf(crossings.filter(({ prefix }) => prefix === ''));
  if (unrelated >= minCount && 2 * unrelated > totalOf(crossings)) covered.set('', [...crossings]);
  const frequent = [...covered]
    .map(([prefix, group]) => ({ prefix, count: totalOf(group), hasTags: group.some(({ hasTags }) => hasTags) }))
    .filter(({ count }) => count >= minCount);
  const narrows = (long: Candidate, short: Candidate): boolean =>
    long !== short && long.count >= NARROWING_SHARE * short.count && long.prefix.startsWith(short.prefix);
  return frequent.filter((short) => !frequent.some((long) => narrows(long, short))).sort((a, b) => b.count - a.count);
}

/** Whether keys that are now spread would fit one partition. Partitions move, so every node must be able to hold it. */
export function fitsOneNode(
  { bytes, diskBytes }: KeysSize,
  store: Pick<StoreDefinition, 'name' | 'replicas' | 'memoryLimitBytes' | 'maxDiskBytes'>,
  nodes: readonly NodeMemory[],
): boolean {
  if (nodes.length === 0 || bytes > MAX_LIMIT_SHARE * PARTITION_BYTES) return false;
  if (store.replicas >= nodes.length) return true;
  if (store.maxDiskBytes > 0 && diskBytes > MAX_LIMIT_SHARE * store.maxDiskBytes) return false;
  const addedBytes = bytes * (1 - store.replicas / nodes.length);
  const fits = (usedBytes: number, limitBytes: number): boolean =>
    limitBytes === 0 ||
    (bytes <= MAX_LIMIT_SHARE * limitBytes &&
      addedBytes <= Math.max(MAX_FILL_SHARE * limitBytes - usedBytes, NEGLIGIBLE_SHARE * limitBytes));
  return nodes.every(
    ({ usedBytes, limitBytes, stores }) =>
      fits(usedBytes, limitBytes) &&
      fits(stores.find(({ name }) => name === store.name)?.usedBytes ?? 0, store.memoryLimitBytes),
  );
}
