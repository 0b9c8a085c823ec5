/**
 * Reads the changes of replicated stores. A partition's primary reports all committed changes, including those made
 * under earlier primaries: its log has the same records with the same times, so the changes have the same ids.
 * Uncommitted changes are never reported.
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
  lastIdIn,
} from '#libs/data/change-feed';
import { partitionOf, type TailStart } from '#libs/durability/replication';
import { NO_BYTES } from '#libs/foundation/kernel';
import { GroupLane } from './group-lane.js';
import { type CursorPiece, LaneCursor } from './lane-cursor.js';
import type { FeedGroups } from './led-groups.js';
import { addPartition, noPartitions } from './partition-bits.js';

/** The most concurrent readers at different positions. */
const MAX_CURSORS = 8;
const IDLE_MS = 10_000;
/** The most requests that may wait for one search. */
const MAX_WAITING = 64;
/** Gateways consider a node down if it is silent for longer. */
const MAX_WAIT_MS = 500;

export interface CommittedAsked extends ChangesAsked {
  /** The store's replication factor and feed level. */
  readonly factor: number;
  readonly level: number;
}

type OnAnswer = (answer: ChangesAnswer) => void;

/** A search in progress, and the requests that wait for it. */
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
  readonly groups: FeedGroups;
  readonly partitionCount: number;
  nowMs(): number;
  /** Returns the highest id that a change up to now can have. */
  closed(): ChangeId;
}

export class CommittedChanges {
  /** A cursor is taken out of this list while it is being read. */
  private cursors: OpenCursor[] = [];

  /** By request parameters. */
  private readonly searches = new Map<string, Search>();

  constructor(private readonly parts: CommittedChangesParts) {}

  /**
   * Calls back exactly once, possibly later. Identical requests share one search, so that a long one is not restarted
   * repeatedly.
   */
  read(asked: CommittedAsked, done: OnAnswer): void {
    const { storeId, factor, level, after, maxBytes } = asked;
    const question = [storeId, factor, level, idText(after), maxBytes].join(' ');
    const requester = { done, sinceMs: this.parts.nowMs() };
    const running = this.searches.get(question);
    if (running !== undefined) {
      if (running.waiting.length < MAX_WAITING) running.waiting.push(requester);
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

  /** Drops idle cursors, and sends an empty answer to requests that have waited long, so that they are repeated. */
  tick(): void {
    const nowMs = this.parts.nowMs();
    this.cursors = this.cursors.filter(({ lastUsedMs }) => nowMs - lastUsedMs <= IDLE_MS);
    for (const search of this.searches.values()) {
      const late = search.waiting.filter(({ sinceMs }) => nowMs - sinceMs >= MAX_WAIT_MS);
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
    this.open(asked, (opened, wholeFromMs, isCertain) => {
      const first = wholeFromMs === 0 ? FIRST_ID : lastIdIn(wholeFromMs);
      if (compareIds(first, asked.after) <= 0) this.resume(opened, asked, done);
      // Do not report changes as trimmed while an absent owner may have them. A reader from the start takes whatever
      // exists.
      else
        done(
          isCertain || compareIds(asked.after, FIRST_ID) === 0
            ? { ...this.nothing(asked), first }
            : this.nothing(asked),
        );
    });
  }

  private open(
    asked: CommittedAsked,
    done: (opened: OpenCursor, wholeFromMs: number, isCertain: boolean) => void,
  ): void {
    const { storeId, factor, level, after } = asked;
    const { groups: led, partitionCount, closed, nowMs } = this.parts;
    const { generation } = led;
    const extractor = ChangeExtractor.ofStore(storeId, level, partitionCount);
    const groups = led.of(factor);
    const lanes: GroupLane[] = [];
    let wholeFromMs = 0;
    let areCertain = true;
    const finish = (): void => {
      const cursor = new LaneCursor(after, lanes, closed, nowMs, level === FEED_LEVELS.replay);
      done({ storeId, level, generation, groups, cursor, lastUsedMs: 0 }, wholeFromMs, areCertain);
    };
    const add = (group: number, start: TailStart, isCertain: boolean): void => {
      areCertain &&= isCertain;
      lanes.push(new GroupLane(group, start, after, led, extractor));
      wholeFromMs = Math.max(wholeFromMs, start.wholeFromMs);
      if (lanes.length === groups.length) finish();
    };
    if (groups.length === 0) finish();
    for (const group of groups) led.find(group, after.ms, (start, isCertain) => add(group, start, isCertain));
  }

  private resume(opened: OpenCursor, asked: CommittedAsked, done: OnAnswer): void {
    const { parts } = this;
    opened.cursor.read(asked.after, asked.maxBytes, (piece) => {
      // Another node may lead by now, so the outcome of the records just read is unknown.
      if (piece === undefined || opened.generation !== parts.groups.generation) return done(this.nothing(asked));
      opened.lastUsedMs = parts.nowMs();
      this.cursors.push(opened);
      if (this.cursors.length > MAX_CURSORS) this.cursors.shift();
      done(this.answerOf(opened, piece));
    });
  }

  private answerOf({ groups }: OpenCursor, { upTo, changes }: CursorPiece): ChangesAnswer {
    const partitions = noPartitions(this.parts.partitionCount);
    for (const group of groups) if (this.parts.groups.isCertain(group)) addPartition(partitions, partitionOf(group));
    return { upTo, first: FIRST_ID, earlier: [], partitions, changes };
  }

  /** Returns an empty answer, which makes the requester ask again. */
  private nothing({ after }: CommittedAsked): ChangesAnswer {
    const partitions = noPartitions(this.parts.partitionCount);
    return { upTo: after, first: FIRST_ID, earlier: [], partitions, changes: NO_BYTES };
  }
}
