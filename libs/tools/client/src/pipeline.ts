/** The RESP client: one binary-safe RESP2 connection that sends batches of commands and collects their replies. */
import type { Duplex } from 'node:stream';
import { ByteWriter } from '#libs/foundation/kernel';
import type { Words } from '#libs/protocol/rdb';
import { decodeReply, replyLength, type RespValue } from '#libs/protocol/resp';
import { type SilenceOptions, SilenceWatch } from './silence-watch.js';

/** More than the type byte, the length and the line ends of an array or a bulk string take. */
const HEADER_BYTES = 16;

/** The connection has ended. Commands without a reply may have been executed. */
export class ConnectionLost extends Error {}

/** The words of a command, or the command in RESP. */
export type Command = Words | Uint8Array;

interface Batch {
  readonly count: number;
  readonly replies: RespValue[];
  readonly silence: SilenceWatch;
  readonly resolve: (replies: RespValue[]) => void;
  readonly reject: (error: Error) => void;
}

export class Pipeline {
  private readonly unread = new ByteWriter();
  /** The batches that wait for replies, oldest first. Their callers wait too, which bounds them. */
  private readonly batches: Batch[] = [];
  private failure: ConnectionLost | undefined;

  constructor(
    private readonly socket: Duplex,
    private readonly options: SilenceOptions,
  ) {
    socket.on('data', (chunk: Uint8Array) => this.onData(chunk));
    socket.on('error', (error) => this.close(error.message));
    socket.on('close', () => this.close());
  }

  /** Sends at least one command. Error replies are returned, not thrown. */
  send(commands: readonly Command[]): Promise<RespValue[]> {
    return new Promise((resolve, reject) => {
      if (this.failure !== undefined) return reject(this.failure);
      const silence = new SilenceWatch(this.options, (problem) => this.close(problem));
      this.batches.push({ count: commands.length, replies: [], silence, resolve, reject });
      this.socket.write(encode(commands));
    });
  }

  close(reason = 'the connection was closed'): void {
    this.failure ??= new ConnectionLost(reason);
    this.socket.destroy();
    for (const { silence, reject } of this.batches.splice(0)) {
      silence.stop();
      reject(this.failure);
    }
  }

  get isClosed(): boolean {
    return this.socket.destroyed;
  }

  private onData(chunk: Uint8Array): void {
    const { unread, batches } = this;
    if (batches.length === 0) return this.close('the server sent a reply to no command');
    for (const { silence } of batches) silence.noteData();
    unread.bytes(chunk);
    let at = 0;
    while (at < unread.length && batches.length > 0) {
      const length = replyLength(unread.buffer, at, unread.length);
      if (length < 0) return this.close('the reply is not in the Redis protocol');
      if (length === 0) break;
      const { count, replies, silence, resolve } = batches[0];
      replies.push(decodeReply(unread.buffer, at, (at += length)));
      if (replies.length < count) continue;
      batches.shift();
      silence.stop();
      resolve(replies);
    }
    if (at > 0) unread.buffer.copyWithin(0, at, unread.length);
    unread.truncate(unread.length - at);
  }
}

function encode(commands: readonly Command[]): Buffer {
  let capacity = 0;
  for (const words of commands) {
    capacity += HEADER_BYTES;
    if (words instanceof Uint8Array) capacity += words.length;
    else for (const word of words) capacity += HEADER_BYTES + (typeof word === 'string' ? 3 : 1) * word.length;
  }
  const out = Buffer.allocUnsafe(capacity);
  let at = 0;
  const line = (text: string): void => {
    for (let i = 0; i < text.length; i++) out[at++] = text.charCodeAt(i);
    out[at++] = 0x0d;
    out[at++] = 0x0a;
  };
  for (const words of commands) {
    if (words instanceof Uint8Array) {
      out.set(words, at);
      at += words.length;
      continue;
    }
    line(`*${words.length}`);
    for (const word of words) {
      const length = typeof word === 'string' ? Buffer.byteLength(word) : word.length;
      line(`$${length}`);
      if (typeof word === 'string') out.write(word, at);
      else out.set(word, at);
      at += length;
      line('');
    }
  }
  return out.subarray(0, at);
}
