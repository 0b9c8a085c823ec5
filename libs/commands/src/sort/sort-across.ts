/** SORT and SORT_RO in a cluster. The keys that BY and GET patterns name are derived from the elements and imported. */
import { ReplyReader } from '#libs/protocol/resp';
import type { Words } from '../blocking/blocking-form.js';
import { errorReply, isErrorReply, type SpanningRequest, type Steps } from '../cross-partition/cross-partition-form.js';
import { Imports } from '../cross-partition/import-keys.js';
import { KeyPattern } from './key-pattern.js';
import { parseSort, sortReadsOtherKeys, type SortRequest } from './sort-request.js';

export function* sortAcross(spanning: SpanningRequest, canStore: boolean): Steps {
  const options = parseSort(spanning.request, canStore);
  if (typeof options === 'string') return errorReply(options);
  const homeIndex = options.store || 1;
  const imports = new Imports(spanning, homeIndex);
  let error = yield* imports.addNamed([spanning.words[1]]);
  if (sortReadsOtherKeys(spanning.request)) error ??= yield* importPatternKeys(spanning, options, imports);
  return error ?? (yield [spanning.step(homeIndex, spanning.words, { imports: imports.entries })])[0];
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
  // With LIMIT, only the chosen elements need their GET keys. STORE can choose others, because it sorts a set.
  const isPage = options.store === 0 && options.count >= 0 && options.gets.length > 0;
  if (hasWeights || !isPage) {
    const [elements] = yield [spanning.silentStep(1, ['sort_ro', words[1], 'by', 'nosort'])];
    if (isErrorReply(elements)) return elements;
    const patterns = [...(hasWeights ? [options.by] : []), ...(isPage ? [] : options.gets)];
    const error = yield* imports.add(keysOf(patterns, elements));
    if (error !== undefined || !isPage) return error;
  }
  const [page] = yield [
    spanning.step(1, pageRequest(words, options), { isSilent: true, imports: [...imports.entries] }),
  ];
  return isErrorReply(page) ? page : yield* imports.add(keysOf(options.gets, page));
}

/** The request without its GET patterns. */
function pageRequest(words: readonly Uint8Array[], { gets }: SortRequest): Words {
  const dropped = new Set(gets.flatMap((index) => [index - 1, index]));
  return ['sort_ro', ...words.filter((_, index) => index > 0 && !dropped.has(index))];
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
