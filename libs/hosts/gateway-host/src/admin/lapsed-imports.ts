/**
 * Restores the expiries that an import has held, once it no longer renews its lease. The storage nodes report the
 * databases that have a lease, so nothing is polled while there is no import.
 *
 * Expiries change only in transactions that watch the lease and overwrite the import's markers. An import that renews the
 * lease therefore stops the restoration, and its next batch fails if any expiry has changed.
 */
import { accepted, type Conversation, type Procedure, settled } from '#libs/commands';
import { isLive, type TableStore } from '#libs/control/cluster';
import { startTask, type Task } from '#libs/foundation/kernel';
import {
  decodeLease,
  type Fetch,
  fieldChanges,
  hashScans,
  IMPORT_LEASE,
  type ImportLease,
  keyReleases,
  LAPSED,
  listOf,
  MARKER_PREFIX,
  released,
  scanKeys,
  textOf,
  type Words,
} from '#libs/protocol/rdb';
import { RespError, type RespValue } from '#libs/protocol/resp';
import type { GatewayBase } from '../context/gateway-base.js';
import type { StorageReports } from './storage-reports.js';

const REPORTS_INTERVAL_MS = 1_000;
const READ_INTERVAL_MS = 5_000;
/** A lease lapses once it was readable and unchanged for this long. An outage of the store thus ends no lease. */
const LEASE_MS = 60_000;
const MAX_RELEASES_PER_COMMIT = 500;
/** A client's RENAME can carry a held expiry past a scan, so a scan that has found any is repeated. */
const MAX_SCANS = 3;
const RENEWED = 'ERR the lease was renewed';

export interface LapsedImportsParts extends GatewayBase {
  readonly reports: StorageReports;
  /** Returns a procedure of the gateway's own in a store. */
  procedureIn(store: TableStore): Procedure;
}

export class LapsedImports {
  /** The store ids and databases of the leases that are being watched. */
  private readonly watched = new Set<string>();
  private tickAtMs = 0;

  constructor(private readonly parts: LapsedImportsParts) {}

  tick(nowMs: number): void {
    if (nowMs < this.tickAtMs) return;
    this.tickAtMs = nowMs + REPORTS_INTERVAL_MS;
    const { routing, options, reports, stores } = this.parts;
    // A second gateway would do no harm, but would repeat the scan.
    const first = routing()?.nodes.find(({ role, status }) => role === 'gateway' && isLive(status));
    if (first?.nodeId !== options.nodeId) return;
    for (const { details } of reports.current().values()) {
      for (const { storeId, leaseDatabases } of details?.served ?? []) {
        for (const database of leaseDatabases ?? []) {
          const [store, id] = [stores().find((each) => each.id === storeId), `${storeId} ${database}`];
          if (store === undefined || this.watched.has(id)) continue;
          this.watched.add(id);
          startTask(settled(this.watch(store, database)), () => this.watched.delete(id));
        }
      }
    }
  }

  /** Ends at any change or error. The next tick then starts again. */
  private *watch(store: TableStore, database: number): Task {
    const { procedureIn, options, logger } = this.parts;
    const procedure = procedureIn(store);
    const read = (): Task<RespValue> => procedure.run(['GET', IMPORT_LEASE], { repeats: 'never', database });
    const value = textOf((yield* read()) ?? '');
    for (let waitedMs = 0; waitedMs < LEASE_MS; waitedMs += READ_INTERVAL_MS) {
      yield* procedure.caller.pause(READ_INTERVAL_MS);
      if (textOf((yield* read()) ?? '') !== value) return;
    }
    const lease = decodeLease(value);
    if (lease === undefined) return;
    // A transaction also has SELECT and MSET.
    const commitSize = Math.max(1, Math.min(MAX_RELEASES_PER_COMMIT, options.transactions.maxQueuedCommands - 2));
    const result = yield* settled(new Restoration(procedure, { ...lease, value, database }, commitSize).run());
    const details = { store: store.name, database };
    const outcome =
      result instanceof RespError
        ? `its expiries are not restored yet: ${result.message}`
        : `${result} expiries were restored`;
    logger.log('WARN', 'GATEWAY', `an import has stopped before its end, and ${outcome}`, { details });
  }
}

