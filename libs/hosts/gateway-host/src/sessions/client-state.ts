/** What a client's commands have chosen for its connection: identity, store, options, and the features in use. */
import type { Command, Permissions, Request, SyncOptions } from '#libs/commands';
import { type ConsistencyLevel, DEFAULT_STORE_NAME, type TableStore } from '#libs/control/cluster';
import type { RespVersion } from '#libs/protocol/resp';
import { CONSISTENCY, consistencyFlags } from '#libs/protocol/wire';
import type { SessionReads } from './session-reads.js';
import type { SessionSubscriptions } from './session-subscriptions.js';
import type { SessionTracking } from './session-tracking.js';
import type { SessionTransaction, SessionWatches } from './session-transaction.js';
import { type Login, WITHOUT_PASSWORD } from './user-directory.js';
import type { WrittenPartitions } from './written-partitions.js';

/** The store id of a confined client whose store does not exist, or is not known yet. */
export const NO_STORE_ID = -1;

export type ReplyMode = 'on' | 'off' | 'skip';

/** The client that a history names as the author of changes. */
export interface ClientIdentity {
  readonly user: string;
  readonly address: string;
  readonly name: string;
  /** Whether the user may run CLIENT LIST, and therefore see the authors of changes. */
  readonly seesAuthors: boolean;
  /** The client's command, if the session runs its steps. */
  readonly via?: string;
  /** Absent for a REST client. */
  readonly permissions?: Permissions | undefined;
}

export class ClientState {
  name = '';
  libraryName = '';
  libraryVersion = '';
  protocol: RespVersion = 2;
  database = 0;
  missingDatabase: number | undefined = undefined;
  store: string;
  storeId: number;
  hasNamedStore = false;
  user = 'default';
  /** The permissions of `user`. Undefined if it may do everything. */
  permissions: Permissions | undefined = undefined;
  /**
   * The last credentials that were accepted. They are kept after a logout, because earlier commands may still be
   * pending.
   */
  login: Login | undefined;
  /** Set if the session runs the commands of another client. */
  actsFor: (() => ClientIdentity) | undefined = undefined;
  /** The session's own identity when it was last needed. */
  identity: ClientIdentity | undefined = undefined;
  /** True while the client's last command is a cluster change that has no reply yet. */
  awaitsChange = false;
  noEvict = false;
  noTouch = false;
  followsRedirects = false;
  abortsOnError = false;
  isReadOnly = false;
  hasListedNodes = false;
  syncOptions: SyncOptions | undefined = undefined;
  isMonitor = false;
  /** True if the commands stay out of the slow log and the hot keys. */
  isObserver = false;
  /** True if the commands are steps of another one, which the slow log records instead. */
  isStep = false;
  replyMode: ReplyMode = 'on';
  /** The consistency level, encoded as operation flags. */
  levelFlags = 0;
  /** Undefined while the client has no subscriptions. */
  subscriptions: SessionSubscriptions | undefined = undefined;
  /** Undefined outside MULTI. */
  transaction: SessionTransaction | undefined = undefined;
  /** Undefined while the client watches no keys. */
  watches: SessionWatches | undefined = undefined;
  /** Counts the queue and the watches of a confined user, together with those of the store's other clients. */
  transactionShare: { heldBytes: number } | undefined = undefined;
  /** Undefined unless the client has enabled CLIENT TRACKING. */
  tracking: SessionTracking | undefined = undefined;
  /** The partitions that the client has written to, for WAIT. Undefined until its first write. */
  written: WrittenPartitions | undefined = undefined;
  /** Undefined until the client reads from a store that allows replica reads. */
  reads: SessionReads | undefined = undefined;
  /**
   * Disables replica reads. Set when the session cannot track the client's writes, because they use another session or
   * get no reply.
   */
  readsPrimary = false;
  /** Set if the client must also read the writes that it has sent through other gateways. */
  skipsNearFilters = false;
  lastCommandAtMs: number;
  lastCommandName = '';
  totalCommands = 0;
  private level: ConsistencyLevel | undefined = undefined;

  constructor(
    readonly connectedAtMs: number,
    public authenticated: boolean,
    defaultStore: { readonly name: string; readonly id: number },
  ) {
    this.login = authenticated ? WITHOUT_PASSWORD : undefined;
    this.store = defaultStore.name;
    this.storeId = defaultStore.id;
    this.lastCommandAtMs = connectedAtMs;
  }

  get ownStore(): string | undefined {
    return this.permissions?.ownStore;
  }

  /** The database in which the next command runs. After MULTI, it follows a queued SELECT. */
  get nextDatabase(): number {
    return this.transaction?.selected ?? this.database;
  }

  get isResp3(): boolean {
    return this.protocol === 3;
  }

  get consistency(): ConsistencyLevel | undefined {
    return this.level;
  }

  set consistency(level: ConsistencyLevel | undefined) {
    this.level = level;
    this.levelFlags = this.defaultLevelFlags;
  }

  /** The value of {@link levelFlags} for a command that has no level of its own. */
  get defaultLevelFlags(): number {
    return consistencyFlags(CONSISTENCY[this.level ?? 'store']);
  }

  /** The memory of the queued commands and the watched keys. */
  get transactionBytes(): number {
    return (this.transaction?.heldBytes ?? 0) + (this.watches?.heldBytes ?? 0);
  }

  /** Whether one check can stand for several commands: the client may run all, and nothing examines them one by one. */
  get isBatchable(): boolean {
    return (
      this.authenticated &&
      this.missingDatabase === undefined &&
      this.storeId !== NO_STORE_ID &&
      this.transaction === undefined &&
      this.watches === undefined &&
      this.subscriptions === undefined &&
      this.tracking === undefined &&
      this.reads === undefined &&
      this.replyMode === 'on' &&
      !this.isMonitor
    );
  }

  /** Returns the store in which the client continues if it logs in with these permissions. */
  storeWith(permissions: Permissions | undefined): string {
    return permissions?.ownStore ?? (this.hasNamedStore ? this.store : DEFAULT_STORE_NAME);
  }

  /** Applies the permissions of a login. The database number stays, as in Redis. */
  logIn(permissions: Permissions | undefined, stores: readonly TableStore[]): void {
    const store = this.storeWith(permissions);
    this.permissions = permissions;
    if (store === this.store) return;
    this.store = store;
    this.storeId = stores.find(({ name }) => name === store)?.id ?? NO_STORE_ID;
    this.hasNamedStore = false;
  }

  /** The check that each command of a batch needs. A refused one leaves the batch, to be logged and answered. */
  permits(command: Command, request: Request): boolean {
    return this.permissions?.denial(command, request, this.store, this.nextDatabase) === undefined;
  }

  countCommand(name: string): void {
    this.totalCommands++;
    if (this.lastCommandName !== name) this.lastCommandName = name;
  }

  /** Whether the client wants the next command's reply. This ends CLIENT REPLY SKIP. */
  takeWantsReply(): boolean {
    if (this.replyMode === 'on') return true;
    if (this.replyMode === 'skip') this.replyMode = 'on';
    return false;
  }
}
