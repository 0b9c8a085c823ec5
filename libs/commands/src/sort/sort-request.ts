/** The options of SORT and SORT_RO. Routing and ACL checks use the same parser as the commands. */
import { errorText } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, type Request } from '../arguments/request.js';
import { READS_ALL_KEYS, type RequestUses } from '../table/request-uses.js';

const STAR = 0x2a;
/** Every GET pattern is read for every element of the result. */
export const MAX_RESULT_VALUES = 4 * 1024 * 1024;

/** Patterns and the destination are given as argument indexes, and are 0 if absent. */
export interface SortRequest {
  by: number;
  readonly gets: number[];
  store: number;
  /** False after a BY pattern without `*`. */
  isSorted: boolean;
  isAlpha: boolean;
  isDescending: boolean;
  offset: number;
  /** Negative if there is no limit. */
  count: number;
}

/** Returns the options, or the text of an error. */
export function parseSort(request: Request, canStore: boolean): SortRequest | string {
  const options: SortRequest = {
    by: 0,
    gets: [],
    store: 0,
    isSorted: true,
    isAlpha: false,
    isDescending: false,
    offset: 0,
    count: -1,
  };
  for (let i = 2; i < request.count; i++) {
    const left = request.count - i - 1;
    if (argumentIs(request, i, 'asc')) options.isDescending = false;
    else if (argumentIs(request, i, 'desc')) options.isDescending = true;
    else if (argumentIs(request, i, 'alpha')) options.isAlpha = true;
    else if (left >= 2 && argumentIs(request, i, 'limit')) {
      const offset = integerArgument(request, ++i);
      const count = integerArgument(request, ++i);
      if (offset === undefined || count === undefined) return errorText('NOT_AN_INTEGER');
      options.offset = Math.max(offset, 0);
      options.count = count;
    } else if (left >= 1 && canStore && argumentIs(request, i, 'store')) options.store = ++i;
    else if (left >= 1 && argumentIs(request, i, 'get')) options.gets.push(++i);
    else if (left >= 1 && argumentIs(request, i, 'by')) {
      options.by = ++i;
      options.isSorted &&= hasStar(request, i);
    } else return errorText('SYNTAX');
  }
  return options;
}

/** Returns the argument with the destination, or 0. */
export function sortDestination(request: Request): number {
  const options = parseSort(request, true);
  return typeof options === 'string' ? 0 : options.store;
}

/** Whether a pattern of the request names other keys. */
export function sortReadsOtherKeys(request: Request): boolean {
  const options = parseSort(request, true);
  if (typeof options === 'string') return false;
  return (options.by > 0 && options.isSorted) || options.gets.some((index) => hasStar(request, index));
}

/** As in Redis, such a pattern needs the right to read every key. */
export const SORT_USES: RequestUses = (request) => (sortReadsOtherKeys(request) ? [READS_ALL_KEYS] : []);

function hasStar({ buffer, offsets, lengths }: Request, index: number): boolean {
  return buffer.subarray(offsets[index], offsets[index] + lengths[index]).includes(STAR);
}
