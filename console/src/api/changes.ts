/** The requests that list the changes in a database's history, and undo them. */
import { patternText } from '../data/bytes.js';
import { timeArgument } from '../data/times.js';
import { ApiError, explain, get, post, storePath } from './client.js';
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

function fieldsOf({ match, from, until, command: _, ...others }: ChangeFilter): Record<string, string | undefined> {
  const period = { from: from && timeArgument(from), until: until && timeArgument(until, true) };
  return { ...others, ...period, match: match && patternText(match) };
}

/**
 * Rejects if the user may not see the commands of changes. The gateway only omits them, but it refuses a filter by author
 * for the same users, so this sends one with a pattern that is cheap to read.
 */
export async function checkAuthorRights({ store, database }: Database): Promise<void> {
  await get(`${storePath(store)}/history`, { database, match: '-', name: '-', from: 'now' }).catch(
    explain({ NO_PERMISSION: 'Your user may not filter by command: that needs the right to CLIENT LIST.' }),
  );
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
  const json = { ...fieldsOf({ match: '*', ...filter }), whole: true, force: isForced, dry_run: isDryRun };
  return post(`${storePath(store)}/undo`, json, { query: { database }, isLong: true });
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
