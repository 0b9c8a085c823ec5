/**
 * Runs those activities of the soak test whose replies are certain even during faults. The others are not: a fault may
 * drop a Pub/Sub message or fail a WATCH.
 */
import { RespError } from '#libs/protocol/resp';
import { type Command, type CommandClient, NoReply, type Reply } from '../../bench/lib/command-client.js';
import { Xorshift } from '../../bench/lib/xorshift.js';
import type { Activity } from '../../bench/soak/activity.js';
import { collections, expiries, scripts, strings } from '../../bench/soak/data-activities.js';
import { Session, WrongValue } from '../../bench/soak/session.js';
import { classifyError } from '../load/classify.js';
import { type Client, CONNECTION_LOST } from '../load/client.js';
import { loggedIn } from '../load/logged-in.js';
import { records } from './records.js';

/** Longer than a fault. Without a timeout, the pop would hang after a push that failed. */
const POP_SECONDS = 20;

/** Pushes an element and pops it in one pipeline. A repeated push would change the next round's replies. */
const queues: Activity = async (session) => {
  const client = await session.connect();
  const key = session.newName();
  return () => {
    const value = session.newValue();
    return session.check(client, [
      [['RPUSH', key, value], 1],
      [
        ['BLPOP', key, POP_SECONDS],
        [key, value],
      ],
    ]);
  };
};

const ACTIVITIES = { strings, expiries, collections, scripts, queues, records };
export type ActivityName = keyof typeof ACTIVITIES;

const MAX_FINDINGS = 10;

/** Reports each command as a request. */
class TrackedSession extends Session {
  /** Describes an error reply that no client may get, or a reply that never came. */
  defect: string | undefined;

  constructor(
    prefix: string,
    connection: CommandClient,
    random: Xorshift,
    private readonly client: Client,
  ) {
    super(prefix, async () => connection, random);
  }

  protected override async exchange(connection: CommandClient, commands: readonly Command[]): Promise<Reply[]> {
    const ends = commands.map(() => this.client.track());
    const replies = await super.exchange(connection, commands).catch((error: unknown) => {
      for (const onEnd of ends) onEnd(CONNECTION_LOST);
      if (error instanceof NoReply) this.defect = `${commands[0][0]} had ${error.message}`;
      throw error;
    });
    const errors = replies.map((reply) => (reply instanceof RespError ? reply.message : undefined));
    errors.forEach((error, i) => ends[i](error));
    // Later errors may result from the first.
    const first = errors.find((error) => error !== undefined);
    if (first !== undefined) this.defect = classifyError(first).defect;
    return replies;
  }
}

export class ActivityLoad {
  private readonly findings: string[] = [];
  private readonly clients: readonly Promise<void>[];
  private readonly random = new Xorshift(0x2545f491);
  private sessions = 0;
  private isStopped = false;

  constructor(
    clientsFor: (name: ActivityName) => readonly Client[],
    private readonly nowMs: () => number,
  ) {
    this.clients = (Object.keys(ACTIVITIES) as ActivityName[]).flatMap((name) =>
      clientsFor(name).map((client) => this.work(client, ACTIVITIES[name])),
    );
  }

  /** Resolves to the first wrong replies, once every request has ended. */
  async stop(): Promise<string[]> {
    this.isStopped = true;
    await Promise.all(this.clients);
    return this.findings;
  }

  /** After a failure the state of the client's keys is unknown, so each connection starts with new ones. */
  private async work(client: Client, activity: Activity): Promise<void> {
    for (; !this.isStopped; await client.pause()) {
      const connection = await client.connect(loggedIn);
      if (connection === undefined) continue;
      const session = new TrackedSession(`${activity.name}:${this.sessions++}`, connection, this.random, client);
      try {
        const round = await activity(session);
        while (!this.isStopped && !client.shouldReconnect && connection.socket.readable) {
          await round();
          await client.pause();
        }
      } catch (error) {
        const finding = error instanceof WrongValue ? error.message : session.defect;
        if (finding !== undefined && this.findings.length < MAX_FINDINGS)
          this.findings.push(`at ${(this.nowMs() / 1_000).toFixed(2)} s: ${finding}`);
      } finally {
        session.close();
      }
    }
  }
}
