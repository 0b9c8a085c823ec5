/**
 * Makes a read such as MGET atomic without locks. Each sub-request's reply says for how long its keys have been unchanged. If
 * every age exceeds the time since the read began, all sub-requests have seen the state of that moment.
 *
 * If only one sub-request is younger, as with a hot key, the others are asked for their ages again. If they still reach back to
 * the start, all have seen the state in which the young one was read. In any other case, the read is repeated under locks.
 *
 * A repeat returns a later state. So the connection's later commands on its keys wait (pipeline-order.ts), except for
 * further checked reads, which are repeated behind it.
 */
import type { RoutingTable } from '#libs/control/cluster';
import { BufferPool, copyBytes, NO_BYTES } from '#libs/foundation/kernel';
import { ReplyWriter, RequestScanner } from '#libs/protocol/resp';
import { AGE_REQUESTS, type AgeRequest, OPERATION_FLAGS } from '#libs/protocol/wire';
import type { AgeCheck, Gather } from '../../routing/gather.js';
import { writeSubRequest } from '../../routing/sub-request-writer.js';
import { Footprint } from '../../sessions/footprint.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { ReplySink } from '../../sessions/reply-sink.js';
import type { RequestKeys } from '../../sessions/request-keys.js';
import { commandItem } from '../../sessions/session-transaction.js';
import type { JobParts } from './job-parts.js';
import { SingleItem, type SubmittedCall } from './single-item.js';
import { levelFlagsOf } from './submission.js';
import type { Submitter } from './submitter.js';

/** An age counts with this share, because the clocks of two machines may run at different rates. */
const TRUSTED_AGE_SHARE = 0.8;
/** After this many failed checks in a row, a connection's next reads take locks at once. */
const MAX_FAILED_CHECKS = 8;
const LOCKED_READS = 256;
const MINUS = 0x2d;
const POOL = new BufferPool();

export interface CheckedReadsParts extends JobParts {
  readonly submitter: Submitter;
}

/** The checked reads of one connection. */
class Line {
  /** The first read that is undecided or behind one that is, and the last of all. */
  first: CheckedRead | undefined = undefined;
  last: CheckedRead | undefined = undefined;
  /** The reads before {@link first} whose repeat has not begun. */
  stale: CheckedRead[] = [];
  isRepeating = false;
  /** Whether one of the reads before {@link first} was stale. */
  hasStale = false;
  failedChecks = 0;
  lockedReadsLeft = 0;

  constructor(readonly session: GatewaySession) {}
}

/** It is the sink of its gather. */
export class CheckedRead implements ReplySink, AgeCheck {
  /** A `held` read is valid unless an earlier one turns out to be stale. */
  state: 'undecided' | 'held' | 'stale' | 'answered' = 'undecided';
  asks: AgeRequest = AGE_REQUESTS.withReply;
  next: CheckedRead | undefined = undefined;
  /** Whether an earlier read of the line may have one of its keys. */
  isDependent = false;
  keyCount = 0;
  subRequestCount = 0;
  youngCount = 0;
  /** The keys of the first young sub-request. */
  youngElements: readonly number[] | undefined = undefined;
  /** Pooled copies. */
  command: Uint8Array;
  readonly commandLength: number;
  reply = NO_BYTES;
  replyLength = 0;
  readonly storeId: number;
  readonly database: number;
  readonly isResp3: boolean;

  constructor(
    private readonly reads: CheckedReads,
    readonly line: Line,
    readonly origin: SubmittedCall,
  ) {
    const { buffer, commandOffset, commandLength } = origin.request;
    this.command = POOL.take(commandLength);
    this.commandLength = commandLength;
    copyBytes(buffer, commandOffset, this.command, 0, commandLength);
    this.storeId = origin.session.storeId;
    this.database = origin.session.database;
    this.isResp3 = origin.session.isResp3;
  }

  get failsFast(): boolean {
    return this.origin.sink.failsFast === true;
  }

  onAge(ageMs: number, gather: Gather, part: number): void {
    this.subRequestCount++;
    if (this.reads.reachesBack(ageMs, this.origin.startedMs)) return;
    if (++this.youngCount === 1) this.youngElements = gather.elementsOf(part);
  }

  onReply(_position: number, buffer: Uint8Array, offset: number, length: number): void {
    this.reads.onReply(this, buffer, offset, length);
  }

  keepReply(buffer: Uint8Array, offset: number, length: number): void {
    this.reply = POOL.take(length);
    this.replyLength = length;
    copyBytes(buffer, offset, this.reply, 0, length);
  }

  dropReply(): void {
    POOL.giveBack(this.reply);
    this.reply = NO_BYTES;
  }

  answer(buffer = this.reply, offset = 0, length = this.replyLength): void {
    this.state = 'answered';
    this.origin.sink.onReply(this.origin.position, buffer, offset, length);
    this.dropReply();
    POOL.giveBack(this.command);
  }
}

export class CheckedReads {
  private readonly lines = new WeakMap<GatewaySession, Line>();
  private readonly scanner = new RequestScanner();
  private readonly writer = new ReplyWriter();

