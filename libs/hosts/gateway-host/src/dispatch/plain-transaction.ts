/** An EXEC whose queue is sent as it is, and whose replies go to the client unchanged. `QueuedTransaction` runs all others. */
import { type Command, exec } from '#libs/commands';
import { assert, latin1Bytes, registerView } from '#libs/foundation/kernel';
import { ReplyWriter, replyLength } from '#libs/protocol/resp';
import type { ExecuteWriter, TransactionItem } from '#libs/protocol/wire';
import type { TransactionOutcome } from '../context/transaction-statistics.js';
import type { Footprint } from '../sessions/footprint.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { SessionTransaction } from '../sessions/session-transaction.js';
import type { Submission, TransactionOrigin } from '../transactions/submission.js';
import { EXEC_REQUEST, type QueuedTransactionParts, REPLY_TOO_LARGE } from './queued-transaction.js';

const MINUS = 0x2d;
/** The number of replies to MULTI and its queued commands that may be written together with the reply to EXEC. */
export const MAX_ACKNOWLEDGEMENTS = 256;
const OK = '+OK\r\n';
const QUEUED = '+QUEUED\r\n';
const ACKNOWLEDGEMENTS = latin1Bytes(OK + QUEUED.repeat(MAX_ACKNOWLEDGEMENTS - 1));
registerView(ACKNOWLEDGEMENTS);
const TOO_LARGE = latin1Bytes(`-${REPLY_TOO_LARGE}\r\n`);
const JOINED = new ReplyWriter(4_096);

/** Replies to MULTI, which has this position, and to the `count - 1` commands after it. */
export function acknowledge(session: GatewaySession, position: number, count: number): void {
  if (position === session.head) return session.onNextReplies(count, ACKNOWLEDGEMENTS, 0, acknowledgedBytes(count));
  session.onReply(position, ACKNOWLEDGEMENTS, 0, OK.length);
  for (let i = 1; i < count; i++) session.onReply((position + i) >>> 0, ACKNOWLEDGEMENTS, OK.length, QUEUED.length);
}

function acknowledgedBytes(count: number): number {
  return OK.length + (count - 1) * QUEUED.length;
}

/** Takes the positions of all replies from MULTI to EXEC. It is also its own origin. */
export class PlainTransaction implements Submission, TransactionOrigin {
  readonly flags: number;
  readonly position: number;
  /** The number of replies that precede the reply to EXEC: those to MULTI and the queued commands. */
  private readonly owed: number;
  private commands: readonly Command[];

  constructor(
    private readonly parts: QueuedTransactionParts,
    readonly session: GatewaySession,
    readonly startedMs: number,
    private readonly queue: SessionTransaction,
    readonly footprint: Footprint,
  ) {
    this.owed = queue.count + 1;
    this.position = (session.takePositions(this.owed + 1) + this.owed) >>> 0;
    session.owedReplies += this.owed;
    this.flags = queue.levelFlags;
    this.commands = queue.commands;
  }

  get kind(): 'multi' {
    return 'multi';
  }

  get origin(): TransactionOrigin {
    return this;
  }

  get command(): Command {
    return exec;
  }

  get trace(): undefined {
    return undefined;
  }

  get isAlone(): boolean {
    return false;
  }

  get encoded(): ExecuteWriter {
    return this.queue.request;
  }

  get items(): readonly TransactionItem[] {
    return this.queue.items(this.session.database, this.session.isResp3);
  }

  /** The client's next transaction can then reuse the queue while it is in the processor's cache. */
  release(): void {
    const { queue } = this;
    const { diagnostics, transactions } = this.parts;
    const commands = queue.keptCommands();
    for (let i = 0; i < commands.length; i++)
      if (diagnostics.wantsRequest()) diagnostics.show(this.session, commands[i], queue.scanAt(i));
    this.commands = commands;
    transactions.recycle(queue);
  }

  onEnd(outcome: TransactionOutcome, buffer: Uint8Array, offset: number, length: number): void {
    const { session, owed } = this;
    const { diagnostics, router } = this.parts;
    session.owedReplies -= owed;
    if (diagnostics.monitors.isActive) diagnostics.monitors.show(session, exec, EXEC_REQUEST);
    if (outcome !== 'committed') return this.reply(buffer, offset, length);
    const commands = this.commands === this.queue.commands ? this.queue.keptCommands() : this.commands;
    this.countReplies(commands, buffer, offset, offset + length);
    if (length > router.options.maxClientOutputBytes) {
      session.onReplyTooLarge();
      return this.reply(TOO_LARGE, 0, TOO_LARGE.length);
    }
    const isNext = session.head === (this.position - owed) >>> 0;
    if (isNext) JOINED.bytes(ACKNOWLEDGEMENTS, 0, acknowledgedBytes(owed));
    JOINED.arrayHeader(commands.length);
    JOINED.bytes(buffer, offset, length);
    try {
      if (isNext) session.onNextReplies(owed + 1, JOINED.buffer, 0, JOINED.length);
      else this.reply(JOINED.buffer, 0, JOINED.length);
    } finally {
      JOINED.reset();
    }
  }

  private countReplies(commands: readonly Command[], buffer: Uint8Array, offset: number, end: number): void {
    const { statistics, completions } = this.parts;
    for (let i = 0, at = offset; i < commands.length; i++) {
      const { id } = commands[i];
      const length = i === commands.length - 1 ? end - at : replyLength(buffer, at, end);
      assert(length > 0, 'a committed transaction has one reply for each item');
      statistics.requests[id]++;
      if (buffer[at] === MINUS) {
        completions.countError(id);
        statistics.errorReplies.add(buffer, at, length);
      }
      at += length;
    }
  }

  private reply(buffer: Uint8Array, offset: number, length: number): void {
    const { session, position, owed } = this;
    acknowledge(session, (position - owed) >>> 0, owed);
    session.onReply(position, buffer, offset, length);
  }
}
