/**
 * Tracks how far storage nodes have published the changes of unreplicated stores to JetStream. A partition's new owner
 * publishes nothing of it until the earlier owner has published its changes, so each subject stays in order.
 */
import {
  type ChangeId,
  compareIds,
  decodeChangesAnswer,
  decodeChangesAsked,
  encodeChangesAnswer,
  encodeChangesAsked,
  FIRST_ID,
} from '#libs/data/change-feed';
import { NO_NODE, type RoutingTable } from '#libs/control/cluster';
import { NO_BYTES, unlessMalformed } from '#libs/foundation/kernel';
import type { Bus, BusSubscription, RequestOutcome, Timers } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';

const TIMEOUT_MS = 2_000;
const AGAIN_MS = 25;
/** The most unanswered requests to a node that is up. Such a node does not publish at all. */
const MAX_UNANSWERED = 400;

export interface PublishedPositionsParts {
  readonly data: Bus;
  readonly timers: Timers;
  readonly subjects: Subjects;
  readonly nodeId: string;
  /** Returns the id up to which all of this node's changes of the store are in JetStream. */
  positionOf(storeId: number): ChangeId;
}

export class PublishedPositions {
  private routing: RoutingTable | undefined;
  private isStopped = false;

  constructor(private readonly parts: PublishedPositionsParts) {}

  follow(routing: RoutingTable): void {
    this.routing = routing;
  }

  subscribe(): BusSubscription {
    const { data, subjects, nodeId, positionOf } = this.parts;
    return data.subscribe(subjects.publishedBy(nodeId), ({ payload, replyTo }) => {
      // A malformed request gets no reply.
      const asked = unlessMalformed(() => decodeChangesAsked(payload));
      if (replyTo === undefined || asked === undefined) return;
      const nothing = { first: FIRST_ID, earlier: [], partitions: NO_BYTES, changes: NO_BYTES };
      data.publish(replyTo, encodeChangesAnswer({ ...nothing, upTo: positionOf(asked.storeId) }));
    });
  }

  stop(): void {
    this.isStopped = true;
  }

  /** Calls back once that node has published the store's changes up to `until`, or has left the cluster. */
  whenPublished(nodeId: string, storeId: number, until: ChangeId, done: () => void, unanswered = 0): void {
    const { data, timers, subjects } = this.parts;
    const { routing } = this;
    const index = routing?.nodeIndexOf(nodeId) ?? NO_NODE;
    if (this.isStopped) return;
    if (index === NO_NODE || unanswered > MAX_UNANSWERED) return done();
    const question = encodeChangesAsked({ storeId, after: until, maxBytes: 0 });
    data.request(subjects.publishedBy(nodeId), question, TIMEOUT_MS, (outcome) => {
      const position = positionIn(outcome);
      if (position !== undefined && compareIds(position, until) >= 0) return done();
      // A node that is down may still publish once it is back.
      const isSilent = position === undefined && routing?.reachable[index] === 1;
      const again = (): void =>
        this.whenPublished(nodeId, storeId, until, done, isSilent ? unanswered + 1 : unanswered);
      timers.after(AGAIN_MS, again);
    });
  }
}

function positionIn(outcome: RequestOutcome): ChangeId | undefined {
  return outcome.ok ? unlessMalformed(() => decodeChangesAnswer(outcome.message.payload).upTo) : undefined;
}
