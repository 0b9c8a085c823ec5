import type { RoutingTable } from '#libs/control/cluster';
import { RetryClock } from '#libs/durability/event-log';
import type { Clock, Logger } from '#libs/foundation/ports';
import type { SavedTable } from './saved-table.js';

interface TableSaverParts {
  readonly savedTable: SavedTable;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly nodeId: string;
}

/** Saves the tables that the node is to follow, one at a time, and of several that come meanwhile the newest. */
export class TableSaver {
  private newest!: RoutingTable;
  private isSaving = false;
  /** Saves the newest table where the disk has not taken the last one. */
  private again: (() => void) | undefined;
  private readonly retry = new RetryClock();

  constructor(private readonly parts: TableSaverParts) {}

  /** Calls back with the newest table once its stores are saved, or could not be: then again once they are. */
  save(routing: RoutingTable, done: (routing: RoutingTable) => void): void {
    this.newest = routing;
    if (!this.isSaving) this.saveNewest(done);
  }

  /** To be called several times a second. */
  tick(nowMs: number): void {
    if (!this.isSaving && this.retry.isDue(nowMs)) this.again?.();
  }

  private saveNewest(done: (routing: RoutingTable) => void): void {
    const { savedTable } = this.parts;
    const routing = this.newest;
    if (!savedTable.isNews(routing.table)) {
      this.again = undefined;
      return done(routing);
    }
    this.isSaving = true;
    savedTable.save(routing.table, (error) => {
      this.isSaving = false;
      if (error !== undefined) {
        this.putOff(error, () => this.saveNewest(done));
        return done(this.newest);
      }
      this.again = undefined;
      this.retry.succeeded();
      if (this.newest === routing) done(routing);
      else this.saveNewest(done);
    });
  }

  /**
   * The log tells of a disk that fails, and waits for it; the node goes on with the table until then. But the log may take the events of a new store
   * a moment later, and no start could read them without the table, so it is saved as soon as that can be.
   */
  private putOff(error: Error, again: () => void): void {
    const { clock, logger, nodeId } = this.parts;
    const isKnown = this.again !== undefined;
    this.again = again;
    this.retry.failed(clock.monotonicMs());
    if (isKnown) return;
    const message = 'the table of stores could not be saved, and is tried again: a crash before that loses new stores';
    logger.log('WARN', 'PERSISTENCE', message, { nodeId, error });
  }
}
