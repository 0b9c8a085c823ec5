/** Asks all storage nodes for a store's changes after an id, and merges their replies in order. */
import {
  ANSWER_BYTES,
  type ChangeId,
  type ChangesAnswer,
  compareIds,
  decodeChangesAnswer,
  earlierId,
  encodeChangesAsked,
  FIRST_ID,
  firstMsAfter,
  LAST_ID,
  lastIdIn,
  latestOf,
  mergeAnswers,
  type MergedChanges,
} from '#libs/data/change-feed';
import { isReachable, raiseSince, type RoutingTable } from '#libs/control/cluster';
import { requestWithExtensions } from '#libs/hosts/cluster-member';
import type { GatewayBase } from '../context/gateway-base.js';

const NO_NODES: ReadonlySet<number> = new Set();

type Answers = ReadonlyMap<string, ChangesAnswer>;

export class NodeClient {
  constructor(
    private readonly parts: GatewayBase,
    /** Whether it reads replay feeds. */
    private readonly isReplay = false,
  ) {}

  /** Calls back with undefined if a required node does not reply, or sends a malformed reply. */
  changes(storeId: number, after: ChangeId, done: (merged: MergedChanges | undefined) => void): void {
    const routing = this.parts.routing();
    const first = routing !== undefined && compareIds(after, FIRST_ID) === 0 && startWithoutAbsent(routing, storeId);
    if (first) return done({ ok: false, first });
    this.ask(storeId, after, ANSWER_BYTES, (answers) => {
      let merged: MergedChanges | undefined;
      if (answers !== undefined) this.parts.guard(() => (merged = mergeAnswers(answers, after)));
      done(merged);
    });
  }

  /** Calls back with the latest id before which no new change can appear. */
  closed(storeId: number, done: (closed: ChangeId | undefined) => void): void {
    this.ask(storeId, LAST_ID, 0, (answers) => {
      if (answers === undefined) return done(undefined);
      done([...answers.values()].map(({ upTo }) => upTo).reduce(earlierId, LAST_ID));
    });
  }

  /** Calls back with an id that no change so far exceeds. Only for replay feeds. */
  latest(storeId: number, done: (latest: ChangeId | undefined) => void): void {
    this.ask(storeId, LAST_ID, 0, (answers) => {
      done(answers && latestOf([...answers.values()]));
    });
  }

  /**
   * Calls back with the current time on the storage node whose clock is furthest ahead, or with undefined if a node
   * does not reply.
   */
  timeMs(done: (nowMs: number | undefined) => void): void {
    this.ask(0, LAST_ID, 0, (answers) => {
      if (answers === undefined) return done(undefined);
      done(Math.max(...[...answers.values()].map(({ upTo }) => upTo.ms)) + 1);
    });
  }

  /**
   * Every node that may write must reply, even if it has no changes, because its reply guarantees that its next write
   * has a later id. A node with the only replica of a store's entries must also reply while other nodes lead its
   * partitions, because it may have changes that no reader has seen.
   */
  private ask(storeId: number, after: ChangeId, maxBytes: number, done: (answers: Answers | undefined) => void): void {
    const { data: bus, clock, extensions, subjects, guard } = this.parts;
    const timeoutMs = this.parts.options.requestTimeoutMs;
    const routing = this.parts.routing();
    if (routing === undefined || routing.primaryOf.some((primary) => primary < 0)) return done(undefined);
    const question = encodeChangesAsked({ storeId, after, maxBytes, isReplay: this.isReplay });
    const answers = new Map<string, ChangesAnswer>();
    const sole = maxBytes > 0 ? soleOwnersOf(routing, storeId, after) : NO_NODES;
    const hasToAnswer = (index: number): boolean => routing.partitionsOf(index).length > 0 || sole.has(index);
    const asked = routing.nodes.filter(
      ({ role, status }, index) => role === 'storage-node' && (hasToAnswer(index) || isReachable(status)),
    );
    let left = asked.length;
    for (const { nodeId } of asked) {
      const request = { nodeId, subject: subjects.changesOf(nodeId), payload: question, timeoutMs };
      requestWithExtensions({ bus, clock, extensions }, request, (outcome) => {
        if (outcome.ok) guard(() => answers.set(nodeId, decodeChangesAnswer(outcome.message.payload.slice())));
        if (--left === 0) done(answers.size === asked.length ? answers : undefined);
      });
    }
    if (asked.length === 0) done(undefined);
  }
}

/**
 * Only one node has each change from before a store's second replica. While such a node is down, a reader from the
 * beginning starts after those changes. Returns that position, or undefined if the reader need not skip anything.
 */
function startWithoutAbsent(routing: RoutingTable, storeId: number): ChangeId | undefined {
  const raise = routing.table.stores.find(({ id }) => id === storeId)?.raises?.[0];
  if (raise?.from !== 1) return undefined;
  const isAbsent = [...soleOwnersOf(routing, storeId, FIRST_ID)].some((node) => routing.reachable[node] === 0);
  return isAbsent ? lastIdIn(raise.atMs) : undefined;
}

/** Returns the indexes of the nodes that alone have some of the store's changes that follow this id. */
function soleOwnersOf({ table }: RoutingTable, storeId: number, after: ChangeId): ReadonlySet<number> {
  const store = table.stores.find(({ id }) => id === storeId);
  const hasOneReplica = store !== undefined && (raiseSince(store, firstMsAfter(after))?.from ?? store.replicas) === 1;
  return hasOneReplica ? new Set(table.partitions.map(({ owners }) => owners[0])) : NO_NODES;
}
