/** Checks commands against the rights of a request's user. */
import { withoutStoreList } from '#libs/control/cluster';
import { assert, utf8Bytes } from '#libs/foundation/kernel';
import { failure, type Problem, type ProblemException } from '../problems/problem.js';
import type { RestRequest } from '../http/request-context.js';
import type { RestCaller } from '../rest-gateway.js';
import type { Words } from './route-commands.js';

/** The caller of a request that has passed the guard. */
export function callerOf({ caller }: RestRequest): RestCaller {
  assert(caller !== undefined, 'the access guard runs before every controller');
  return caller;
}

/** Returns the 403 if the request's user may not run the command in the store, or may no longer log in. */
export function forbidden(request: RestRequest, words: Words, store: string): ProblemException | undefined {
  const caller = callerOf(request);
  if (!caller.isAdmitted()) return failure('NO_PERMISSION', 'the credentials of this request are no longer accepted');
  if (!caller.isRestricted()) return undefined;
  const line = caller.refusalOf(bytesOfWords(words), store, databaseOf(request));
  return line === undefined ? undefined : failure('NO_PERMISSION', line.slice(line.indexOf(' ') + 1));
}

/** Whether the request's user may run the command with some keys and stores. Nothing is written to the ACL log. */
export function mayRun(request: RestRequest, words: Words): boolean {
  return callerOf(request).mayRun(bytesOfWords(words));
}

/** Whether {@link authorize} would accept the command. Nothing is written to the ACL log. */
export function isAllowed(request: RestRequest, words: Words, store: string): boolean {
  const caller = callerOf(request);
  return caller.isAdmitted() && caller.allows(bytesOfWords(words), store, databaseOf(request));
}

/** Every route that uses another database than 0 takes it from here. No database rule allows a malformed one. */
function databaseOf({ query }: RestRequest): number {
  return Number(query['database'] ?? 0);
}

function bytesOfWords(words: Words): readonly Uint8Array[] {
  return words.map((word) => (typeof word === 'string' ? utf8Bytes(word) : word));
}

/** Throws what {@link forbidden} returns. */
export function authorize(request: RestRequest, words: Words, store: string): void {
  const refusal = forbidden(request, words, store);
  if (refusal !== undefined) throw refusal;
}

/** Returns the problem as the request's user may see it. */
export function shownProblem({ caller }: RestRequest, problem: Problem): Problem {
  const hidesStores = problem.code === 'UNKNOWN_STORE' && caller?.isRestricted() === true;
  return hidesStores ? { ...problem, detail: withoutStoreList(problem.detail) } : problem;
}
