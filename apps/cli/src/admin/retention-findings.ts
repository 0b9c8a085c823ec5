import type { Finding } from './finding.js';
import { RUNBOOKS } from './runbooks.js';
import type { Store } from './stores.js';

/** Reports the stores whose retention was probably given in a mistaken unit. */
export function* doubtfulRetentions(stores: readonly Store[]): Iterable<Finding> {
  for (const { name, history_warning: warning } of stores) {
    if (typeof warning !== 'string') continue;
    yield {
      severity: 'warning',
      code: 'history-retention-doubtful',
      problem: `In store ${String(name)}, ${warning}.`,
      action: `Run STORE ALTER ${String(name)} HISTORY <time> with a unit, such as 30d or 10min.`,
      runbook: RUNBOOKS.historyRetention,
    };
  }
}
