/**
 * Checks a history for linearizability. Linearizability is local (Herlihy and Wing, "Linearizability: A Correctness
 * Condition for Concurrent Objects", 1990): a history is linearizable if and only if the history of every key is, so
 * each key is checked separately.
 */
import { LINEARIZABILITY_BOUNDS } from './bounds.js';
import type { History } from './history.js';
import { itemsOf } from './items.js';
import { type CheckOptions, verify } from './verify.js';
import type { Verdict } from './search.js';
import { explain, type Violation } from './violation.js';

export interface HistoryReport {
  /** `violation` if any key has one; otherwise `undecided` if any key exhausted its step budget. */
  readonly verdict: Verdict;
  readonly keys: number;
  readonly violatedKeys: readonly string[];
  readonly undecidedKeys: readonly string[];
  /** Explanations for the first `maxExplained` violated keys. */
  readonly violations: readonly Violation[];
}

export function checkHistory(history: History, options: CheckOptions = {}): HistoryReport {
  const violatedKeys: string[] = [];
  const undecidedKeys: string[] = [];
  const violations: Violation[] = [];
  for (const [key, ids] of history.idsByKey()) {
    const items = itemsOf(history, ids);
    const { verdict } = verify(items, history.values, options);
    if (verdict === 'undecided') undecidedKeys.push(key);
    if (verdict !== 'violation') continue;
    violatedKeys.push(key);
    if (violations.length < LINEARIZABILITY_BOUNDS.maxExplained) violations.push(explain(history, items, options));
  }
  const verdict = violatedKeys.length > 0 ? 'violation' : undecidedKeys.length > 0 ? 'undecided' : 'linearizable';
  return { verdict, keys: history.keyCount, violatedKeys, undecidedKeys, violations };
}
