// Measures the requests that fail when one of three NATS servers goes away. docs/deployment-guide.md has the figures.
import { withRaw } from './client-cases/target.js';
import { NatsFailover } from './support/nats-failover.js';
import { until } from './support/until.js';

const CLIENTS = 16;

describe.each(['SIGUSR2', 'SIGKILL'] as const)('%s to one of three NATS servers', (signal) => {
  it.each([0, 1, 2])(
    'server %i',
    async (index) => {
      const environment = { HC_CLUSTER_REPLICATION_FACTOR: '3' };
      const rig = await NatsFailover.start({ storageNodes: 3, gateways: 2, environment });
      try {
        const { respPort } = rig.cluster.gateways[0].ports;
        expect(await withRaw(respPort, (raw) => raw.run('STORE', 'ALTER', 'default', 'CONSISTENCY', 'quorum'))).toBe(
          'OK',
        );
        const result = await rig.underLoad(CLIENTS, async () => {
          process.kill(rig.servers[index].pid, signal);
          const line = signal === 'SIGKILL' ? 'reconnected to NATS' : 'moved to NATS';
          await until('two services have changed servers', () => rig.logged(line) === 4);
        });
        process.stdout.write(`${signal} ${index}: ${JSON.stringify(result)}\n`);
        expect(result).toMatchObject({ failedReads: [], wrongReplies: [] });
        expect(result.failedWrites.length).toBeLessThanOrEqual(signal === 'SIGKILL' ? CLIENTS : 0);
      } finally {
        await rig.stop();
      }
    },
    120_000,
  );
});
