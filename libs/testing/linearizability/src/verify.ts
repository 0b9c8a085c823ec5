/** The verdict on one key's operations: without a search where {@link checkZones} or {@link checkCounter} can tell, else by {@link Search}. */
import { LINEARIZABILITY_BOUNDS } from './bounds.js';
import { checkCounter } from './counters.js';
import type { Items } from './items.js';
import { withUnseenWrites } from './relevance.js';
import { Search, type Verdict } from './search.js';
import type { ValueTable } from './values.js';
import { checkZones } from './zones.js';

export interface CheckOptions {
  /** Operations of one client and key take effect in the order of their ids although they overlap, as in a pipeline. */
  readonly keepsClientOrder?: boolean;
  /** The budget for one key, {@link LINEARIZABILITY_BOUNDS} has the default. */
  readonly maxSteps?: number;
}

export interface CheckResult {
  readonly verdict: Verdict;
  /** Operations that the search placed. */
  readonly steps: number;
}

export function verify(items: Items, values: ValueTable, options: CheckOptions): CheckResult {
  const { keepsClientOrder = false, maxSteps = LINEARIZABILITY_BOUNDS.maxSteps } = options;
  const relevant = withUnseenWrites(items);
  const verdict = checkCounter(relevant) ?? checkZones(relevant);
  // What has no order at all has none that keeps the clients' orders.
  if (verdict === 'violation' || (verdict !== undefined && !keepsClientOrder)) return { verdict, steps: 0 };
  const search = new Search(relevant, values, keepsClientOrder, maxSteps);
  return { verdict: search.run(), steps: search.steps };
}
