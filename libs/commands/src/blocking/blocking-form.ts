/**
 * The fields that a command adds to its row in order to block. Its `execute` never blocks: it replies nil if there is
 * nothing to take. The gateway holds the client and repeats the command when a primary reports that it can succeed.
 */
import type { RespValue } from '#libs/protocol/resp';
import type { Request } from '../arguments/request.js';
import type { StorageContext } from '../context/storage-context.js';

/** As a supply: the key has another type. That is an error for a new request, but a blocked client keeps waiting. */
export const OTHER_TYPE = -1;

export type Words = readonly (Uint8Array | string)[];
export type KeyProbe = Pick<StorageContext, 'request' | 'keyspace' | 'nowMs'>;

export interface BlockingPlan {
  /** Infinity blocks indefinitely. */
  readonly timeoutMs: number;
  /**
   * Requests of the same command, in order of preference. The first with a result ends the wait. If one operation can cover
   * all their keys, the client's request replaces them.
   */
  readonly requests: readonly Words[];
  /** For a command that must see several keys at once. Such a plan has one request. */
  readonly spanning?: SpanningPlan;
}

/** How a command waits if its keys are in several partitions. It then runs as a transaction whenever it may succeed. */
export interface SpanningPlan {
  /** One request for each awaited key, which names no other key. These requests are registered, but never executed. */
  readonly watches: readonly Words[];
  /** The command can fail or make changes even if no key has elements, so it runs at least once. */
  readonly runsWhenEmpty: boolean;
}

/** `plan` receives the client's request. The other methods receive that, or one of the plan's requests. */
export interface BlockingForm {
  /** Returns an error text for invalid arguments, and undefined if the request does not ask to block. */
  plan(request: Request): BlockingPlan | string | undefined;
  /** Returns the indexes of the keys whose changes can end the wait. */
  awaitedKeys(request: Request): readonly number[];
  /**
   * Requests with the same line compete for a key's elements, and are served in order of arrival. Returns undefined for a
   * request that takes nothing from others.
   */
  line(request: Request): string | undefined;
  /** Returns the number of elements available at a key, OTHER_TYPE, or Infinity if the request has a reply in any case. */
  supply(probe: KeyProbe, keyIndex: number): number;
  /** Whether the request's supply can grow as time passes, without a change to the key. */
  dependsOnTime?(request: Request): boolean;
  /** Returns replacements for the last arguments, if their meaning depends on when the client blocked. */
  pinnedArguments?(probe: KeyProbe): readonly string[];
  /** Returns the command that puts back the elements of a reply that no client received. */
  undo?(request: Request, reply: RespValue): Words;
}

/** Returns the arguments as views of the request's buffer. */
export function wordsOf({ buffer, offsets, lengths, count }: Request): Uint8Array[] {
  return Array.from({ length: count }, (_, i) => buffer.subarray(offsets[i], offsets[i] + lengths[i]));
}
