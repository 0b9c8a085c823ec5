/** Recognizes a sharded database behind a proxy, such as Redis Cloud. It looks like one server, but allows one slot per transaction. */
import { isTransient } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import type { Connection, Place } from '#libs/tools/client';
import { slotOf } from '#libs/tools/import';
import { markerName } from './markers.js';

export type SlotOf = (key: Uint8Array) => number;

const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;
/** These tags have a slot in each quarter of the range. */
const SPREAD_KEYS = [0, 1, 2, 3].map(markerName);
/** A Redis Cluster hashes the first tag of a key, so only the policy "Standard" separates these. */
const FIRST_TAG_KEYS = [markerName(0), `${markerName(0)}{3}`];

/** Returns the function that gives the slot of a key, or undefined if a transaction may have any keys. It writes nothing. */
export async function probeSlots(server: Connection, place: Place): Promise<SlotOf | undefined> {
  if (!(await isCrossSlot(server, place, SPREAD_KEYS))) return undefined;
  return (await isCrossSlot(server, place, FIRST_TAG_KEYS)) ? standardSlotOf : slotOf;
}

async function isCrossSlot(server: Connection, place: Place, keys: readonly string[]): Promise<boolean> {
  const [replies] = await server.run([[['MULTI'], ...keys.map((key) => ['HGET', key, 'token']), ['EXEC']]], place);
  const errors = replies.flat().filter((reply) => reply instanceof RespError);
  const transient = errors.find(isTransient);
  if (transient !== undefined) throw server.failure(transient.message);
  return errors.some(({ message }) => message.includes('CROSSSLOT'));
}

/** The tag ends at the last closing brace, starts at the last opening brace before that, and may be empty. */
function standardSlotOf(key: Uint8Array): number {
  const end = key.lastIndexOf(CLOSE_BRACE);
  const start = end < 0 ? -1 : key.lastIndexOf(OPEN_BRACE, end);
  return slotOf(start < 0 ? key : key.subarray(start + 1, end));
}
