/**
 * Sends the requests that follow a decision. They are idempotent, so a failed one is repeated for a while. After that,
 * the storage nodes ask for recovery, and therefore safety never depends on these requests arriving.
 */
import { backoffMs } from '#libs/foundation/kernel';
import { CONSISTENCY, consistencyFlags, type StepRequest, type TransactionReply } from '#libs/protocol/wire';
import type { GatewayBase } from '../../context/gateway-base.js';
import { isTransient } from '../requests/outcomes.js';
import type { TransactionFields, TransactionSender } from '../requests/transaction-sender.js';

export const AT_ONE = consistencyFlags(CONSISTENCY.one);
export const AT_QUORUM = consistencyFlags(CONSISTENCY.quorum);
const MIN_DELAY_MS = 5;
const MAX_DELAY_MS = 200;
/** How long a `forget` may wait for the frames of another commit. */
const FORGET_DELAY_MS = 20;
/** A failed request is not repeated while this many are pending. */
const MAX_PENDING_REQUESTS = 16_384;

export interface ResolverParts extends Pick<GatewayBase, 'clock' | 'timers' | 'options' | 'turn'> {
  readonly sender: TransactionSender;
}

/** One attempt of a transaction. */
export interface AttemptName extends Pick<TransactionFields, 'storeId' | 'trace' | 'tracker'> {
  readonly id: string;
}

/** `aborted` also describes a committed transaction whose participants have all been resolved, or that had none. */
export type Decision = 'committed' | 'aborted';

export class Resolver {
  /** The requests that are in flight or wait to be repeated. */
  count = 0;
  private delayed: (() => void)[] = [];

  constructor(private readonly parts: ResolverParts) {}

  /** Discards a draft of an attempt that cannot commit. A prepared one that returns after a failover is recovered. */
  discard(attempt: AttemptName, partition: number): void {
    this.persist(attempt, AT_ONE, partition, { kind: 'resolve', id: attempt.id, isCommitted: false });
  }

  /** Asks the home for its decision, which is final from then on. Calls back with undefined if there is no answer. */
  askOutcome(attempt: AttemptName, home: number, onDecision: (decision: Decision | undefined) => void): void {
    this.persist(attempt, AT_QUORUM, home, { kind: 'outcome', id: attempt.id }, (status) =>
      onDecision(status === 'committed' || status === 'aborted' ? status : undefined),
    );
  }

  /**
   * Calls back with true if a majority of each participant's owners has applied the decision. With `mayWait`, the nodes sync
   * it together with the next commit.
   */
  resolve(
    attempt: AttemptName,
    participants: readonly number[],
    decision: Decision,
    onResolved: (isComplete: boolean) => void,
    mayWait = false,
  ): void {
    const syncsLater = (mayWait && this.parts.sender.nodesSync) || undefined;
    const request = { kind: 'resolve', id: attempt.id, isCommitted: decision === 'committed', syncsLater } as const;
    let left = participants.length;
    let isComplete = true;
    if (left === 0) return onResolved(true);
    const onStatus = (status: TransactionReply['status'], partitions: number | readonly number[]): void => {
      isComplete &&= status === 'done';
      left -= typeof partitions === 'number' ? 1 : partitions.length;
      if (left === 0) onResolved(isComplete);
    };
    for (const group of this.parts.sender.groupsOf(participants))
      this.persist(attempt, AT_QUORUM, group, request, onStatus);
  }

  /** Call this only after all participants are resolved, because the home answers `aborted` from then on. */
  forget({ storeId, id }: AttemptName, home: number): void {
    this.persist({ storeId, id }, AT_ONE, home, { kind: 'forget', id });
  }

  /** Like {@link forget}, if another commit is likely soon. The request and its record then share the frames of its `prepare`. */
  forgetSoon(attempt: AttemptName, home: number): void {
    this.count++;
    this.delayed.push(() => this.forget(attempt, home));
    const { delayed } = this;
    if (delayed.length === 1)
      this.parts.timers.after(FORGET_DELAY_MS, () => delayed === this.delayed && this.sendDelayed());
  }

  sendDelayed(): void {
    const { delayed } = this;
    if (delayed.length === 0) return;
    this.delayed = [];
    this.count -= delayed.length;
    for (const send of delayed) send();
  }

  /** A request for several partitions is repeated for each by itself, because their primaries may have changed. */
  private persist(
    { storeId, trace, tracker }: AttemptName,
    levelFlags: number,
    all: number | readonly number[],
    request: StepRequest,
    onStatus?: (status: TransactionReply['status'], partitions: number | readonly number[]) => void,
  ): void {
    const { sender, clock, timers, options, turn } = this.parts;
    const deadlineMs = clock.monotonicMs() + options.transactions.lockTimeoutMs;
    const send = (partitions: number | readonly number[], retries: number): void =>
      sender.send({ storeId, levelFlags, trace, tracker }, partitions, request, (reply) => {
        const delayMs = backoffMs(retries, MIN_DELAY_MS, MAX_DELAY_MS);
        const mayRepeat = clock.monotonicMs() + delayMs < deadlineMs && this.count <= MAX_PENDING_REQUESTS;
        if (mayRepeat && isTransient(reply)) {
          const each = [partitions].flat();
          this.count += each.length - 1;
          return void timers.after(delayMs, () => each.forEach((partition) => send(partition, retries + 1)));
        }
        this.count--;
        onStatus?.(reply.status, partitions);
        if (this.count === 0) turn.open();
      });
    this.count++;
    send(all, 0);
  }
}
