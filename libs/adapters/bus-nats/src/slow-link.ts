/**
 * Measures a connection after one of its pings was late, and sends nothing otherwise. A lost packet delays only a few pings, so
 * it takes many to tell a lossy link from a single pause. The connection must carry little else, or its backlog would count too.
 */
import type { NatsConnection } from '@nats-io/transport-node';
import { SLOW_PING_MS } from './slow-server.js';

const ROUND_MS = 1_000;
const PING_PAUSE_MS = 50;
/** A delay is counted in timers of this length. A long turn of this process is then only one step, and is not blamed on the link. */
const STEP_MS = 10;
/** How many of the recent rounds must have had a slow ping for the link to become slow, and to stay so. */
const SLOW_ROUNDS = { become: 5, stay: 3 };
const RECENT_ROUNDS = 10;
/** A suspicion ends after this many rounds if none of them had a slow ping. */
const MIN_ROUNDS = 3;

export class SlowLinkWatch {
  /** While the link is slow, the longest ping of the last round, up to {@link ROUND_MS}. Otherwise 0. */
  delayMs = 0;
  private isWatching = false;

  constructor(
    private readonly connection: () => NatsConnection,
    /** Called after each round that confirms a slow link. */
    private readonly onSlow: (server: string) => void,
  ) {}

  suspect(): void {
    if (this.isWatching) return;
    this.isWatching = true;
    void this.watch(this.connection()).finally(() => {
      this.isWatching = false;
      this.delayMs = 0;
    });
  }

  /** Also ends when the bus has moved to another server, or has been closed. */
  private async watch(connection: NatsConnection): Promise<void> {
    let recent: boolean[] = [];
    let isSlow = false;
    while (recent.length < MIN_ROUNDS || recent.includes(true)) {
      const longestMs = await longestPingMs(connection);
      if (connection !== this.connection() || connection.isClosed()) return;
      recent = [...recent, longestMs >= SLOW_PING_MS].slice(-RECENT_ROUNDS);
      isSlow = recent.filter(Boolean).length >= (isSlow ? SLOW_ROUNDS.stay : SLOW_ROUNDS.become);
      this.delayMs = isSlow ? longestMs : 0;
      if (this.delayMs >= SLOW_PING_MS) this.onSlow(connection.getServer());
    }
  }
}

async function longestPingMs(connection: NatsConnection): Promise<number> {
  let longestMs = 0;
  for (let spentMs = 0; spentMs < ROUND_MS; spentMs += PING_PAUSE_MS) {
    // A ping fails while the connection is down.
    const answered = connection.flush().then(
      () => true,
      () => true,
    );
    let delayMs = 0;
    while (delayMs < ROUND_MS && !(await Promise.race([answered, pause(STEP_MS)]))) delayMs += STEP_MS;
    longestMs = Math.max(longestMs, delayMs);
    spentMs += delayMs;
    await pause(PING_PAUSE_MS);
  }
  return longestMs;
}

function pause(ms: number): Promise<false> {
  return new Promise((resolve) => setTimeout(resolve, ms, false).unref());
}
