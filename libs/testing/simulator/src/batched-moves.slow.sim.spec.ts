// Batches of moves: crashes in the middle of one, and the pauses that clients see.
import {
  itSurvives,
  LIMIT_MS,
  NODES,
  type Preparation,
  PREPARE_SUBJECTS,
  QUIET_MS,
  RebalancingCluster,
  SAMPLED_CRASHES,
} from './batched-moves.support.spec.js';

const SYNCED_FILES = ['seals.bin', 'stores.table'];

/**
 * Returns the files that storage nodes write while they prepare for a table, and between its publication and the start of
 * service in all of its new epochs. A save of the table pauses a partition only at one of its present or outgoing owners, and
 * only until that node has applied the table.
 */
function joinAndWatchWrites(run: RebalancingCluster): Record<'preparing' | 'paused', Set<string>> {
  const writes = { preparing: new Set<string>(), paused: new Set<string>() };
  const isPaused = ({ table, changed, isPublished }: Preparation): boolean =>
    isPublished &&
    changed.some((at) => table.partitions[at].epoch === run.table.partitions[at].epoch && !run.isServed(at));
  for (const nodeId of NODES) {
    run.cluster.machine(nodeId).storage.faults = (operation, path) => {
      if (operation !== 'writeFileAtomic' || !SYNCED_FILES.includes(path)) return undefined;
      const pauses = run.preparations.filter(isPaused);
      const isInvolved = pauses.some(({ table, changed }) =>
        changed.some((at) =>
          [...table.partitions[at].owners, ...table.partitions[at].outgoing].some(
            (node) => table.nodes[node].nodeId === nodeId,
          ),
        ),
      );
      const applied = run.host(nodeId)?.routing?.tableVersion ?? 0;
      if (pauses.some(({ table }) => path === 'seals.bin' || (applied < table.tableVersion && isInvolved)))
        writes.paused.add(path);
      else if (pauses.length === 0 && run.batch?.isPublished === false) writes.preparing.add(path);
      return undefined;
    };
  }
  run.begin();
  run.settle();
  run.verify();
  return writes;
}

describe('a batch of moves', () => {
  itSurvives(SAMPLED_CRASHES);

  it.each([1, 2, 3])('takes few tables, and pauses clients for no write of a table or of seals (seed %i)', (seed) => {
    const run = new RebalancingCluster('join', seed);
    const writes = joinAndWatchWrites(run);
    expect(run.moves.size).toBe(12);
    expect(run.publishedVersions.size).toBeLessThanOrEqual(run.moves.size / 2);
    expect(writes).toEqual({ preparing: new Set(SYNCED_FILES), paused: new Set() });
    expect(run.cluster.history.operations.filter(({ outcome }) => outcome !== 'ok')).toEqual([]);
  });

  it('waits while the archiver asks for a pause', () => {
    const run = new RebalancingCluster('join', 1);
    run.reportArchive(true);
    run.begin();
    run.cluster.queue.runFor(3 * QUIET_MS);
    expect(run.moves.size).toBe(0);
    run.reportArchive(false);
    run.settle();
    run.verify();
  });

  it('does not wait for the archiver while an owner is down', () => {
    const run = new RebalancingCluster('join', 1);
    run.reportArchive(true);
    run.begin();
    run.cluster.crash('st1', 'kept');
    expect(run.cluster.runUntil(() => run.moves.size > 0, LIMIT_MS)).toBe(true);
  });

  it('makes those writes during the pause if the requests to prepare are lost', () => {
    const run = new RebalancingCluster('join', 1);
    run.cluster.network.interfere = ({ subject }) => ({ drop: PREPARE_SUBJECTS.has(subject) });
    expect(joinAndWatchWrites(run).paused).toEqual(new Set(SYNCED_FILES));
  });
});
