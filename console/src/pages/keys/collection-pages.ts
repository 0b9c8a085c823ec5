/** Reads a page of a collection in either order. A search reads on until it has a page of matches. */
import type { ReactNode } from 'react';
import { hasCode } from '../../api/client.js';
import { getForKey, type KeyAddress } from '../../api/keys.js';
import type { CollectionPage, CollectionType, KeyMetadata } from '../../api/replies.js';
import { containsText } from '../../data/bytes.js';
import { COLLECTION_KINDS, type Row } from './collection-kinds.js';

const PAGE_ELEMENTS = 50;
const MAX_STEP_ELEMENTS = 1000;
/** A search pauses after this many requests, and the next page continues it. */
const MAX_SEARCH_STEPS = 200;

export interface Selection {
  readonly address: KeyAddress;
  readonly type: CollectionType;
  readonly isReversed: boolean;
  /** Text that an element must contain, in any case. */
  readonly search: string;
}

interface Page {
  readonly elements: { readonly row: Row; readonly note: ReactNode }[];
  readonly next: string | null;
}

export async function readPage(
  selection: Selection,
  start: string | undefined,
  isWanted: () => boolean,
): Promise<Page & { readonly searched: number }> {
  const { search } = selection;
  // The first column of a list is the index.
  const matches = (row: Row): boolean =>
    search === '' || row.slice(selection.type === 'list' ? 1 : 0).some((bytes) => containsText(bytes, search));
  const elements: Page['elements'] = [];
  let cursor = start;
  let count = PAGE_ELEMENTS;
  let searched = 0;
  for (let steps = 1; ; steps++) {
    const step = await readStep(selection, cursor, count).catch((error: unknown) => {
      if (!hasCode(error, 'TOO_LARGE')) throw error;
      count = 1;
      return readStep(selection, cursor, count);
    });
    searched += step.elements.length;
    elements.push(...step.elements.filter(({ row }) => matches(row)));
    const isEnough = search === '' || elements.length >= PAGE_ELEMENTS || steps === MAX_SEARCH_STEPS;
    if (isEnough || step.next === null || !isWanted()) return { elements, next: step.next, searched };
    cursor = step.next;
    count = Math.min(2 * count, MAX_STEP_ELEMENTS);
  }
}

async function readStep(selection: Selection, cursor: string | undefined, count: number): Promise<Page> {
  const { address, type, isReversed } = selection;
  if (type === 'list' && isReversed) return readListBackwards(selection, cursor, count);
  const query = { cursor, count, reverse: String(isReversed), field_ttls: 'true', element_encoding: 'base64' };
  const page = await getForKey<CollectionPage>('collections', address, query);
  if (page.type !== type) throw new Error(`The key now holds a ${page.type}.`);
  const kind = COLLECTION_KINDS[type];
  const elements = page.elements.map((element, index) => ({
    row: kind.row(element as never, Number(cursor ?? 0) + index),
    note: kind.note?.text(element as never),
  }));
  return { elements, next: page.next_cursor };
}

/** Reads by indexes from the head, because edits need those. The cursor is the index after the page. */
async function readListBackwards(selection: Selection, cursor: string | undefined, count: number): Promise<Page> {
  const end = Number(cursor ?? (await getForKey<KeyMetadata>('metadata', selection.address)).length);
  const start = Math.max(0, end - count);
  const { elements } = await readStep({ ...selection, isReversed: false }, String(start), end - start);
  return { elements: elements.toReversed(), next: start === 0 ? null : String(start) };
}
