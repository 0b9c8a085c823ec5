/** Computes the entry that results from another node's change to a key. The group's primary does this for each key. */
import type { ConflictPolicy } from '#libs/control/cluster';
import { EntryHeader, parseEntryBody, VALUE_TYPE } from '#libs/data/engine';
import type { ChangeOrigin } from '#libs/data/events';
import { INT64_MAX, INT64_MIN, latin1Bytes } from '#libs/foundation/kernel';
import { parseInt64 } from '#libs/protocol/resp';
import type { KeyChange } from './key-change.js';
import { compareMoments, resolve, type SideOfKey } from './resolve.js';

/**
 * How a key was settled. `adopted` means that only the other node changed it, so there was no conflict. `dropped` means that
 * its change involved a transaction, a collection, a long string that could not be completed or an incomplete move, and is lost.
 */
export const CONFLICT_OUTCOMES = ['adopted', 'theirs', 'ours', 'merged', 'dropped'] as const;
export type ConflictOutcome = (typeof CONFLICT_OUTCOMES)[number];

/** The type, value and expiry of an entry. */
export interface EntryContent {
  readonly type: number;
  readonly value: Uint8Array;
  /** 0 if the entry has no expiry. */
  readonly expiresAtMs: number;
}

/** The result of {@link settle}. */
export interface Settlement {
  readonly outcome: ConflictOutcome;
  /** The resulting entry, or undefined if it is to be removed. If the outcome is `ours` or `dropped`, this is the current entry. */
  readonly entry: EntryContent | undefined;
  /** The origin to log with the event that applies the result. */
  readonly origin: ChangeOrigin;
}

/** Settles one key. `ours` is undefined if this node has not changed the key. `current` is the entry that this node has now. */
export function settle(
  policy: ConflictPolicy,
  ours: SideOfKey | undefined,
  theirs: KeyChange,
  current: EntryContent | undefined,
): Settlement {
  const origin = originOf(ours, theirs);
  if (isDropped(ours, theirs, current)) return { outcome: 'dropped', entry: current, origin };
  const verdict = resolve(policy, ours, theirs);
  // An entry that expired or was evicted on this node must not be treated as 0.
  const isGone = ours === undefined && current === undefined;
  const sum = verdict === 'sum' && !isGone ? sumOf(current, theirs) : undefined;
  if (sum !== undefined) return { outcome: ours === undefined ? 'adopted' : 'merged', entry: sum, origin };
  // If the sum is not a valid 64-bit integer, the last writer wins.
  const winner = verdict === 'sum' ? resolve('last-writer-wins', ours, theirs) : verdict;
  if (winner === 'ours') return { outcome: 'ours', entry: current, origin };
  // Their ranges apply to this node's string only if that has not changed.
  const entry = contentOf(theirs, ours === undefined || theirs.parts === undefined ? current : undefined);
  if (entry === undefined && theirs.parts !== undefined) return { outcome: 'dropped', entry: current, origin };
  return { outcome: ours === undefined ? 'adopted' : 'theirs', entry, origin };
}

/**
 * Returns the entry that the change left on the other node, or undefined if that is removed or unknown. If only the expiry or
 * a part of the value changed, the rest is taken from `current`.
 */
export function contentOf(change: KeyChange, current: EntryContent | undefined): EntryContent | undefined {
  const { state, body, parts } = change;
  if (state === 'removed') return undefined;
  const earlier = body === undefined ? current : entryOf(body);
  const expiresAtMs = change.expiresAtMs ?? earlier?.expiresAtMs ?? 0;
  if (parts === undefined) return earlier && { ...earlier, expiresAtMs };
  const value = parts.result(earlier?.type === VALUE_TYPE.STRING ? earlier.value : undefined);
  return value && { type: VALUE_TYPE.STRING, value, expiresAtMs };
}

function entryOf(body: Uint8Array): EntryContent {
  const header = new EntryHeader();
  parseEntryBody(body, 0, body.length, header);
  const { type, valueOffset, valueLength, expiresAtMs } = header;
  return { type, value: body.subarray(valueOffset, valueOffset + valueLength), expiresAtMs };
}

/**
 * The other node's version of a collection would bring back elements that have been consumed here, such as finished jobs,
 * and its removal of one would discard elements that were added here. A collection that this node has not changed may be
 * removed or overwritten. Keys are settled one by one, so a transaction could not be adopted atomically.
 */
function isDropped(
  ours: SideOfKey | undefined,
  { state, isNeverAdopted, isStranded }: KeyChange,
  current: EntryContent | undefined,
): boolean {
  if (isNeverAdopted || (isStranded && current !== undefined)) return true;
  return current !== undefined && current.type !== VALUE_TYPE.STRING && (ours !== undefined || state === 'expiry');
}

function sumOf(current: EntryContent | undefined, theirs: KeyChange): EntryContent | undefined {
  const before = current === undefined ? 0n : numberOf(current);
  if (before === undefined || theirs.increment === undefined) return undefined;
  const sum = before + theirs.increment;
  if (sum > INT64_MAX || sum < INT64_MIN) return undefined;
  const expiresAtMs = (current ?? contentOf(theirs, undefined))?.expiresAtMs ?? 0;
  return { type: VALUE_TYPE.STRING, value: latin1Bytes(sum.toString()), expiresAtMs };
}

function numberOf({ type, value }: EntryContent): bigint | undefined {
  return type === VALUE_TYPE.STRING ? parseInt64(value) : undefined;
}

function originOf(ours: SideOfKey | undefined, { first, last, contains }: KeyChange): ChangeOrigin {
  if (ours === undefined) return { first, last, contains };
  return {
    first: compareMoments(ours.first, first) <= 0 ? ours.first : first,
    last: compareMoments(ours.last, last) >= 0 ? ours.last : last,
    contains,
  };
}
