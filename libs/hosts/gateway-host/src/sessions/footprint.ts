import { BY_KEYS, type CommandRow, holdsFor, KeyIndexes, type Request } from '#libs/commands';
import type { RoutingTable } from '#libs/control/cluster';
import { BOUNDS } from '#libs/foundation/kernel';
import type { RequestKeys } from './request-keys.js';

export const KEY_TOO_LONG = `ERR key exceeds ${BOUNDS.maxKeyBytes} bytes`;
const NO_PARTITION = -1;

const KEYS = new KeyIndexes();

/** The partitions that a transaction needs, as far as its declared keys show them. */
export class Footprint {
  /** True if the transaction is known to need more than one partition. */
  spans = false;
  /** True if the transaction may use keys that it has not declared. */
  isOpen = false;
  /** True if one of its commands may ask for follow-ups. */
  followsUp = false;
  mayWrite = false;
  /** The key arguments of its commands. */
  keyCount = 0;
  /** True if one of its commands is ordered against more than its keys. */
  hasOwnOrder = false;
  /** The same, or if one uses a second database. */
  needsConnection = false;
  private first = NO_PARTITION;

  constructor(
    readonly routing: RoutingTable,
    readonly storeId: number,
  ) {}

  get hasKeys(): boolean {
    return this.first !== NO_PARTITION;
  }

  /** The partition of the first key, or 0 if there is no key. */
  get partition(): number {
    return Math.max(this.first, 0);
  }

  /**
   * Adds a storage command or a script call. `planned` has its keys, if they have been found already. Returns false if a key of a
   * storage command is too long.
   */
  addRequest(command: CommandRow, request: Request, planned?: RequestKeys): boolean {
    const isScript = command.route === 'gateway';
    this.mayWrite ||= isScript ? !command.flags.includes('readonly') : command.flags.includes('write');
    this.followsUp ||= command.followsUp === true;
    // A queued transaction keeps its commands for a second attempt only if it is open.
    const mayFollowUp = planned === undefined ? command.followsUp !== undefined : this.followsUp;
    if (isScript || mayFollowUp || holdsFor(command.readsOtherKeys, request)) this.isOpen = true;
    if (command.route === 'all' || command.route === 'cursor') this.spans = true;
    if (!isScript && command.order !== BY_KEYS) this.hasOwnOrder = this.needsConnection = true;
    if (command.crossesDatabases === true) this.needsConnection = true;
    const { buffer, offsets, lengths } = request;
    const count = planned?.count ?? KEYS.find(command, request);
    this.keyCount += count;
    if (planned !== undefined) {
      for (let i = 0; i < count && !this.spans; i++) this.addPartition(planned.partitions[i]);
      return !planned.hasLongKey;
    }
    for (let i = 0; i < count; i++) {
      const key = KEYS.at(i);
      if (lengths[key] > BOUNDS.maxKeyBytes) {
        // Programs pass data in KEYS. A script fails only when it uses such an argument as a key.
        if (isScript) continue;
        return false;
      }
      if (!this.spans) this.addPartition(this.routing.partitionOf(this.storeId, buffer, offsets[key], lengths[key]));
    }
    return true;
  }

  addPartition(partition: number): void {
    if (this.first === NO_PARTITION) this.first = partition;
    else if (partition !== this.first) this.spans = true;
  }
}
