import {
  overrideAdvice,
  DEFAULT_STORE_ID,
  DEFAULT_STORE_NAME,
  hasGatewayLogin,
  type RoutingTable,
} from '#libs/control/cluster';
import { BufferPool, BOUNDS, NO_BYTES, registeredView, registerInput } from '#libs/foundation/kernel';
import type { ClientSocket } from '#libs/foundation/ports';
import { feed } from '#libs/protocol/resp';
import type { GatewayBase } from '../../context/gateway-base.js';
import type { ClientRegistry } from '../local/command-context.js';
import type { CommandRunner } from '../running/command-runner.js';
import { GatewaySession, type SessionEvents } from '../../sessions/gateway-session.js';
import { WAITS } from '../../sessions/schedule.js';
import { hasOtherChannels } from '../../sessions/session-subscriptions.js';
import type { OutputBudget } from '../../sessions/output-budget.js';
import { OutputLimits } from '../../sessions/output-limits.js';
import { UserDirectory } from '../../sessions/user-directory.js';
import { hasNoUser } from '../nested/internal-client.js';
import { PartialOutputs } from './partial-outputs.js';

/** For a shorter chunk, creating a view costs more than it saves in copies. */
const MIN_REGISTERED_BYTES = 256;
/** The input of a stalled client goes to separate blocks once its parser holds this much. */
const MIN_UNREAD_BYTES = 16 * 1024;
/** No further block of input that was read ahead runs while the client has this many operations in flight. */
const READ_AHEAD_OPERATIONS = 4096;
/** The store of a new connection. It is known before the first table. */
const DEFAULT_STORE = { name: DEFAULT_STORE_NAME, id: DEFAULT_STORE_ID };
const PORT_LOCKED =
  'the cluster port refuses the user "default", because the gateways need a login: give this node their security settings';

export interface ClientConnectionsParts extends GatewayBase {
  readonly budget: OutputBudget;
  /** Whether too many operations are in flight to read from clients. */
  isSaturated(): boolean;
  /** Sends the deferred operations whose clients have room for the replies, and the transactions whose turn has come. */
  resendDeferred(): void;
  /** A subscriber, a monitor or a tracking client has gone. */
  onListenerGone(session: GatewaySession): void;
  /** A client with queued commands or watched keys has gone. */
  onTransactionLeft(session: GatewaySession): void;
}

/**
 * The gateway's client connections: hands their commands to the runner, sends what they are owed once per turn, and stops
 * executing the commands of those that have too much unanswered or unsent.
 */
export class ClientConnections implements ClientRegistry {
  /** Set once, when the gateway is wired. */
  runner!: CommandRunner;
  readonly users: UserDirectory;
  private readonly open = new Map<number, GatewaySession>();
  private readonly stalled = new Set<GatewaySession>();
  /** The stalled clients that have used up their share of this turn. */
  private readonly yielded = new Set<GatewaySession>();
  private readonly closing: GatewaySession[] = [];
  private readonly buffers = new BufferPool();
  private readonly partial: PartialOutputs;
  private dirty: GatewaySession[] = [];
  private readonly overflowed = new Set<GatewaySession>();
  private isFlushExpected = false;
  private hasTable = false;
  private lastId: number;
  private current: GatewaySession | undefined;
  private readonly sessionEvents: SessionEvents = {
    onOutput: (session) => this.markDirty(session),
    onError: (session, buffer, offset, length) =>
      this.parts.statistics.countErrorReply(session, buffer, offset, length),
    replyCapacity: (session) => this.replyCapacity(session),
    onReplyTooLarge: (session) => this.closeOverLimit(session),
  };
  private readonly limits: OutputLimits;

  constructor(private readonly parts: ClientConnectionsParts) {
    this.limits = new OutputLimits(parts.options);
    this.lastId = parts.options.clientIdBase ?? 0;
    this.partial = new PartialOutputs(parts.clock, parts.timers, (session) => this.markDirty(session));
    this.users = new UserDirectory(parts.options, parts.commands);
  }

