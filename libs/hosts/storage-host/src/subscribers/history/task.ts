/**
 * Runs work of many disk steps as a generator. Promises would not be deterministic: a task continues inside the callback
 * that it waits for.
 */
import { DecodeError } from '#libs/foundation/kernel';
import { DiskError } from '#libs/foundation/ports';

export type Task<T = void> = Generator<(resume: () => void) => void, T, void>;
export type TaskError = DiskError | DecodeError;

/** Suspends the task until `start` calls back. Later calls are ignored. */
export function* waitFor<T = void>(start: (done: (value: T) => void) => void): Task<T> {
  const results: T[] = [];
  yield (resume) =>
    start((value) => {
      if (results.push(value) === 1) resume();
    });
  return results[0];
}

/** Calls back with the result, or with the error if the disk fails or has invalid data. */
export function runTask<T>(task: Task<T>, done: (error: TaskError | undefined, value: T) => void): void {
  let step: ReturnType<Task<T>['next']>;
  try {
    step = task.next();
  } catch (error) {
    if (!(error instanceof DiskError || error instanceof DecodeError)) throw error;
    return done(error, undefined as T);
  }
  if (step.done === true) done(undefined, step.value);
  else step.value(() => runTask(task, done));
}

/** Returns the task's error instead of throwing it. */
export function* outcomeOf<T>(task: Task<T>): Task<T | TaskError> {
  try {
    return yield* task;
  } catch (error) {
    if (error instanceof DiskError || error instanceof DecodeError) return error;
    throw error;
  }
}

/** Returns undefined if the task fails. */
export function* attempt<T>(task: Task<T>): Task<T | undefined> {
  const outcome = yield* outcomeOf(task);
  return outcome instanceof Error ? undefined : outcome;
}

/** Runs tasks concurrently. Once all have ended, it fails with the first error. */
export function* all(tasks: readonly Task[]): Task {
  if (tasks.length === 0) return;
  let left = tasks.length;
  let failure: TaskError | undefined;
  yield (resume) => {
    const finish = (error: TaskError | undefined): void => {
      failure ??= error;
      if (--left === 0) resume();
    };
    for (const task of tasks) runTask(task, finish);
  };
  if (failure !== undefined) throw failure;
}

/** A fair lock. Its users bound their own number. */
export class TaskLock {
  /** The first one holds the lock. */
  private readonly queue: (() => void)[] = [];

  *hold<T>(task: Task<T>): Task<T> {
    yield (resume) => (this.queue.push(resume) === 1 ? resume() : undefined);
    try {
      return yield* task;
    } finally {
      this.queue.shift();
      this.queue.at(0)?.();
    }
  }
}
