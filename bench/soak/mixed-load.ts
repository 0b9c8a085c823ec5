/** The soak test's load: several clients per activity, each paced to its share of the rate. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandClient, type Endpoint } from '../lib/command-client.js';
import { formatCount } from '../lib/table.js';
import { Xorshift } from '../lib/xorshift.js';
import type { Activity } from './activity.js';
import { blocking, connections, pubSub, tracking } from './connection-activities.js';
import { collections, expiries, scripts, strings, transactions } from './data-activities.js';
import { Session, WrongValue } from './session.js';

export interface ActivityCounts {
  readonly name: string;
  rounds: number;
  commands: number;
  errors: number;
  wrongValues: number;
}

export interface LoadResult {
  readonly seconds: number;
  readonly activities: readonly ActivityCounts[];
  /** The messages of the first failures. */
  readonly failures: readonly string[];
}

/** Each activity with its percentage of the commands. */
const MIX: readonly (readonly [string, Activity, number])[] = [
  ['strings', strings, 35],
  ['expiries', expiries, 15],
  ['collections', collections, 20],
  ['transactions', transactions, 10],
  ['scripts', scripts, 5],
  ['pub/sub', pubSub, 4],
  ['blocking', blocking, 3],
  ['tracking', tracking, 3],
  ['connections', connections, 5],
];
const CLIENTS_PER_ACTIVITY = 4;
/** A client that is further behind its schedule skips the rest, so that a stall is not followed by a long burst. */
const MAX_CATCH_UP_MS = 500;
const RESTART_MS = 1_000;
const MAX_FAILURES_KEPT = 10;

export class MixedLoad {
  private readonly startMs = performance.now();
  private readonly activities: ActivityCounts[] = [];
  private readonly failures: string[] = [];
  private readonly clients: Promise<void>[] = [];
  private readonly random = new Xorshift(0x2545f491);
  private sessions = 0;
  private isStopped = false;

  constructor(
    private readonly gateways: readonly Endpoint[],
    rate: number,
  ) {
    for (const [name, activity, percent] of MIX) {
      const counts = { name, rounds: 0, commands: 0, errors: 0, wrongValues: 0 };
      this.activities.push(counts);
      const msPerCommand = (1_000 * CLIENTS_PER_ACTIVITY) / ((rate * percent) / 100);
      for (let i = 0; i < CLIENTS_PER_ACTIVITY; i++) this.clients.push(this.runClient(activity, counts, msPerCommand));
    }
  }

  get status(): string {
    const commands = this.activities.reduce((sum, counts) => sum + counts.commands, 0);
    return `${formatCount(commands)} commands${this.failures.length === 0 ? '' : `; first failure: ${this.failures[0]}`}`;
  }

  async stop(): Promise<LoadResult> {
    this.isStopped = true;
    const seconds = (performance.now() - this.startMs) / 1_000;
    await Promise.all(this.clients);
    return { seconds, activities: this.activities, failures: this.failures };
  }

  /** After a failure the state of the client's keys is unknown, so it starts again with new ones. */
  private async runClient(activity: Activity, counts: ActivityCounts, msPerCommand: number): Promise<void> {
    while (!this.isStopped) {
      const random = new Xorshift(this.random.below(2 ** 31));
      // Successive connections go to successive gateways.
      let turn = random.below(this.gateways.length);
      const open = (): Promise<CommandClient> => CommandClient.connect(this.gateways[turn++ % this.gateways.length]);
      const session = new Session(`${counts.name}:${this.sessions++}`, open, random);
      try {
        await this.runRounds(session, activity, counts, msPerCommand);
      } catch (error) {
        counts[error instanceof WrongValue ? 'wrongValues' : 'errors']++;
        const second = Math.round((performance.now() - this.startMs) / 1_000);
        if (this.failures.length < MAX_FAILURES_KEPT)
          this.failures.push(`${counts.name} at ${second} s: ${(error as Error).message}`);
        await sleep(RESTART_MS);
      } finally {
        session.close();
      }
    }
  }

  private async runRounds(
    session: Session,
    activity: Activity,
    counts: ActivityCounts,
    msPerCommand: number,
  ): Promise<void> {
    const round = await activity(session);
    let dueMs = performance.now();
    while (!this.isStopped) {
      const before = session.commands;
      await round();
      const commands = session.commands - before;
      counts.rounds++;
      counts.commands += commands;
      const nowMs = performance.now();
      dueMs = Math.max(dueMs + commands * msPerCommand, nowMs - MAX_CATCH_UP_MS);
      if (dueMs > nowMs) await sleep(dueMs - nowMs);
    }
  }
}
