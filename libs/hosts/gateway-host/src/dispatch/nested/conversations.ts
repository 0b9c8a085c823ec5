/** The connections of commands that work in steps: to this gateway, or to another server. */
import type { Conversation } from '#libs/commands';
import { concatBytes, DecodeError, NO_BYTES, type Task, waitFor } from '#libs/foundation/kernel';
import type { ClientSocket, Timers } from '#libs/foundation/ports';
import type { Words } from '#libs/protocol/rdb';
import { decodeReply, encodeCommand, replyLength, RespError, type RespValue } from '#libs/protocol/resp';

export interface Peer {
  /** The error if the replies are malformed, unexpected or too long. */
  readonly unreadable: string;
  readonly maxReplyBytes: number;
  write(command: Uint8Array): void;
  close(): void;
}

/** It writes and resumes at the end of a turn, because the gateway may be in the middle of a command or a reply. */
export class PeerConversation implements Conversation {
  private awaited: { readonly count: number; readonly replies: RespValue[]; resume(): void } | undefined;
  private unread = NO_BYTES;
  private failure: RespError | undefined;

  constructor(
    private readonly timers: Timers,
    private readonly peer: Peer,
  ) {}

  get isWaiting(): boolean {
    return this.awaited !== undefined;
  }

  *send(commands: readonly Words[]): Task<readonly RespValue[]> {
    const replies: RespValue[] = [];
    yield* waitFor((done) => this.timers.endOfTurn(done));
    yield* waitFor((done) => {
      if (this.failure !== undefined) return done();
      this.awaited = { count: commands.length, replies, resume: () => this.timers.endOfTurn(done) };
      for (const command of commands) this.peer.write(encodeCommand(command));
    });
    if (this.failure !== undefined) throw this.failure;
    return replies;
  }

  close(): void {
    this.peer.close();
  }

  fail(error = this.peer.unreadable): void {
    this.failure ??= new RespError(error);
    this.awaited?.resume();
    this.awaited = undefined;
  }

  onBytes(chunk: Uint8Array): void {
    const { awaited } = this;
    if (awaited === undefined || this.unread.length + chunk.length > this.peer.maxReplyBytes) return this.fail();
    try {
      for (this.unread = concatBytes([this.unread, chunk]); awaited.replies.length < awaited.count;) {
        const length = this.unread.length && replyLength(this.unread, 0, this.unread.length);
        if (length === 0) return;
        if (length < 0) return this.fail();
        awaited.replies.push(decodeReply(this.unread, 0, length));
        this.unread = length === this.unread.length ? NO_BYTES : this.unread.subarray(length);
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
    }
    if (this.unread.length > 0) return this.fail();
    this.awaited = undefined;
    awaited.resume();
  }

  /** Returns the socket for a session whose client is this conversation. */
  socket(): ClientSocket {
    return {
      remoteAddress: 'internal',
      localAddress: 'internal',
      queuedBytes: 0,
      write: (bytes, length = bytes.length) => {
        this.onBytes(bytes.subarray(0, length));
        return true;
      },
      pauseReading: () => undefined,
      resumeReading: () => undefined,
      end: () => this.fail(),
      destroy: () => this.fail(),
    };
  }
}
