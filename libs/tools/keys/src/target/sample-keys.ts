/** Detects that the target has lost what an interrupted import wrote, as after FLUSHALL. */
import type { Connection } from '#libs/tools/client';
import type { Source } from '../sources/source.js';
import { hasExpired } from './copy-keys.js';

const MAX_SAMPLE_KEYS = 1_000;

/**
 * Looks up the source's first keys, at most `imported` of them. Returns true if most are missing. A few missing keys
 * prove nothing, because a live source gains keys and clients of the target delete some.
 */
export async function hasLostKeys(source: Source, target: Connection, imported: number): Promise<boolean> {
  let left = Math.min(imported, MAX_SAMPLE_KEYS);
  let [checked, missing] = [0, 0];
  for await (const { place, keys } of source.batches()) {
    const sample = keys.filter((key) => 'value' in key && !hasExpired(key, Date.now())).slice(0, left);
    const commands = sample.map(({ key }) => ['EXISTS', key]);
    const replies = await target.replies(commands, place);
    checked += sample.length;
    missing += replies.filter((reply) => reply === 0).length;
    left -= sample.length;
    if (left === 0) break;
  }
  return missing > checked / 2;
}