  /**
   * As in Redis, a removed user loses its connections, a disabled user keeps them, and a subscriber that has lost one of
   * its channels is disconnected. Logins before the first table relied on the configuration alone and are checked again.
   */
  onTable({ table }: RoutingTable): void {
    const isFirst = !this.hasTable;
    this.hasTable = true;
    const wasLocked = this.users.isLocked;
    if (this.users.follow(table.users, this.parts.options.storageNodeId !== undefined && hasGatewayLogin(table))) {
      const becameLocked = this.users.isLocked && !wasLocked;
      if (isFirst) this.warnOfOverriddenUsers();
      if (becameLocked) this.parts.logger.log('WARN', 'GATEWAY', PORT_LOCKED);
      this.applyUsers(isFirst || becameLocked);
    }
    // A confined client never selects its store, so it follows the name when the store is created. The next store may
    // belong to others, so the client needs a login that is still valid.
    const ids = new Map(table.stores.map(({ name, id }) => [name, id]));
    for (const session of this.open.values()) {
      const id = ids.get(session.store);
      if (session.ownStore !== session.store || id === session.storeId) continue;
      if (session.authenticated && !this.hasValidLogin(session)) this.dismiss(session);
      else session.storeId = id ?? session.storeId;
    }
    const { traffic } = this.parts.statistics;
    traffic.follow(table.stores);
    for (const session of this.open.values()) traffic.assign(session);
  }

  /** A session of an HTTP request has a user, but not its credentials. */
  private hasValidLogin({ user, login }: GatewaySession): boolean {
    return login?.name === user ? this.users.admits(login) : this.users.get(user)?.isEnabled === true;
  }

  /**
   * Applies the current users to the open connections. A client that is now confined to another store is disconnected,
   * because its transaction, cached keys and commands in flight belong to the previous one.
   */
  applyUsers(checksLogins = false): void {
    for (const session of this.open.values()) {
      if (hasNoUser(session.socket)) continue;
      const permissions = this.users.permissionsOf(session.user);
      if (session.authenticated) session.permissions = permissions;
      else session.logIn(permissions, this.parts.stores());
      const isRefused = checksLogins && session.login !== undefined && !this.users.admits(session.login);
      if (isRefused) this.close(session);
      else if (session.authenticated && !this.users.has(session.user)) this.dismiss(session);
      else if (hasLostChannel(session) || (session.ownStore ?? session.store) !== session.store) this.dismiss(session);
    }
  }

  private warnOfOverriddenUsers(): void {
    for (const { name, parts } of this.users.overridden()) {
      const effect = this.users.needsNoPassword(name) ? 'needs no password' : 'differs from the configuration';
      const message = `the user "${name}" ${effect}, because a change at run time overrides its ${parts.join(' and ')}. ${overrideAdvice(name, parts)}`;
      this.parts.logger.log('WARN', 'GATEWAY', message);
    }
  }

  /** A client that removes its own user still gets that reply, as in Redis. Other replies are not awaited. */
  private dismiss(session: GatewaySession): void {
    if (session.awaitsChange && session.unanswered === 1) session.closeAfterReplies();
    else this.close(session);
  }

  sessions(): Iterable<GatewaySession> {
    return this.open.values();
  }

  sessionOf(id: number): GatewaySession | undefined {
    return this.open.get(id);
  }

  connect(socket: ClientSocket): GatewaySession {
    const { statistics } = this.parts;
    const session = this.create(socket);
    session.logIn(this.users.permissionsOf(session.user), this.parts.stores());
    this.open.set(session.id, session);
    statistics.connectionsOpened++;
    statistics.connectionsOpen++;
    session.isListed = true;
    statistics.traffic.assign(session);
    return session;
  }

  /** Creates a session for a caller in this process. It is not listed, and starts without ACL rules. */
  create(socket: ClientSocket): GatewaySession {
    const wallMs = Math.floor(this.parts.clock.wallMs());
    return new GatewaySession(
      ++this.lastId,
      socket,
      wallMs,
      this.users.isOpen,
      DEFAULT_STORE,
      this.buffers,
      this.sessionEvents,
    );
  }

  /**
   * Called when the socket has closed. Commands that wait only for the order of their pipeline still run, because Redis
   * would have run them as it read them.
   */
  onSocketClosed(session: GatewaySession): void {
    session.isAbandoned = session.socket.queuedBytes === 0;
    if (!isFinishingInput(session)) this.disconnect(session);
  }

  disconnect(session: GatewaySession): void {
    if (session.isClosed) return;
    session.close();
    session.wait?.onClientLeft?.();
    this.parts.budget.update(session);
    if (session.subscriptions !== undefined || session.isMonitor || session.tracking !== undefined)
      this.parts.onListenerGone(session);
    if (session.transaction !== undefined || session.watches !== undefined) this.parts.onTransactionLeft(session);
    this.stalled.delete(session);
    if (!this.open.delete(session.id)) return;
    this.parts.statistics.connectionsOpen--;
    this.parts.statistics.traffic.of(session).connectionsOpen--;
    session.isListed = false;
  }

