/** What becomes of an entry that another node has changed as well, or alone: decided by the group's primary, key by key. */
import type { ConflictPolicy } from '#libs/control/cluster';
import { EntryHeader, parseEntryBody, VALUE_TYPE } from '#libs/data/engine';
import type { ChangeOrigin } from '#libs/data/events';
import { INT64_MAX, INT64_MIN, latin1Bytes } from '#libs/foundation/kernel';
import { parseInt64 } from '#libs/protocol/resp';
import type { KeyChange } from './key-change.js';
import { compareMoments, resolve, type SideOfKey } from './resolve.js';

/** `adopted`: only the other node had changed the key, so there was no conflict. */
export const CONFLICT_OUTCOMES = ['adopted', 'theirs', 'ours', 'merged'] as const;
export type ConflictOutcome = (typeof CONFLICT_OUTCOMES)[number];

/** An entry as it is, or as it is to be. */
export interface EntryContent {
  readonly type: number;
  readonly value: Uint8Array;
  /** 0: never. */
  readonly expiresAtMs: number;
}

export interface Settlement {
  readonly outcome: ConflictOutcome;
  /** What the entry is to be; undefined: it is to go. Where `ours` wins it stays as it is. */
  readonly entry: EntryContent | undefined;
  /** What is to be noted of the event that makes it so. */
  readonly origin: ChangeOrigin;
}

/** `ours` undefined: nothing has happened to the key here; `current`: the entry as it is here now. */
export function settle(
  policy: ConflictPolicy,
  ours: SideOfKey | undefined,
  theirs: KeyChange,
  current: EntryContent | undefined,
): Settlement {
  const origin = originOf(ours, theirs);
  const verdict = resolve(policy, ours, theirs);
  // What has expired here, or was evicted, is no 0 that something could be added to.
  const isGone = ours === undefined && current === undefined;
  const sum = verdict === 'sum' && !isGone ? sumOf(current, theirs) : undefined;
  if (sum !== undefined) return { outcome: ours === undefined ? 'adopted' : 'merged', entry: sum, origin };
  // A sum that is no 64-bit number is none: the later one counts then.
  const winner = verdict === 'sum' ? resolve('last-writer-wins', ours, theirs) : verdict;
  if (winner === 'ours') return { outcome: 'ours', entry: current, origin };
  return { outcome: ours === undefined ? 'adopted' : 'theirs', entry: contentOf(theirs, current), origin };
}

/** The entry that the change has left at the other node. */
export function contentOf(
  { state, body, expiresAtMs }: KeyChange,
  current: EntryContent | undefined,
): EntryContent | undefined {
  if (state === 'removed') return undefined;
  if (body === undefined) return current === undefined ? undefined : { ...current, expiresAtMs: expiresAtMs ?? 0 };
  const header = new EntryHeader();
  parseEntryBody(body, 0, body.length, header);
  const { type, valueOffset, valueLength } = header;
  const value = body.subarray(valueOffset, valueOffset + valueLength);
  return { type, value, expiresAtMs: expiresAtMs ?? header.expiresAtMs };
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
