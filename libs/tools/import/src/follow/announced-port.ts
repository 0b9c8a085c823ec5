/**
 * The port that the import announces as a replica. FAILOVER chooses any replica that has caught up, and the source accepts
 * no writes until that replica answers `PSYNC … FAILOVER`. This port refuses the request, so the source aborts the failover.
 * It closes the connection at any command outside that handshake, so Sentinel regards the import as down and never promotes it.
 */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { type SecureContext, TLSSocket } from 'node:tls';
import { CommandStreamReader, RdbError } from '#libs/protocol/rdb';

const MAX_CONNECTIONS = 64;
const MAX_HANDSHAKE_MS = 10_000;
const MAX_HANDSHAKE_BYTES = 64 * 1024;
const TLS_HANDSHAKE_RECORD = 0x16;
/** The source sends AUTH if it has `masterauth`. The port serves no data, so it accepts any password. */
const REPLIES: ReadonlyMap<string, string> = new Map([
  ['PING', '+PONG\r\n'],
  ['AUTH', '+OK\r\n'],
  ['REPLCONF', '+OK\r\n'],
]);
const REFUSAL = '-ERR this replica is hypercache import, and cannot become a primary\r\n';
const ADVICE = 'Name a replica with FAILOVER TO <host> <port>.';

export class AnnouncedPort {
  private listener: Server | undefined;
  private host: string | undefined;
  private readonly sockets = new Set<Socket>();

  constructor(
    /** Its certificate is presented to a source with `tls-replication yes`. */
    private readonly secureContext: SecureContext | undefined,
    private readonly warn: (text: string) => void,
  ) {}

  /**
   * Listens on the local address of a link, and returns the port, or undefined if that fails. Further links from the
   * address get the same port, because Sentinel remembers every port as another replica.
   */
  async openOn(host: string): Promise<number | undefined> {
    if (host !== this.host) {
      this.close();
      this.host = host;
      const listener = (this.listener = createServer((socket) => this.accept(socket)));
      listener.maxConnections = MAX_CONNECTIONS;
      listener.on('error', ({ message }) =>
        this.warn(`Cannot refuse a FAILOVER to this import: ${message}. ${ADVICE}`),
      );
      await once(listener.listen(0, host), 'listening').catch(() => undefined);
    }
    return (this.listener!.address() as AddressInfo | null)?.port;
  }

  close(): void {
    this.listener?.close();
    this.listener = this.host = undefined;
    for (const socket of this.sockets) socket.destroy();
  }

  private accept(socket: Socket): void {
    const limit = setTimeout(() => socket.destroy(), MAX_HANDSHAKE_MS);
    this.sockets.add(socket.on('error', () => undefined));
    socket.on('close', () => {
      clearTimeout(limit);
      this.sockets.delete(socket);
    });
    socket.once('data', (first: Buffer) => {
      socket.pause().unshift(first);
      const { secureContext } = this;
      if (first[0] !== TLS_HANDSHAKE_RECORD) this.answer(socket.resume());
      else if (secureContext === undefined) socket.destroy();
      else this.answer(new TLSSocket(socket, { isServer: true, secureContext }).on('error', () => socket.destroy()));
    });
  }

  private answer(socket: Socket): void {
    const reader = new CommandStreamReader();
    socket.on('data', (chunk: Buffer) => {
      if (socket.bytesRead > MAX_HANDSHAKE_BYTES) return void socket.destroy();
      reader.push(chunk);
      try {
        for (let unit; socket.writable && (unit = reader.next()) !== undefined;) this.reply(socket, unit.at(0)?.name);
      } catch (error) {
        if (!(error instanceof RdbError)) throw error;
        socket.destroy();
      }
    });
  }

  private reply(socket: Socket, command = ''): void {
    const reply = REPLIES.get(command);
    if (reply !== undefined) return void socket.write(reply);
    if (command !== 'PSYNC') return void socket.destroy();
    socket.end(REFUSAL);
    this.warn(`Refused a FAILOVER to this import, so the source stays the primary. ${ADVICE}`);
  }
}
