/** Tasks whose disk can fail, or can have invalid data. */
import { allTasks, DecodeError, startTask, type Task } from '#libs/foundation/kernel';
import { DiskError } from '#libs/foundation/ports';

export { type Task, TaskLock, waitFor } from '#libs/foundation/kernel';
export type TaskError = DiskError | DecodeError;

export function runTask<T>(task: Task<T>, done: (error: TaskError | undefined, value: T) => void): void {
  startTask(outcomeOf(task), (outcome) =>
    isTaskError(outcome) ? done(outcome, undefined as T) : done(undefined, outcome),
  );
}

/** Returns the task's error instead of throwing it. */
export function* outcomeOf<T>(task: Task<T>): Task<T | TaskError> {
  try {
    return yield* task;
  } catch (error) {
    if (isTaskError(error)) return error;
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
  const failure = (yield* allTasks(tasks.map(outcomeOf))).find(isTaskError);
  if (failure !== undefined) throw failure;
}

function isTaskError(value: unknown): value is TaskError {
  return value instanceof DiskError || value instanceof DecodeError;
}
