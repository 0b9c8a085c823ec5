/** Clients that write their own keys and read their past. They keep those keys for the whole run, so the reads span all faults. */
import { RespError } from '#libs/protocol/resp';
import type { SimRng } from '#libs/testing/simulator';
import { type Command, type CommandClient, NoReply, type Reply } from '../../bench/lib/command-client.js';
import { classifyError } from '../load/classify.js';
import { type Client, CONNECTION_LOST } from '../load/client.js';
import { loggedIn } from '../load/logged-in.js';
import type { HistoryCheck } from './history-check.js';
import { KeyVersions } from './key-versions.js';

const KEYS_PER_CLIENT = 8;
const VERSIONS_LISTED = 10;
/** Half of the `GETAT` reads go back at most this far, and the others to any time since the key's first write. */
const RECENT_MS = 30_000;

export class HistoryLoad {
  private readonly clients: readonly Promise<void>[];
  private isStopped = false;
  private writes = 0;

  constructor(
    clients: readonly Client[],
    private readonly check: HistoryCheck,
    private readonly rng: SimRng,
  ) {
    this.clients = clients.map((client, i) => this.work(client, i));
  }

  /** Resolves once every request has ended. */
  async stop(): Promise<void> {
    this.isStopped = true;
    await Promise.all(this.clients);
  }

  private async work(client: Client, index: number): Promise<void> {
    const keys = Array.from({ length: KEYS_PER_CLIENT }, (_, i) => new KeyVersions(`history:${i}:${index}`));
    let connection: CommandClient | undefined;
    for (; !this.isStopped; await client.pause()) {
      if (client.shouldReconnect) connection?.close();
      if (connection?.socket.readable !== true) connection = await client.connect(loggedIn);
      if (connection === undefined) continue;
      const onEnd = client.track();
      const versions = this.rng.pick(keys);
      const isWrite = versions.writes.length === 0 || this.rng.chance(1 / 3);
      onEnd(await (isWrite ? this.write(connection, versions) : this.read(connection, versions)));
    }
    connection?.close();
  }

  private async write(connection: CommandClient, { key, writes }: KeyVersions): Promise<string | undefined> {
    const [value, sentMs] = [`v${++this.writes}`, Date.now()];
    const reply = await this.send(connection, ['SET', key, value]);
    const error = reply instanceof RespError ? classifyError(reply.message) : undefined;
    if (error?.defect !== undefined) this.check.report(error.defect);
    if (error?.outcome !== 'failed')
      writes.push({ value, sentMs, acknowledgedMs: reply === 'OK' ? Date.now() : Infinity });
    return reply === undefined ? CONNECTION_LOST : error?.reason;
  }

  private async read(connection: CommandClient, versions: KeyVersions): Promise<string | undefined> {
    const { rng, check } = this;
    if (rng.chance(1 / 3)) {
      const reply = await this.send(connection, ['HISTORY', versions.key, 'COUNT', VERSIONS_LISTED]);
      return reply === undefined ? CONNECTION_LOST : check.list(versions, VERSIONS_LISTED, reply);
    }
    const fromMs = Math.max(versions.writes[0].sentMs, rng.chance(0.5) ? Date.now() - RECENT_MS : 0);
    const atMs = Math.floor(rng.between(fromMs, Date.now()));
    const reply = await this.send(connection, ['GETAT', versions.key, atMs]);
    return reply === undefined ? CONNECTION_LOST : check.valueAt(versions, atMs, reply);
  }

  /** Resolves to undefined if the connection ends. */
  private async send(connection: CommandClient, command: Command): Promise<Reply | undefined> {
    try {
      return (await connection.pipeline([command]))[0];
    } catch (error) {
      if (error instanceof NoReply) this.check.report(`${command.join(' ')} had ${error.message}`);
      return undefined;
    }
  }
}
