/** Loads the selected changes in bounded portions. The gateway returns them by key, so they are sorted here. */
import { useState } from 'react';
import {
  checkAuthorRights,
  type HistoryStart,
  historyStartOf,
  readChanges,
  type Selection,
} from '../../api/changes.js';
import { get, storePath } from '../../api/client.js';
import type { Change, StoreStatistics } from '../../api/replies.js';
import { useMay } from '../../api/session.js';
import { type Resource, useResource } from '../../api/use-resource.js';
import { filterProblem } from '../../data/filter-problem.js';

const PAGE_CHANGES = 500;
/** A load ends once it has added this many changes, or has made this many requests. */
const CHANGES_PER_LOAD = 1000;
const MAX_REQUESTS_PER_LOAD = 500;
/** A longer table would make the page unresponsive. */
export const MAX_CHANGES = 10_000;

/** `id` is the position in the order of arrival. */
export type ListedChange = Change & { readonly id: number };

export interface ChangeList {
  /** Newest first. */
  readonly changes: readonly ListedChange[];
  /** Null once the list is complete. */
  readonly cursor: string | null;
  readonly loads: number;
  /** Present if the selected period reaches into a loss. The list then begins after it. */
  readonly loss?: HistoryStart | undefined;
}

const NOTHING: ChangeList = { changes: [], cursor: '0', loads: 0 };
const NATURAL = new Intl.Collator('en', { numeric: true });

export interface Changes extends Resource<ChangeList> {
  readonly isLoadingMore: boolean;
  loadMore(): void;
}

/** The selection must stay the same while the component is mounted. */
export function useChanges(selection: Selection): Changes {
  const [previous, setPrevious] = useState(NOTHING);
  const mayReadStatistics = useMay('GET stores/{store}/stats');
  const list = useResource('changes', (isWanted) => extended(selection, previous, isWanted, mayReadStatistics), {
    revision: previous.loads,
  });
  return {
    ...list,
    isLoadingMore: list.data === previous && list.error === undefined,
    loadMore: () => (list.error === undefined ? setPrevious(list.data ?? NOTHING) : list.reload()),
  };
}

async function extended(
  selection: Selection,
  previous: ChangeList,
  isWanted: () => boolean,
  mayReadStatistics: boolean,
): Promise<ChangeList> {
  const problem = filterProblem(selection.filter, Date.now());
  if (problem !== undefined) throw new Error(problem);
  if (selection.filter.command !== undefined && previous === NOTHING) await checkAuthorRights(selection);
  let changes = [...previous.changes];
  let nextId = changes.reduce((next, { id }) => Math.max(next, id + 1), 0);
  const wanted = changes.length + CHANGES_PER_LOAD;
  let { cursor, loss } = previous;
  for (let i = 0; i < MAX_REQUESTS_PER_LOAD && cursor !== null && changes.length < wanted && isWanted(); i++) {
    const filter = loss === undefined ? selection.filter : { ...selection.filter, from: String(loss.firstMs) };
    try {
      const page = await readChanges({ ...selection, filter }, cursor, PAGE_CHANGES);
      for (const change of page.changes) changes.push({ ...change, id: nextId++ });
      cursor = page.cursor;
    } catch (error) {
      const start = historyStartOf(error);
      if (start === undefined || start.firstMs <= (loss?.firstMs ?? 0)) throw error;
      // The error is about one partition. The store's start saves a refusal by each of the others.
      const firstMs = Math.max(start.firstMs, mayReadStatistics ? await storeStartMs(selection.store) : 0);
      loss = { ...start, firstMs };
      changes = changes.filter((change) => (change.at_ms ?? 0) >= firstMs);
    }
  }
  return { changes: changes.toSorted(newestFirst), cursor, loads: previous.loads + 1, loss };
}

/** Returns 0 if it is unknown. */
async function storeStartMs(store: string): Promise<number> {
  const statistics = await get<StoreStatistics>(`${storePath(store)}/stats`).catch(() => undefined);
  return statistics?.history_since_ms ?? 0;
}

/** Within a millisecond, the version orders the changes of one key. */
function newestFirst(a: Change, b: Change): number {
  return (
    (b.at_ms ?? 0) - (a.at_ms ?? 0) ||
    NATURAL.compare(a.key ?? '', b.key ?? '') ||
    NATURAL.compare(b.version ?? '', a.version ?? '')
  );
}
