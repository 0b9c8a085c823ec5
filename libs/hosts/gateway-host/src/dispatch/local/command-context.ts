import {
  type AclLog,
  argumentBytes,
  argumentText,
  clientLine,
  type ClientSession,
  type ClusterView,
  type CommandRow,
  type CommandTable,
  type Denial,
  denialError,
  type GatewayContext,
  type GatewayServices,
  type KnownUser,
  type Procedure,
  type ProcedureCaller,
  type ProcedureScope,
  type Request,
  requestOfWords,
  type RuntimeSettings,
  type UserStorage,
  type ServiceName,
  type VisibleKeys,
  type WriteReply,
} from '#libs/commands';
import type { TableStore } from '#libs/control/cluster';
import type { Task } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { GatewayBase } from '../../context/gateway-base.js';
import type { Monitors } from '../../diagnostics/monitors.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import { hasOtherChannels } from '../../sessions/session-subscriptions.js';
import { ClientChannels } from '../../pubsub/client-channels.js';
import type { PubSub } from '../../pubsub/pubsub.js';
import { hasNoUser, InternalClient, isConnection } from '../nested/internal-client.js';
import { DEFAULT_USER, loginOf, type UserDirectory, WITHOUT_PASSWORD } from '../../sessions/user-directory.js';
import type { Procedures } from '../nested/procedures.js';

/** The operations on connections that gateway commands may use. */
export interface ClientRegistry {
  sessions(): Iterable<GatewaySession>;
  close(session: GatewaySession): void;
  readonly users: UserDirectory;
}

/** Starts a command's procedure. `finish` receives the function that writes the reply. */
export type Deferred = (finish: (write: WriteReply, hasWritten: boolean) => void) => void;

export interface CommandContextParts extends GatewayBase {
  readonly cluster: ClusterView;
  readonly settings: RuntimeSettings;
  readonly userStorage: UserStorage;
  readonly services: GatewayServices;
  readonly registry: ClientRegistry;
  readonly procedures: Procedures;
  readonly pubsub: PubSub;
  readonly monitors: Monitors;
}

/** The context of commands that the gateway answers itself. One object is reused for all; see {@link bind}. */
export class CommandContext implements GatewayContext<ServiceName> {
  request!: Request;
  session!: GatewaySession;
  readonly reply: ReplyWriter;
  readonly table: CommandTable;
  readonly cluster: ClusterView;
  readonly settings: RuntimeSettings;
  readonly services: GatewayServices;
  readonly channels: ClientChannels;
  readonly procedures: Procedures;
  private readonly registry: ClientRegistry;
  /** The time of the current command, or -1 until the command asks for it. */
  private wallMs = -1;
  private deferred: Deferred | undefined;

  constructor(private readonly parts: CommandContextParts) {
    this.reply = parts.reply;
    this.table = parts.commands;
    this.cluster = parts.cluster;
    this.settings = parts.settings;
    this.services = parts.services;
    this.procedures = parts.procedures;
    this.registry = parts.registry;
    this.channels = new ClientChannels(parts.pubsub, parts.reply, parts.cluster);
  }

  get hasConnection(): boolean {
    return isConnection(this.session.socket);
  }

  get isQueued(): boolean {
    return this.channels.isQueued;
  }

  get serverVersion(): string {
    return this.parts.options.redisVersion;
  }

  get zone(): string {
    return this.parts.options.zone;
  }

  get passwordRequired(): boolean {
    return !this.registry.users.isOpen;
  }

  get userStorage(): UserStorage {
    return this.parts.userStorage;
  }

  get aclLog(): AclLog {
    return this.registry.users.log;
  }

  /** Checks a request against the ACL rules of the session's user. Logs a refusal and returns its error line. */
  refusalOf(
    session: GatewaySession,
    command: CommandRow,
    request: Request,
    wallMs: number,
    database = session.nextDatabase,
  ): string | undefined {
    const denial = this.denialOf(
      session,
      command,
      request,
      wallMs,
      session.transaction ? 'multi' : 'toplevel',
      database,
    );
    return denial && denialError(denial);
  }

  denialOf(
    session: GatewaySession,
    command: CommandRow,
    request: Request,
    wallMs: number,
    context: 'toplevel' | 'multi',
    database: number,
  ): Denial | undefined {
    const denial = session.permissions?.denial(command, request, session.store, database);
    if (denial === undefined) return undefined;
    const nowMs = Math.floor(wallMs);
    this.aclLog.add({ ...denial, context, username: session.user, clientInfo: clientLine(session, nowMs) }, nowMs);
    return denial;
  }

  get nowMs(): number {
    if (this.wallMs < 0) this.wallMs = this.parts.clock.wallMs();
    return Math.floor(this.wallMs);
  }

  get nowMicros(): number {
    const { nowMs } = this;
    return Math.floor((this.wallMs - nowMs) * 1000);
  }

  bind(session: GatewaySession, request: Request): void {
    this.session = session;
    this.request = request;
    this.wallMs = -1;
    this.deferred = undefined;
    this.channels.bind(session, request);
    this.reply.reset();
    this.reply.version = session.protocol;
  }

