/** Clients that overload one gateway. They send prepared bytes as fast as it reads them, and reconnect if it disconnects them. */
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Command, encodeCommands, type Endpoint } from '../../bench/lib/command-client.js';
import { REPLY_KINDS, type ReplyKind, ReplyStream } from '../../bench/lib/load/reply-stream.js';
import { openSocket } from '../load/chaos-connection.js';
import { classifyError } from '../load/classify.js';
import { FLOOD_STORE } from './setup.js';

export type ClientKind = 'pipeline' | 'large' | 'crowd' | 'stalled';

interface Behaviour {
  readonly clients: number;
  readonly commands: () => Command[];
  /** The pause between two batches. */
  readonly pauseMs: number;
}

const KIB = 1_024;
const RECONNECT_MS = 100;
const times = (count: number, commands: (i: number) => Command[]): Command[] =>
  Array.from({ length: count }, (_, i) => commands(i)).flat();
const setAndGet = (key: string, bytes: number): Command[] => [
  ['SET', key, 'f'.repeat(bytes)],
  ['GET', key],
];

const BEHAVIOURS: Readonly<Record<ClientKind, Behaviour>> = {
  pipeline: { clients: 4, pauseMs: 0, commands: () => times(5_000, (i) => setAndGet(`small:${i}`, 100)) },
  // The last size takes the separate path for values of 4 MiB or more.
  large: {
    clients: 2,
    pauseMs: 0,
    commands: () => [256, 1_024, 4_200].flatMap((kib) => setAndGet(`large:${kib}`, kib * KIB)),
  },
  crowd: { clients: 300, pauseMs: 250, commands: () => setAndGet('crowd', 100) },
  // ECHO has a long reply even if the store is too full to keep the value.
  stalled: {
    clients: 4,
    pauseMs: 20,
    commands: () => [
      ['ECHO', 'f'.repeat(512 * KIB)],
      ['SET', 'stalled', 'f'.repeat(32 * KIB)],
      ...times(32, () => [['GET', 'stalled']]),
    ],
  },
};

export class Flood {
  /** The replies, including errors, by kind of client. Stalled clients read none. */
  readonly replies: Record<ClientKind, number> = { pipeline: 0, large: 0, crowd: 0, stalled: 0 };
  errors = 0;
  connections = 0;
  /** The first reply that no client may get. */
  defect: string | undefined;
  private readonly sockets = new Set<Socket>();
  private readonly clients: Promise<void>[] = [];
  private isStopped = false;

  constructor(private readonly gateway: () => Endpoint) {}

  /** Starts the clients of one kind. */
  start(kind: ClientKind): void {
    const { clients, commands } = BEHAVIOURS[kind];
    const batch = encodeCommands(commands());
    for (let i = 0; i < clients; i++) this.clients.push(this.runClient(kind, batch));
  }

  /** Resets every connection, whatever it has in flight. */
  async stop(): Promise<void> {
    this.isStopped = true;
    for (const socket of this.sockets) socket.resetAndDestroy();
    await Promise.all(this.clients);
  }

  private async runClient(kind: ClientKind, batch: Buffer): Promise<void> {
    while (!this.isStopped) {
      const socket = await openSocket(this.gateway());
      if (socket !== undefined) await this.send(socket, kind, batch);
      await sleep(RECONNECT_MS);
    }
  }

  private async send(socket: Socket, kind: ClientKind, batch: Buffer): Promise<void> {
    const write = (bytes: Buffer): Promise<unknown> => new Promise((resolve) => socket.write(bytes, resolve));
    this.sockets.add(socket.on('error', () => undefined));
    try {
      if (this.isStopped || !(await this.select(socket))) return;
      this.connections++;
      if (kind !== 'stalled') this.read(socket, kind);
      while (!socket.destroyed) {
        await write(batch);
        await sleep(BEHAVIOURS[kind].pauseMs);
      }
    } finally {
      this.sockets.delete(socket.destroy());
    }
  }

  /** Waits for the reply, because the flood must not reach the store of the checked keys. Leaves the socket paused. */
  private select(socket: Socket): Promise<boolean> {
    socket.write(encodeCommands([['SELECT', FLOOD_STORE]]));
    return new Promise((resolve) => {
      socket.once('close', () => resolve(false));
      socket.once('data', (chunk: Buffer) => {
        socket.pause();
        resolve(chunk.toString('latin1') === '+OK\r\n');
      });
    });
  }

  private read(socket: Socket, kind: ClientKind): void {
    const stream = new ReplyStream((reply: ReplyKind, bytes, at, length) => {
      this.replies[kind]++;
      if (reply !== REPLY_KINDS.error) return;
      this.errors++;
      this.defect ??= classifyError(bytes.toString('latin1', at, at + length)).defect;
    });
    socket.resume().on('data', (chunk: Buffer) => {
      try {
        stream.take(chunk);
      } catch (error) {
        this.defect ??= (error as Error).message;
        socket.destroy();
      }
    });
  }
}
