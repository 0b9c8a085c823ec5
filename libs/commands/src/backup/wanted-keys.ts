/** The keys of a limited cut, as arguments: `<partition>/<database>/<key in hexadecimal>`. */
import { MAX_DATABASES, hexText } from '#libs/foundation/kernel';
import { argumentText, type Request } from '../arguments/request.js';
import type { WantedKey } from '../context/cuts.js';

export const MAX_WANTED_KEYS = 1_024;
/** The index of the first key in HC.BACKUP FIX and in HC.CUT. */
export const FIRST_WANTED_KEY = 4;
const WANTED_KEY = /^(\d{1,5})\/(\d{1,2})\/([0-9a-f]*)$/;

export function wantedKeyText({ partition, database, key }: WantedKey): string {
  return `${partition}/${database}/${hexText(key)}`;
}

/** Returns undefined if the arguments are invalid. */
export function wantedKeysOf(request: Request): WantedKey[] | undefined {
  if (request.count < FIRST_WANTED_KEY || request.count > FIRST_WANTED_KEY + MAX_WANTED_KEYS) return undefined;
  const keys: WantedKey[] = [];
  for (let index = FIRST_WANTED_KEY; index < request.count; index++) {
    const match = WANTED_KEY.exec(argumentText(request, index));
    if (match === null) return undefined;
    const [, partition, database, hex] = match;
    if (Number(database) >= MAX_DATABASES || hex.length % 2 !== 0) return undefined;
    const key = new Uint8Array(hex.length / 2).map((_, i) => Number.parseInt(hex.slice(2 * i, 2 * i + 2), 16));
    keys.push({ partition: Number(partition), database: Number(database), key });
  }
  return keys;
}
