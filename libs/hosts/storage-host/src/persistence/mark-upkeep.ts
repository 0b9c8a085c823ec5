/**
 * Keeps the damage mark current while an admitted node copies its replicas again: it lists the groups that are no longer
 * lost, and removes the mark after the last one. One change is in progress at a time, and the next tick repeats a failed one.
 */
import { groupOf } from '#libs/durability/replication';
import type { Logger } from '#libs/foundation/ports';
import type { NodeStores } from '../node/node-stores.js';
import type { DamageMark } from './damage-mark.js';
import type { FolderGeneration } from './folder-generation.js';
import type { NodeLog } from './node-log.js';

export interface MarkUpkeepParts {
  readonly mark: DamageMark;
  readonly generation: FolderGeneration;
  readonly log: NodeLog;
  readonly stores: NodeStores;
  readonly logger: Logger;
  readonly nodeId: string;
}

export class MarkUpkeep {
  private isWriting = false;

  constructor(private readonly parts: MarkUpkeepParts) {}

  /** Whether this process's generation must not be saved yet, because it would void the list. */
  get holdsGeneration(): boolean {
    const { mark, generation } = this.parts;
    return mark.copied.size > 0 && mark.generation < (generation.wanted ?? 0);
  }

  /** Whether a restart would take the group for lost. */
  isDistrusted(group: number): boolean {
    const { mark } = this.parts;
    return mark.problem !== undefined && !mark.copied.has(group);
  }

  tick(): void {
    const { mark, generation, log, stores } = this.parts;
    const { wanted } = generation;
    if (mark.problem === undefined || wanted === undefined || this.isWriting) return;
    const finish = (): void => void (this.isWriting = false);
    if (this.holdsGeneration) {
      this.isWriting = true;
      return mark.list([...mark.copied], wanted, finish);
    }
    // In the former generation, the log would still end before its last report, and pass for an old copy.
    if (generation.saved !== wanted || log.events?.state !== 'writing') return;
    const { hasLostGroups } = stores;
    const groups = this.groupsNotLost();
    if (hasLostGroups && groups.length === mark.copied.size && groups.every((group) => mark.copied.has(group))) return;
    this.isWriting = true;
    // Without a sync, a power loss could bring the old replicas back.
    log.events.whenSynced((error) => {
      if (error !== undefined) finish();
      else if (hasLostGroups) mark.list(groups, wanted, finish);
      else this.clear(finish);
    });
  }

  private groupsNotLost(): readonly number[] {
    const { stores } = this.parts;
    const { positions } = stores;
    return [...stores.factorsInUse()]
      .flatMap((factor) => Array.from({ length: positions.partitionCount }, (_, at) => groupOf(at, factor)))
      .filter((group) => !positions.isLost(group));
  }

  private clear(done: () => void): void {
    const { mark, logger, nodeId } = this.parts;
    const message = mark.isRollback
      ? 'this node has caught up after the rollback of its data folder'
      : 'all that a damaged log held has been copied anew';
    mark.clear((error) => {
      if (error === undefined) logger.log('INFO', 'PERSISTENCE', message, { nodeId });
      done();
    });
  }
}
