/** The exit codes of the admin commands, and the failures that lead to them. */
import { ConnectionError, ReplyError } from '#libs/tools/client';

/** Exit code 2 is for invalid arguments, as in every subcommand. */
export const EXIT_CODES = { ok: 0, problem: 1, unreachable: 3, denied: 4, timeout: 5, interrupted: 130 } as const;

export type FailureKind = Exclude<keyof typeof EXIT_CODES, 'ok'>;

/** An expected failure. The command prints the message and exits with the code of its kind. */
export class AdminError extends Error {
  constructor(
    readonly kind: FailureKind,
    message: string,
  ) {
    super(message);
  }
}

/** The server runs a release that these commands do not support. */
export class OldServerError extends AdminError {}

const DENIED = /^(NOAUTH|WRONGPASS|NOPERM|DENIED|ERR AUTH)\b/;
const TRANSIENT = /^(CLUSTERDOWN|TIMEOUT|NOREPLICAS|TRYAGAIN|LOADING|BUSY)\b/;

/** Classifies an expected failure. Rethrows any other error, which is a bug. */
export function failureOf(error: unknown): AdminError {
  if (error instanceof AdminError) return error;
  if (error instanceof ConnectionError) return new AdminError('unreachable', error.message);
  if (error instanceof ReplyError)
    return new AdminError(DENIED.test(error.reply) ? 'denied' : 'problem', error.message);
  throw error;
}

/** Whether the same request may succeed later. */
export function isTransient(error: unknown): boolean {
  return error instanceof ConnectionError || (error instanceof ReplyError && TRANSIENT.test(error.reply));
}

/** Resolves to undefined if the server's error reply matches `expected`. */
export async function unlessRefused<T>(request: Promise<T>, expected: RegExp): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof ReplyError && expected.test(error.reply)) return undefined;
    throw error;
  }
}