  receive(session: GatewaySession, chunk: Uint8Array): void {
    if (!this.acceptsInput(session)) return;
    this.parts.statistics.bytesIn += chunk.length;
    this.parts.statistics.traffic.of(session).bytesIn += chunk.length;
    session.receivedBytes += chunk.length;
    session.output.mayWait = session.unanswered === 0 && session.output.length === 0;
    if (session.schedule.isStalled || this.stallIfNeeded(session)) return this.keepForLater(session, chunk);
    this.execute(session, chunk);
  }

  private acceptsInput(session: GatewaySession): boolean {
    return !session.isClosed && !session.isClosing && !this.closing.includes(session);
  }

  private execute(session: GatewaySession, chunk: Uint8Array): void {
    const { turn, scanner } = this.parts;
    turn.open();
    this.current = session;
    scanner.authenticated = session.authenticated;
    this.runner.beginInput(session);
    if (chunk.length >= MIN_REGISTERED_BYTES)
      registerInput(chunk, registeredView(chunk) ?? new DataView(chunk.buffer, chunk.byteOffset, chunk.length));
    const result = feed(session.input, scanner, chunk, this.onCommand);
    this.runner.endInput();
    if (result === 'error') this.breakOff(session);
    this.current = undefined;
  }

  /** Ends a wait for `release`. The client continues at the next {@link resumeStalled}. */
  unblock(session: GatewaySession): void {
    session.schedule.release(WAITS.release);
    if (!session.isClosed) this.stalled.add(session);
  }

  /** Called when the client's socket has sent everything. */
  onDrain(session: GatewaySession): void {
    this.parts.budget.update(session);
    // Deferred operations and the members of a failed shared commit wait for room.
    if (session.awaitedReplies > 0 || session.flow.isDeferring) this.parts.turn.open();
    this.resume(session);
  }

  private resume(session: GatewaySession): void {
    const { schedule } = session;
    const { sendLarge } = schedule;
    if (!schedule.isStalled || schedule.waitsFor(WAITS.release) || session.isClosed) return;
    if (sendLarge !== undefined && schedule.hasEndedAllBut(1) && !this.parts.isSaturated()) {
      schedule.sendLarge = undefined;
      sendLarge();
    }
    if (this.mayResume(session)) {
      schedule.release(WAITS.replies);
      schedule.release(WAITS.room);
      this.executeBuffered(session);
    }
    if (session.isAbandoned && !isFinishingInput(session)) return this.disconnect(session);
    // A client that awaits replies is looked at again when one arrives.
    const isAwaiting = schedule.waitsFor(WAITS.replies) && !schedule.isSettled && schedule.sendLarge === undefined;
    if (!schedule.isStalled || isAwaiting) this.stalled.delete(session);
    this.updateReading(session);
  }

  /** Input that was read ahead runs in portions, so that it does not fill the operation table in one turn. */
  private executeBuffered(session: GatewaySession): void {
    let chunk: Uint8Array | undefined = NO_BYTES;
    while (chunk !== undefined && this.acceptsInput(session)) {
      this.execute(session, chunk);
      if (session.unread.bytes > 0 && session.awaitedReplies >= READ_AHEAD_OPERATIONS)
        session.schedule.hold(WAITS.room);
      chunk = session.schedule.isStalled ? undefined : session.unread.take();
    }
  }

  private mayResume(session: GatewaySession): boolean {
    if (this.yielded.has(session) || session.flow.isDeferring || mustStall(session)) return false;
    if (session.schedule.waitsFor(WAITS.replies) && !session.schedule.isSettled) return false;
    if (session.unread.bytes > 0 && session.awaitedReplies > READ_AHEAD_OPERATIONS / 2) return false;
    // A client that has reached a limit resumes at half of it.
    const share = session.schedule.waitsFor(WAITS.replies) ? 1 : 1 / 2;
    const { maxPipelinedCommands } = this.parts.options;
    if (session.unanswered >= maxPipelinedCommands || session.unanswered > maxPipelinedCommands * share) return false;
    return !this.parts.isSaturated() && session.queuedReplyBytes <= this.stallBytes(session) * share;
  }

  /** The queued reply bytes above which the client's commands are not executed. */
  private stallBytes(session: GatewaySession): number {
    if (this.parts.budget.isFull && session.socket.queuedBytes > 0) return 0;
    return session.pacing.isOverdue ? Infinity : this.parts.options.pauseClientOutputBytes;
  }

  /** Replies that arrived out of order can leave only after the first deferred operation, so that one is always sent. */
  private replyCapacity(session: GatewaySession): number {
    if (session.isClosed) return Infinity;
    const stallBytes = this.stallBytes(session);
    if (session.queuedReplyBytes - session.outOfOrderBytes > stallBytes) return 0;
    return session.outOfOrderBytes > stallBytes ? 1 : Infinity;
  }

