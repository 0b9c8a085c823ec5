/**
 * Detects a server that answers, but slowly, and looks for a faster one. Slow pings alone do not justify a move, because the
 * cause may be this connection's backlog or this machine's link. The decision therefore compares idle connections to the
 * current server and to others, at the same time.
 */
import { setTimeout as wait } from 'node:timers/promises';
import type { NatsConnection, NodeConnectionOptions } from '@nats-io/transport-node';
import { connectToListed } from './listed-servers.js';
import { within } from './server-move.js';

export const SLOW_PING_MS = 100;
/** A server is suspected when this many of the recent pings were slow. A single pause delays only one. */
const SLOW_PINGS = 3;
const RECENT_PINGS = 6;
/**
 * The pause between pings is random, so that they cannot keep missing periodic stalls. It is shorter after a slow
 * ping, and longer if the connection has carried nothing since the last one.
 */
const MAX_PAUSE_MS = { unused: 4_000, healthy: 1_000, suspected: 400 };
const COMPARISON_MS = 1_000;
const COMPARISON_PAUSE_MS = 20;
const MAX_COMPARED_OTHERS = 4;
/** A server is slow if its slow pings fill this much of a comparison. Another must lose several times less to replace it. */
const MIN_LOST_MS = COMPARISON_MS / 2;
const MIN_ADVANTAGE = 4;
/** The time between comparisons, which also limits how often a bus moves. */
const REST_MS = 10_000;

export interface SlowServerParts {
  readonly client: NodeConnectionOptions;
  connection(): NatsConnection;
  /** `faster` is undefined if no other server is clearly faster. */
  onSlow(server: string, faster: string | undefined): void;
  /** Called after each slow ping, even if this process was busy meanwhile. */
  onLatePing?(): void;
}

export class SlowServerWatch {
  private isStopped = false;
  private endPause: (() => void) | undefined;

  constructor(private readonly parts: SlowServerParts) {}

  /** Resolves after {@link stop}. Rejects only on an unexpected error. */
  async run(): Promise<void> {
    let recent: boolean[] = [];
    let state: keyof typeof MAX_PAUSE_MS = 'healthy';
    let messages = 0;
    while (await this.pause(Math.random() * MAX_PAUSE_MS[state])) {
      const sentAtMs = performance.now();
      // A ping fails while the connection is down.
      const delayMs = await pingMs(this.parts.connection()).catch(() => 0);
      if (performance.now() - sentAtMs >= SLOW_PING_MS) this.parts.onLatePing?.();
      recent = [...recent, delayMs >= SLOW_PING_MS].slice(-RECENT_PINGS);
      const { inMsgs, outMsgs } = this.parts.connection().stats();
      state = recent.includes(true) ? 'suspected' : inMsgs + outMsgs === messages ? 'unused' : 'healthy';
      messages = inMsgs + outMsgs;
      if (recent.filter(Boolean).length < SLOW_PINGS) continue;
      recent = [];
      await this.compare();
      await this.pause(REST_MS);
    }
  }

  stop(): void {
    this.isStopped = true;
    this.endPause?.();
  }

  private async compare(): Promise<void> {
    const { client, connection, onSlow } = this.parts;
    if (this.isStopped || connection().isClosed()) return;
    const own = connection().getServer();
    // The client library has shuffled its list, so the clients of a slow server spread over the others.
    const others = connection()
      .getServers()
      .map(({ listen }) => listen)
      .filter((server) => server !== own)
      .slice(0, MAX_COMPARED_OTHERS);
    const open = (server: string): Promise<NatsConnection | undefined> =>
      connectToListed(connection(), server, {
        ...client,
        name: `${client.name}-probe`,
        reconnect: false,
        ignoreClusterUpdates: true,
      });
    const probes = await Promise.all([own, ...others].map(open));
    const [ownMs, ...othersMs] = await Promise.all(probes.map(timeLostMs));
    if (this.isStopped || connection().getServer() !== own || ownMs < MIN_LOST_MS) return;
    onSlow(
      own,
      others.find((_, i) => othersMs[i] * MIN_ADVANTAGE <= ownMs),
    );
  }

  /** Returns false if the watch was stopped. */
  private pause(ms: number): Promise<boolean> {
    return new Promise((resolve) => {
      this.endPause = () => resolve(!this.isStopped);
      if (this.isStopped) resolve(false);
      else setTimeout(this.endPause, ms).unref();
    });
  }
}

/** Counts only the time in which the event loop was idle, so that this process's own work is not blamed on the server. */
async function pingMs(connection: NatsConnection): Promise<number> {
  const before = performance.eventLoopUtilization();
  await connection.flush();
  return performance.eventLoopUtilization(before).idle;
}

/** Returns how much of a comparison was spent on slow pings, and closes the probe. A server that fails loses all of it. */
async function timeLostMs(probe: NatsConnection | undefined): Promise<number> {
  if (probe === undefined) return COMPARISON_MS;
  let lostMs = 0;
  const measure = async (): Promise<void> => {
    const before = performance.eventLoopUtilization();
    for (const endMs = performance.now() + COMPARISON_MS; performance.now() < endMs; await wait(COMPARISON_PAUSE_MS)) {
      const delayMs = await pingMs(probe);
      if (delayMs >= SLOW_PING_MS) lostMs += delayMs;
    }
    // The delays include only idle time. Without this, a busy process could never lose enough of a comparison.
    if (lostMs > 0) lostMs /= 1 - performance.eventLoopUtilization(before).utilization;
  };
  await within(measure(), 2 * COMPARISON_MS).catch(() => (lostMs = COMPARISON_MS));
  await probe.close();
  return Math.min(lostMs, COMPARISON_MS);
}
