/** Moves a connection's bytes without the client library's allocations. */
import type { Socket } from 'node:net';
import type { NatsConnection } from '@nats-io/transport-node';
import type { Turns } from '#libs/foundation/ports';
import { type ClientInternals, clientInternals } from './client-internals.js';
import { MessageLine } from './message-line.js';
import type { ReceivedMessage } from './nats-message.js';
import { SendBuffer } from './send-buffer.js';
import { ServerSocket } from './server-socket.js';

/** Once a turn has read and published this much, nothing waits for its end, because senders may need its receipts. */
const MAX_CORKED_BYTES = 128 * 1024;
/** Outside a turn of frames, this much is written without waiting for the current callback to return. */
const FLUSH_BYTES = 32 * 1024;
/** More input is seldom ready after a shorter read of frames, so its turn ends at once. */
const SHORT_READ_BYTES = 8 * 1024;
const CRLF_BYTES = 2;

export interface Receiver {
  /** Whether it keeps nothing of a message. Such messages are frames. */
  readonly isTransient: boolean;
  readonly ignoresReplyToken: boolean;
  receive(message: ReceivedMessage): void;
}

export interface SocketUsers {
  /** Returns undefined if the library is to deliver the message. `id` is the library's. */
  receiverOf(id: number): Receiver | undefined;
  readonly turns: Turns | undefined;
}

/**
 * Makes the connection use a {@link ServerSocket}, now and after each reconnect. Call it before the first subscription.
 * The library parses a copy of whatever has no receiver or has headers.
 *
 * What a turn of the event loop publishes in answer to frames is written together at its end. Records, replies and
 * acknowledgements would otherwise each wake the server and the receivers.
 */
export function takeOverSockets(connection: NatsConnection, users: SocketUsers): void {
  const internals = clientInternals(connection);
  const { turns } = users;
  const line = new MessageLine();
  const output = new SendBuffer();
  let current: ServerSocket | undefined;
  let isCorked = false;
  let turnBytes = 0;

  const flush = (): void => {
    const { connected, transport } = internals;
    if (!connected || transport.isClosed || transport.socket === undefined) return;
    if (current?.socket !== transport.socket) current = replaceSocket(transport);
    if (isCorked && turnBytes + output.size() < MAX_CORKED_BYTES) return;
    if (output.size() > 0) current.write(output.pieces(), output.size());
    output.reset();
  };
  const uncork = (): void => {
    isCorked = false;
    turnBytes = 0;
    flush();
  };

  const onUnit = (bytes: Uint8Array, start: number, lineEnd: number, end: number): void => {
    const receiver = line.read(bytes, start, lineEnd) ? users.receiverOf(line.subscriptionId) : undefined;
    if (receiver === undefined) return internals.parser.parse(Buffer.from(bytes.subarray(start, end)));
    internals.inMsgs++;
    const { subject } = line;
    const reply = line.reply(receiver.ignoresReplyToken);
    const data = bytes.subarray(lineEnd, end - CRLF_BYTES);
    if (!receiver.isTransient) return receiver.receive({ subject, reply, data: Buffer.from(data) });
    turns?.beginRead();
    isCorked = true;
    turnBytes += end - start;
    if (turnBytes >= MAX_CORKED_BYTES) flush();
    receiver.receive({ subject, reply, data });
  };
  const onRead = (): void => {
    if (!isCorked) return;
    try {
      turns?.endRead(turnBytes < SHORT_READ_BYTES);
    } finally {
      if (turns?.isPending === false) uncork();
      else {
        flush();
        setImmediate(uncork);
      }
    }
  };

  internals.flushPending();
  internals.outbound = output;
  internals.flushPending = flush;
  const beginCommand = (): void => {
    if (isCorked || output.size() > 0) return;
    if (turns === undefined) queueMicrotask(flush);
    else turns.soon(flush);
  };
  internals.sendCommand = (command, ...payload) => {
    beginCommand();
    if (typeof command === 'string') output.addLine(command);
    else output.fill(command);
    for (const piece of payload) output.fill(piece);
    if (output.size() >= FLUSH_BYTES) flush();
  };
  internals.sendMessage = (subject, reply, payload) => {
    beginCommand();
    if (internals.noMorePublishing || !output.addMessage(subject, reply, payload)) return false;
    internals.outMsgs++;
    if (output.size() >= FLUSH_BYTES) flush();
    return true;
  };
  const replaceSocket = (transport: ClientInternals['transport']): ServerSocket => {
    const replacement = new ServerSocket(transport.socket as Socket, onUnit, onRead);
    if (replacement.socket === transport.socket) return replacement;
    transport.socket = replacement.socket;
    // The library still handles the errors and the end of the socket.
    transport.setupHandlers();
    return replacement;
  };
  flush();
}
