// The features of stores, on one cluster with three replicas. Its failure detector is patient, because no case needs a failover.
import { untilReplicated } from '../client-cases/target.js';
import { type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import { downAfter, LONG_DEADLINES } from '../support/patience.js';
import { fileNeeds } from '../support/prerequisites.js';
import { takeTurns } from '../support/rotation.js';
import { undoFlush } from '../support/undo-case.js';
import { filterCases } from './filter-cases.js';
import { replicaReadCases } from './replica-read-cases.js';
import { runTimeCases } from './run-time-cases.js';

fileNeeds('nats-server');

const inTurn = takeTurns('loads on the shared cluster', ['filters', 'undo']);

let cluster: HyperCacheCluster;

beforeAll(async () => {
  const environment = { ...LONG_DEADLINES, ...downAfter(10_000), HC_REPLICATION_FACTOR: '3', HC_LOG_LEVEL: 'INFO' };
  cluster = await startCluster({ gateways: 2, environment });
  await untilReplicated(cluster.gateways[0].ports.respPort);
});
afterAll(() => cluster?.stop());

// These count all stores and keys, so they come first.
runTimeCases(() => cluster);
inTurn('filters', filterCases)(() => cluster);
inTurn('undo', it)('restores a sorted set of 20,000 members and a job queue after FLUSHALL', () =>
  undoFlush(cluster, 20_000),
);
replicaReadCases(() => cluster);
