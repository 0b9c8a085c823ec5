// Three storage nodes with three replicas, on real volumes that fill up.
import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { withRaw } from '../client-cases/target.js';
import { ClusterScript } from '../support/cluster-script.js';
import { ensureBuilt, HyperCacheCluster, temporaryFolder } from '../support/hypercache.js';
import { startNatsServer } from '../support/nats-server.js';
import { PATIENCE_MS } from '../support/patience.js';
import { fileNeeds } from '../support/prerequisites.js';
import { valuesOf } from '../support/read-values.js';
import { takeTurns } from '../support/rotation.js';
import { describeWithVolumes, SmallVolume } from '../support/small-volume.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';

fileNeeds('nats-server');

const inTurn = takeTurns('ways to fill separate volumes', ['all at once', 'one early']);

const MIB = 1024 * 1024;
const TIMEOUT_MS = 180_000;
const KEYS = Array.from({ length: 100 }, (_, i) => `key:${i}`);
const BULK = 'x'.repeat(4096);
let port: number;

/** Sets 100 keys at QUORUM, by default each to its name. Returns the distinct first words of the replies. */
function write(prefix = '', value?: string): Promise<string[]> {
  return withRaw(port, async (raw) => {
    for (const key of KEYS) raw.send('CONSISTENCY', 'QUORUM', 'SET', prefix + key, value ?? key);
    const replies = new Set<string>();
    for (let i = 0; i < KEYS.length; i++) replies.add(String(await raw.next()).split(' ')[0]);
    return [...replies];
  });
}

const untilWritesGet = (reply: string, prefix = 'probe:', value?: string) =>
  eventually(`all writes get ${reply}`, async () => expect(await write(prefix, value)).toEqual([reply]), PATIENCE_MS);

const expectAllValues = async () => expect(await valuesOf(port, KEYS)).toEqual(KEYS);

function untilDoctorFinds(code: string, nodes: readonly string[]): Promise<void> {
  const args = [join(ROOT, 'dist/apps/cli/src/main.js'), 'doctor', '--json', '--gateways', `127.0.0.1:${port}`];
  const check = async (): Promise<void> => {
    const output = await new Promise<string>((resolve) => execFile(process.execPath, args, (_, text) => resolve(text)));
    const findings: { code: string; node: string }[] = JSON.parse(output).findings;
    expect(findings.filter((each) => each.code === code).map(({ node }) => node)).toEqual(
      expect.arrayContaining([...nodes]),
    );
  };
  return eventually(`doctor finds ${code}`, check, PATIENCE_MS);
}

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
    await untilWritesGet('OK', '');
  }

  afterEach(async () => {
    await Promise.all(cluster.services.map((service) => service.kill()));
    for (const volume of volumes.splice(0)) volume.unmount();
    await cluster.stop();
  });

  inTurn('all at once', it)(
    'that clients fill warn, refuse writes, serve QUORUM reads through failovers, and resume',
    async () => {
      await start('quorum');
      const [first, second] = cluster.storageNodes;
      const ids = cluster.storageNodes.map(({ id }) => id);
      for (const volume of volumes) volume.fill(5 * MIB);
      await untilDoctorFinds('disk-space-low', ids);
      await untilWritesGet('-MISCONF', 'bulk:', BULK);
      await expectAllValues();
      for (const volume of volumes) volume.fill();
      await untilDoctorFinds('disk-full', ids);
      expect((await first.admin('/metrics')).body).toMatch(/^hypercache_data_folder_full\S* 1$/m);

      await first.kill();
      await expectAllValues();
      volumes[0].fill();
      await first.start();
      await second.kill();
      await expectAllValues();
      await untilWritesGet('-MISCONF');

      for (const volume of volumes) volume.free();
      await untilWritesGet('OK');
      expect(cluster.services.filter(({ running }) => !running).map(({ id }) => id)).toEqual([second.id]);
    },
    TIMEOUT_MS,
  );

  inTurn('one early', it)(
    'serve reads after the loss of a node, although another was full long before',
    async () => {
      await start('one');
      const [early, lost] = cluster.storageNodes;
      volumes[0].fill();
      for (let round = 0; round < 10; round++) await untilWritesGet('OK', `bulk${round}:`, BULK);
      await until('the log has used up its reserve', () =>
        JSON.stringify(early.log()).includes('reserved for failovers'),
      );
      for (const volume of volumes) volume.fill();
      await untilWritesGet('-MISCONF');

      await lost.kill();
      await expectAllValues();
      expect(
        await valuesOf(
          port,
          KEYS.map((key) => `bulk9:${key}`),
        ),
      ).toEqual(KEYS.map(() => BULK));
      for (const volume of volumes) volume.free();
      await untilWritesGet('OK');
    },
    TIMEOUT_MS,
  );
});

describeWithVolumes('one volume that the launcher and all its processes share', () => {
  let volume: SmallVolume;
  let script: ClusterScript;
  const rowOf = (id: string) => script.state().processes.find((row) => row.id === id)!;
  const untilState = (id: string, state: string) =>
    until(`${id} is ${state}`, () => rowOf(id).state === state, PATIENCE_MS);

  async function start(): Promise<void> {
    script = new ClusterScript(join(volume.folder, 'cluster'));
    await script.start([
      '--storage',
      '3',
      '--gateways',
      '1',
      '--rf',
      '3',
      '--resp-port',
      '0',
      '--nats-port',
      '0',
      '--http-port',
      '0',
    ]);
    port = rowOf('gateway-1').ports.resp;
  }

  afterEach(async () => {
    try {
      await script.remove();
    } finally {
      volume.unmount();
      rmSync(volume.folder, { recursive: true });
    }
  });

  it(
    'ends no process when it fills, and allows failovers and restarts',
    async () => {
      volume = new SmallVolume(temporaryFolder(), 96 * MIB);
      await start();
      await untilWritesGet('OK', '');
      const survivors = () => script.state().processes.filter(({ id }) => id !== 'storage-1');
      const before = survivors();
      volume.fill();
      await untilWritesGet('-MISCONF');
      await untilDoctorFinds('disk-full', ['coordinator-1', 'storage-1']);

      volume.fill();
      process.kill(rowOf('storage-1').pid!, 'SIGKILL');
      await untilState('storage-1', 'down');
      await expectAllValues();
      volume.fill();
      script.signal('SIGUSR2');
      await untilState('storage-1', 'ready');
      await expectAllValues();
      volume.free();
      await untilWritesGet('OK');
      expect(survivors()).toEqual(before);

      await script.stop('SIGTERM');
      volume.fill();
      await start();
      await expectAllValues();
      await untilWritesGet('-MISCONF');
      volume.free();
      await untilWritesGet('OK');
    },
    TIMEOUT_MS,
  );
});
