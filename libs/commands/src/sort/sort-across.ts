/** SORT and SORT_RO in a cluster. The keys that BY and GET patterns name are derived from the elements and imported. */
import { ReplyReader } from '#libs/protocol/resp';
import type { Words } from '../blocking/blocking-form.js';
import { errorReply, isErrorReply, type SpanningRequest, type Steps } from '../cross-partition/cross-partition-form.js';
import { computeAndStore, Imports } from '../cross-partition/import-keys.js';
import { KeyPattern } from './key-pattern.js';
import { parseSort, sortReadsOtherKeys, type SortRequest } from './sort-request.js';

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
  const keysOf = (patterns: readonly number[], elements: Uint8Array): Iterable<Uint8Array> =>
    patternKeys(
      patterns.map((index) => new KeyPattern(words[index])),
      elements,
    );
  const hasWeights = options.by > 0 && options.isSorted;
  // With LIMIT, only the chosen elements need their GET keys.
  const hasLimit = options.count >= 0 || options.offset > 0;
  const isPage = hasLimit && options.gets.length > 0;
  if (hasWeights || !isPage) {
    const [elements] = yield [spanning.silentStep(1, ['sort_ro', words[1], 'by', 'nosort'])];
    if (isErrorReply(elements)) return elements;
    const patterns = [...(hasWeights ? [options.by] : []), ...(isPage ? [] : options.gets)];
    const error = yield* imports.add(keysOf(patterns, elements));
    if (error !== undefined || !isPage) return error;
  }
  // A set is sorted for a script as it is for STORE.
  const flags = { isSilent: true, isInScript: options.store > 0, imports: [...imports.entries] };
  const [page] = yield [spanning.step(1, pageRequest(words, options), flags)];
  return isErrorReply(page) ? page : yield* imports.add(keysOf(options.gets, page));
}

/** The request without its GET patterns and its destination. */
function pageRequest(words: readonly Uint8Array[], options: SortRequest): Words {
  const { by, offset, count, isSorted, isAlpha, isDescending } = options;
  const order = [...(by > 0 ? ['by', isSorted ? words[by] : 'nosort'] : []), ...(isAlpha ? ['alpha'] : [])];
  const limit = [offset, count].map((number) => String(Math.max(-1, Math.min(number, Number.MAX_SAFE_INTEGER))));
  return ['sort_ro', words[1], ...order, isDescending ? 'desc' : 'asc', 'limit', ...limit];
}

function* patternKeys(patterns: readonly KeyPattern[], elements: Uint8Array): Iterable<Uint8Array> {
  const list = new ReplyReader();
  const element = new ReplyReader();
  list.open(elements, 0, elements.length);
  while (list.next()) {
    element.open(elements, list.elementOffset, list.elementOffset + list.elementLength);
    for (const pattern of patterns) {
      const key = pattern.keyFor(elements, element.contentOffset, element.contentLength);
      if (key !== undefined) yield key.slice();
    }
  }
}
