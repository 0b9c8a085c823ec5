/**
 * A cluster table on its way to a storage node: what the node has sealed is read before the first one counts, and the stores of each are
 * saved before their first event. Where several come meanwhile, the newest counts.
 */
import type { RoutingTable } from '#libs/control/cluster';
import type { Disk } from '#libs/foundation/ports';
import { GROUPS_PER_PARTITION } from '#libs/durability/replication';
import type { NodePersistence } from '../persistence/node-persistence.js';
import { openSeals, type Seals } from '../persistence/seals.js';

export interface TableIntakeParts {
  /** Undefined where the node keeps nothing. */
  readonly persistence: Pick<NodePersistence, 'save'> | undefined;
  readonly disk: Disk | undefined;
  /** Whether the table counts this process. Before that nothing is saved: an empty folder is to be known as one at the next start. */
  isCounted(routing: RoutingTable): boolean;
  follow(routing: RoutingTable): void;
  /** What was sealed does not read: the node can keep no promise. */
  onFailed(error: Error): void;
}

export class TableIntake {
  /** By group; undefined before the first table. */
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
    const { persistence, isCounted } = this.parts;
    if (persistence === undefined || !isCounted(routing)) this.follow(routing);
    else persistence.save(routing, (saved) => this.follow(saved));
  }

  /** One that does not count this process need not be saved, and may overtake another one that does. */
  private follow(routing: RoutingTable): void {
    if (routing.tableVersion <= this.followed) return;
    this.followed = routing.tableVersion;
    this.parts.follow(routing);
  }
}