class Restoration {
  private readonly connection: Conversation;
  private restored = 0;

  constructor(
    private readonly procedure: Procedure,
    private readonly lease: ImportLease & { readonly value: string; readonly database: number },
    private readonly commitSize: number,
  ) {
    this.connection = procedure.caller.connect();
  }

  /** Returns the number of restored expiries. If there were none, the markers stay, and the import can resume. */
  *run(): Task<number> {
    const { lease } = this;
    try {
      for (let scans = 0, before = -1; scans < MAX_SCANS && this.restored > before; scans++) {
        before = this.restored;
        const [sizes] = yield* this.send(lease.database, [['HC.DBSIZES']]);
        for (const database of new Set(listOf(sizes).map((size) => Number(listOf(size)[0]))))
          if (lease.hasAllDatabases || database === lease.database) yield* this.scan(database);
      }
      yield* this.commit(lease.database, [['DEL', IMPORT_LEASE]]);
      return this.restored;
    } finally {
      this.connection.close();
    }
  }

  private *scan(database: number): Task {
    let cursor = '0';
    do {
      const page = yield* this.fetch(database, scanKeys(cursor));
      for (let scans = yield* this.fetch(database, hashScans(page.keys)); scans.length > 0;) {
        const { commands, rest } = yield* this.fetch(database, fieldChanges(scans, released));
        yield* this.release(database, commands);
        scans = rest;
      }
      yield* this.release(database, yield* this.fetch(database, keyReleases(page.keys)));
      ({ cursor } = page);
    } while (cursor !== '0');
  }

  private *release(database: number, commands: readonly Words[]): Task {
    const { lease, commitSize } = this;
    const markers = Array.from({ length: lease.markerCount }, (_, index) => `${MARKER_PREFIX}${index}`);
    for (let at = 0; at < commands.length; at += commitSize) {
      const part = commands.slice(at, at + commitSize);
      const commit = (last: Words): Task<boolean> =>
        this.commit(database, [...part, this.selectOf(lease.database), last]);
      let isCommitted = yield* settled(commit(['MSET', ...markers.flatMap((marker) => [marker, LAPSED])]));
      // A full store refuses the write, but not the deletion.
      if (isCommitted instanceof RespError && isCommitted.message.includes('OOM'))
        isCommitted = yield* commit(['DEL', ...markers]);
      if (isCommitted instanceof RespError) throw isCommitted;
      if (!isCommitted) return;
      this.restored += part.length;
    }
  }

  /** Throws if the lease has changed. Returns false if the database has the lease of another import. */
  private *commit(database: number, commands: readonly Words[]): Task<boolean> {
    const { lease } = this;
    const watch = [
      ['WATCH', IMPORT_LEASE],
      ['GET', IMPORT_LEASE],
    ];
    const own = (yield* this.send(lease.database, [['UNWATCH'], ...watch])).at(-1);
    if (textOf(own ?? '') !== lease.value) throw new RespError(RENEWED);
    if (database !== lease.database && (yield* this.send(database, watch)).at(-1) !== null) return false;
    const results = (yield* this.send(database, [['MULTI'], ...commands, ['EXEC']])).at(-1);
    if (results === null) throw new RespError(RENEWED);
    listOf(results).forEach(accepted);
    return true;
  }

  private *fetch<Result>(database: number, steps: Fetch<Result>): Task<Result> {
    let step = steps.next();
    while (step.done !== true) step = steps.next(yield* this.send(database, step.value));
    return step.value;
  }

  /** Throws the first error reply. */
  private *send(database: number, commands: readonly Words[]): Task<RespValue[]> {
    this.procedure.check();
    return (yield* this.connection.send([this.selectOf(database), ...commands])).map(accepted).slice(1);
  }

  private selectOf(database: number): Words {
    return ['SELECT', this.procedure.store.name, String(database)];
  }
}
