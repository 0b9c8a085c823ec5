import { type ClusterTable, settledPartition } from '#libs/control/cluster';
import { CollectingLogger, ManualTime } from '#libs/testing/test-ports';
import { watchIdleFolders } from './idle-folders.js';

it('names the command once while owners stay away, and ignores a restart and a drained node', () => {
  const [timers, logger] = [new ManualTime(), new CollectingLogger()];
  let table: ClusterTable | undefined;
  watchIdleFolders({ timers, logger }, () => table);
  const spend = (ms: number, ...statuses: string[]): void => {
    const nodes = statuses.map((status, index) => ({ nodeId: `storage-${index + 1}`, role: 'storage-node', status }));
    table = { nodes, partitions: [settledPartition(1, [0, 1, 2])] } as unknown as ClusterTable;
    timers.advance(ms);
  };
  spend(15_000, 'up', 'left', 'up', 'left');
  spend(60_000, 'up', 'up', 'up', 'left');
  expect(logger.matching(/no container/)).toEqual([]);
  spend(120_000, 'up', 'left', 'down', 'left');
  expect(logger.matching(/data of storage-2, storage-3: .* infra\/docker\/scale.sh 3$/)).toHaveLength(1);
});
