import type { Runbook } from './runbooks.js';

export const SEVERITIES = ['critical', 'warning', 'notice'] as const;

export interface Finding {
  /** `critical`: requests or failovers fail. `warning`: they are at risk. `notice`: a state that may be intended. */
  readonly severity: (typeof SEVERITIES)[number];
  /** A stable name for scripts. */
  readonly code: string;
  readonly node?: string;
  readonly problem: string;
  readonly action: string;
  readonly runbook: Runbook;
}
