/**
 * The second phase of an attempt. Partitions without changes confirm their locks, the participants log their changes,
 * and then the home commits its own changes together with the decision. Once `commit` may have taken effect, only the
 * home's answer can abort a participant. See docs/internals/transactions.md.
 *
 * The home relays the messages. They keep their order with those of other nodes because every partition stays locked, even one
 * without changes, from before the delivery of its earlier messages until after the delivery of these.
 */
import { CONSISTENCY, consistencyFlags, type TransactionReply } from '#libs/protocol/wire';
import type { MessageOrder } from '../../pubsub/message-order.js';
import type { Draft, DraftCall, DraftRequest, Drafts } from './drafts.js';
import { outcomeOf } from '../requests/outcomes.js';
import type { Phase, Phases } from './phases.js';
import { AT_QUORUM, type AttemptName, type Decision, type Resolver } from './resolver.js';
import type { TransactionFields, TransactionSender } from '../requests/transaction-sender.js';

const AT_ALL = consistencyFlags(CONSISTENCY.all);

export type CommitResult =
  /** Nothing was changed, and the drafts have the failure. */
  | { readonly outcome: 'aborted' }
  | { readonly outcome: 'committed'; readonly written: readonly number[] }
  | { readonly outcome: 'unknown'; readonly written: readonly number[]; readonly error: Uint8Array };

export interface CommitParts {
  readonly sender: TransactionSender;
  readonly resolver: Resolver;
  readonly order: Pick<MessageOrder, 'confirm' | 'follow'>;
  /** PUBLISH and SPUBLISH commands. */
  readonly messages: Uint8Array | undefined;
  readonly drafts: Drafts;
  readonly phases: Phases;
  readonly id: string;
  /** With the client's level. */
  readonly fields: TransactionFields;
  /** Whether that level, or the store's default in its place, is ALL. */
  readonly needsAllOwners: boolean;
  readonly awaitsParticipants: boolean;
  readonly hasSeveralClients: boolean;
  beginPhase(phase: Phase): void;
  onResult(result: CommitResult): void;
}

export class TwoPhaseCommit {
  /** Undefined if no partition has changes, and there are no messages. */
  private readonly home: Draft | undefined;
  private readonly participants: readonly number[];
  private readonly written: readonly number[];
  private readonly signedParts: readonly number[] | undefined;

  constructor(private readonly parts: CommitParts) {
    const drafts = [...parts.drafts.byPartition.values()].toSorted((a, b) => a.partition - b.partition);
    const changed = drafts.filter(({ hasChanges }) => hasChanges);
    const held = parts.messages === undefined ? changed : drafts;
    this.written = changed.map(({ partition }) => partition);
    this.home = changed.at(0) ?? held.at(0);
    this.participants = held.filter((draft) => draft !== this.home).map(({ partition }) => partition);
    this.signedParts = countSignedParts(changed);
  }

  start(): void {
    const { drafts, order, messages, beginPhase } = this.parts;
    const others = [...drafts.byPartition.values()].filter((draft) => draft !== this.home);
    if (others.length > 0) beginPhase('prepare');
    this.parts.resolver.sendDelayed();
    drafts.send(this.votesOf(others), () =>
      order.follow(messages !== undefined && this.mayCommit() ? drafts.receipts : [], () => this.onVotes()),
    );
  }

  /** The fields of `prepare` and `commit`. A failover must not lose either while another partition keeps its part. */
  protected get durableFields(): TransactionFields {
    const { fields, needsAllOwners } = this.parts;
    if (this.participants.length === 0) return fields;
    return { ...fields, levelFlags: needsAllOwners ? AT_ALL : AT_QUORUM };
  }

  protected mayCommit(): boolean {
    return this.parts.drafts.failure === undefined;
  }

  /** Whether the reply to `commit` proves that it had no effect. */
  protected isRefused(reply: TransactionReply): boolean {
    return outcomeOf(reply) === 'aborted';
  }

  protected mayForget(decision: Decision, isResolved: boolean): boolean {
    return decision === 'committed' && isResolved;
  }

