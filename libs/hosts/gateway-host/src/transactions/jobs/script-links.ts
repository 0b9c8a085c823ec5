/** Decides whether a node may get a script on a guess, and whether scripts may be pipelined to it. */
import type { TableStore } from '#libs/control/cluster';
import type { NodeLink } from '../../in-flight/node-link.js';
import type { OperationRouter } from '../../routing/operation-router.js';

/** A node is silent if an operation has waited this long, and no other reply has arrived meanwhile. */
const SILENT_MS = 250;

export class ScriptLinks {
  /** Whether a node's heartbeats are overdue. The wiring sets it. */
  missesHeartbeats: (nodeId: string) => boolean = () => false;

  constructor(private readonly router: OperationRouter) {}

  /** A script must not wait for a partition that it may not need. Once it is sent, a timeout leaves its outcome unknown. */
  acceptsGuess(partition: number): boolean {
    const { routing, clock } = this.router;
    const link = this.openLink(partition);
    if (link === undefined || routing?.nodes[routing.servingOf[partition]].status === 'suspect') return false;
    const nowMs = clock.monotonicMs();
    const isSilent = link.waitedMs(nowMs) >= SILENT_MS && nowMs - link.lastReplyAtMs >= SILENT_MS;
    return !isSilent && !this.missesHeartbeats(link.nodeId);
  }

  /**
   * Returns undefined while the node and this gateway may have different tables for the store. The node could then
   * reject a script and run a later one, and the first could no longer run across partitions in its place.
   */
  pipelineLink(storeId: number, partition: number): NodeLink | undefined {
    const link = this.openLink(partition);
    if (link === undefined || link.confirmedTable < link.neededTable) return undefined;
    return this.relocatedStoreId === storeId ? undefined : link;
  }

  private get relocatedStoreId(): number | undefined {
    return this.router.routing?.table.stores.find(isRelocated)?.id;
  }

  /** Returns undefined if the partition's operations cannot be sent now. */
  private openLink(partition: number): NodeLink | undefined {
    const { router } = this;
    return router.routes.isHeld(partition) ? undefined : router.linkFor(partition);
  }
}

function isRelocated({ placement }: TableStore): boolean {
  return placement?.pending !== undefined;
}
