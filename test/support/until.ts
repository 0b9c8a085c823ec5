// Helpers that wait for a condition instead of a fixed time.
import { unmetExpectations } from '../../scripts/lib/test-faults.mjs';

/** The pause between polls is a tenth of the wait so far, within these bounds. Faster polls take CPU time from the servers. */
const MIN_POLL_MS = 10;
const MAX_POLL_MS = 100;
/** Many waits include the start of a process, which can take ten seconds on a busy machine. */
const LIMIT_MS = 60_000;

type Condition = () => boolean | Promise<boolean>;

/** A wait has ended that a slow machine alone can explain. It lets an end-to-end file run again. */
export class DeadlineError extends Error {
  static {
    this.prototype.name = 'DeadlineError';
  }
}

async function holdsWithin(condition: Condition, limitMs: number): Promise<boolean> {
  const startedAt = performance.now();
  while (!(await condition())) {
    const waitedMs = performance.now() - startedAt;
    if (waitedMs > limitMs) return false;
    await new Promise((resolve) => setTimeout(resolve, Math.min(MAX_POLL_MS, Math.max(MIN_POLL_MS, waitedMs / 10))));
  }
  return true;
}

/** Polls until the condition is true. `what` names it. A result that never appears may be lost, so the failure is final. */
export async function until(what: string, condition: Condition, limitMs = LIMIT_MS): Promise<void> {
  const failure = new Error(`not within ${limitMs} ms: ${what}`);
  unmetExpectations.add(failure);
  if (!(await holdsWithin(condition, limitMs))) throw failure;
  unmetExpectations.delete(failure);
}

/** Like {@link until}, for the start of a process or a cluster. Never use it to wait for data. */
export async function untilReady(what: string, condition: Condition, limitMs = LIMIT_MS): Promise<void> {
  if (!(await holdsWithin(condition, limitMs))) throw new DeadlineError(`not within ${limitMs} ms: ${what}`);
}

/** Like {@link until}, for a check that throws instead of returning false. The last error is reported as the reason. */
export async function eventually<T>(what: string, attempt: () => Promise<T>, limitMs = LIMIT_MS): Promise<T> {
  let result: T;
  /** The last error, except that a deadline does not replace a wrong result. */
  let cause: unknown;
  const succeeds = async (): Promise<boolean> => {
    try {
      result = await attempt();
      unmetExpectations.delete(cause);
      return true;
    } catch (error) {
      if (error instanceof DeadlineError) {
        cause ??= error;
      } else {
        unmetExpectations.delete(cause);
        unmetExpectations.add((cause = error));
      }
      return false;
    }
  };
  if (await holdsWithin(succeeds, limitMs)) return result!;
  throw new (cause instanceof DeadlineError ? DeadlineError : Error)(`not within ${limitMs} ms: ${what}`, { cause });
}
