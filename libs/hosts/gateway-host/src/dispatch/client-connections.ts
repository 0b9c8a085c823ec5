import type { CommandDirectory } from '#libs/commands';
import { DEFAULT_STORE_ID, DEFAULT_STORE_NAME, type RoutingTable, type TableStore } from '#libs/control/cluster';
import { BOUNDS } from '#libs/foundation/kernel';
import type { ClientSocket, Clock, Logger } from '#libs/foundation/ports';
import { feed, type RequestScanner } from '#libs/protocol/resp';
import type { ClientRegistry } from './command-context.js';
import type { CommandRunner } from './command-runner.js';
import { GatewaySession } from '../sessions/gateway-session.js';
import type { GatewayOptions } from '../context/options.js';
import { OutputBuffers } from '../sessions/output-buffers.js';
import type { GatewayStatistics } from '../context/statistics.js';
import type { Turn } from '../context/turn.js';
import { UserDirectory } from '../sessions/user-directory.js';

const NOTHING = new Uint8Array(0);
/** What a connection selects, whether the table has arrived or not. */
const DEFAULT_STORE = { name: DEFAULT_STORE_NAME, id: DEFAULT_STORE_ID };

export interface ClientConnectionsParts {
  readonly options: GatewayOptions;
  readonly commands: CommandDirectory;
  readonly scanner: RequestScanner;
  readonly statistics: GatewayStatistics;
  readonly turn: Turn;
  readonly clock: Clock;
  readonly logger: Logger;
  stores(): readonly TableStore[];
  /** Too much is unanswered: clients are not read for now. */
  isSaturated(): boolean;
  /** A client that listened to channels has gone. */
  onListenerGone(session: GatewaySession): void;
}

/**
 * The gateway's client connections: hands their commands to the runner, sends what they are owed once per turn, and stops
 * reading those that have too much unanswered or unsent.
 */
export class ClientConnections implements ClientRegistry {
  /** Set once, when the host has put its parts together. */
  runner!: CommandRunner;
  readonly users: UserDirectory;
  private readonly open = new Map<number, GatewaySession>();
  private readonly stalled = new Set<GatewaySession>();
  private readonly closing: GatewaySession[] = [];
  private readonly buffers = new OutputBuffers();
  private dirty: GatewaySession[] = [];
  private hasTable = false;
  private lastId = 0;
  private current: GatewaySession | undefined;

  constructor(private readonly parts: ClientConnectionsParts) {
    this.users = new UserDirectory(parts.options.users, parts.options.userRules, parts.commands);
  }

  /**
   * As in Redis, a removed user loses its connections, a disabled user keeps them, and a subscriber that has lost one of
   * its channels is disconnected. Logins before the first table relied on the configuration alone and are checked again.
   */
  onTable({ table }: RoutingTable): void {
    const isFirst = !this.hasTable;
    this.hasTable = true;
    if (!this.users.follow(table.users)) return;
    if (isFirst) this.warnOfOpenedUsers();
    for (const session of this.open.values()) {
      session.permissions = this.users.permissionsOf(session.user);
      const isRefused = isFirst && session.login !== undefined && !this.users.admits(session.login);
      if (isRefused) this.close(session);
      else if (session.authenticated && !this.users.has(session.user)) this.dismiss(session);
      else if (hasLostChannel(session)) this.dismiss(session);
    }
  }

  private warnOfOpenedUsers(): void {
    for (const name of this.users.openedUsers()) {
      const message = `the user "${name}" needs no password, because a change at run time overrides the configuration: set one with ACL SETUSER`;
      this.parts.logger.log('WARN', 'GATEWAY', message);
    }
  }

  /** Who removes its own user hears that this was done, as in Redis; no other reply is waited for. */
  private dismiss(session: GatewaySession): void {
    if (session.awaitsChange && session.unanswered === 1) session.closeAfterReplies();
    else this.close(session);
  }

  stores(): readonly TableStore[] {
    return this.parts.stores();
  }

  sessions(): Iterable<GatewaySession> {
    return this.open.values();
  }

  connect(socket: ClientSocket): GatewaySession {
    const { statistics } = this.parts;
    const session = this.create(socket);
    session.permissions = this.users.permissionsOf(session.user);
    this.open.set(session.id, session);
    statistics.connectionsOpened++;
    statistics.connectionsOpen++;
    return session;
  }

  /** Creates a session for a caller in this process. It is not listed, and no ACL rules apply to it. */
  create(socket: ClientSocket): GatewaySession {
    const wallMs = Math.floor(this.parts.clock.wallMs());
    return new GatewaySession(++this.lastId, socket, wallMs, this.users.isOpen, DEFAULT_STORE, this.buffers, {
      onOutput: (session) => this.markDirty(session),
      onError: (buffer, offset, length) => this.parts.statistics.errorReplies.add(buffer, offset, length),
    });
  }

  disconnect(session: GatewaySession): void {
    if (session.isClosed) return;
    session.close();
    if (session.subscriptions !== undefined) this.parts.onListenerGone(session);
    this.stalled.delete(session);
    if (this.open.delete(session.id)) this.parts.statistics.connectionsOpen--;
  }

  receive(session: GatewaySession, chunk: Uint8Array): void {
    const { statistics, turn, scanner } = this.parts;
    if (session.isClosed || session.isClosing || this.closing.includes(session)) return;
    statistics.bytesIn += chunk.length;
    if (session.isStalled || this.stallIfNeeded(session)) return this.keepForLater(session, chunk);
    turn.open();
    this.current = session;
    scanner.authenticated = session.authenticated;
    if (feed(session.input, scanner, chunk, this.onCommand) === 'error') this.breakOff(session);
    this.current = undefined;
  }

