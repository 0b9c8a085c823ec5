/**
 * Gives others what this node has of a partition's histories: its next primary gets them along with the partition; another owner, who has a
 * copy of the partition and not of what was before, asks for one store's after the other, page by page.
 */
import { contains } from '#libs/durability/conflicts';
import { DecodeError } from '#libs/foundation/kernel';
import type { Bus, BusSubscription, TimerHandle } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import type { NodeStores } from '../../node/node-stores.js';
import { PastCopy, type PastCopyParts } from './past-copy.js';
import { decodePastAsked, encodePast, PAST_HEAD_BYTES, type PastAnswer, type PastAsked } from './past-messages.js';

/** Loans at once; each holds a piece in memory. */
const MAX_LOANS = 16;
/** Nobody has asked for the next page for so long: it is not wanted any more. */
const KEPT_MS = 10_000;

const NONE: PastAnswer = { outcome: 'none', bytes: new Uint8Array(0) };
const LATER: PastAnswer = { ...NONE, outcome: 'later' };

type Reply = (answer: PastAnswer) => void;

interface Loan {
  readonly copy: PastCopy;
  /** That is to be asked for next. */
  page: number;
  /** What is still to be sent of the piece that was read last. */
  rest: Uint8Array;
  expiry: TimerHandle;
}

export interface PastLenderParts extends PastCopyParts {
  readonly data: Bus;
  readonly subjects: Subjects;
  readonly options: { readonly nodeId: string };
  readonly stores: NodeStores;
  /** Runs what reads what others have sent. */
  guard(action: () => void): void;
}

export class PastLender {
  private readonly loans = new Map<number, Loan>();
  private subscription: BusSubscription | undefined;

  constructor(private readonly parts: PastLenderParts) {}

  /** Answers other owners from now on: what an earlier process has left is known. */
  start(): void {
    const { data, subjects, options, guard } = this.parts;
    this.subscription = data.subscribe(subjects.pastOf(options.nodeId), ({ payload, replyTo }) => {
      if (replyTo !== undefined)
        guard(() => this.answer(payload, (answer) => data.publish(replyTo, encodePast(answer))));
    });
  }

  stop(): void {
    this.subscription?.unsubscribe();
    for (const { expiry } of this.loans.values()) expiry.cancel();
  }

  /** All histories of a partition, as they are now. */
  all(partition: number): PastCopy | undefined {
    const { book, stores } = this.parts;
    const pasts = [...book.stores.values()].flatMap((store) => {
      const entries = stores.byId.get(store.storeId);
      const { sinceMs, endings } = store.shards[partition];
      return entries === undefined || sinceMs === 0 ? [] : { store, endings, sequence: entries.sequenceIn(partition) };
    });
    return pasts.length === 0 ? undefined : new PastCopy(this.parts, partition, pasts);
  }

  /** Throws DecodeError where the question is not well-formed; else answers once, perhaps later. */
  private answer(question: Uint8Array, reply: Reply): void {
    const asked = decodePastAsked(question);
    if (asked.partition >= this.parts.stores.positions.partitionCount) {
      throw new DecodeError(`partition ${asked.partition}, which there is not`);
    }
    if (asked.page === 0) return this.begin(asked, reply);
    const loan = this.loans.get(asked.loan);
    if (loan === undefined || loan.page !== asked.page || loan.copy.isReading) reply(LATER);
    else this.goOn(asked.loan, loan, reply);
  }

  private begin({ loan: id, storeId, partition, upTo }: PastAsked, reply: Reply): void {
    const { book, stores } = this.parts;
    const store = book.stores.get(storeId);
    const entries = stores.byId.get(storeId);
    if (store === undefined || entries === undefined) return reply(NONE);
    const { sinceMs, pastUpTo, endings } = store.shards[partition];
    // Another owner's may be arriving here.
    if (sinceMs === 0) return reply(pastUpTo > 0 ? LATER : NONE);
    const hasAll = contains(stores.positions.vector(entries.groupIn(partition)), upTo);
    if (!hasAll || this.loans.size >= MAX_LOANS) return reply(LATER);
    const copy = new PastCopy(this.parts, partition, [{ store, endings, sequence: upTo.sequence }]);
    const loan = { copy, page: 0, rest: NONE.bytes, expiry: this.expiryOf(id) };
    this.loans.set(id, loan);
    this.goOn(id, loan, reply);
  }

  private goOn(id: number, loan: Loan, reply: Reply): void {
    loan.expiry.cancel();
    loan.expiry = this.expiryOf(id);
    if (loan.rest.length > 0) return reply(this.nextPage(loan));
    loan.copy.next((piece) => {
      if (piece === undefined) {
        this.end(id);
        return reply(LATER);
      }
      loan.rest = piece;
      reply(this.nextPage(loan));
      if (loan.copy.isOver && loan.rest.length === 0) this.end(id);
    });
  }

  private nextPage(loan: Loan): PastAnswer {
    const { rest } = loan;
    const length = this.parts.data.maxPayloadBytes - PAST_HEAD_BYTES;
    loan.page++;
    loan.rest = rest.subarray(length);
    return { outcome: loan.rest.length > 0 ? 'part' : 'piece', bytes: rest.subarray(0, length) };
  }

  private expiryOf(id: number): TimerHandle {
    return this.parts.timers.after(KEPT_MS, () => this.end(id));
  }

  private end(id: number): void {
    this.loans.get(id)?.expiry.cancel();
    this.loans.delete(id);
  }
}
