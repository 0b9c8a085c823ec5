/** The requests that list the changes in a database's history, and undo them. */
import { timeArgument } from '../data/times.js';
import { ApiError, get, post, storePath } from './client.js';
import type { Database } from './keys.js';
import type { ChangePage, Undone } from './replies.js';

export const CHANGES_ROUTE = 'GET stores/{store}/history';
export const UNDO_ROUTE = 'POST stores/{store}/undo';

/** A change is selected if it matches all fields. Times are as the user typed them. */
export interface ChangeFilter {
  readonly match?: string;
  readonly from?: string;
  readonly until?: string;
  readonly user?: string;
  readonly addr?: string;
  readonly name?: string;
  /** Only the console applies this filter, so an undo cannot use it. */
  readonly command?: string;
}

export interface Selection extends Database {
  readonly filter: ChangeFilter;
}

function fieldsOf({ from, until, command: _, ...others }: ChangeFilter): Record<string, string | undefined> {
  return { ...others, from: from && timeArgument(from), until: until && timeArgument(until) };
}

/** A page can be empty although more follow. */
export async function readChanges(
  { store, database, filter }: Selection,
  cursor: string,
  count: number,
): Promise<ChangePage> {
  const page = await get<ChangePage>(`${storePath(store)}/history`, { ...fieldsOf(filter), database, cursor, count });
  const wanted = filter.command?.trim().toLowerCase();
  return wanted
    ? { ...page, changes: page.changes.filter(({ command, via }) => command === wanted || via === wanted) }
    : page;
}

export function undo({ store, database, filter }: Selection, isForced: boolean, isDryRun: boolean): Promise<Undone> {
  const json = { ...fieldsOf(filter), match: filter.match ?? '*', whole: true, force: isForced, dry_run: isDryRun };
  return post(`${storePath(store)}/undo`, json, { database });
}

/** Where a history begins, and why if it has lost the earlier versions. */
export interface HistoryStart {
  readonly firstMs: number;
  readonly cause: string | undefined;
}

/** Returns undefined for any error other than a time before the history. */
export function historyStartOf(error: unknown): HistoryStart | undefined {
  if (!(error instanceof ApiError) || error.code !== 'HISTORY_TRIMMED') return undefined;
  const found = /first=(\d+)(?:.*, because (.+))?/.exec(error.detail);
  return found === null ? undefined : { firstMs: Number(found[1]), cause: found[2] };
}
