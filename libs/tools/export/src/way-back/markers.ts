/**
 * The keys that record an export's position at the target. A *lane* is a set of keys that the target can change atomically: one
 * slot of a sharded target, or all keys of another server. Each lane has one marker, a hash with these fields:
 *
 * | field              | value                                                                                   |
 * | ------------------ | --------------------------------------------------------------------------------------- |
 * | token              | The run and the round that last wrote the lane, and the id up to which it has all changes |
 * | state              | The {@link ExportState} of that round and the {@link Marker.rounds}, as JSON            |
 * | `wantedKeyText(…)` | Empty. The key is stale; see stale-keys.ts                                              |
 */
import type { WantedKey } from '#libs/commands';
import { type ChangeId, idText, parseId } from '#libs/data/change-feed';
import { equalBytes, latin1Bytes, SLOT_COUNT } from '#libs/foundation/kernel';
import { fieldsOf, textOf } from '#libs/protocol/rdb';
import type { RespValue } from '#libs/protocol/resp';
import { tagsBySlot } from '#libs/tools/import';
import { Refusal } from './failures.js';

const PREFIX = 'hypercache:export:';
const PREFIX_BYTES = latin1Bytes(PREFIX);
/** The marker of a target with one lane. */
export const SOLE_MARKER = `${PREFIX}position`;

export interface ExportState {
  /** Only `following` can be resumed. After `ended`, clients may write to the target. */
  readonly phase: 'copying' | 'following' | 'ended';
  /** The identity of the source's store. */
  readonly source: string;
  /** Before the round began, all lanes had the changes up to this id, or listed their keys as stale. */
  readonly from: ChangeId;
  /**
   * No key expires at the target before this time. It is 0 unless expiries may still be held, as they are by releases up to 0.8.0.
   * JSON has null for infinity.
   */
  readonly safeUntilMs: number | null;
}

export interface Token {
  readonly run: string;
  readonly round: number;
  readonly upTo: ChangeId;
}

export interface Marker {
  readonly token: Token;
  readonly state: ExportState;
  readonly stale: readonly WantedKey[];
  /**
   * On a sharded target, before this round: the sum of the rounds in the tokens of the primary's lanes, this lane's round, and the
   * number of those lanes. Release 0.5.0 omits that number, and writes the others only if the primary has all slots.
   */
  readonly rounds: readonly [sum: number, own: number, lanes?: number] | undefined;
}

export function mayHoldExpiries({ safeUntilMs }: ExportState): boolean {
  return safeUntilMs !== 0;
}

export function isExportMarker(key: Uint8Array): boolean {
  return key.length > PREFIX.length && equalBytes(key, 0, PREFIX_BYTES, 0, PREFIX.length);
}

export function markerName(tag: number): string {
  return `${PREFIX}{${tag}}`;
}

/** Returns the marker's name for each lane. */
export function markerNames(isSharded: boolean): string[] {
  return isSharded ? tagsBySlot().map(markerName) : [SOLE_MARKER];
}

/** A missing marker has the empty text. */
export function tokenText(token: Token | undefined): string {
  return token === undefined ? '' : `${token.run} ${token.round} ${idText(token.upTo)}`;
}

/** Parses the reply to HGETALL. Returns undefined if the marker does not exist. */
export function markerOf(name: string, reply: RespValue): Marker | undefined {
  const fields = fieldsOf(reply);
  if (fields.size === 0) return undefined;
  try {
    const [run, round, upTo] = textOf(fields.get('token')).split(' ');
    const { ms, sequence } = parseId(upTo)!;
    const stale = [...fields.keys()].filter((field) => field.includes('/')).map(staleKeyOf);
    const { rounds, ...state } = JSON.parse(textOf(fields.get('state'))) as ExportState & Pick<Marker, 'rounds'>;
    return { token: { run, round: Number(round), upTo: { ms, sequence } }, state, stale, rounds };
  } catch {
    throw new Refusal(`the target's key ${name} is not the position of an export; delete it`);
  }
}

export function latestOf(markers: readonly Marker[]): Marker {
  return markers.reduce((a, b) => (a.token.round >= b.token.round ? a : b));
}

/** Whether a primary has gained or lost slots since its latest round. The checksum then does not apply. */
export function hasMovedLanes(markers: readonly Marker[]): boolean {
  const { rounds } = latestOf(markers);
  return rounds !== undefined && (rounds[2] ?? SLOT_COUNT) !== markers.length;
}

/** Whether a lane of one primary lacks a commit from before its latest round, as after the failover of a shard behind a proxy. */
export function hasLostCommits(markers: readonly Marker[]): boolean {
  const latest = latestOf(markers);
  if (latest.rounds === undefined || hasMovedLanes(markers)) return false;
  let sum = 0;
  for (const { token, rounds } of markers) sum += token.round === latest.token.round ? (rounds?.[1] ?? 0) : token.round;
  return sum < latest.rounds[0];
}

function staleKeyOf(field: string): WantedKey {
  const [partition, database, hex] = field.split('/');
  return { partition: Number(partition), database: Number(database), key: Buffer.from(hex, 'hex') };
}
