// Three storage nodes with three replicas, on separate real volumes that fill up.
import { ensureBuilt, HyperCacheCluster, temporaryFolder } from '../support/hypercache.js';
import { startNatsServer } from '../support/nats-server.js';
import { fileNeeds } from '../support/prerequisites.js';
import { valuesOf } from '../support/read-values.js';
import { describeWithVolumes, SmallVolume } from '../support/small-volume.js';
import { until } from '../support/until.js';
import { expectAllValues, KEYS, MIB, TIMEOUT_MS, untilDoctorFinds, untilWritesGet } from './full-disk-checks.js';

fileNeeds('nats-server');

const BULK = 'x'.repeat(4096);
let port: number;

describeWithVolumes('three equal volumes', () => {
  let cluster: HyperCacheCluster;
  const volumes: SmallVolume[] = [];

  async function start(consistency: string): Promise<void> {
    ensureBuilt();
    const environment = { HC_REPLICATION_FACTOR: '3', HC_PARTITIONS: '32', HC_CONSISTENCY: consistency };
    cluster = new HyperCacheCluster(await startNatsServer(), temporaryFolder(), { environment });
    for (const { dataFolder } of cluster.storageNodes) volumes.push(new SmallVolume(dataFolder, 32 * MIB));
    await cluster.start();
    await cluster.whenReady();
    port = cluster.gateways[0].ports.respPort;
    await untilWritesGet(port, 'OK', '');
  }

  afterEach(async () => {
    await Promise.all(cluster.services.map((service) => service.kill()));
    for (const volume of volumes.splice(0)) volume.unmount();
    await cluster.stop();
  });

  it(
    'that clients fill warn, refuse writes, serve QUORUM reads through failovers, and resume',
    async () => {
      await start('quorum');
      const [first, second] = cluster.storageNodes;
      const ids = cluster.storageNodes.map(({ id }) => id);
      for (const volume of volumes) volume.fill(5 * MIB);
      await untilDoctorFinds(port, 'disk-space-low', ids);
      await untilWritesGet(port, '-MISCONF', 'bulk:', BULK);
      await expectAllValues(port);
      for (const volume of volumes) volume.fill();
      await untilDoctorFinds(port, 'disk-full', ids);
      expect((await first.admin('/metrics')).body).toMatch(/^hypercache_data_folder_full\S* 1$/m);

      await first.kill();
      await expectAllValues(port);
      volumes[0].fill();
      await first.start();
      await second.kill();
      await expectAllValues(port);
      await untilWritesGet(port, '-MISCONF');

      for (const volume of volumes) volume.free();
      await untilWritesGet(port, 'OK');
      expect(cluster.services.filter(({ running }) => !running).map(({ id }) => id)).toEqual([second.id]);
    },
    TIMEOUT_MS,
  );

  it(
    'serve reads after the loss of a node, although another was full long before',
    async () => {
      await start('one');
      const [early, lost] = cluster.storageNodes;
      volumes[0].fill();
      for (let round = 0; round < 10; round++) await untilWritesGet(port, 'OK', `bulk${round}:`, BULK);
      await until('the log has used up its reserve', () =>
        JSON.stringify(early.log()).includes('reserved for failovers'),
      );
      for (const volume of volumes) volume.fill();
      await untilWritesGet(port, '-MISCONF');

      await lost.kill();
      await expectAllValues(port);
      expect(
        await valuesOf(
          port,
          KEYS.map((key) => `bulk9:${key}`),
        ),
      ).toEqual(KEYS.map(() => BULK));
      for (const volume of volumes) volume.free();
      await untilWritesGet(port, 'OK');
    },
    TIMEOUT_MS,
  );
});
