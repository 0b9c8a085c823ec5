/** Finds the keys of a request from the positions in its command's row. */
import { parseInteger } from '#libs/protocol/resp';
import { argumentIs, type Request } from '../arguments/request.js';
import type { CommandRow, KeyAccess } from './command-row.js';

/** Whether the command takes keys. A request of a `numkeys` command may still have none. */
export function hasKeys({ keys }: CommandRow): boolean {
  return keys.first > 0 || keys.numkeysIndex > 0 || keys.streamsFrom !== undefined;
}

/**
 * Writes the indexes of the request's key arguments to `out` and returns their number. If that exceeds `out.length`,
 * only the first indexes were written: call again with a larger array.
 *
 * An invalid `numkeys` argument contributes no keys. The command's handler replies with the error.
 */
export function keyIndexes(command: CommandRow, request: Request, out: Int32Array): number {
  const { first, last, step, numkeysIndex, streamsFrom } = command.keys;
  if (streamsFrom !== undefined) return streamKeyIndexes(request, out);
  const listIndex = command.keys.list?.indexIn(request) ?? 0;
  if (listIndex > 0) {
    for (let i = 0; listIndex + i < request.count && i < out.length; i++) out[i] = listIndex + i;
    return request.count - listIndex;
  }
  let found = 0;
  if (first > 0) {
    const end = Math.min(last < 0 ? request.count + last : last, request.count - 1);
    for (let index = first; index <= end; index += step) {
      if (found < out.length) out[found] = index;
      found++;
    }
  }
  const destination = command.keys.destination?.indexIn(request) ?? 0;
  if (destination > 0) {
    if (found < out.length) out[found] = destination;
    found++;
  }
  if (numkeysIndex === 0) return found;
  const { countedStep = 1 } = command.keys;
  const count = numkeysArgument(request, numkeysIndex, countedStep) ?? 0;
  for (let i = 0; i < count && found + i < out.length; i++) out[found + i] = numkeysIndex + 1 + i * countedStep;
  return found + count;
}

/** The indexes of the key arguments of one request at a time. */
export class KeyIndexes {
  private indexes = new Int32Array(64);

  /** Finds the keys of a request and returns their number. */
  find(command: CommandRow, request: Request): number {
    const { first, isSingleKey } = command.keys;
    if (isSingleKey && first < request.count) {
      this.indexes[0] = first;
      return 1;
    }
    const count = keyIndexes(command, request, this.indexes);
    return count <= this.indexes.length ? count : keyIndexes(command, request, (this.indexes = new Int32Array(count)));
  }

  /** The argument index of a key that {@link find} has found. */
  at(key: number): number {
    return this.indexes[key];
  }
}

/** The options may come in any order, and a group or consumer may itself be named STREAMS. */
function streamKeyIndexes(request: Request, out: Int32Array): number {
  let word = 1;
  while (word < request.count && !argumentIs(request, word, 'streams'))
    word += argumentIs(request, word, 'group') ? 3 : 1;
  const count = Math.max(0, request.count - word - 1) >> 1;
  for (let i = 0; i < count && i < out.length; i++) out[i] = word + 1 + i;
  return count;
}

/**
 * Parses a `numkeys` argument. Returns undefined unless it is an integer from 0 on, and `step` arguments follow per key.
 * Handlers must use this function too, so that they touch only the keys by which the request was routed.
 */
export function numkeysArgument(request: Request, index: number, step = 1): number | undefined {
  if (index >= request.count) return undefined;
  const count = parseInteger(request.buffer, request.offsets[index], request.lengths[index]);
  return count !== undefined && count >= 0 && count * step < request.count - index ? count : undefined;
}

/**
 * Whether `count` arguments, including the name, fit the command's arity. Key-value pairs must be complete, so that an
 * MSET without its last value is rejected before it is split.
 */
export function arityMatches(command: CommandRow, count: number): boolean {
  const { arity, keys } = command;
  if (arity > 0 ? count !== arity : count < -arity) return false;
  return keys.last >= 0 || (count - keys.first) % keys.step === 0;
}

/** Returns the key specification of the request's `nth` key, which is argument `index`. See `CommandRow.keyAccess`. */
export function accessOfKey({ keys, keyAccess }: CommandRow, nth: number, index: number): readonly KeyAccess[] {
  const last = keyAccess.length - 1;
  if (keys.destination !== undefined) return keyAccess[nth === 0 ? 0 : last];
  if (keys.numkeysIndex === 0) return keyAccess[Math.min(nth, last)];
  return keyAccess[index > keys.numkeysIndex ? last : Math.min(nth, last - 1)];
}

/** Whether a command may read or change the keys of the selected database. */
export function usesDatabase(command: CommandRow): boolean {
  const { name, route, flags, group } = command;
  if (name.startsWith('store|') || group === 'pubsub') return false;
  return route !== 'gateway' || hasKeys(command) || flags.includes('write') || flags.includes('readonly');
}
