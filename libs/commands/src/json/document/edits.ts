/**
 * Changes a document. An edit rewrites the page that holds the value. It reaches the pages above only if a count changes,
 * or if the page is split or joined. Each edit needs a current node and invalidates all nodes; see `current`.
 */
import {
  COUNT_BYTES,
  encodeItem,
  encodeName,
  encodeReference,
  itemEnd,
  markAt,
  readUint,
  REFERENCE_BYTES,
  TAG,
  writeMark,
} from '../value/encoding.js';
import { JSON_BOUNDS, tooDeep } from '../value/json-error.js';
import type { ParsedValue } from '../value/parse-json.js';
import { EMPTY, joined, lengthOf, type Span, spanOf, spliced } from '../value/span.js';
import { spend } from '../value/steps.js';
import { childCount, current, elementOf, leafFor, nextOrdinal } from './children.js';
import { logEdit } from './edit-log.js';
import { hasReferences, type Holder, type JsonNode, Page } from './node.js';
import { PAGE_BYTES, type Pages, ROOT_PAGE } from './pages.js';
import { encodeValue, forEachPage, paginate, SMALL_PAGE_BYTES, storeItems, writeObjectPrefix } from './paging.js';
import { textSize } from './text-size.js';

/** Joined pages leave space, so that one insertion does not split them again. */
const MAX_JOINED_BYTES = (PAGE_BYTES * 3) / 4;

/** A rewrite is mostly block copies, which are much faster than the byte loops of other steps. */
const STEPS_PER_REWRITE = 8;
const REWRITTEN_BYTES_PER_STEP = 128;

/** Checks that values may be placed below `containers` levels. */
export function checkDepth(containers: number, values: ParsedValue): void {
  if (containers + values.depth > JSON_BOUNDS.maxDepth) throw tooDeep();
}

/** Replaces the whole document. Here and below, new values must refer to no pages. */
export function setRoot(pages: Pages, value: Span): void {
  if (pages.exists) pages.clear();
  pages.resize(textSize(pages, value));
  pages.put(ROOT_PAGE, storeItems(pages, value));
}

export function replaceValue(node: JsonNode, value: Span): void {
  const { pages, item } = node;
  const mayHavePages = node.tag > TAG.STRING;
  if (mayHavePages && node.parent === undefined) return setRoot(pages, value);
  if (pages.edits !== undefined) logEdit('JSON.SET', node, { values: value });
  pages.resize(textSize(pages, value) - textSize(pages, item));
  if (mayHavePages) removePages(pages, item);
  putValue(node, storeItems(pages, value));
}

/** The object must not have the name yet. */
export function addMember(object: JsonNode, name: Span, value: Span): void {
  const { pages } = object;
  if (pages.edits !== undefined) logEdit('JSON.SET', object, { member: name, values: value });
  const leaf = leafFor(object, name);
  const encodedName = encodeName(name, object.tag === TAG.PAGED_OBJECT ? nextOrdinal(object) : undefined);
  pages.resize(textSize(pages, encodedName) + textSize(pages, value));
  rewrite(leaf, leaf.end, leaf.end, joined([encodedName, storeItems(pages, value)]), 1);
}

/** Removes an element or member from its container. */
export function removeValue(node: JsonNode): void {
  const { holder, nameAt, end, pages } = node;
  if (pages.edits !== undefined) logRemoval(node, node.parent!);
  removeItems(holder!, nameAt, end, 1);
}

/** Inserts `count` values so that the first has the index, which is at most the array's length. */
export function insertElements(array: JsonNode, index: number, values: Span, count: number): void {
  if (array.pages.edits !== undefined) logEdit('JSON.ARRINSERT', array, { numbers: [index], values });
  const previous = elementOf(array, index - 1);
  const next = previous === undefined ? elementOf(array, 0) : undefined;
  const at = previous?.end ?? next?.at ?? array.start;
  array.pages.resize(textSize(array.pages, values));
  rewrite((previous ?? next)?.holder ?? array, at, at, storeItems(array.pages, values), count);
}

/** Removes the elements from `first` up to `end`, one leaf at a time. The caller must log the edit. */
export function removeElements(array: JsonNode, first: number, end: number): void {
  for (let left = Math.min(end, childCount(array)) - first; left > 0;) {
    const { holder, buffer, at } = elementOf(current(array)!, first)!;
    let to = at;
    let count = 0;
    for (; count < left && to < holder!.end; count++) to = itemEnd(buffer, to);
    removeItems(holder!, at, to, count);
    left -= count;
  }
}

