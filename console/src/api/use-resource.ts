/** Loads data for a component, and optionally polls it. */
import { use, useEffect, useEffectEvent, useState } from 'react';
import { useShared } from '../data/shared-state.js';
import { ApiError, get, type RequestOptions } from './client.js';
import { SessionContext } from './session.js';
import { endedChanges } from './unattended.js';

export const POLL_MS = 2000;
/** Polled data is reported as out of date once its request has taken this long. The request continues. */
const OVERDUE_MS = 5000;

export interface Resource<T> {
  /** The latest data. It is kept after a failed poll. */
  readonly data?: T;
  readonly error?: Error;
  /** False if the user may not use the route. */
  readonly isAllowed: boolean;
  reload(): void;
}

interface Options {
  /** The time from the end of one request to the start of the next. */
  readonly pollMs?: number;
  /** A change loads the data again, and keeps the old data visible meanwhile. */
  readonly revision?: number | string;
  /** Nothing is loaded unless the user may use this route. */
  readonly route?: string;
}

/**
 * A change of `id` discards the data and loads it again. Polling pauses while the tab is hidden, and stops on a 403,
 * because each refusal is written to the ACL log. A `load` of several requests ends early once `isWanted` returns false.
 */
export function useResource<T>(
  id: string,
  load: (isWanted: () => boolean) => Promise<T>,
  options: Options = {},
): Resource<T> {
  const { pollMs, revision, route } = options;
  const { routes } = use(SessionContext);
  const isAllowed = route === undefined || routes.includes(route);
  const [state, setState] = useState<{ id: string; data?: T; error?: Error }>({ id });
  const [reloads, setReloads] = useState(0);
  const ended = useShared(endedChanges);
  const loadLatest = useEffectEvent(load);
  useEffect(() => {
    if (!isAllowed) return undefined;
    let isCurrent = true;
    let timer: number | undefined;
    const schedule = (): void => {
      if (isCurrent && pollMs !== undefined) timer = setTimeout(() => (document.hidden ? schedule() : run()), pollMs);
    };
    const fail = (error: Error): void => {
      if (isCurrent) setState((old) => ({ id, data: old.id === id ? old.data : undefined, error }));
    };
    const run = async (): Promise<void> => {
      const overdue = pollMs && setTimeout(() => fail(new Error('The gateway has not replied yet.')), OVERDUE_MS);
      try {
        const data = await loadLatest(() => isCurrent);
        if (isCurrent) setState({ id, data });
      } catch (error) {
        fail(error as Error);
        if (error instanceof ApiError && error.status === 403) return;
      } finally {
        clearTimeout(overdue);
      }
      schedule();
    };
    void run();
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [id, pollMs, revision, reloads, ended, isAllowed]);
  return { ...(state.id === id && state), isAllowed, reload: () => setReloads((count) => count + 1) };
}

/** Polls a route without parameters in its path, if the user may use it. */
export function usePolled<T>(path: string, query?: RequestOptions['query'], pollMs = POLL_MS): Resource<T> {
  return useResource(JSON.stringify([path, query]), () => get<T>(path, query), { pollMs, route: `GET ${path}` });
}
