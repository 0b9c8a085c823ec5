/** A connection that passes each decoded reply to its command's callback, and notifies the callbacks when it ends. */
import type { Socket } from 'node:net';
import { decodeReply, encodeCommand, replyLength, RespError } from '#libs/protocol/resp';
import type { OnReply, ReplyConnection, Words } from '#libs/testing/simulator';
import { CONNECTION_LOST, type OnEnd } from './client.js';

export class RespConnection implements ReplyConnection {
  isOpen = true;
  private readonly waiting: OnReply[] = [];
  private unread = Buffer.alloc(0);

  constructor(
    readonly id: number,
    private readonly socket: Socket,
    private readonly report: (finding: string) => void,
    private readonly track?: () => OnEnd,
  ) {
    socket.on('data', (chunk) => this.onData(chunk));
    socket.on('error', () => undefined);
    for (const event of ['end', 'close']) socket.on(event, () => this.close());
  }

  /** The commands count as one request, whose outcome is that of the last. */
  send(commands: readonly Words[], onReply: OnReply): void {
    const onEnd = this.track?.();
    const onLastReply: OnReply = (reply) => {
      if (reply === undefined) onEnd?.(CONNECTION_LOST);
      else onEnd?.(reply instanceof RespError ? reply.message : undefined);
      onReply(reply);
    };
    this.waiting.push(...commands.slice(1).map(() => onReply), onLastReply);
    this.socket.write(Buffer.concat(commands.map((words) => encodeCommand(words))));
  }

  close(): void {
    this.isOpen = false;
    this.socket.destroy();
    for (const onReply of this.waiting.splice(0)) onReply(undefined);
  }

  private onData(chunk: Buffer): void {
    this.unread = Buffer.concat([this.unread, chunk]);
    while (this.isOpen) {
      const { unread } = this;
      const length = replyLength(unread, 0, unread.length);
      if (length === 0) return;
      if (length < 0 || this.waiting.length === 0) {
        this.report(`a reply is malformed or has no command: ${unread.toString('latin1', 0, 64)}`);
        return this.close();
      }
      this.unread = unread.subarray(length);
      this.waiting.shift()?.(decodeReply(unread, 0, length));
    }
  }
}
