import type { ClusterChange, ClusterUser, TableStore } from '#libs/control/cluster';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { AclLog } from '../acl/acl-log-entries.js';
import type { VisibleKeys } from '../acl/visible-keys.js';
import type { CommandDirectory } from '../table/command-directory.js';
import type { Channels } from '../pubsub/channels.js';
import type { Request } from '../arguments/request.js';
import type { ClientSession } from './client-session.js';
import type { ClusterView } from './cluster-view.js';
import type { GatewayServices, ServiceName } from './gateway-services.js';
import type { Task } from '#libs/foundation/kernel';
import type { Procedure, ProcedureScope, WriteReply } from './procedure.js';

/** The cluster changes that carry out a CONFIG SET, or the reason why it is rejected. */
export type SettingsPlan =
  | { readonly ok: true; readonly changes: readonly ClusterChange[] }
  | {
      readonly ok: false;
      /** The rejected setting, as the client named it. Undefined if no single setting is at fault. */
      readonly name: string | undefined;
      readonly reason: string;
    };

/** The settings behind CONFIG GET and CONFIG SET. Each is known by its path or its Redis name, and values are text. */
export interface RuntimeSettings {
  /** Returns the number of databases in each store. */
  databases(): number;
  /** The number of databases that the configuration asks for. There may be fewer. */
  readonly promisedDatabases?: number | undefined;
  /** Whether new users and selectors have all channels, as with `acl-pubsub-default allchannels`. */
  readonly opensChannels?: boolean;
  /** Returns all values, ordered by name. With `ownStore`, only Redis's parameters, as they hold for that store. */
  all(ownStore?: string): ReadonlyMap<string, string>;
  /** Whether CONFIG SET knows the name. That includes Redis directives that have no value here. */
  has(name: string): boolean;
  /** Validates new values as a whole, without applying them. */
  plan(settings: ReadonlyMap<string, string>): SettingsPlan;
  /** Runs CONFIG REWRITE. Returns the reason if it fails. */
  rewrite(): string | undefined;
  /** Resets this gateway's statistics, for CONFIG RESETSTAT. */
  resetStatistics(): void;
}

/** A user known to this gateway. */
export interface KnownUser extends ClusterUser {
  /** True if the gateway's configuration defines the user, even if it was changed at run time. */
  readonly isConfigured: boolean;
  /** True if the user is stored without rules, so that `rules` are those of this gateway's configuration. */
  readonly hasConfiguredRules?: boolean;
  /** True if the configuration lets the user in without a password. */
  readonly isConfiguredOpen?: boolean;
}

export type UserChange = Extract<ClusterChange, { readonly type: 'ChangeUser' }>;

/** The changes that complete ACL LOAD or ACL SAVE. `undo` restores the gateway's users if they fail. */
export interface UserFilePlan {
  readonly changes: readonly ClusterChange[];
  undo?(): void;
}

/** Drops a store, and turns off its users, so that they cannot use a later store of that name. */
export interface StoreDropPlan {
  readonly users: readonly string[];
  /** Each step is atomic, and the last one drops the store. There are several only if the users exceed one request. */
  readonly steps: readonly (readonly ClusterChange[])[];
}

/** Relates the users in the cluster table to those of this gateway's configuration. */
export interface UserStorage {
  /** Completes a change, so that it applies to the user as this gateway knows it, and lasts until its configuration changes. */
  edit(change: UserChange): ClusterChange;
  /** Returns the changes that delete a user, even a configured one. */
  removal(name: string): readonly ClusterChange[];
  storeDrop(store: string): StoreDropPlan;
  /** These read and write the ACL file. They return the reason if that fails. */
  load(): UserFilePlan | string;
  save(): UserFilePlan | string;
}

/**
 * The input of a gateway command. A command must not retain any part of it but the services. While its reply is deferred,
 * the order of its row decides whether other commands of the connection run.
 */
export interface GatewayContext<Needs extends ServiceName = never> {
  readonly request: Request;
  /** Receives the replies. Most commands write exactly one. */
  readonly reply: ReplyWriter;
  readonly session: ClientSession;
  /** False for a caller in this process, such as the REST API. */
  readonly hasConnection: boolean;
  /** Whether EXEC runs the command. */
  readonly isQueued: boolean;
  readonly nowMs: number;
  /** Microseconds within the current millisecond, for TIME. 0 if the clock does not provide them. */
  readonly nowMicros: number;
  readonly cluster: ClusterView;
  readonly settings: RuntimeSettings;
  readonly table: CommandDirectory;
  readonly channels: Channels;
  readonly services: Pick<GatewayServices, Needs>;
  readonly serverVersion: string;
  /** This gateway's availability zone, or an empty string. */
  readonly zone: string;
  /** Defers the reply until `run` returns it. This is the only way to reply later. */
  proceed(scope: ProcedureScope, run: (procedure: Procedure) => Task<WriteReply>): void;
  /** The clients of this gateway. A confined user sees only those that are confined to its store. */
  clients(): Iterable<ClientSession>;
  /** Closes a client. The current client is closed after its reply, any other at once. */
  closeClient(id: number): void;
  /** The stores in this gateway's latest cluster table that the connection's user may use. */
  stores(): readonly TableStore[];
  /** The keys that the user of this request may learn of. Undefined if the user is not restricted. */
  visibleKeys(): VisibleKeys | undefined;
  /** Selects a store for the connection. Returns false if the store does not exist. */
  selectStore(name: string): boolean;
  /** The users of this gateway, ordered by name. */
  users(): readonly KnownUser[];
  readonly userStorage: UserStorage;
  readonly aclLog: AclLog;
  /** Returns random bytes that are fit for a password. */
  secretBytes(count: number): Uint8Array;
  /** Checks a user's password. AUTH without a user name checks the user `default`. */
  verifyPassword(user: string, password: string): boolean;
  /** False if no password is configured. Every connection is then authenticated as `default`. */
  readonly passwordRequired: boolean;
  /** Restores the state of a new connection, for RESET. */
  resetSession(): void;
}
