/** SORT and SORT_RO in a cluster. The keys that BY and GET patterns name are derived from the elements and imported. */
import { latin1Text } from '#libs/foundation/kernel';
import { ReplyReader } from '#libs/protocol/resp';
import type { Words } from '../blocking/blocking-form.js';
import { WORKING_SET_ERROR } from '../collection/working-set.js';
import { errorReply, isErrorReply, type SpanningRequest, type Steps } from '../cross-partition/cross-partition-form.js';
import { computeAndStore, Imports } from '../cross-partition/import-keys.js';
import { KeyPattern } from './key-pattern.js';
import { MAX_RESULT_VALUES, parseSort, sortReadsOtherKeys, type SortRequest } from './sort-request.js';

export function* sortAcross(spanning: SpanningRequest, canStore: boolean): Steps {
  const options = parseSort(spanning.request, canStore);
  if (typeof options === 'string') return errorReply(options);
  const imports = new Imports(spanning, 1);
  const error = sortReadsOtherKeys(spanning.request) ? yield* importPatternKeys(spanning, options, imports) : undefined;
  if (error !== undefined) return error;
  if (options.store > 0) return yield* computeAndStore(spanning, 1, options.store, imports.entries);
  return (yield [spanning.step(1, spanning.words, { imports: imports.entries })])[0];
}

/** Returns an error reply if it fails. */
function* importPatternKeys(
  spanning: SpanningRequest,
  options: SortRequest,
  imports: Imports,
): Steps<Uint8Array | undefined> {
  const { words } = spanning;
  function* importKeys(patterns: readonly number[], list: Uint8Array, gets: number): Steps<Uint8Array | undefined> {
    const elements = elementsOf(list);
    if (gets * elements.length > MAX_RESULT_VALUES) return errorReply(WORKING_SET_ERROR);
    const keyPatterns = patterns.map((index) => new KeyPattern(words[index]));
    return yield* imports.add(patternKeys(keyPatterns, elements));
  }
  const hasWeights = options.by > 0 && options.isSorted;
  // With LIMIT, only the chosen elements need their GET keys.
  const hasLimit = options.count >= 0 || options.offset > 0;
  const isPage = hasLimit && options.gets.length > 0;
  if (hasWeights || !isPage) {
    const [elements] = yield [spanning.silentStep(1, ['sort_ro', words[1], 'by', 'nosort'])];
    if (isErrorReply(elements)) return elements;
    const patterns = [...(hasWeights ? [options.by] : []), ...(isPage ? [] : options.gets)];
    const error = yield* importKeys(patterns, elements, isPage ? 0 : options.gets.length);
    if (error !== undefined || !isPage) return error;
  }
  // A set is sorted for a script as it is for STORE.
  const flags = { isSilent: true, isInScript: options.store > 0, imports: [...imports.entries] };
  const [page] = yield [spanning.step(1, pageRequest(words, options), flags)];
  return isErrorReply(page) ? page : yield* importKeys(options.gets, page, options.gets.length);
}

/** The request without its GET patterns and its destination. */
function pageRequest(words: readonly Uint8Array[], options: SortRequest): Words {
  const { by, offset, count, isSorted, isAlpha, isDescending } = options;
  const order = [...(by > 0 ? ['by', isSorted ? words[by] : 'nosort'] : []), ...(isAlpha ? ['alpha'] : [])];
  const limit = [offset, count].map((number) => String(Math.max(-1, Math.min(number, Number.MAX_SAFE_INTEGER))));
  return ['sort_ro', words[1], ...order, isDescending ? 'desc' : 'asc', 'limit', ...limit];
}

function elementsOf(reply: Uint8Array): Uint8Array[] {
  const list = new ReplyReader();
  const element = new ReplyReader();
  const elements: Uint8Array[] = [];
  list.open(reply, 0, reply.length);
  while (list.next()) {
    element.open(reply, list.elementOffset, list.elementOffset + list.elementLength);
    elements.push(reply.subarray(element.contentOffset, element.contentOffset + element.contentLength));
  }
  return elements;
}

/** Skips repeated patterns and elements. Their keys would not count towards the limit of imports, which ends the work. */
function* patternKeys(patterns: readonly KeyPattern[], elements: readonly Uint8Array[]): Iterable<Uint8Array> {
  const distinct = new Map(patterns.map((pattern) => [pattern.keyText, pattern]));
  const seen = new Set<string>();
  for (const element of elements) {
    const text = latin1Text(element, 0, element.length);
    if (seen.has(text)) continue;
    seen.add(text);
    for (const pattern of distinct.values()) {
      const key = pattern.keyFor(element, 0, element.length);
      if (key !== undefined) yield key.slice();
    }
  }
}