  /** A `prepare` that reports the messages in flight must be for one partition. */
  private votesOf(drafts: readonly Draft[]): DraftCall[] {
    const { home, signedParts } = this;
    const { sender, messages } = this.parts;
    const isPrepared = (draft: Draft): boolean => home !== undefined && (draft.hasChanges || messages !== undefined);
    const alike = new Map<number, number[]>();
    for (const draft of drafts) {
      const key = isPrepared(draft) ? draft.step : -1 - draft.step;
      if (alike.get(key)?.push(draft.partition) === undefined) alike.set(key, [draft.partition]);
    }
    return [...alike].flatMap(([key, partitions]) => {
      const [fields, request]: [TransactionFields, DraftRequest] =
        home === undefined || key < 0
          ? [this.parts.fields, { kind: 'release' }]
          : [this.durableFields, { kind: 'prepare', home: home.partition, signedParts }];
      const groups = messages === undefined ? sender.groupsOf(partitions) : partitions.map((each) => [each]);
      return groups.map((group) => ({ partition: group[0], group, fields, request }));
    });
  }

  private onVotes(): void {
    const { sender, id, messages, beginPhase, onResult } = this.parts;
    const { home, participants, written } = this;
    if (!this.mayCommit()) return onResult({ outcome: 'aborted' });
    if (home === undefined) return onResult({ outcome: 'committed', written });
    beginPhase('commit');
    const request = {
      kind: 'commit',
      id,
      step: home.step,
      participants,
      messages,
      signedParts: this.signedParts,
    } as const;
    sender.send(this.durableFields, home.partition, request, (reply) => this.onCommitReply(home.partition, reply));
  }

  private onCommitReply(home: number, reply: TransactionReply): void {
    const { drafts, order, onResult } = this.parts;
    const { written } = this;
    const finish = (): void => this.finish(home, 'committed', { outcome: 'committed', written });
    if (reply.status === 'done') return reply.receipt === undefined ? finish() : order.confirm(reply.receipt, finish);
    if (!this.isRefused(reply)) return this.settleDoubt(home, new Uint8Array(reply.replies));
    drafts.fail(reply);
    onResult({ outcome: 'aborted' });
  }

  /**
   * The answer `aborted` is safe to pass to the participants, but it proves nothing to the client: recovery may have
   * finished the transaction and removed the decision. A home without participants never logs one.
   */
  private settleDoubt(home: number, error: Uint8Array): void {
    const { resolver, id, fields, needsAllOwners, phases, beginPhase, onResult } = this.parts;
    const { written } = this;
    const unknown: CommitResult = { outcome: 'unknown', written, error };
    if (this.participants.length === 0) {
      resolver.discard({ storeId: fields.storeId, id }, home);
      return onResult(unknown);
    }
    phases.end('unknown');
    beginPhase('outcome');
    resolver.askOutcome({ ...fields, id }, home, (decision) => {
      if (decision === undefined) return onResult(unknown);
      const isConfirmed = decision === 'committed' && !needsAllOwners;
      this.finish(home, decision, isConfirmed ? { outcome: 'committed', written } : unknown);
    });
  }

  /** `resolve` is sent before the client's reply, so that it precedes the client's next operations. */
  private finish(home: number, decision: Decision, result: CommitResult): void {
    const { resolver, id, fields, phases, awaitsParticipants, hasSeveralClients, onResult } = this.parts;
    if (this.participants.length === 0) return onResult(result);
    phases.end();
    const phase = phases.detach('resolve');
    const attempt: AttemptName = { storeId: fields.storeId, id, trace: phase.trace, tracker: fields.tracker };
    const onResolved = (isResolved: boolean): void => {
      phase.end(isResolved ? undefined : 'unresolved');
      if (this.mayForget(decision, isResolved)) resolver[hasSeveralClients ? 'forgetSoon' : 'forget'](attempt, home);
      if (awaitsParticipants) onResult(result);
    };
    resolver.resolve(attempt, this.participants, decision, onResolved, hasSeveralClients && !awaitsParticipants);
    if (!awaitsParticipants) onResult(result);
  }
}

/** For each change, counts the drafts that have its records with ids. Returns undefined if there are none. */
function countSignedParts(drafts: readonly Draft[]): number[] | undefined {
  const counts: number[] = [];
  for (const { hasChangeIds, signedChanges } of drafts) {
    if (!hasChangeIds) continue;
    for (const change of signedChanges ?? [0]) counts[change] = (counts[change] ?? 0) + 1;
  }
  return counts.length === 0 ? undefined : Array.from(counts, (count: number | undefined) => count ?? 0);
}
