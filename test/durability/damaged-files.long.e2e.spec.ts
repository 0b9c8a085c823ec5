// The other damages to the files of a standalone server, and all damages to those of a cluster. TEST_SEED repeats a run.
import { untilReplicated } from '../client-cases/target.js';
import { type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import { downAfter } from '../support/patience.js';
import { fileNeeds } from '../support/prerequisites.js';
import { eventually } from '../support/until.js';
import {
  ALL_RIGHT,
  casesOf,
  Contents,
  COORDINATOR_FILES,
  describeStandalone,
  ENVIRONMENT,
  FURTHER_STANDALONE_CASES,
  restore,
  save,
  SEED,
  startDamaged,
  STORAGE_FILES,
  warningsOf,
} from './damaged-file-cases.js';

fileNeeds('nats-server');

const PRIMARY = /^hypercache_ring_primaries\S* [1-9]/m;

describeStandalone(FURTHER_STANDALONE_CASES);

describe(`three replicas (seed ${SEED})`, () => {
  let cluster: HyperCacheCluster;
  let contents: Contents;
  afterAll(() => cluster?.stop());

  beforeAll(async () => {
    const environment = {
      ...ENVIRONMENT,
      ...downAfter(),
      HC_REPLICATION_FACTOR: '3',
      HC_CLUSTER_FAILURE_DETECTOR_FLAP_HALF_LIFE_MS: '0',
    };
    cluster = await startCluster({ coordinators: 3, environment });
    await cluster.whenReady();
    const { respPort } = cluster.gateways[0].ports;
    await untilReplicated(respPort);
    contents = new Contents(respPort);
    await contents.create(3);
    await cluster.storageNodes[0].terminate();
    await cluster.storageNodes[0].start();
  }, 240_000);

  const groups = [['seals.bin'], ['earlier-owners'], ...STORAGE_FILES];
  const coordinatorFiles = ['log-reports.bin', ...COORDINATOR_FILES];

  it.each(casesOf(groups))(
    'serve every value and version: $how $files',
    async ({ files, how, index, seed }) => {
      const [node] = cluster.storageNodes;
      const victims = new Map([[node, files]]);
      if (index < coordinatorFiles.length) victims.set(cluster.coordinator, [coordinatorFiles[index]]);
      await contents.change();
      for (const service of victims.keys()) {
        await service.terminate();
        save(service);
      }
      try {
        await Promise.all(Array.from(victims, ([service, each]) => startDamaged(service, each, how, seed)));
        expect(await contents.read()).toEqual(ALL_RIGHT);
        // A node reads its seals after it has become ready.
        await eventually('the damaged node serves partitions or has ended', async () => {
          if (node.running) expect(PRIMARY.test((await node.admin('/metrics')).body)).toBe(true);
          else expect(warningsOf(node)).toContain(files[0].split('*')[0]);
        });
        expect(await contents.read()).toEqual(ALL_RIGHT);
      } finally {
        const refusing = [...victims.keys()].filter(({ running }) => !running);
        refusing.forEach(restore);
        await Promise.all(refusing.map((service) => service.start()));
      }
    },
    240_000,
  );
});
