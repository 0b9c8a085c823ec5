/**
 * Records of a group from before this node had a copy of it: other owners have them still, and are asked for them by the one that leads. What
 * has happened is for those who follow changes, and is not kept here.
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
import { DecodeError } from '#libs/foundation/kernel';
import type { Position } from '#libs/durability/ownership';
import type { Bus } from '#libs/foundation/ports';
import type { TailOutcome, TailRead, TailStart, TailVisitor } from '#libs/durability/replication';
import type { Subjects } from '#libs/protocol/wire';

/** Questions under way at once. */
const MAX_ASKED = 32;
/** Questions that wait for one of those; beyond, what is asked for counts as gone, and is asked for again by who needs it. */
const MAX_WAITING = 16 * 1024;
/** The least time that there is: from the beginning. */
const BEGINNING_MS = 1;

/** `isSure`: all who may have it have answered, or one has all of it. */
type OnAnswer = (answer: SuffixAnswer | undefined, isSure: boolean) => void;

export interface PeerRecordsParts {
  readonly data: Bus;
  readonly subjects: Subjects;
  /** Nodes that may have the group's records, this one left out. */
  peersOf(group: number): Iterable<string>;
  /** The last record of each epoch in this node's log, as far as it knows them. */
  vectorOf(group: number): readonly Position[];
}

export class PeerRecords {
  /** By group that was asked about: a record that this node has itself. Who has it too has the same before it. */
  private readonly common = new Map<number, Position>();
  private readonly events = new EventReader();
  private asked = 0;
  private readonly waiting: (() => void)[] = [];

  constructor(private readonly parts: PeerRecordsParts) {}

  /**
   * Finds the record before everything that has happened in the group since that millisecond; `common`: one of those that this node has.
   * Where nobody has it all, what reaches back furthest; undefined where nobody can tell. `isSure`: nobody who is away may have more.
   */
  find(
    group: number,
    wallMs: number,
    common: Position,
    done: (start: TailStart | undefined, isSure: boolean) => void,
  ): void {
    this.common.set(group, common);
    const sinceMs = Math.max(BEGINNING_MS, wallMs);
    this.ask({ group, after: common, maxBytes: 1, vector: this.vectorFrom(group, common), sinceMs }, (answer, isSure) =>
      done(answer && { after: answer.common, wholeFromMs: wholeFromMs(answer) }, isSure),
    );
  }

  /** Records behind one that {@link find} has answered, or that was read here. */
  read({ group, after, maxBytes }: TailRead, visit: TailVisitor, done: (outcome: TailOutcome) => void): void {
    const common = this.common.get(group);
    // Peers supply records only up to the common one. An empty answer would make the reader wait forever.
    if (common === undefined || after.sequence >= common.sequence) return done('gone');
    const bytes = Math.min(maxBytes, CONFLICT_BOUNDS.pageBytes);
    this.ask({ group, after, maxBytes: bytes, vector: this.vectorFrom(group, common), sinceMs: 0 }, (answer) => {
      const isThere = answer !== undefined && answer.outcome !== 'gone';
      done(isThere && this.visitAll(answer, common.sequence, visit) ? 'read' : 'gone');
    });
  }

  /** Fellows forget old epochs sooner than their records: a later record that they share shows as well that they have the common one. */
  private vectorFrom(group: number, common: Position): readonly Position[] {
    const later = this.parts.vectorOf(group).filter(({ epoch }) => epoch > common.epoch);
    return [common, ...later.slice(1 - CONFLICT_BOUNDS.maxEpochs)];
  }

  /** False where the records do not read. */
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

  /** Behind the common record logs may differ. */
  private lengthUpTo(sequence: number, records: Uint8Array): number {
    const { events } = this;
    let length = 0;
    events.open(records);
    while (events.advance() && events.sequence <= sequence) length = events.recordOffset + events.recordLength;
    return length;
  }

  /** One after the other, until somebody has it. */
  private ask(asked: SuffixAsked, onAnswer: OnAnswer): void {
    if (this.waiting.length >= MAX_WAITING) return onAnswer(undefined, false);
    if (this.asked >= MAX_ASKED) return void this.waiting.push(() => this.ask(asked, onAnswer));
    this.asked++;
    this.askNext([...this.parts.peersOf(asked.group)], encodeSuffixAsked(asked), (answer, isSure) => {
      this.asked--;
      onAnswer(answer, isSure);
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

/** Of an answer by time; 0 where all that was asked for is there. */
function wholeFromMs({ outcome, batches }: SuffixAnswer): number {
  return outcome === 'gone' ? batches[0].wallMs : 0;
}

/** Undefined where it has nothing of what was asked for. */
function answerIn(payload: Uint8Array): SuffixAnswer | undefined {
  try {
    const answer = decodeSuffixAnswer(payload);
    const { outcome, batches } = answer;
    const isNothing = outcome === 'gone' && (batches.length !== 1 || batches[0].records.length > 0);
    return isNothing || outcome === 'too-long' ? undefined : answer;
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}
