/** One connection to a gateway. It sends operations and records the outcome of each, however the connection ends. */
import { connect, type Socket } from 'node:net';
import { encodeCommands } from '../../bench/lib/command-client.js';
import { REPLY_KINDS, type ReplyKind, ReplyStream } from '../../bench/lib/load/reply-stream.js';
import { type Classified, classifyReply } from './classify.js';
import { type Address, CONNECTION_LOST, type OnEnd } from './client.js';
import { encodeOperation, type Operation } from './operation.js';
import type { Recorder } from './recorder.js';
import { afterRunning } from './running-time.js';

/** Longer than any pause plus the gateway's own deadline, so no reply can arrive later. */
export const PATIENCE_MS = 25_000;
const CONNECT_LIMIT_MS = 5_000;

export const LOST: Classified = { outcome: 'unknown', reason: CONNECTION_LOST };
export const UNANSWERED: Classified = {
  outcome: 'unknown',
  reason: 'no answer',
  defect: `no answer within ${PATIENCE_MS / 1_000} s`,
};

/** Resolves to undefined if the connection or its login is refused or times out. */
export function openSocket({ host, port, password }: Address): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, noDelay: true, timeout: CONNECT_LIMIT_MS });
    const refused = (): void => {
      socket.destroy();
      resolve(undefined);
    };
    socket.once('error', refused);
    socket.once('timeout', refused);
    socket.once('end', refused);
    const opened = (): void => {
      for (const event of ['error', 'timeout', 'end']) socket.off(event, refused);
      socket.setTimeout(0);
      resolve(socket);
    };
    socket.once('connect', () => {
      if (password === undefined) return opened();
      socket.once('data', (reply) => (reply.toString('latin1').startsWith('+') ? opened() : refused()));
      socket.write(encodeCommands([['AUTH', password]]));
    });
  });
}

interface Waiting {
  readonly id: number;
  readonly operation: Operation;
  readonly onEnd: OnEnd;
}

export class ChaosConnection {
  private readonly client: number;
  private readonly replies: ReplyStream;
  /** The unanswered operations, in the order in which they were sent. */
  private readonly waiting: Waiting[] = [];
  private isClosed = false;

  private constructor(
    private readonly socket: Socket,
    private readonly recorder: Recorder,
  ) {
    this.client = recorder.newClient();
    this.replies = new ReplyStream((kind, bytes, at, length) =>
      this.onReply(kind, bytes.toString('latin1', at, at + length)),
    );
    socket.on('data', (chunk) => this.onData(chunk));
    socket.on('error', () => undefined);
    // 'close' follows 'end' only in a later turn, and a request that is sent in between would be lost.
    for (const event of ['end', 'close']) socket.on(event, () => this.end(LOST));
  }

  /** Resolves to undefined if the gateway cannot be reached. */
  static async open(address: Address, recorder: Recorder): Promise<ChaosConnection | undefined> {
    const socket = await openSocket(address);
    return socket && new ChaosConnection(socket, recorder);
  }

  get isOpen(): boolean {
    return !this.isClosed;
  }

  get isIdle(): boolean {
    return this.waiting.length === 0;
  }

  /**
   * Sends the operations in one write, also if earlier ones are unanswered. Resolves when each has a reply or has been
   * given up. `track` is called once for each operation.
   */
  async perform(operations: readonly Operation[], track?: () => OnEnd): Promise<void> {
    if (this.isClosed) return;
    const ends = operations.map(async (operation) => {
      const id = this.recorder.invoke(this.client, operation);
      const report = track?.();
      const failure = await new Promise<string | undefined>((onEnd) => this.waiting.push({ id, operation, onEnd }));
      report?.(failure);
    });
    this.socket.write(Buffer.concat(operations.map(encodeOperation)));
    const callOff = afterRunning(PATIENCE_MS, () => this.end(UNANSWERED));
    await Promise.all(ends);
    callOff();
  }

  close(): void {
    this.end(LOST);
  }

  private onData(chunk: Buffer): void {
    try {
      this.replies.take(chunk);
    } catch (error) {
      this.end({ ...LOST, defect: (error as Error).message });
    }
  }

  private onReply(kind: ReplyKind, text: string): void {
    const next = this.waiting.shift();
    if (next === undefined) throw new Error(`a reply that nobody asked for: ${text.slice(0, 64)}`);
    const classified = classifyReply(next.operation, kind, text);
    this.recorder.complete(next.id, classified);
    next.onEnd(kind === REPLY_KINDS.error ? text : classified.reason);
  }

  private end(how: Classified): void {
    this.isClosed = true;
    this.socket.destroy();
    for (const { id, onEnd } of this.waiting.splice(0)) {
      this.recorder.complete(id, how);
      onEnd(how.reason);
    }
  }
}
