/** The counters of the transactions that a gateway has run. */

/** `command` is a single command whose keys are in several partitions. */
export const TRANSACTION_KINDS = ['multi', 'script', 'command'] as const;
export type TransactionKind = (typeof TRANSACTION_KINDS)[number];

/** `local` is a transaction that one storage node runs in one step. */
export const TRANSACTION_SCOPES = ['local', 'cross_partition'] as const;
export type TransactionScope = (typeof TRANSACTION_SCOPES)[number];

export const TRANSACTION_OUTCOMES = ['committed', 'watch_failed', 'aborted', 'unknown'] as const;
export type TransactionOutcome = (typeof TRANSACTION_OUTCOMES)[number];

/** The upper bounds of the duration histogram's buckets, in seconds. One more bucket counts all larger values. */
export const TRANSACTION_BUCKETS_SECONDS = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.1, 0.25, 1, 2.5, 10] as const;

export class TransactionDurations {
  /** One count per bucket, not cumulative. */
  readonly counts = new Float64Array(TRANSACTION_BUCKETS_SECONDS.length + 1);
  sumSeconds = 0;

  add(seconds: number): void {
    let bucket = 0;
    while (bucket < TRANSACTION_BUCKETS_SECONDS.length && seconds > TRANSACTION_BUCKETS_SECONDS[bucket]) bucket++;
    this.counts[bucket]++;
    this.sumSeconds += seconds;
  }
}

export class TransactionStatistics {
  readonly durations: Readonly<Record<TransactionScope, TransactionDurations>> = {
    local: new TransactionDurations(),
    cross_partition: new TransactionDurations(),
  };
  /** Attempts that were repeated, by cause: a lock of an older transaction, or a lost draft or reply. */
  readonly retries = { conflict: 0, failure: 0 };
  /**
   * Commands that took a slower or weaker way: a read that was repeated under locks, a member of a shared commit that ran
   * singly, or a command that was too large to be atomic.
   */
  readonly fallbacks = { locked_read: 0, unshared: 0, split: 0 };
  /** Transactions that this gateway has finished at the request of a storage node. */
  readonly recovered = { committed: 0, aborted: 0 };
  private readonly counts = new Float64Array(
    TRANSACTION_KINDS.length * TRANSACTION_SCOPES.length * TRANSACTION_OUTCOMES.length,
  );

  /** Records a transaction that has its reply. */
  observe(kind: TransactionKind, scope: TransactionScope, outcome: TransactionOutcome, durationMs: number): void {
    this.counts[indexOf(kind, scope, outcome)]++;
    (scope === 'local' ? this.durations.local : this.durations.cross_partition).add(durationMs / 1_000);
  }

  count(kind: TransactionKind, scope: TransactionScope, outcome: TransactionOutcome): number {
    return this.counts[indexOf(kind, scope, outcome)];
  }
}

function indexOf(kind: TransactionKind, scope: TransactionScope, outcome: TransactionOutcome): number {
  const row = placeOf(TRANSACTION_KINDS, kind) * TRANSACTION_SCOPES.length + placeOf(TRANSACTION_SCOPES, scope);
  return row * TRANSACTION_OUTCOMES.length + placeOf(TRANSACTION_OUTCOMES, outcome);
}

/** Unlike `indexOf`, the loop is inlined. */
function placeOf(names: readonly string[], name: string): number {
  let place = 0;
  while (names[place] !== name) place++;
  return place;
}
