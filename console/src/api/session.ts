/** The user's rights. They only decide what is shown: the gateway checks every request. */
import { createContext, use } from 'react';

export interface Session {
  readonly user: string | null;
  readonly restricted: boolean;
  readonly stores: readonly string[];
  /** The store whose databases `SELECT <n>` chooses. */
  readonly first_store: string;
  /** The user may use only that store, so the console shows nothing about the cluster. */
  readonly confined: boolean;
  readonly databases: number;
  /** Such as `GET stores/{store}/scan`. */
  readonly routes: readonly string[];
}

export const COMMAND_ROUTE = 'POST stores/{store}/command';

export const SessionContext = createContext<Session>({
  user: null,
  restricted: true,
  stores: [],
  first_store: 'default',
  confined: false,
  databases: 1,
  routes: [],
});

/** Returns the text for an empty result. The gateway silently leaves out the keys that a user may not read. */
export function useNoneFound(noun: string): string {
  return `No ${noun} found${use(SessionContext).restricted ? ' among those that your user may read' : ''}.`;
}

export function useIsConfined(): boolean {
  return use(SessionContext).confined;
}

export function useMay(route: string): boolean {
  return use(SessionContext).routes.includes(route);
}
