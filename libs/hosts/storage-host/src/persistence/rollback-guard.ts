/**
 * A storage node's part in detecting that its data folder was replaced by an older copy. The node states in its
 * heartbeats where its log ended at startup, and the coordinators admit it only if that is not behind its last report.
 * Otherwise the node treats its replicas as lost, as it does after damage to the log, and is admitted on those terms.
 */
import { type ClusterTable, type FolderPosition, type Rollback } from '#libs/control/cluster';
import type { LogPosition } from '#libs/durability/event-log';
import { groupOf } from '#libs/durability/replication';
import type { Logger } from '#libs/foundation/ports';
import type { NodeState } from '../context/node-state.js';
import { PARTITION_STATES } from '../context/partition-ownership.js';
import type { NodeStores } from '../node/node-stores.js';
import type { DamageMark } from './damage-mark.js';

const CATCHING_UP =
  'This node neither votes nor leads until it has copied its replicas from the other owners. ' +
  'If most owners were restored from backups, start them once with HC_PERSISTENCE_ACCEPT_ROLLBACK=yes';

export interface RollbackGuardParts {
  readonly state: NodeState;
  readonly stores: NodeStores;
  readonly mark: DamageMark;
  readonly logger: Logger;
  readonly bootId: number;
  readonly acceptsRollback: boolean;
  /** Called when the log turns out to lack changes. */
  onChangesLost(): void;
}

/** The state in which recovery found the data folder. */
export interface RecoveredFolder {
  readonly generation: number;
  /** The end of the log; undefined if the folder is new, or if recovery has already reported that data is missing. */
  readonly end: LogPosition | undefined;
}

export class RollbackGuard {
  /** The position that the coordinators must check. Undefined if there is nothing left to check. */
  position: FolderPosition | undefined;
  /**
   * Whether a table has listed this process. Until then the folder may still turn out to be old, so the node must not
   * seal or grant leases. It must not change its log either, or the next start would find a later position.
   */
  isAdmitted = false;
  private isMarking = false;
  private isAccepted = false;

  constructor(private readonly parts: RollbackGuardParts) {}

  onRecovered({ generation, end }: RecoveredFolder): void {
    const { mark, bootId } = this.parts;
    if (mark.isRollback) this.distrust();
    // A folder needs the check as soon as the node would vouch for any of its groups.
    const isTrusted = mark.problem === undefined || mark.copied.size > 0;
    if (isTrusted && end !== undefined) this.position = { generation, bootId, end };
  }

  /** Handles the coordinators' refusal. Calls `onSettled` once the node can be admitted. */
  onRolledBack(rollback: Rollback, reason: string, onSettled: () => void): void {
    if (this.position === undefined || this.isMarking) return;
    const { mark, acceptsRollback } = this.parts;
    if (rollback === 'unreplicated' || acceptsRollback) {
      const why = acceptsRollback ? 'persistence.accept_rollback is set' : 'no other node holds its partitions';
      this.warn(`${reason}. The node continues with the old data, because ${why}: later writes may be lost`);
      this.isAccepted = true;
      return this.settle(onSettled);
    }
    // The mark is saved first, because the coordinators accept this folder's position once they admit the process.
    this.isMarking = true;
    mark.setRollback(reason, (error) => {
      this.isMarking = false;
      if (this.isAdmitted) return;
      // The coordinators refuse the next heartbeat too, which retries the write.
      if (error !== undefined) return this.warn(`${reason}. The node waits: ${error.message}`);
      this.distrust();
      this.settle(onSettled);
    });
  }

  /**
   * Call this with the first table that lists this process, before it is applied. Returns whether the node may have
   * forgotten epochs that it sealed.
   */
  onAdmitted(table: ClusterTable): boolean {
    const { mark } = this.parts;
    this.isAdmitted = true;
    this.position = undefined;
    if (mark.problem === undefined) return this.isAccepted;
    // This includes the stores that were created after the folder was copied.
    this.lose(table.stores.map(({ replicas }) => replicas));
    return true;
  }

  private settle(onSettled: () => void): void {
    this.position = undefined;
    this.parts.onChangesLost();
    onSettled();
  }

  private distrust(): void {
    const { mark, stores } = this.parts;
    this.lose([...stores.factorsInUse()]);
    this.warn(`${mark.detail}. ${CATCHING_UP}`);
  }

  /** Unreplicated groups keep what the folder has, since no other node has more. */
  private lose(factors: readonly number[]): void {
    const { ownership } = this.parts.state;
    for (const factor of new Set(factors)) {
      for (let partition = 0; factor > 1 && partition < ownership.partitionCount; partition++) {
        const group = groupOf(partition, factor);
        if (!this.parts.mark.copied.has(group)) this.parts.stores.positions.lose(group);
        ownership.states[partition] = PARTITION_STATES.restored;
      }
    }
  }

  private warn(message: string): void {
    this.parts.logger.log('WARN', 'PERSISTENCE', message, { nodeId: this.parts.state.nodeId });
  }
}