/** A JSON.DEL that empties the root would delete the key. */
function logRemoval(node: JsonNode, parent: JsonNode): void {
  if (node.depth > 1 || childCount(parent) > 1) logEdit('JSON.DEL', node);
  else logEdit('JSON.SET', parent, { values: encodeItem(parent.isArray ? TAG.ARRAY : TAG.OBJECT, EMPTY) });
}

function removeItems(holder: Holder, from: number, to: number, count: number): void {
  const { pages } = holder.container;
  const items = spanOf(holder.buffer, from, to);
  pages.resize(-textSize(pages, items));
  removePages(pages, items);
  rewrite(holder, from, to, EMPTY, -count);
}

function removePages(pages: Pages, items: Span): void {
  forEachPage(pages, items, (id) => pages.remove(id));
}

function putValue(node: JsonNode, stored: Span): void {
  if (node.holder === undefined) node.pages.put(ROOT_PAGE, stored);
  else rewrite(node.holder, node.at, node.end, stored, 0);
}

/** Replaces a range of a holder's items. The container gains `added` elements or members. */
function rewrite(holder: Holder, from: number, to: number, items: Span, added: number): void {
  spend(STEPS_PER_REWRITE + Math.floor(lengthOf(holder) / REWRITTEN_BYTES_PER_STEP));
  const body = spliced(holder, from, to, items);
  if (holder instanceof Page) return rewritePage(holder, body, added);
  if (holder.tag === TAG.PAGED_OBJECT && added !== 0) {
    const count = readUint(body.buffer, body.start, COUNT_BYTES);
    writeObjectPrefix(body, count + added, nextOrdinal(body) + Math.max(added, 0));
  }
  putValue(holder, encodeValue(holder.pages, holder.tag, body));
}

function rewritePage(page: Page, body: Span, added: number): void {
  const { id, outer, referenceAt, container } = page;
  const { pages, isObject } = container;
  const length = lengthOf(body);
  const mark = markAt(outer.buffer, referenceAt);
  let references = EMPTY;
  if (length === 0) pages.remove(id);
  else if (length > PAGE_BYTES) {
    references = paginate(pages, body, isObject, id);
    if (isObject) writeMark(references.buffer, references.start, mark);
  } else {
    if (length <= SMALL_PAGE_BYTES && length < lengthOf(page) && joinNeighbour(page, body, added)) return;
    pages.put(id, body);
    if (added === 0) return;
    // The references of an object have no counts.
    if (isObject) return rewrite(container, container.end, container.end, EMPTY, added);
    references = encodeReference(id, mark + added);
  }
  rewrite(outer, referenceAt, referenceAt + REFERENCE_BYTES, references, added);
}

/** Stores a page's new body together with the page before or after it. Returns false if neither has the space. */
function joinNeighbour(page: Page, body: Span, added: number): boolean {
  const { outer, referenceAt } = page;
  const { pages, isObject } = page.container;
  for (const at of [referenceAt - REFERENCE_BYTES, referenceAt + REFERENCE_BYTES]) {
    if (at < outer.itemsStart || at >= outer.end) continue;
    const neighbour = new Page(outer, at);
    if (lengthOf(neighbour) + lengthOf(body) > MAX_JOINED_BYTES) continue;
    const [left, right] = at < referenceAt ? [neighbour, page] : [page, neighbour];
    const parts = at < referenceAt ? [neighbour, body] : [body, neighbour];
    const both = joined(parts);
    const leftMark = markAt(outer.buffer, left.referenceAt);
    const rightMark = markAt(outer.buffer, right.referenceAt);
    // The right page's first reference is no longer the first, so its mark must now be a true lower bound.
    if (isObject && hasReferences(page)) writeMark(both.buffer, both.start + lengthOf(parts[0]), rightMark);
    pages.put(left.id, both);
    pages.remove(right.id);
    const reference = encodeReference(left.id, isObject ? leftMark : leftMark + rightMark + added);
    rewrite(outer, left.referenceAt, right.referenceAt + REFERENCE_BYTES, reference, added);
    return true;
  }
  return false;
}
