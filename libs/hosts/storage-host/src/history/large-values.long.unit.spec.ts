import { SUBJECTS } from '../storage-bench.support.spec.js';
import { itRestoresAfter, type Run } from './large-value-runs.support.spec.js';

function restart(run: Run): void {
  for (const node of ['s1', 's2']) run.bench.kill(node);
  for (const node of ['s1', 's2']) run.start(node);
  run.own(['s1', 's2']);
}

function move(run: Run): void {
  const { bench } = run;
  bench.network.rule = ({ subject }) => (subject === SUBJECTS.moves('s2') ? 'keep' : 'deliver');
  bench.plan(0, { movingTo: 's2', replaces: 's1', moveId: 1 });
  bench.publishTable();
  run.write(10);
  bench.network.rule = () => 'deliver';
  bench.network.release();
  run.wait(2_500);
  bench.plan(0, { owner: 's2', owners: ['s2'], epoch: bench.partitions[0].epoch + 1, movingTo: undefined });
  bench.publishTable();
}

describe('a restore of values of every type and size', () => {
  itRestoresAfter('a restart', 3, restart);
  itRestoresAfter('a failover', 3, (run) => run.own(['s2', 's1']));
  itRestoresAfter('a move without replicas', 1, move);
});
