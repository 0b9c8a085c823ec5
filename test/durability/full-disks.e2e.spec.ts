// Three storage nodes with three replicas, on one real volume that fills up.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterScript } from '../support/cluster-script.js';
import { temporaryFolder } from '../support/hypercache.js';
import { PATIENCE_MS } from '../support/patience.js';
import { fileNeeds } from '../support/prerequisites.js';
import { describeWithVolumes, SmallVolume } from '../support/small-volume.js';
import { until } from '../support/until.js';
import { expectAllValues, MIB, TIMEOUT_MS, untilDoctorFinds, untilWritesGet } from './full-disk-checks.js';

fileNeeds('nats-server');

let port: number;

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
      await untilWritesGet(port, 'OK', '');
      const survivors = () => script.state().processes.filter(({ id }) => id !== 'storage-1');
      const before = survivors();
      volume.fill();
      await untilWritesGet(port, '-MISCONF');
      await untilDoctorFinds(port, 'disk-full', ['coordinator-1', 'storage-1']);

      volume.fill();
      process.kill(rowOf('storage-1').pid!, 'SIGKILL');
      await untilState('storage-1', 'down');
      await expectAllValues(port);
      volume.fill();
      script.signal('SIGUSR2');
      await untilState('storage-1', 'ready');
      await expectAllValues(port);
      volume.free();
      await untilWritesGet(port, 'OK');
      expect(survivors()).toEqual(before);

      await script.stop('SIGTERM');
      volume.fill();
      await start();
      await expectAllValues(port);
      await untilWritesGet(port, '-MISCONF');
      volume.free();
      await untilWritesGet(port, 'OK');
    },
    TIMEOUT_MS,
  );
});
