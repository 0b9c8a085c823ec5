import type { OperationsReader } from '#libs/protocol/wire';
import { PartitionOwnership } from '../context/partition-ownership.js';

/** What the request path needs to know of the current cluster table. All its parts share one instance. */
export class TableView {
  ownership = new PartitionOwnership(1);
  /** Whether the table lists this process, with its incarnation, as the node. */
  isMember = false;
  /** 0 before the first table. */
  version = 0;

  /**
   * Whether the operation may run under this table. One that needs a newer table never may, because its store could be
   * missing or configured differently.
   */
  allows(reader: OperationsReader): boolean {
    return this.isMember && reader.tableVersion <= this.version;
  }
}
