import type { TableStore } from '#libs/control/cluster';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { RepairView } from '../context/cluster-view.js';
import { replyFields } from '../store/definition-reply.js';

/** Writes one map per storage node. A node that did not reply has only its name and state. */
export function replyRepairs(
  reply: ReplyWriter,
  nodes: readonly RepairView[],
  stores: readonly Pick<TableStore, 'id' | 'name'>[],
): void {
  reply.arrayHeader(nodes.length);
  for (const { nodeId, report } of nodes) {
    if (report === undefined) {
      replyFields(reply, [
        ['node', nodeId],
        ['state', 'silent'],
      ]);
      continue;
    }
    const { isRunning, storeId, passes, shards, shardsDone, figures } = report;
    replyFields(reply, [
      ['node', nodeId],
      ['state', isRunning ? 'comparing' : 'idle'],
      ['store', stores.find(({ id }) => id === storeId)?.name ?? ''],
      ['passes', passes],
      ['shards', shards],
      ['shards_done', shardsDone],
      ['shards_skipped', figures.skippedShards],
      ['compared', figures.compared],
      ['different', figures.different],
      ['healed', figures.healed],
      ['unhealed', figures.unhealed],
    ]);
  }
}
