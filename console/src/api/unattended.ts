/** Follows the changes whose dialog was closed before the reply, because the gateway still makes them. */
import { SharedState } from '../data/shared-state.js';

const MAX_FAILURES = 5;

export interface UnattendedChange {
  readonly id: number;
  /** The title of its dialog. */
  readonly title: string;
  /** Undefined while the change is in progress. */
  readonly error?: Error;
}

let lastId = 0;

export const unattendedChanges = new SharedState<readonly UnattendedChange[]>([]);
/** Everything that a page has loaded is loaded again when this rises. */
export const endedChanges = new SharedState(0);

export async function followChange(title: string, reply: Promise<unknown>): Promise<void> {
  const change = { id: ++lastId, title };
  unattendedChanges.set([...unattendedChanges.value, change]);
  const error = await reply.then(
    () => undefined,
    (failure: Error) => failure,
  );
  // A logout has removed it.
  if (!unattendedChanges.value.includes(change)) return;
  const running = unattendedChanges.value.filter((each) => each !== change && !each.error);
  const failed = [...unattendedChanges.value.filter((each) => each.error), ...(error ? [{ ...change, error }] : [])];
  unattendedChanges.set([...failed.slice(-MAX_FAILURES), ...running]);
  endedChanges.set(endedChanges.value + 1);
}

export function dismissChange(id: number): void {
  unattendedChanges.set(unattendedChanges.value.filter((each) => each.id !== id));
}