  /** No socket listener catches exceptions here. A command that throws closes only its own connection. */
  resumeStalled(): void {
    this.parts.resendDeferred();
    for (const session of this.stalled) {
      try {
        this.resume(session);
      } catch (error) {
        this.closeFailed(session, error);
      }
    }
  }

  /** Call this after the turn's last {@link flush}. The clients that have yielded continue, as part of the next turn. */
  endTurn(): void {
    if (this.yielded.size > 0) this.yielded.clear();
    this.resumeStalled();
  }

  /** Call this periodically. Disconnects clients that do not read while the gateway has no room for replies. */
  sweep(nowMs: number): void {
    const { budget } = this.parts;
    for (const session of budget.sweep(nowMs)) if (budget.needsMemory) this.closeSlow(session);
    for (const session of this.limits.sweep(nowMs)) this.closeSlow(session);
    this.resumeStalled();
  }

  /** Closes another client at once, and the client whose command is running after its reply. */
  close(session: GatewaySession): void {
    if (session === this.current) {
      this.closing.push(session);
      this.parts.turn.open();
      return;
    }
    session.socket.destroy();
    this.disconnect(session);
  }

  /** Announces a call of {@link flush}, so that the output until then needs no further turn of the event loop. */
  expectFlush(): void {
    this.isFlushExpected = true;
  }

  /** Sends what this turn has collected for each client. */
  flush(): void {
    this.isFlushExpected = false;
    if (this.closing.length > 0) for (const session of this.closing.splice(0)) session.closeAfterReplies();
    const { dirty } = this;
    if (dirty.length === 0) return;
    this.dirty = [];
    for (let i = 0; i < dirty.length; i++) {
      const session = dirty[i];
      session.isDirty = false;
      if (session.isAbandoned) session.output.clear();
      else if (!session.pacing.isOutputHeld && !this.partial.delays(session, dirty.length)) {
        // A reply to an internal caller can reset the statistics, so the total is read after the flush.
        const bytes = session.flush();
        this.parts.statistics.bytesOut += bytes;
        this.parts.statistics.traffic.of(session).bytesOut += bytes;
      }
      if ((this.overflowed.size > 0 && this.overflowed.delete(session)) || this.exceedsLimit(session))
        this.closeSlow(session);
      else this.limits.onOutput(session);
      this.parts.budget.update(session);
      if (session.schedule.isStalled) this.updateReading(session);
      if (session.schedule.waitsFor(WAITS.replies) && !session.isClosed) this.stalled.add(session);
    }
  }

  /** Returns whether a client has exceeded its output limit in this turn. If so, the next {@link flush} closes it. */
  hasOverflowed(session: GatewaySession): boolean {
    if (!this.exceedsLimit(session)) return this.overflowed.has(session);
    this.overflowed.add(session);
    this.markDirty(session);
    return true;
  }

  private exceedsLimit(session: GatewaySession): boolean {
    const maxBytes = this.limits.hardBytes(session);
    if (!session.pacing.isOverdue) return session.queuedReplyBytes > maxBytes;
    return session.heldBytes > maxBytes || this.parts.budget.isBoundToOverflow(session, maxBytes);
  }

  /** The function is bound once, so that no chunk allocates a closure. */
  private readonly onCommand = (): boolean => {
    const session = this.current as GatewaySession;
    const { nowMs, wallMs } = this.parts.turn;
    if (this.runner.extendBatch(session, nowMs)) return true;
    if (!this.runner.run(session, nowMs, wallMs)) return false;
    if (this.runner.pipelined.owed > 0) return true;
    if (this.parts.scanner.commandLength >= BOUNDS.largeBytes) this.holdBehindLarge(session);
    if (session.isClosed || session.isClosing || session.schedule.isStalled) return false;
    if (this.closing.length > 0 && this.closing.includes(session)) return false;
    if (!session.pacing.takeYield()) return !this.stallIfNeeded(session);
    this.yielded.add(session);
    this.stall(session);
    return false;
  };

  /** A large command uses a link of its own, so later commands could overtake it. */
  private holdBehindLarge(session: GatewaySession): void {
    session.schedule.holdLaterCommands();
    if (session.schedule.isStalled) this.stall(session);
  }

  private keepForLater(session: GatewaySession, chunk: Uint8Array): void {
    const { input, unread } = session;
    if (unread.bytes === 0 && input.heldBytes < MIN_UNREAD_BYTES) input.append(chunk);
    else unread.append(chunk);
    this.parts.budget.update(session);
    this.updateReading(session);
  }