  constructor(private readonly parts: CheckedReadsParts) {}

  /** Sends the read in `router.fields`, or lets it take locks at once. */
  send(call: SubmittedCall, keys: RequestKeys): void {
    const { session } = call;
    let line = this.lines.get(session);
    if (line === undefined) this.lines.set(session, (line = new Line(session)));
    if (line.lockedReadsLeft > 0 && line.lockedReadsLeft-- > 0) return this.parts.submitter.submitPlanned(call, keys);
    const read = new CheckedRead(this, line, call);
    read.isDependent = session.schedule.checked.meets(keys);
    read.keyCount = keys.count;
    session.schedule.checked.add(keys);
    if (line.first === undefined) line.first = read;
    else (line.last as CheckedRead).next = read;
    line.last = read;
    const { command, request, position, startedMs } = call;
    this.parts.splitter.sendChecked({ session, command, request, sink: read, position, startedMs }, keys, read);
  }

  /** Whether the age in the reply that has just arrived covers the time since `startedMs`. */
  reachesBack(ageMs: number, startedMs: number): boolean {
    return ageMs * TRUSTED_AGE_SHARE > this.parts.router.completions.nowMs - startedMs;
  }

  onReply(read: CheckedRead, buffer: Uint8Array, offset: number, length: number): void {
    const { line, youngCount } = read;
    const isError = buffer[offset] === MINUS;
    const isSecond = read.asks === AGE_REQUESTS.only;
    // No transaction could return a longer reply.
    const isTooLarge = length > this.parts.router.options.transactions.maxBytes;
    const isValid = isSecond ? youngCount === 0 && !isError : youngCount === 0 || read.subRequestCount === 1;
    if (isError && !isSecond) read.answer(buffer, offset, length);
    else if (isValid || isTooLarge) {
      if (isValid) line.failedChecks = 0;
      else this.parts.statistics.transactions.fallbacks.split++;
      const isSafe = !read.isDependent || (line.first === read && !line.hasStale);
      if (!isSecond && !isSafe) read.keepReply(buffer, offset, length);
      if (!isSafe) read.state = 'held';
      else if (isSecond) read.answer();
      else read.answer(buffer, offset, length);
    } else if (youngCount === 1 && !isSecond && !(read.isDependent && line.hasStale)) {
      read.keepReply(buffer, offset, length);
      return this.askAgain(read);
    } else this.fail(read);
    this.advance(line);
  }

  /** Asks for the ages of the keys that are not in the young sub-request. */
  private askAgain(read: CheckedRead): void {
    const { scanner, writer } = this;
    const { origin, storeId } = read;
    const young = new Set(read.youngElements);
    const others: number[] = [];
    scanner.scan(read.command, 0, read.commandLength);
    for (let i = 0; i < scanner.count - 1; i++) if (!young.has(i)) others.push(i);
    writer.reset();
    writeSubRequest(writer, scanner, origin.command.keys.step, others);
    read.asks = AGE_REQUESTS.only;
    read.youngCount = 0;
    const { router, splitter } = this.parts;
    const { session, command, flags, trace } = origin;
    const readFlags = levelFlagsOf(origin) | (flags & OPERATION_FLAGS.resp3);
    router.prepare(command.id, readFlags, storeId, read.database, undefined);
    router.setCaller(trace);
    splitter.sendKept({ session, command, sink: read, position: 0 }, writer.written(), read);
  }

  private fail(read: CheckedRead): void {
    const { line } = read;
    read.state = 'stale';
    read.dropReply();
    line.session.schedule.holdLaterCommands();
    if (++line.failedChecks < MAX_FAILED_CHECKS) return;
    line.failedChecks = 0;
    line.lockedReadsLeft = LOCKED_READS;
  }

  /** Ends or repeats the reads that no undecided one precedes. */
  private advance(line: Line): void {
    for (let read = line.first; read !== undefined && read.state !== 'undecided'; read = line.first) {
      line.first = read.next;
      if (read.state === 'answered') continue;
      if (read.state === 'held' && !line.hasStale) read.answer();
      else {
        read.dropReply();
        line.hasStale = true;
        line.stale.push(read);
      }
    }
    if (line.isRepeating) return;
    if (line.stale.length > 0) return this.repeat(line);
    if (line.first !== undefined) return;
    line.last = undefined;
    line.hasStale = false;
    line.session.schedule.checked.clear();
  }

  private repeat(line: Line): void {
    const { stale } = line;
    line.stale = [];
    line.isRepeating = true;
    this.parts.statistics.transactions.fallbacks.locked_read += stale.length;
    const submissions = stale.map((read) => {
      const footprint = new Footprint(this.parts.router.routing as RoutingTable, read.storeId);
      footprint.keyCount = read.keyCount;
      const item = commandItem(read.command.subarray(0, read.commandLength), read, true);
      return new SingleItem({ ...read.origin, isCounted: true }, footprint, item);
    });
    this.parts.submitter.repeat(submissions, () => {
      line.isRepeating = false;
      this.advance(line);
    });
  }
}