  /** Executes no more of a client's commands until {@link unblock}; others are not held up. */
  block(session: GatewaySession): void {
    session.isBlocked = true;
    session.isStalled = true;
  }

  /** It goes on with the next {@link resumeStalled}. */
  unblock(session: GatewaySession): void {
    session.isBlocked = false;
    if (!session.isClosed) this.stalled.add(session);
  }

  resume(session: GatewaySession): void {
    if (!session.isStalled || session.isBlocked || session.isClosed) return;
    this.sendDelayed(session);
    if (session.isAlone && session.underWay > 0) return;
    const { pauseClientOutputBytes, maxPipelinedCommands } = this.parts.options;
    if (this.parts.isSaturated() || session.unanswered > maxPipelinedCommands / 2) return;
    if (session.queuedReplyBytes > pauseClientOutputBytes / 2) return;
    session.isStalled = session.isAlone = false;
    this.stalled.delete(session);
    this.receive(session, NOTHING);
    if (!session.isStalled) session.socket.resumeReading();
  }

  /** A client's large command leaves once it is the only one under way. */
  private sendDelayed(session: GatewaySession): void {
    const { sendDelayed } = session;
    if (sendDelayed === undefined || session.underWay > 1 || this.parts.isSaturated()) return;
    session.sendDelayed = undefined;
    sendDelayed();
  }

  /** No listener is below this call to catch what a command throws, which must cost its connection and no more. */
  resumeStalled(): void {
    for (const session of this.stalled) {
      try {
        this.resume(session);
      } catch (error) {
        this.closeFailed(session, error);
      }
    }
  }

  /** CLIENT KILL and QUIT: another client goes at once, the one whose command is under way after its reply. */
  close(session: GatewaySession): void {
    if (session === this.current) {
      this.closing.push(session);
      this.parts.turn.open();
      return;
    }
    session.socket.destroy();
    this.disconnect(session);
  }

  /** Sends what this turn has collected for each client. */
  flush(): void {
    for (const session of this.closing.splice(0)) session.closeAfterReplies();
    const { dirty } = this;
    if (dirty.length === 0) return;
    this.dirty = [];
    for (let i = 0; i < dirty.length; i++) {
      const session = dirty[i];
      session.isDirty = false;
      this.parts.statistics.bytesOut += session.flush();
      if (session.queuedReplyBytes > this.maxOutputBytes(session)) this.closeSlow(session);
    }
  }

  /** Who listens gets bytes that it has not asked for, so less of them may wait. */
  private maxOutputBytes({ subscriptions }: GatewaySession): number {
    const { maxClientOutputBytes } = this.parts.options;
    return subscriptions === undefined
      ? maxClientOutputBytes
      : Math.min(maxClientOutputBytes, BOUNDS.maxSubscriberOutputBytes);
  }

  /** Bound once: no closure per chunk. */
  private readonly onCommand = (): boolean => {
    const session = this.current as GatewaySession;
    const { nowMs, wallMs } = this.parts.turn;
    this.runner.run(session, nowMs, wallMs);
    session.isAlone = this.parts.scanner.commandLength >= BOUNDS.largeBytes;
    if (session.isClosed || session.isStalled || this.closing.includes(session)) return false;
    return !this.stallIfNeeded(session);
  };

  /** A blocked client is read on, so that its end is noticed, but not without bound. */
  private keepForLater(session: GatewaySession, chunk: Uint8Array): void {
    session.input.append(chunk);
    if (session.isBlocked && session.input.heldBytes > BOUNDS.maxBlockedInputBytes) session.socket.pauseReading();
  }

  /** The client broke the protocol: it is told so, after the replies before, and disconnected. */
  private breakOff(session: GatewaySession): void {
    this.parts.statistics.protocolErrors++;
    session.replyMode = 'on';
    this.runner.refuse(session, `ERR ${this.parts.scanner.errorText}`, undefined);
    session.closeAfterReplies();
  }

  private stallIfNeeded(session: GatewaySession): boolean {
    const { pauseClientOutputBytes, maxPipelinedCommands } = this.parts.options;
    const mustWait =
      session.isAlone ||
      this.parts.isSaturated() ||
      session.unanswered >= maxPipelinedCommands ||
      session.queuedReplyBytes > pauseClientOutputBytes;
    if (!mustWait) return false;
    session.isStalled = true;
    session.socket.pauseReading();
    this.stalled.add(session);
    return true;
  }

  private markDirty(session: GatewaySession): void {
    if (session.isDirty) return;
    session.isDirty = true;
    this.dirty.push(session);
    this.parts.turn.open();
  }

  private closeFailed(session: GatewaySession, error: unknown): void {
    const details = { remoteAddress: session.remoteAddress };
    this.parts.logger.log('ERROR', 'RESP_SERVER', 'a connection was closed by a defect', { error, details });
    this.current = undefined;
    this.close(session);
  }

  private closeSlow(session: GatewaySession): void {
    const { statistics, logger } = this.parts;
    statistics.slowClientsClosed++;
    logger.log('WARN', 'RESP_SERVER', `client ${session.remoteAddress} closed: it has too many reply bytes waiting`);
    session.socket.destroy();
    this.disconnect(session);
  }
}

function hasLostChannel({ permissions, subscriptions }: GatewaySession): boolean {
  if (permissions === undefined || subscriptions === undefined) return false;
  for (const [kind, name] of subscriptions.all()) if (!permissions.allowsSubscription(kind, name)) return true;
  return false;
}
