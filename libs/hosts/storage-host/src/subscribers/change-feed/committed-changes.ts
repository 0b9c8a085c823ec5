/**
 * The changes of stores that have copies. Whoever leads a partition tells all of it that is committed, also what happened under the primaries
 * before: its log has the same records with the same times, so their changes have the same ids. What only one node has is told by nobody.
 */
import {
  ChangeExtractor,
  type ChangeId,
  type ChangesAnswer,
  type ChangesAsked,
  compareIds,
  FEED_LEVELS,
  FIRST_ID,
  idText,
  LAST_SEQUENCE,
} from '#libs/data/change-feed';
import { partitionOf, type TailStart } from '#libs/durability/replication';
import { GroupLane } from './group-lane.js';
import { type CursorPiece, LaneCursor } from './lane-cursor.js';
import type { LedGroups } from './led-groups.js';
import { addPartition, noPartitions } from './partition-bits.js';

/** Readers at different places at once. */
const MAX_CURSORS = 8;
const IDLE_MS = 10_000;
/** For one answer. */
const MAX_WAITING = 64;
/** Gateways take a node that says nothing for longer to be down. */
const PATIENCE_MS = 500;
const NO_CHANGES = new Uint8Array(0);

export interface CommittedAsked extends ChangesAsked {
  /** Copies that the store is to have, and what its feed says. */
  readonly factor: number;
  readonly level: number;
}

type OnAnswer = (answer: ChangesAnswer) => void;

/** An answer that is being looked for, and who waits for it. */
interface Search {
  readonly asked: CommittedAsked;
  waiting: { readonly done: OnAnswer; readonly sinceMs: number }[];
}

interface OpenCursor {
  readonly storeId: number;
  readonly level: number;
  readonly generation: number;
  readonly groups: readonly number[];
  readonly cursor: LaneCursor;
  lastUsedMs: number;
}

export interface CommittedChangesParts {
  readonly groups: LedGroups;
  readonly partitionCount: number;
  nowMs(): number;
  /** The last id that a change until now may have. */
  closed(): ChangeId;
}

export class CommittedChanges {
  /** Those that are being read are in no list. */
  private cursors: OpenCursor[] = [];

  /** By what was asked. */
  private readonly searches = new Map<string, Search>();

  constructor(private readonly parts: CommittedChangesParts) {}

  /** Answers once, perhaps later. Who asks for the same meanwhile waits for the same search: a long one is not begun again and again. */
  read(asked: CommittedAsked, done: OnAnswer): void {
    const { storeId, factor, level, after, maxBytes } = asked;
    const question = [storeId, factor, level, idText(after), maxBytes].join(' ');
    const requester = { done, sinceMs: this.parts.nowMs() };
    const underWay = this.searches.get(question);
    if (underWay !== undefined) {
      if (underWay.waiting.length < MAX_WAITING) underWay.waiting.push(requester);
      else done(this.nothing(asked));
      return;
    }
    const search: Search = { asked, waiting: [requester] };
    this.searches.set(question, search);
    this.find(asked, (answer) => {
      this.searches.delete(question);
      for (const each of search.waiting) each.done(answer);
    });
  }

  /** Forgets readers that have not come for a while, and has those ask again who wait for long. */
  tick(): void {
    const nowMs = this.parts.nowMs();
    this.cursors = this.cursors.filter(({ lastUsedMs }) => nowMs - lastUsedMs <= IDLE_MS);
    for (const search of this.searches.values()) {
      const late = search.waiting.filter(({ sinceMs }) => nowMs - sinceMs >= PATIENCE_MS);
      search.waiting = search.waiting.filter((each) => !late.includes(each));
      for (const { done } of late) done(this.nothing(search.asked));
    }
  }

  private find(asked: CommittedAsked, done: OnAnswer): void {
    const { generation } = this.parts.groups;
    this.cursors = this.cursors.filter((each) => each.generation === generation);
    const at = this.cursors.findIndex(
      ({ storeId, level, cursor }) => storeId === asked.storeId && level === asked.level && cursor.covers(asked.after),
    );
    if (at >= 0) return this.resume(this.cursors.splice(at, 1)[0], asked, done);
    this.open(asked, (opened, wholeFromMs, isSure) => {
      const first = wholeFromMs === 0 ? FIRST_ID : { ms: wholeFromMs, sequence: LAST_SEQUENCE };
      if (compareIds(first, asked.after) <= 0) this.resume(opened, asked, done);
      // Nobody is told that changes are gone while an owner that is away may have them; from the start on, what is there will do.
      else
        done(
          isSure || compareIds(asked.after, FIRST_ID) === 0 ? { ...this.nothing(asked), first } : this.nothing(asked),
        );
    });
  }

  private open(asked: CommittedAsked, done: (opened: OpenCursor, wholeFromMs: number, isSure: boolean) => void): void {
    const { storeId, factor, level, after } = asked;
    const { groups: led, partitionCount, closed, nowMs } = this.parts;
    const { generation } = led;
    const levels = new Uint8Array(0x1_0000).fill(FEED_LEVELS.off);
    levels[storeId] = level;
    const extractor = new ChangeExtractor(partitionCount, levels, () => false);
    const groups = led.of(factor);
    const lanes: GroupLane[] = [];
    let wholeFromMs = 0;
    let areSure = true;
    const finish = (): void => {
      const cursor = new LaneCursor(after, lanes, closed, nowMs);
      done({ storeId, level, generation, groups, cursor, lastUsedMs: 0 }, wholeFromMs, areSure);
    };
    const add = (group: number, start: TailStart, isSure: boolean): void => {
      areSure &&= isSure;
      lanes.push(new GroupLane(group, start, after, led, extractor));
      wholeFromMs = Math.max(wholeFromMs, start.wholeFromMs);
      if (lanes.length === groups.length) finish();
    };
    if (groups.length === 0) finish();
    for (const group of groups) led.find(group, after.ms, (start, isSure) => add(group, start, isSure));
  }

  private resume(opened: OpenCursor, asked: CommittedAsked, done: OnAnswer): void {
    const { parts } = this;
    opened.cursor.read(asked.after, asked.maxBytes, (piece) => {
      // Another one may lead by now, and nobody knows what became of what was read.
      if (piece === undefined || opened.generation !== parts.groups.generation) return done(this.nothing(asked));
      opened.lastUsedMs = parts.nowMs();
      this.cursors.push(opened);
      if (this.cursors.length > MAX_CURSORS) this.cursors.shift();
      done(this.answerOf(opened, piece));
    });
  }

  private answerOf({ groups }: OpenCursor, { upTo, changes }: CursorPiece): ChangesAnswer {
    const partitions = noPartitions(this.parts.partitionCount);
    for (const group of groups) if (this.parts.groups.isSure(group)) addPartition(partitions, partitionOf(group));
    return { upTo, first: FIRST_ID, earlier: [], partitions, changes };
  }

  /** Whoever asks asks again. */
  private nothing({ after }: CommittedAsked): ChangesAnswer {
    const partitions = noPartitions(this.parts.partitionCount);
    return { upTo: after, first: FIRST_ID, earlier: [], partitions, changes: NO_CHANGES };
  }
}
