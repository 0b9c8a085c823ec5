/** Divides a command whose arguments are keys, or keys with their values, into one command per partition. */
import type { Words } from '../blocking/blocking-form.js';
import { isErrorReply, type SpanningRequest, type Step, type Steps } from './cross-partition-form.js';

/** The lowest possible limit on the length of values. */
export const ALWAYS_ACCEPTED_BYTES = 1024;

export interface Share {
  /** The indexes of the share's keys in the request. */
  readonly keys: readonly number[];
  readonly reply: Uint8Array;
}

/**
 * Runs a command on each partition. `commandFor` builds it from that partition's keys and values.
 * If a value may be too long, the share with the longest one runs first, and its
 * error is the only result.
 */
export function* runShares(request: SpanningRequest, commandFor: (share: Uint8Array[]) => Words): Steps<Share[]> {
  const { words, command } = request;
  const step = command.keys.countedStep ?? command.keys.step;
  const groups = [...request.keysByPartition().values()];
  const longestOf = (keys: readonly number[]): number =>
    step === 1 ? 0 : keys.reduce((longest, index) => Math.max(longest, words[index + 1].length), 0);
  const longest = groups.reduce((a, b) => (longestOf(b) > longestOf(a) ? b : a));
  const isRisky = groups.length > 1 && longestOf(longest) > ALWAYS_ACCEPTED_BYTES;
  const shares: Share[] = [];
  for (const round of isRisky ? [[longest], groups.filter((keys) => keys !== longest)] : [groups]) {
    const replies = yield round.map((keys) =>
      request.step(keys[0], commandFor(keys.flatMap((index) => words.slice(index, index + step)))),
    );
    round.forEach((keys, nth) => shares.push({ keys, reply: replies[nth] }));
    if (replies.some(isErrorReply)) break;
  }
  return shares;
}

/** Returns a step for each partition of `keysByPartition`, which counts the keys that exist there. */
export function existenceSteps(request: SpanningRequest): Step[] {
  return Array.from(request.keysByPartition().values(), (keys) =>
    request.silentStep(keys[0], ['exists', ...keys.map((index) => request.words[index])]),
  );
}