  private updateReading(session: GatewaySession): void {
    const isPaused = session.schedule.isStalled && !this.readsAhead(session);
    if (isPaused === session.pacing.isReadPaused || session.isClosed || session.isAbandoned) return;
    session.pacing.isReadPaused = isPaused;
    if (isPaused) session.socket.pauseReading();
    else session.socket.resumeReading();
  }

  /**
   * Whether a stalled client is still read. A client that is blocked or awaits replies is, so that its disconnection is
   * noticed. So is a client that takes no replies: it may be writing a long pipeline, and read only when all of that has
   * been accepted.
   */
  private readsAhead(session: GatewaySession): boolean {
    const { budget } = this.parts;
    const { schedule } = session;
    const isWaiting = schedule.waitsFor(WAITS.release) || schedule.waitsFor(WAITS.replies) || mustStall(session);
    if (isWaiting && session.queuedRequestBytes <= BOUNDS.maxBlockedInputBytes) return true;
    if (session.socket.queuedBytes === 0 || !session.authenticated || budget.isFull) return false;
    return session.unread.bytes < budget.readAheadBytes;
  }

  /** Sends a protocol error after the earlier replies, and closes the connection. */
  private breakOff(session: GatewaySession): void {
    this.parts.statistics.protocolErrors++;
    session.replyMode = 'on';
    this.runner.refuse(session, `ERR ${this.parts.scanner.errorText}`, undefined);
    session.closeAfterReplies();
  }

  private stallIfNeeded(session: GatewaySession): boolean {
    const { maxPipelinedCommands } = this.parts.options;
    const mustWait =
      mustStall(session) ||
      session.flow.isDeferring ||
      this.parts.isSaturated() ||
      session.unanswered >= maxPipelinedCommands ||
      session.queuedReplyBytes > this.stallBytes(session);
    if (mustWait) this.stall(session);
    return mustWait;
  }

  private stall(session: GatewaySession): void {
    session.schedule.hold(WAITS.room);
    this.updateReading(session);
    this.stalled.add(session);
  }

  private markDirty(session: GatewaySession): void {
    if (session.isDirty) return;
    session.isDirty = true;
    this.dirty.push(session);
    if (!this.isFlushExpected) this.parts.turn.open();
  }

  /** Closes a connection whose command has thrown. */
  closeFailed(session: GatewaySession, error: unknown): void {
    const details = { remoteAddress: session.remoteAddress };
    this.parts.logger.log('ERROR', 'RESP_SERVER', 'a connection was closed by a defect', { error, details });
    this.current = undefined;
    this.close(session);
    this.runner.endInput();
  }

  /** The client gets the replies to the commands that have been accepted, so it knows which of them were executed. */
  private closeOverLimit(session: GatewaySession): void {
    if (session.isClosed || session.isClosing) return;
    const { statistics, logger } = this.parts;
    statistics.slowClientsClosed++;
    logger.log('WARN', 'RESP_SERVER', `client ${session.remoteAddress} closed: a reply exceeds its output limit`);
    session.closeAfterReplies();
  }

  private closeSlow(session: GatewaySession): void {
    const { statistics, logger } = this.parts;
    statistics.slowClientsClosed++;
    logger.log('WARN', 'RESP_SERVER', `client ${session.remoteAddress} closed: it has too many reply bytes waiting`);
    session.socket.destroy();
    this.disconnect(session);
  }
}

/** Whether the client's output is held, or it has too many reads of change feeds, each of which can return megabytes. */
function mustStall({ pacing, schedule }: GatewaySession): boolean {
  return pacing.isOutputHeld || schedule.passable >= BOUNDS.maxClientFeedReads;
}

/** Whether a client that has gone has commands that wait for its earlier ones. A blocking command ends them. */
function isFinishingInput(session: GatewaySession): boolean {
  const { isAbandoned, isClosing, schedule, wait, queuedRequestBytes } = session;
  const isBlocked = schedule.waitsFor(WAITS.release) || wait !== undefined;
  const hasCommands = queuedRequestBytes > 0 || schedule.sendLarge !== undefined;
  return isAbandoned && !isClosing && !isBlocked && schedule.waitsFor(WAITS.replies) && hasCommands;
}

function hasLostChannel(session: GatewaySession): boolean {
  const { permissions, subscriptions } = session;
  if (hasOtherChannels(session)) return true;
  if (permissions === undefined || subscriptions === undefined) return false;
  for (const [kind, name] of subscriptions.all()) if (!permissions.allowsSubscription(kind, name)) return true;
  return false;
}
