/** The code shared by the blocking pops of lists and sorted sets. Across partitions, each key becomes a request of its own. */
import { parseDouble } from '#libs/protocol/resp';
import type { Request } from '../arguments/request.js';
import { countArgument } from '../collection/collection-arguments.js';
import { type MultiPop, parseMultiPop, popFromKeys, type PopSource } from '../collection/multi-pop.js';
import type { CollectionType } from '../context/collections.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import type { ArgumentDoc } from '../table/command-row.js';
import type { Outcome, StorageCommand } from '../table/command.js';
import { type BlockingForm, OTHER_TYPE, wordsOf } from './blocking-form.js';

export const ACROSS_PARTITIONS =
  'Outside a transaction or script, keys in several partitions are not locked between the check of their order and the pop.';
export const TIMEOUT: ArgumentDoc = { name: 'timeout', type: 'double' };

export type Handlers = Required<Pick<StorageCommand, 'execute' | 'blocking'>>;
type Undo = NonNullable<BlockingForm['undo']>;

/** Returns a timeout in seconds as milliseconds, Infinity for 0, or an error text. */
export function timeoutArgument({ buffer, offsets, lengths }: Request, index: number): number | string {
  const seconds = parseDouble(buffer, offsets[index], lengths[index]);
  if (seconds === undefined) return 'ERR timeout is not a float or out of range';
  const timeoutMs = Math.ceil(seconds * 1000);
  if (timeoutMs >= 2 ** 63) return 'ERR timeout is out of range';
  return timeoutMs < 0 ? 'ERR timeout is negative' : timeoutMs || Infinity;
}

/** The part of a form that waits for elements of one type at consecutive keys. */
export function awaitingElements(
  type: CollectionType,
  firstKey: number,
  keyCount: (request: Request) => number,
): Omit<BlockingForm, 'plan'> {
  return {
    awaitedKeys: (request) => Array.from({ length: keyCount(request) }, (_, i) => firstKey + i),
    line: () => `type ${type}`,
    supply: ({ keyspace }, keyIndex) => keyspace.writeCollection(keyIndex, type)?.count ?? OTHER_TYPE,
  };
}

export interface SinglePop {
  readonly type: CollectionType;
  readonly isFromEnd: boolean;
  /** The length of the reply, including the key. */
  readonly replyLength: number;
  /** Writes the reply's items after the key, and removes the element. */
  readonly pop: (context: StorageContext, source: PopSource) => void;
  readonly undo: Undo;
}

/** Returns the handlers of a command of the form `key [key ...] timeout`. */
export function blockingPop(single: SinglePop): Handlers {
  const plan: BlockingForm['plan'] = (request) => {
    const timeoutMs = timeoutArgument(request, request.count - 1);
    if (typeof timeoutMs === 'string') return timeoutMs;
    const [name, ...keys] = wordsOf(request).slice(0, -1);
    return { timeoutMs, requests: keys.map((key) => [name, key, '0']) };
  };
  return {
    execute: (context) => popOne(context, single),
    blocking: { ...awaitingElements(single.type, 1, ({ count }) => count - 2), plan, undo: single.undo },
  };
}

function popOne(context: StorageContext, { type, isFromEnd, replyLength, pop }: SinglePop): Outcome {
  const { request } = context;
  const timeoutMs = timeoutArgument(request, request.count - 1);
  if (typeof timeoutMs === 'string') return failWith(context, timeoutMs);
  const keys = { firstKey: 1, endIndex: request.count - 1, isFromEnd, count: 1 };
  return popFromKeys(context, { type, pop }, keys, replyLength);
}

/** Returns the handlers of a command of the form `timeout numkeys key [key ...] <end> [COUNT count]`. */
export function blockingMultiPop(multi: MultiPop, undo: Undo): Handlers {
  const plan: BlockingForm['plan'] = (request) => {
    const keys = parseMultiPop(request, multi, 2);
    if (typeof keys === 'string') return keys;
    const timeoutMs = timeoutArgument(request, 1);
    if (typeof timeoutMs === 'string') return timeoutMs;
    const words = wordsOf(request);
    const options = words.slice(keys.endIndex);
    const requests = words.slice(keys.firstKey, keys.endIndex).map((key) => [words[0], '0', '1', key, ...options]);
    return { timeoutMs, requests };
  };
  const execute = (context: StorageContext): Outcome => {
    const keys = parseMultiPop(context.request, multi, 2);
    if (typeof keys === 'string') return failWith(context, keys);
    const timeoutMs = timeoutArgument(context.request, 1);
    return typeof timeoutMs === 'string' ? failWith(context, timeoutMs) : popFromKeys(context, multi, keys);
  };
  return { execute, blocking: { ...awaitingElements(multi.type, 3, multiPopKeyCount), plan, undo } };
}

/** Returns the `numkeys` of a valid BLMPOP or BZMPOP. */
export function multiPopKeyCount(request: Request): number {
  return countArgument(request, 2, 1)!;
}
