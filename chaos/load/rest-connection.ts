/** A connection for a single REST request, so that a scheduled client never waits for an earlier response. */
import { type IncomingMessage, request } from 'node:http';
import type { Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { LOST, openSocket, PATIENCE_MS, UNANSWERED } from './chaos-connection.js';
import type { Classified } from './classify.js';
import type { Address, OnEnd } from './client.js';
import type { Connection } from './load.js';
import type { Operation } from './operation.js';
import type { Recorder } from './recorder.js';
import { classifyResponse, requestOf } from './rest-operation.js';
import { afterRunning } from './running-time.js';

export class RestConnection implements Connection {
  isOpen = true;
  isIdle = true;

  private constructor(
    private readonly socket: Socket,
    private readonly address: Address,
    private readonly recorder: Recorder,
  ) {}

  /** Takes the address of the HTTP port. Resolves to undefined if the gateway cannot be reached. */
  static async open(address: Address, recorder: Recorder): Promise<RestConnection | undefined> {
    const socket = await openSocket({ ...address, password: undefined });
    return socket && new RestConnection(socket, address, recorder);
  }

  async perform(operations: readonly Operation[], track: () => OnEnd): Promise<void> {
    if (operations.length !== 1) throw new RangeError('a REST connection takes one operation');
    this.isOpen = this.isIdle = false;
    const id = this.recorder.invoke(this.recorder.newClient(), operations[0]);
    const onEnd = track();
    let failure = LOST;
    const cancel = afterRunning(PATIENCE_MS, () => {
      failure = UNANSWERED;
      this.close();
    });
    const classified = await this.exchange(operations[0]).catch(() => failure);
    cancel();
    this.close();
    this.recorder.complete(id, classified);
    onEnd(classified.reason);
  }

  close(): void {
    this.socket.destroy();
  }

  private async exchange(operation: Operation): Promise<Classified> {
    const { host, port, password } = this.address;
    const { body, ...head } = requestOf(operation);
    const options = {
      ...head,
      host,
      port,
      auth: password && `default:${password}`,
      createConnection: () => this.socket,
    };
    const response = await new Promise<IncomingMessage>((resolve, reject) =>
      request(options, resolve).on('error', reject).end(body),
    );
    return classifyResponse(operation, response.statusCode ?? 0, await text(response));
  }
}
