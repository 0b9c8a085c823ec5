/** The connections, key names and checks of one client of the mixed load. */
import { inspect, isDeepStrictEqual } from 'node:util';
import { RespError } from '#libs/protocol/resp';
import { type Command, type CommandClient, encodeCommands, type Reply } from '../lib/command-client.js';
import type { Xorshift } from '../lib/xorshift.js';

/** A command and its expected reply, or a predicate for the reply. */
export type Step = readonly [Command, Reply | ((reply: Reply) => boolean)];

/** A reply that is not an error, but differs from the expected one. */
export class WrongValue extends Error {
  override readonly name = 'WrongValue';
}

const PUSH_LIMIT_MS = 10_000;
const MAX_VALUE_BYTES = 600;

const shown = (value: unknown): string => inspect(value, { maxStringLength: 60, breakLength: Infinity, depth: 3 });

export class Session {
  /** The commands sent so far. */
  commands = 0;
  private readonly clients = new Set<CommandClient>();
  private names = 0;

  constructor(
    private readonly prefix: string,
    private readonly open: () => Promise<CommandClient>,
    readonly random: Xorshift,
  ) {}

  /** Returns a key or channel name that has never been used. */
  newName(): string {
    return `${this.prefix}:${this.names++}`;
  }

  /** Returns a unique value of random length. */
  newValue(): string {
    return this.newName().padEnd(this.random.below(MAX_VALUE_BYTES), '.');
  }

  async connect(protocol: 2 | 3 = 2): Promise<CommandClient> {
    const client = await this.open();
    this.clients.add(client);
    client.socket.once('close', () => this.clients.delete(client));
    if (protocol === 3) await this.check(client, [[['HELLO', 3], Array.isArray]]);
    return client;
  }

  /** Sends the steps as one pipeline. Throws at the first error reply or wrong value. */
  async check(client: CommandClient, steps: readonly Step[]): Promise<void> {
    this.commands += steps.length;
    const replies = await this.exchange(
      client,
      steps.map(([command]) => command),
    );
    steps.forEach(([command, expected], i) => {
      const reply = replies[i];
      if (reply instanceof RespError) throw new Error(`${shown(command)} failed: ${reply.message}`);
      if (typeof expected === 'function' ? expected(reply) : isDeepStrictEqual(reply, expected)) return;
      throw new WrongValue(`${shown(command)} returned ${shown(reply)}, expected ${shown(expected)}`);
    });
  }

  /** Sends commands without waiting for replies. */
  send(client: CommandClient, commands: readonly Command[]): void {
    this.commands += commands.length;
    client.socket.write(encodeCommands(commands));
  }

  /** Resolves when the client receives one of these push messages. Other messages are ignored. */
  pushed(client: CommandClient, ...accepted: readonly Reply[]): Promise<void> {
    return new Promise((resolve, reject) => {
      const limit = setTimeout(() => reject(new WrongValue(`no message ${shown(accepted[0])}`)), PUSH_LIMIT_MS).unref();
      client.onPush = (items) => {
        if (!accepted.some((message) => isDeepStrictEqual(items, message))) return;
        clearTimeout(limit);
        resolve();
      };
    });
  }

  close(): void {
    for (const client of this.clients) client.close();
  }

  protected exchange(client: CommandClient, commands: readonly Command[]): Promise<Reply[]> {
    return client.pipeline(commands);
  }
}
