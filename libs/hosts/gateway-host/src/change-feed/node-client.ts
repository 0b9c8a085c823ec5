/** Asks all storage nodes for a store's changes behind an id, and puts what they answer in order. */
import {
  ANSWER_BYTES,
  type ChangeId,
  type ChangesAnswer,
  decodeChangesAnswer,
  earlierId,
  encodeChangesAsked,
  LAST_ID,
  mergeAnswers,
  type MergedChanges,
} from '#libs/data/change-feed';
import { isReachable, type RoutingTable } from '#libs/control/cluster';
import type { Bus } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';

export interface NodeClientParts {
  readonly data: Bus;
  readonly subjects: Subjects;
  readonly timeoutMs: () => number;
  routing(): RoutingTable | undefined;
  /** Runs what reads an answer that may be malformed. */
  guard(action: () => void): void;
}

const NOBODY: ReadonlySet<number> = new Set();

type Answers = ReadonlyMap<string, ChangesAnswer>;

export class NodeClient {
  constructor(private readonly parts: NodeClientParts) {}

  /** `undefined`: a node that has to answer does not, or says what does not read. */
  changes(storeId: number, after: ChangeId, done: (merged: MergedChanges | undefined) => void): void {
    this.ask(storeId, after, ANSWER_BYTES, (answers) => {
      let merged: MergedChanges | undefined;
      if (answers !== undefined) this.parts.guard(() => (merged = mergeAnswers(answers, after)));
      done(merged);
    });
  }

  /** Up to where nothing can happen any more. */
  closed(storeId: number, done: (closed: ChangeId | undefined) => void): void {
    this.ask(storeId, LAST_ID, 0, (answers) => {
      if (answers === undefined) return done(undefined);
      done([...answers.values()].map(({ upTo }) => upTo).reduce(earlierId, LAST_ID));
    });
  }

  /** How late it is for the storage nodes, by the one that is furthest; `undefined` as above. */
  timeMs(done: (nowMs: number | undefined) => void): void {
    this.ask(0, LAST_ID, 0, (answers) => {
      if (answers === undefined) return done(undefined);
      done(Math.max(...[...answers.values()].map(({ upTo }) => upTo.ms)) + 1);
    });
  }

  /**
   * Each node that may write has to answer, also where it has nothing to tell: what it writes next is later than what it says. So has the one that
   * alone has a store's entries, while others lead its partitions: it may have changes that nobody was told yet.
   */
  private ask(storeId: number, after: ChangeId, maxBytes: number, done: (answers: Answers | undefined) => void): void {
    const { data, subjects, timeoutMs, guard } = this.parts;
    const routing = this.parts.routing();
    if (routing === undefined || routing.primaryOf.some((primary) => primary < 0)) return done(undefined);
    const question = encodeChangesAsked({ storeId, after, maxBytes });
    const answers = new Map<string, ChangesAnswer>();
    const sole = maxBytes > 0 ? soleOwnersOf(routing, storeId) : NOBODY;
    const hasToAnswer = (index: number): boolean => routing.partitionsOf(index).length > 0 || sole.has(index);
    const asked = routing.nodes.filter(
      ({ role, status }, index) => role === 'storage-node' && (hasToAnswer(index) || isReachable(status)),
    );
    let left = asked.length;
    for (const { nodeId } of asked) {
      data.request(subjects.changesOf(nodeId), question, timeoutMs(), (outcome) => {
        if (outcome.ok) guard(() => answers.set(nodeId, decodeChangesAnswer(outcome.message.payload.slice())));
        if (--left === 0) done(answers.size === asked.length ? answers : undefined);
      });
    }
    if (asked.length === 0) done(undefined);
  }
}

/** The nodes that have the only copy of some of the store's entries, by their index. */
function soleOwnersOf({ table }: RoutingTable, storeId: number): ReadonlySet<number> {
  const hasOneReplica = table.stores.find(({ id }) => id === storeId)?.replicas === 1;
  return hasOneReplica ? new Set(table.partitions.map(({ owners }) => owners[0])) : NOBODY;
}
