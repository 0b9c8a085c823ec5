/** Loads the selected changes in bounded portions. The gateway returns them by key, so they are sorted here. */
import { useState } from 'react';
import { readChanges, type Selection } from '../../api/changes.js';
import type { Change } from '../../api/replies.js';
import { type Resource, useResource } from '../../api/use-resource.js';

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
  const list = useResource('changes', (isWanted) => extended(selection, previous, isWanted), {
    revision: previous.loads,
  });
  return {
    ...list,
    isLoadingMore: list.data === previous && list.error === undefined,
    loadMore: () => (list.error === undefined ? setPrevious(list.data ?? NOTHING) : list.reload()),
  };
}

async function extended(selection: Selection, previous: ChangeList, isWanted: () => boolean): Promise<ChangeList> {
  const changes = [...previous.changes];
  const wanted = changes.length + CHANGES_PER_LOAD;
  let { cursor } = previous;
  for (let i = 0; i < MAX_REQUESTS_PER_LOAD && cursor !== null && changes.length < wanted && isWanted(); i++) {
    const page = await readChanges(selection, cursor, PAGE_CHANGES);
    for (const change of page.changes) changes.push({ ...change, id: changes.length });
    cursor = page.cursor;
  }
  return { changes: changes.toSorted(newestFirst), cursor, loads: previous.loads + 1 };
}

/** Within a millisecond, the version orders the changes of one key. */
function newestFirst(a: Change, b: Change): number {
  return (
    (b.at_ms ?? 0) - (a.at_ms ?? 0) ||
    NATURAL.compare(a.key ?? '', b.key ?? '') ||
    NATURAL.compare(b.version ?? '', a.version ?? '')
  );
}
