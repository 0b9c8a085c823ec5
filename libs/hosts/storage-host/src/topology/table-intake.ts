/**
 * Prepares cluster tables before a storage node applies them. The node's seals are read before the first table takes
 * effect, and each table's stores are saved before their first event. If several tables arrive meanwhile, the newest
 * wins.
 */
import type { RoutingTable } from '#libs/control/cluster';
import type { Disk } from '#libs/foundation/ports';
import { GROUPS_PER_PARTITION } from '#libs/durability/replication';
import type { TableSaver } from '../persistence/table-saver.js';
import { openSeals, type Seals } from '../persistence/seals.js';

export interface TableIntakeParts {
  /** Undefined if the node has no persistence. */
  readonly persistence: Pick<TableSaver, 'save' | 'isOutdated'> | undefined;
  readonly disk: Disk | undefined;
  /**
   * Whether the table lists this process. Nothing is saved before that, so that the next start still recognizes an
   * empty folder.
   */
  isListed(routing: RoutingTable): boolean;
  follow(routing: RoutingTable): void;
  /** Called if the seals cannot be read, so that the node cannot keep its promises. */
  onFailed(error: Error): void;
}

export class TableIntake {
  /** The seals by group. Undefined before the first table. */
  seals: Seals | undefined;
  /** The latest table received, which may not have taken effect yet. */
  newest: RoutingTable | undefined;
  private isOpening = false;
  private followed = 0;

  constructor(private readonly parts: TableIntakeParts) {}

  take(routing: RoutingTable): void {
    this.newest = routing;
    if (this.isOpening) return;
    if (this.seals !== undefined) return this.save(routing);
    this.isOpening = true;
    const { persistence, disk, onFailed } = this.parts;
    const groupCount = routing.partitionCount * GROUPS_PER_PARTITION;
    openSeals(persistence === undefined ? undefined : disk, groupCount, (error, seals) => {
      this.isOpening = false;
      if (error !== undefined) return onFailed(error);
      this.seals = seals;
      this.save(this.newest as RoutingTable);
    });
  }

  private save(routing: RoutingTable): void {
    const { persistence, isListed } = this.parts;
    if (persistence !== undefined && isListed(routing)) persistence.save(routing, (saved) => this.follow(saved));
    else if (persistence?.isOutdated(routing.table) !== true) this.follow(routing);
  }

  /** Ignores older tables: one that does not list this process is not saved, and may overtake one that does. */
  private follow(routing: RoutingTable): void {
    if (routing.tableVersion <= this.followed) return;
    this.followed = routing.tableVersion;
    this.parts.follow(routing);
  }
}
