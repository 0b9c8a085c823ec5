import { type ClusterTable, hasSameRest, type RoutingTable } from '#libs/control/cluster';
import { RetryClock } from '#libs/durability/event-log';
import type { Clock, Logger } from '#libs/foundation/ports';
import type { SavedTable } from './saved-table.js';

interface TableSaverParts {
  readonly savedTable: SavedTable;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly nodeId: string;
}

/** The minimum interval between two saves that the node does not wait for. */
const BACKGROUND_INTERVAL_MS = 250;

/**
 * Saves tables, one at a time. Of several that arrive during a save, only the newest is saved. The node waits for the
 * saves that its data depends on. The others run in the background, so that a failover does not wait for them.
 */
export class TableSaver {
  private newest: { readonly routing: RoutingTable; readonly done: (routing: RoutingTable) => void } | undefined;
  /** Whether the node waits for the newest table. */
  private isAwaited = false;
  private saving: 'needed' | 'background' | undefined;
  private hasFailed = false;
  private backgroundAtMs = 0;
  private fence = 0;
  private onFenced: ((error: Error | undefined) => void) | undefined;
  /** A later table than the newest, which is about to be published. */
  private prepared: ClusterTable | undefined;
  private onPrepared: (() => void) | undefined;
  private readonly retry = new RetryClock();
  private blockedTable: ClusterTable | undefined;

  constructor(private readonly parts: TableSaverParts) {}

  /**
   * Calls back with the newest table once the node may apply it. If saving fails, it calls back anyway, unless a
   * replication factor was raised or prefixes were changed, and again after a successful retry.
   */
  save(routing: RoutingTable, done: (routing: RoutingTable) => void): void {
    this.newest = { routing, done };
    this.isAwaited = true;
    this.prepared = undefined;
    this.advance();
  }

  /**
   * Saves a committed table in advance, if the node would wait for that and the log can be read under either table. Of several
   * calls that wait, only the last is called back.
   */
  prepare(table: ClusterTable, done: () => void): void {
    const { savedTable } = this.parts;
    const present = this.table;
    if (present === undefined || present.tableVersion > table.tableVersion) return done();
    if (!savedTable.hasFactsOf(present) || !savedTable.hasFactsOf(table) || !savedTable.needsSaving(table))
      return done();
    this.prepared = table;
    this.onPrepared = done;
    this.advance();
  }

  /**
   * Whether the saved table is later. A coordinator that has just restarted may offer such a table, under which the node
   * would drop newer stores and undo raised factors.
   */
  isOutdated({ clusterId, tableVersion }: ClusterTable): boolean {
    const saved = this.parts.savedTable.table;
    return saved?.clusterId === clusterId && tableVersion < saved.tableVersion;
  }

  /** Adds the fence to the saved table, if there is one. Of several calls that wait, only the last is called back. */
  saveFence(fence: number, done: (error: Error | undefined) => void): void {
    if (this.table === undefined) return done(undefined);
    this.fence = fence;
    this.onFenced = done;
    this.advance();
  }

  /** Call this several times a second. */
  tick(nowMs: number): void {
    const { table } = this;
    if (table === undefined || this.saving !== undefined) return;
    const isDue = this.hasFailed
      ? this.retry.isDue(nowMs)
      : nowMs >= this.backgroundAtMs && this.parts.savedTable.isBehind(table);
    if (!isDue) return;
    this.backgroundAtMs = nowMs + BACKGROUND_INTERVAL_MS;
    this.write(table);
  }

  /** The table that the file should hold. */
  private get table(): ClusterTable | undefined {
    const { savedTable } = this.parts;
    const table = this.prepared ?? this.newest?.routing.table ?? savedTable.table;
    if (table === undefined) return undefined;
    const fenced = this.fence > (table.fence ?? 0) ? { ...table, fence: this.fence } : table;
    const lastStoreId = savedTable.storeIdBeyond(table);
    return lastStoreId === undefined ? fenced : { ...fenced, lastStoreId };
  }

  private advance(): void {
    const { table, newest } = this;
    if (table === undefined) return;
    if (this.isAwaited && this.saving !== 'needed' && !this.parts.savedTable.needsSaving(table)) this.release(newest);
    const isWanted = this.isAwaited || this.onFenced !== undefined || this.onPrepared !== undefined;
    if (this.saving === undefined && isWanted) this.write(table);
  }

  /** Identifies a pending write that has kept this node from leading. It stays the same until the disk responds. */
  blockingSave(): object | undefined {
    const table = this.isAwaited && this.saving !== undefined ? this.newest?.routing.table : undefined;
    if (table !== undefined && this.parts.savedTable.promotesNode(table)) this.blockedTable ??= table;
    return this.blockedTable;
  }

  private release(request: TableSaver['newest']): void {
    if (request === this.newest) this.isAwaited = false;
    request?.done(request.routing);
  }

  private write(table: ClusterTable): void {
    const { savedTable } = this.parts;
    const { newest, onFenced, onPrepared } = this;
    const isNeeded = savedTable.needsSaving(table);
    const isInAdvance = this.prepared !== undefined && !this.isAwaited && !this.hasFailed;
    this.saving = isNeeded ? 'needed' : 'background';
    this.onFenced = this.onPrepared = undefined;
    savedTable.save(table, (error) => {
      this.saving = this.blockedTable = undefined;
      if (error === undefined) {
        this.hasFailed = false;
        this.retry.succeeded();
        // A superseded table applies so that a series of moves cannot starve the node. But it must not bring back old
        // settings, which a standalone server shares with its gateway.
        if (isNeeded && !isInAdvance && hasSameRest(table, this.table ?? table)) this.release(newest);
      } else {
        this.putOff(error);
        this.isAwaited = false;
        if (savedTable.allowsUnsaved(this.table ?? table)) this.release(this.newest);
      }
      onFenced?.(error);
      onPrepared?.();
      this.advance();
    });
  }

  /**
   * Schedules a retry. The log reports a failing disk and waits for it, so the node uses the table meanwhile. But the
   * log may soon accept events of a new store, which recovery cannot read without the table, so the table is saved as
   * soon as possible.
   */
  private putOff(error: Error): void {
    const { clock, logger, nodeId } = this.parts;
    const isKnown = this.hasFailed;
    this.hasFailed = true;
    this.retry.failed(clock.monotonicMs());
    if (isKnown) return;
    const message = 'the table of stores could not be saved, and is tried again: a crash before that loses new stores';
    logger.log('WARN', 'PERSISTENCE', message, { nodeId, error });
  }
}