  clients(): Iterable<ClientSession> {
    const { ownStore } = this.session;
    const all = this.registry.sessions();
    return ownStore === undefined ? all : [...all].filter((other) => other.ownStore === ownStore);
  }

  closeClient(id: number): void {
    if (this.channels.isQueued && id === this.session.id) return this.session.closeAfterReplies();
    for (const other of this.registry.sessions()) if (other.id === id) return this.registry.close(other);
  }

  stores(): readonly TableStore[] {
    const { permissions } = this.session;
    const stores = this.parts.stores();
    return permissions === undefined ? stores : stores.filter(({ name }) => permissions.allowsStore(name));
  }

  visibleKeys(): VisibleKeys | undefined {
    const { socket, permissions } = this.session;
    return permissions ?? (socket instanceof InternalClient ? socket.options.visibleKeys : undefined);
  }

  proceed(scope: ProcedureScope, run: (procedure: Procedure) => Task<WriteReply>): void {
    const { session } = this;
    const request = requestOfWords(
      Array.from({ length: this.request.count }, (_, i) => argumentBytes(this.request, i)),
    );
    const command = this.table.lookup(request) as CommandRow;
    // The session of a REST request is not listed, so a change of its user does not reach it.
    const refreshRules = (): void => {
      if (!hasNoUser(session.socket)) session.permissions = this.registry.users.permissionsOf(session.user);
    };
    const { permissions: admittedBy, store, database: selected } = session;
    const refusal: ProcedureCaller['refusal'] = (uses, isQuiet, database = selected) => {
      refreshRules();
      // Checking a request of many keys before each of its steps would take quadratic time.
      if (session.permissions === undefined || (uses.length === 0 && session.permissions === admittedBy))
        return undefined;
      const row = {
        ...command,
        uses: () => [...(command.uses?.(request, session.store, session.ownStore) ?? []), ...uses],
      };
      if (!isQuiet) return this.refusalOf(session, row, request, this.parts.clock.wallMs(), database);
      const denial = session.permissions.denial(row, request, session.store, database);
      return denial && denialError(denial);
    };
    const writableKeys: ProcedureCaller['writableKeys'] = (keys) => {
      refreshRules();
      return session.permissions?.writableKeys(command, request, { store, database: selected }, keys) ?? keys;
    };
    const call = { session, command, request, scope, refusal, writableKeys };
    this.deferred = (finish) => this.procedures.start(call, run, finish);
  }

  /** Returns the procedure of the last command, if it has any. */
  takeDeferred(): Deferred | undefined {
    const { deferred } = this;
    this.deferred = undefined;
    return deferred;
  }

  /** Calls back once the client's subscriptions are in effect. */
  whenListening(action: () => void): void {
    this.parts.pubsub.whenListening(action);
  }

  selectStore(name: string): boolean {
    const found = this.parts.stores().find((store) => store.name === name);
    if (found === undefined) return false;
    this.session.store = found.name;
    this.session.storeId = found.id;
    return true;
  }

  users(): readonly KnownUser[] {
    return this.registry.users.all();
  }

  verifyPassword(user: string, password: string): boolean {
    const login = loginOf(user, password);
    const { session, nowMs } = this;
    const { users } = this.registry;
    if (!users.admits(login)) {
      const event = { object: session.lastCommandName, username: user, clientInfo: clientLine(session, nowMs) };
      users.log.add({ reason: 'auth', ...event }, nowMs);
      // The first table may have this user, whose later commands must not run as `default`.
      if (this.cluster.tableVersion === 0 && session.login === WITHOUT_PASSWORD) this.closeClient(session.id);
      return false;
    }
    session.login = login;
    session.actsFor = undefined;
    session.logIn(users.permissionsOf(user), this.parts.stores());
    if (hasOtherChannels(session)) {
      this.parts.pubsub.unsubscribeAll(session);
      this.closeClient(session.id);
    }
    return true;
  }

  /** Whether this AUTH request would take the client to another store. */
  leavesStore(session: GatewaySession, request: Request): boolean {
    const user = request.count > 2 ? argumentText(request, 1) : DEFAULT_USER;
    return session.storeWith(this.registry.users.permissionsOf(user)) !== session.store;
  }

  secretBytes(count: number): Uint8Array {
    const bytes = new Uint8Array(count);
    this.parts.rng.fill(bytes);
    return bytes;
  }

  resetSession(): void {
    const { session } = this;
    this.parts.pubsub.unsubscribeAll(session);
    this.parts.monitors.remove(session);
    this.services.tracking.disable(session);
    this.services.transactions.discard(session);
    session.name = '';
    session.protocol = 2;
    session.database = 0;
    session.missingDatabase = undefined;
    session.user = DEFAULT_USER;
    session.authenticated = !this.passwordRequired;
    if (session.authenticated) session.login = WITHOUT_PASSWORD;
    session.noEvict = false;
    session.noTouch = false;
    session.abortsOnError = false;
    session.isReadOnly = false;
    session.consistency = undefined;
    session.replyMode = 'on';
    session.hasNamedStore = false;
    session.logIn(this.registry.users.permissionsOf(DEFAULT_USER), this.parts.stores());
  }
}
