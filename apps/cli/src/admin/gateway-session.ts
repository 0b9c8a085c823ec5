/** A connection to the first gateway that accepts one. After a failure, the next command connects again. */
import { addressText, ConnectionError, fieldsOf, type Reply, RespClient, type ServerAccess } from '#libs/tools/client';
import { unlessRefused } from './failures.js';

export interface Gateway {
  /** Sends the command once. Rejects with a ConnectionError or a ReplyError. */
  run(name: string, ...args: string[]): Promise<Reply>;
}

/** Returns the store to which the user is confined, if any. Another kind of server may lack HELLO. */
export async function confiningStore(gateway: Gateway): Promise<string | undefined> {
  const { store } = fieldsOf((await unlessRefused(gateway.run('HELLO'), /^ERR/)) ?? null);
  return store === undefined ? undefined : String(store);
}

/** Returns the store in which the user's connections start. */
export async function firstStore(gateway: Gateway): Promise<string> {
  return (await confiningStore(gateway)) ?? 'default';
}

export class GatewaySession implements Gateway {
  private client: RespClient | undefined;
  private opening: Promise<RespClient> | undefined;
  /** The index of the address in use, or of the one to try first. */
  private position = 0;
  private isClosed = false;

  constructor(
    private readonly connection: ServerAccess,
    private readonly onBusy: (message: string) => void,
  ) {}

  async run(name: string, ...args: string[]): Promise<Reply> {
    if (this.opening === undefined && this.client?.isClosed !== false) {
      this.opening = this.open().finally(() => (this.opening = undefined));
    }
    const client = (await this.opening) ?? (this.client as RespClient);
    try {
      return await client.run(name, ...args);
    } catch (error) {
      // A gateway that hangs still accepts connections, so the next address is tried first.
      if (error instanceof ConnectionError && this.client === client) {
        client.close();
        this.client = undefined;
        this.position++;
      }
      throw error;
    }
  }

  /** The URL with which a user reaches the gateway in use. */
  urlOf(user: string, password: string): string {
    const { gateways, tls } = this.connection;
    const address = addressText(gateways[this.position % gateways.length]);
    return `redis${tls === undefined ? '' : 's'}://${encodeURIComponent(user)}:${password}@${address}`;
  }

  /** Fails the commands in progress and all later ones. */
  close(): void {
    this.isClosed = true;
    this.client?.close();
  }

  private async open(): Promise<RespClient> {
    const { gateways, tls } = this.connection;
    const reasons: string[] = [];
    for (; reasons.length < gateways.length && !this.isClosed; this.position++) {
      const client = new RespClient(gateways[this.position % gateways.length], tls, this.onBusy);
      this.client = client;
      try {
        await client.open(this.connection);
        // Under TLS 1.3, a rejected client certificate shows only at the first command.
        await client.run('PING').catch((error: unknown) => {
          if (error instanceof ConnectionError) throw error;
        });
        return client;
      } catch (error) {
        client.close();
        if (!(error instanceof ConnectionError)) throw error;
        reasons.push(error.message.trim());
      }
    }
    throw new ConnectionError(`no gateway is reachable (${reasons.join('; ')})`);
  }
}
