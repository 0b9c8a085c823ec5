/** What the gateway does for single families of commands. A handler names those that it uses: `GatewayContext<'feeds'>`. */
import type { EventsRequest } from '#libs/control/cluster';
import type { RepairAsked } from '#libs/durability/replication';
import type { Diagnostics, NodeMemory } from '../diagnostics/diagnostics.js';
import type { GroupOutcome, GroupRequest } from '../feed/group-request.js';
import type { FeedOutcome, FeedRequest } from '../feed/feed-request.js';
import type { RestoreOutcome, RestoreRequest } from '../history/restore-request.js';
import type { ScriptRegistry } from '../scripting/script-registry.js';
import type { Request } from '../arguments/request.js';
import type { ClientSession } from './client-session.js';
import type { EventsOutcome, RepairView } from './cluster-view.js';
import type { TakenCut } from './cuts.js';
import type { PauseControl } from './pause-control.js';
import type { KeyMigration, MigrationOutcome } from './key-migration.js';
import type { RemoteClients } from './remote-clients.js';
import type { ClientLocation, ClientSearch, TrackingOptions } from './client-tracking.js';
import type { Task } from '#libs/foundation/kernel';
import type { RelocationPlan, RelocationRequest } from './relocations.js';
import type { Procedure, ProcedureCaller } from './procedure.js';

/** The sections of INFO. The `field:value` rows of a section are computed on demand. */
export interface ServerInfo {
  readonly sections: readonly string[];
  /** Sections that a plain INFO prints. */
  readonly defaultSections: readonly string[];
  /** Sections with figures from other nodes. See the service `currentInfo`. */
  readonly storageSections: readonly string[];
  render(section: string, viewer?: InfoViewer): readonly (readonly [field: string, value: string])[];
}

/** The mode that the caller of INFO is shown, and the store to which it is confined. */
export interface InfoViewer {
  readonly mode: 'standalone' | 'cluster';
  readonly ownStore?: string | undefined;
}

/** Statistics of this gateway's near filter for one store. A near filter is a local copy of the store's filter. */
export interface NearFilterFigures {
  /** Reads of missing keys that the gateway served itself. */
  readonly hits: number;
  /** The number of shards whose filter the gateway holds, fresh or stale. */
  readonly copies: number;
  /** Memory used by the copies and by the keys recorded since they were fetched. */
  readonly bytes: number;
  /** How often a copy was fetched or confirmed as unchanged. */
  readonly refreshes: number;
}

/** The logs that have all writes of a connection on disk: 1 or 0 for those of the primaries, and the number of replicas. */
export interface SyncedLogs {
  readonly local: number;
  readonly replicas: number;
}

/** Changes the transaction state of a client. The dispatcher itself queues commands and runs EXEC. */
export interface TransactionControl {
  begin(session: ClientSession): void;
  /** Drops the queued commands, and ends all watches. */
  discard(session: ClientSession): void;
  /** Watches the keys of the request. Calls back once the primaries have registered them, or with an error. */
  watch(session: ClientSession, request: Request, done: (error: string | undefined) => void): void;
}

/** Enables and disables CLIENT TRACKING. */
export interface TrackingControl {
  /** Returns the error if the options are refused. Without a location, the target of REDIRECT is at this gateway. */
  enable(session: ClientSession, options: TrackingOptions, location?: ClientLocation): string | undefined;
  disable(session: ClientSession): void;
  awaitsConfirmation(session: ClientSession): boolean;
  /** Calls back once the primaries report changes for the client's options. */
  whenConfirmed(session: ClientSession, done: () => void): void;
}

/** A task that fails throws RespError. */
export interface GatewayServices {
  /** Fetches the cluster events that a coordinator retains. */
  clusterEvents(request: EventsRequest): Task<EventsOutcome>;
  /** Fetches the repair progress of every storage node, after starting a repair if `begin` selects a store or `all`. */
  repairs(begin: RepairAsked['begin']): Task<readonly RepairView[]>;
  readonly relocations: {
    /** Changes a store's prefixes, and returns once they are in effect. */
    run(procedure: Procedure, request: RelocationRequest): Task<RelocationPlan>;
    /** How long this gateway has known of the change of prefixes that is in progress. */
    readonly ageMs: number;
  };

  /** Has the figures of storage nodes from their last heartbeats. */
  readonly info: ServerInfo;
  /** Asks the storage nodes for their statistics. A node that does not reply soon is reported from its last heartbeat. */
  currentInfo(sections: readonly string[], ownStore?: string): Task<ServerInfo>;
  /** Fetches the memory figures of the storage nodes, as {@link currentInfo} does. */
  nodeMemory(ownStore?: string): Task<readonly NodeMemory[]>;
  /** Asks the storage nodes for the lowest number of databases that hides no key of any store. */
  neededDatabases(): Task<number>;
  /** Returns zeros if this gateway has no near filter for the store. */
  nearFilter(storeId: number): NearFilterFigures;
  readonly diagnostics: Diagnostics;

  /** Returns undefined if the scope is this gateway, or there is no other gateway. */
  remoteClients(): RemoteClients | undefined;
  readonly clientPause: PauseControl;
  readonly tracking: TrackingControl;
  /** Finds the target of REDIRECT at all gateways, whatever the scope is, if it may be at another one. */
  readonly redirects: { readonly reachesOthers: boolean; find(id: number, ownStore?: string): Task<ClientSearch> };
  readonly transactions: TransactionControl;
  readonly scripts: ScriptRegistry;
  readonly feeds: {
    readFor(session: ClientSession, request: FeedRequest): Task<FeedOutcome>;
    useGroup(session: ClientSession, request: GroupRequest): Task<GroupOutcome>;
  };
  /** Restores entries to an earlier state. */
  readonly restores: { run(procedure: Procedure, request: RestoreRequest): Task<RestoreOutcome> };

  /** Returns the number of replicas that have a connection's writes, once `replicas` do. A timeout of 0 selects a long default. */
  readonly replicaWaits: { run(session: ClientSession, replicas: number, timeoutMs: number): Task<number> };
  /** Like {@link replicaWaits}, for WAITAOF. A string result is the text of an error. */
  readonly logWaits: {
    run(procedure: Procedure, session: ClientSession, wanted: SyncedLogs, timeoutMs: number): Task<SyncedLogs | string>;
  };
  /** Writes checkpoints that include the client's earlier writes, and returns once they are durable. */
  readonly saves: { run(procedure: Procedure): Task };
  /** Returns the name of Redis's RDB file, while the data folder of a standalone server has it. */
  readonly staleRdbFile: (() => string | undefined) | undefined;
  /** Takes the cut of a backup, of all stores if none is given. */
  takeCut(caller: ProcedureCaller, storeIds: readonly number[]): Task<TakenCut>;
  /** Returns the reply to SYNC, or throws. The procedure's store then follows as an RDB file, and the connection is closed. */
  readonly rdbTransfers: { begin(procedure: Procedure, session: ClientSession): Uint8Array };
  /** Sends keys to another server. */
  readonly keyMigrations: { run(procedure: Procedure, migration: KeyMigration): Task<MigrationOutcome> };
  /** Begins the graceful stop of the process. Undefined if the gateway cannot ask for one. */
  readonly stopProcess: (() => void) | undefined;
}

export type ServiceName = keyof GatewayServices;
