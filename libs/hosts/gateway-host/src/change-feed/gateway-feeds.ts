/** The gateway's side of change feeds: readers and consumer groups. */
import type { TableStore } from '#libs/control/cluster';
import {
  denialError,
  type FeedOutcome,
  type FeedRequest,
  type GroupOutcome,
  type GroupRequest,
  settled,
} from '#libs/commands';
import { type Task, waitFor } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { LocalTraces } from '../tracing/local-traces.js';
import { ChangeFeeds } from './change-feeds.js';
import { ConsumerGroups } from './consumer-groups.js';
import { GroupEntries, type GroupEntryPorts } from './group-entries.js';
import { NodeClient } from './node-client.js';

/** The groups of all stores are in one store, so a team's do not count against its own memory limit. */
const CONFINED_GROUP_LIMITS = { maxGroups: 32, maxGroupChars: 2 * 1024 * 1024 } as const;

export interface GatewayFeedsParts extends GroupEntryPorts {
  readonly localTraces: LocalTraces;
}

export class GatewayFeeds {
  private readonly feeds: ChangeFeeds;
  private readonly replays: ChangeFeeds;
  private readonly groups: ConsumerGroups;
  private readonly confinedGroups: ConsumerGroups;

  constructor(private readonly parts: GatewayFeedsParts) {
    const { clock, timers, localTraces } = parts;
    this.feeds = new ChangeFeeds({ nodeClient: new NodeClient(parts), clock, timers });
    this.replays = new ChangeFeeds({ nodeClient: new NodeClient(parts, true), clock, timers });
    const read = (request: FeedRequest): Task<FeedOutcome> =>
      waitFor((done) => this.feeds.read(request, localTraces.keep(done)));
    this.groups = new ConsumerGroups(new GroupEntries(parts), read, clock);
    this.confinedGroups = new ConsumerGroups(new GroupEntries(parts, CONFINED_GROUP_LIMITS), read, clock);
  }

  /** Reads changes. Calls back once; a blocking request can take much longer than the request timeout. */
  read(request: FeedRequest, onOutcome: (outcome: FeedOutcome) => void): void {
    const feeds = request.replay === undefined ? this.feeds : this.replays;
    feeds.read(request, (outcome) => {
      onOutcome(outcome);
      this.parts.turn.open();
    });
  }

  readFor(session: GatewaySession, request: FeedRequest): Task<FeedOutcome> {
    return asClient(session, request.ranges, request.blockMs, (isGone) =>
      waitFor((done) => this.read({ ...request, isGone }, done)),
    );
  }

  *useGroup(session: GatewaySession, request: GroupRequest): Task<GroupOutcome> {
    const groups = session.ownStore === undefined ? this.groups : this.confinedGroups;
    const use = (isGone: () => boolean): Task<GroupOutcome> => groups.use(request, isGone);
    try {
      return yield* request.type === 'read' ? asClient(session, [request], request.blockMs, use) : use(() => false);
    } finally {
      this.parts.turn.open();
    }
  }

  /** Completes all blocked reads with an empty result. */
  stop(): void {
    this.feeds.stop();
    this.replays.stop();
  }
}

/**
 * Runs a client's read, which ends once `isGone` returns true. A read that blocks is shown in INFO and CLIENT LIST, and CLIENT
 * UNBLOCK can end it. It can also outlast its user's rights, so they are checked again before the reply.
 */
function* asClient<Outcome>(
  session: GatewaySession,
  feeds: readonly { readonly store: TableStore }[],
  blockMs: number | undefined,
  read: (isGone: () => boolean) => Task<Outcome>,
): Task<Outcome> {
  let interruption: { readonly error: string | undefined } | undefined;
  const interrupt = (error?: string): boolean => {
    const isFirst = interruption === undefined;
    interruption ??= { error };
    return isFirst;
  };
  const wait = { isWaiting: true, interrupt };
  if (blockMs !== undefined) session.wait ??= wait;
  const outcome = yield* settled(read(() => interruption !== undefined || session.isClosed));
  if (session.wait === wait) session.wait = undefined;
  if (interruption?.error !== undefined) throw new RespError(interruption.error);
  if (feeds.some(({ store: { name } }) => session.permissions?.showsFeed(name, name === session.store) === false))
    throw new RespError(denialError({ reason: 'key', object: '*', isPattern: true }));
  if (outcome instanceof RespError) throw outcome;
  return outcome;
}
