import type { Admission } from '../members/admission.js';
import type { ControlInbox } from '../inbox/control-inbox.js';
import type { LeaderDuties } from '../leader/leader-duties.js';
import type { Publisher } from '../state/publisher.js';

/** Totals since the start, for metrics. */
export interface CoordinatorCounters {
  readonly heartbeats: number;
  readonly refusedHeartbeats: number;
  readonly malformedMessages: number;
  readonly tablesPublished: number;
  readonly movesStarted: number;
  readonly movesFinished: number;
  readonly movesAborted: number;
  /** Partitions that got another primary: since theirs was gone, and back to where the placement has it. */
  readonly failovers: number;
  readonly handBacks: number;
  readonly failedPromotions: number;
}

export function countersOf(
  inbox: ControlInbox,
  admission: Admission,
  publisher: Publisher,
  duties: LeaderDuties,
): CoordinatorCounters {
  const { started, finished, aborted, ...changes } = duties.count;
  return {
    heartbeats: inbox.count.heartbeats,
    refusedHeartbeats: admission.refused,
    malformedMessages: inbox.count.malformed,
    tablesPublished: publisher.tablesPublished,
    movesStarted: started,
    movesFinished: finished,
    movesAborted: aborted,
    ...changes,
  };
}
