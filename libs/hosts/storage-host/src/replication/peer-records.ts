/**
 * Fetches a group's records from before this node had a replica of it. The primary asks other owners that still have
 * them. The records are only passed on to feed readers, and are not stored here.
 */
import {
  CONFLICT_BOUNDS,
  CONFLICT_TIMES,
  decodeSuffixAnswer,
  encodeSuffixAsked,
  type SuffixAnswer,
  type SuffixAsked,
} from '#libs/durability/conflicts';
import { EventReader } from '#libs/data/events';
import { DecodeError, unlessMalformed } from '#libs/foundation/kernel';
import type { Position } from '#libs/durability/ownership';
import type { Bus } from '#libs/foundation/ports';
import type { TailOutcome, TailRead, TailStart, TailVisitor } from '#libs/durability/replication';
import type { Subjects } from '#libs/protocol/wire';

/** The most requests in flight. */
const MAX_ASKED = 32;
/** The most queued requests. Further ones report the records as gone, and the caller asks again. */
const MAX_WAITING = 16 * 1024;
/** The smallest valid time, which means from the beginning. */
const BEGINNING_MS = 1;

/** As the sequence of a common record: any log with the epoch will do, and the reader stops at that epoch itself. */
export const WHOLE_EPOCH = 0;

/** `isCertain` means that all nodes that may have the records have replied, or that one has all of them. */
type OnAnswer = (answer: SuffixAnswer | undefined, isCertain: boolean) => void;

export interface PeerRecordsParts {
  readonly data: Bus;
  readonly subjects: Subjects;
  /** Returns the other nodes that may have the group's records. */
  peersOf(group: number): Iterable<string>;
  /** Returns the last known record of each epoch in this node's log. */
  vectorOf(group: number): readonly Position[];
}

export class PeerRecords {
  /** By requested group, a record that this node has. A peer that shares it also has the same records before it. */
  private readonly common = new Map<number, Position>();
  private readonly events = new EventReader();
  private asked = 0;
  private readonly waiting: (() => void)[] = [];

  constructor(private readonly parts: PeerRecordsParts) {}

  /**
   * Finds the record that precedes all the group's changes since `wallMs`. `common` is a record that this node has. If
   * no peer has all changes, the result is the earliest available start, or undefined if no peer knows one. `isCertain`
   * means that no absent peer can have more.
   */
  find(
    group: number,
    wallMs: number,
    common: Position,
    done: (start: TailStart | undefined, isCertain: boolean) => void,
  ): void {
    this.common.set(group, common);
    const sinceMs = Math.max(BEGINNING_MS, wallMs);
    this.ask(
      { group, after: common, maxBytes: 1, vector: this.vectorFrom(group, common), sinceMs },
      (answer, isCertain) => done(answer && { after: answer.common, wholeFromMs: wholeFromMs(answer) }, isCertain),
    );
  }

  /** Reads the records after a position that {@link find} or an earlier read returned. */
  read({ group, after, maxBytes }: TailRead, visit: TailVisitor, done: (outcome: TailOutcome) => void): void {
    const common = this.common.get(group);
    // Peers supply records only up to the common one. An empty answer would make the reader wait forever.
    if (common === undefined) return done('gone');
    const upTo = common.sequence === WHOLE_EPOCH ? Infinity : common.sequence;
    if (after.sequence >= upTo) return done('gone');
    const bytes = Math.min(maxBytes, CONFLICT_BOUNDS.pageBytes);
    this.ask({ group, after, maxBytes: bytes, vector: this.vectorFrom(group, common), sinceMs: 0 }, (answer) => {
      const isAvailable = answer !== undefined && answer.outcome !== 'gone';
      done(isAvailable && this.visitAll(answer, upTo, visit) ? 'read' : 'gone');
    });
  }

  /**
   * Peers forget old epochs before they drop their records. A shared later record also proves that they have the common
   * one.
   */
  private vectorFrom(group: number, common: Position): readonly Position[] {
    const later = this.parts.vectorOf(group).filter(({ epoch }) => epoch > common.epoch);
    return [common, ...later.slice(1 - CONFLICT_BOUNDS.maxEpochs)];
  }

  /** Returns false if the records are malformed. */
  private visitAll({ batches }: SuffixAnswer, upTo: number, visit: TailVisitor): boolean {
    try {
      for (const { records, wallMs, logical } of batches) {
        const length = this.lengthUpTo(upTo, records);
        if (length > 0) visit(records, 0, length, wallMs, logical);
      }
      return true;
    } catch (error) {
      if (error instanceof DecodeError) return false;
      throw error;
    }
  }

  /** Stops at the common record, after which the logs may differ. */
  private lengthUpTo(sequence: number, records: Uint8Array): number {
    const { events } = this;
    let length = 0;
    events.open(records);
    while (events.advance() && events.sequence <= sequence) length = events.recordOffset + events.recordLength;
    return length;
  }

  /** Asks one peer after another until one has the records. */
  private ask(asked: SuffixAsked, onAnswer: OnAnswer): void {
    if (this.waiting.length >= MAX_WAITING) return onAnswer(undefined, false);
    if (this.asked >= MAX_ASKED) return void this.waiting.push(() => this.ask(asked, onAnswer));
    this.asked++;
    this.askNext([...this.parts.peersOf(asked.group)], encodeSuffixAsked(asked), (answer, isCertain) => {
      this.asked--;
      onAnswer(answer, isCertain);
      this.waiting.shift()?.();
    });
  }

  private askNext(
    peers: string[],
    question: Uint8Array,
    onAnswer: OnAnswer,
    best?: SuffixAnswer,
    haveAllAnswered = true,
  ): void {
    const { data, subjects } = this.parts;
    const peer = peers.pop();
    if (peer === undefined) return onAnswer(best, haveAllAnswered);
    data.request(subjects.suffixOf(peer), question, CONFLICT_TIMES.pageMs, (outcome) => {
      const answer = outcome.ok ? answerIn(outcome.message.payload) : undefined;
      if (answer !== undefined && answer.outcome !== 'gone') return onAnswer(answer, true);
      const isBetter = answer !== undefined && (best === undefined || wholeFromMs(answer) < wholeFromMs(best));
      this.askNext(peers, question, onAnswer, isBetter ? answer : best, haveAllAnswered && outcome.ok);
    });
  }
}

/**
 * For a reply to a search by time, returns the time from which the peer's log is complete, or 0 if it covers the
 * request.
 */
function wholeFromMs({ outcome, batches }: SuffixAnswer): number {
  return outcome === 'gone' ? batches[0].wallMs : 0;
}

/** Returns undefined if the peer has none of the requested records. */
function answerIn(payload: Uint8Array): SuffixAnswer | undefined {
  const answer = unlessMalformed(() => decodeSuffixAnswer(payload));
  if (answer === undefined) return undefined;
  const { outcome, batches } = answer;
  const isNothing = outcome === 'gone' && (batches.length !== 1 || batches[0].records.length > 0);
  return isNothing || outcome === 'too-long' ? undefined : answer;
}
