import type { History } from '#libs/testing/linearizability';
import { isCounter } from '../load/operation.js';

/** Sums, over all counters, how far the highest value seen exceeds the increments that were acknowledged or are unknown. */
export function repeatedIncrements(history: History): number {
  let repeated = 0;
  for (const [key, ids] of history.idsByKey()) {
    if (!isCounter(key)) continue;
    let [possible, highest] = [0, 0];
    for (const id of ids) {
      if (history.kindOf(id) === 'increment' && (history.isOk(id) || history.isUnknown(id))) possible++;
      if (history.isOk(id)) highest = Math.max(highest, Number(history.resultOf(id)) || 0);
    }
    repeated += Math.max(0, highest - possible);
  }
  return repeated;
}
