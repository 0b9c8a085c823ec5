/** A closed-loop load: each connection sends a pipeline, waits for all its replies and sends the next. */
import type { Socket } from 'node:net';
import type { Histogram } from '../../lib/histogram.js';
import { withConnections, type ConnectionListener, type Endpoint } from './connection.js';
import { SET, templatesOf, writeKey, type Template } from './protocol.js';
import { ReplyReader } from './reply-reader.js';

export interface ClosedLoad {
  /** One command, or the command for each of `keys`. */
  readonly command: number | Uint8Array;
  readonly valueBytes: number;
  readonly connections: number;
  readonly pipeline: number;
  /** Used in order, and again from the start if the run needs more. */
  readonly keys: Uint32Array;
  /** How many of them earlier runs have used. */
  readonly skipped?: number;
  /** The run ends at whichever of the two limits it reaches first. */
  readonly maxRequests?: number;
  readonly durationMs?: number;
  /** Receives the round-trip time of each pipeline. */
  readonly roundTrips?: Histogram;
}

export interface Throughput {
  readonly requests: number;
  readonly opsPerSecond: number;
}

const SILENCE_LIMIT_MS = 30_000;
const STORE_CONNECTIONS = 4;
const STORE_PIPELINE_BYTES = 64 * 1024;
const STORE_MAX_PIPELINE = 256;

/** Rejects if any reply is an error or a miss. */
export function runClosedLoop(endpoint: Endpoint, load: ClosedLoad): Promise<Throughput> {
  const loop = new ClosedLoop(templatesOf(endpoint.protocol, load.valueBytes), load);
  return withConnections(endpoint, load.connections, loop, (sockets) => loop.run(sockets));
}

/** Sets each of the keys once. */
export async function storeKeys(endpoint: Endpoint, keys: Uint32Array, valueBytes: number): Promise<void> {
  const pipeline = Math.min(Math.ceil(STORE_PIPELINE_BYTES / valueBytes), STORE_MAX_PIPELINE);
  const load = { command: SET, valueBytes, connections: STORE_CONNECTIONS, pipeline, keys };
  await runClosedLoop(endpoint, { ...load, maxRequests: keys.length });
}

interface Client {
  readonly socket: Socket;
  readonly reader: ReplyReader;
  /** One pipeline of requests. It is reused after all its replies have arrived. */
  readonly requests: Buffer;
  /** The template of each of those requests. */
  readonly templates: Template[];
  sent: number;
  unanswered: number;
  sentAtMs: number;
}

class ClosedLoop implements ConnectionListener {
  private clients: readonly Client[] = [];
  private activeClients = 0;
  private sent = 0;
  private endMs = Infinity;
  private failure: Error | undefined;
  private onEnd = (): void => undefined;

  constructor(
    private readonly templates: readonly Template[],
    private readonly load: ClosedLoad,
  ) {}

  async run(sockets: readonly Socket[]): Promise<Throughput> {
    this.clients = sockets.map((socket) => this.clientOf(socket));
    this.activeClients = sockets.length;
    const watchdog = this.watchForSilence();
    const startMs = performance.now();
    this.endMs = startMs + (this.load.durationMs ?? Infinity);
    await new Promise<void>((resolve) => {
      this.onEnd = resolve;
      for (const client of this.clients) this.send(client, startMs);
    });
    const elapsedMs = performance.now() - startMs;
    clearInterval(watchdog);
    if (this.failure !== undefined) throw this.failure;
    return { requests: this.sent, opsPerSecond: (1_000 * this.sent) / elapsedMs };
  }

  onBytes(connection: number, bytes: Buffer, length: number): void {
    const client = this.clients[connection];
    client.reader.read(bytes, length);
    if (client.unanswered > 0) return;
    const nowMs = performance.now();
    this.load.roundTrips?.record(nowMs - client.sentAtMs);
    this.send(client, nowMs);
  }

  onFailure(error: Error): void {
    this.failure ??= error;
    this.onEnd();
  }

  private clientOf(socket: Socket): Client {
    const { command, pipeline } = this.load;
    const reader = new ReplyReader({
      expected: () => client.templates[client.sent - client.unanswered],
      onReply: (error) => {
        if (error !== undefined) throw new Error(`the server replied with an error: ${error}`);
        client.unanswered--;
      },
    });
    const { request } = this.templates[typeof command === 'number' ? command : SET];
    const requests = Buffer.alloc(request.length * pipeline, request);
    const client: Client = { socket, reader, requests, templates: [], sent: 0, unanswered: 0, sentAtMs: 0 };
    return client;
  }

  private send(client: Client, nowMs: number): void {
    const { command, keys, pipeline, skipped = 0, maxRequests = Infinity } = this.load;
    const count = nowMs < this.endMs ? Math.min(pipeline, maxRequests - this.sent) : 0;
    if (count === 0) {
      if (--this.activeClients === 0) this.onEnd();
      return;
    }
    const { requests } = client;
    const isMixed = typeof command !== 'number';
    let length = 0;
    for (let i = 0; i < count; i++) {
      const next = (skipped + this.sent++) % keys.length;
      const { request, keyEnd } = (client.templates[i] = this.templates[isMixed ? command[next] : command]);
      if (isMixed) requests.set(request, length);
      writeKey(requests, length + keyEnd, keys[next]);
      length += request.length;
    }
    client.sent = client.unanswered = count;
    client.sentAtMs = nowMs;
    client.socket.write(length === requests.length ? requests : requests.subarray(0, length));
  }

  private watchForSilence(): NodeJS.Timeout {
    let sentBefore = 0;
    return setInterval(() => {
      if (this.sent === sentBefore) this.onFailure(new Error(`no reply for ${SILENCE_LIMIT_MS / 1_000} s`));
      sentBefore = this.sent;
    }, SILENCE_LIMIT_MS);
  }
}
