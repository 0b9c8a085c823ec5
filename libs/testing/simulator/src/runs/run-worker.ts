/** A worker thread that receives seeds, runs them one at a time and returns their records. */
import { parentPort, workerData } from 'node:worker_threads';
import { CLUSTER_SUITE } from '../cluster/cluster-suite.js';
import { RAFT_SUITE } from '../raft/raft-suite.js';
import { executeRun, type RunKind } from './run-job.js';

const kind = workerData as RunKind;
parentPort?.on('message', (seed: number) => {
  parentPort?.postMessage(
    kind.suite === CLUSTER_SUITE.name ? executeRun(CLUSTER_SUITE, seed, kind) : executeRun(RAFT_SUITE, seed, kind),
  );
});
