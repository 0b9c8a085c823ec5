// Two clusters with one name on one NATS: every process of the second is refused, and reports why.
import { randomBytes } from 'node:crypto';
import { withRaw } from '../client-cases/target.js';
import { type ClusterScript, type ProcessRow, runClusterScript } from '../support/cluster-script.js';
import { firstServed } from '../support/read-values.js';
import { type Ports, ServiceProcess } from '../support/service-process.js';
import { until } from '../support/until.js';

const SIZES = ['--resp-port', '0', '--http-port', '0', '--nats-port', '0', '--storage', '1'];

/** `first` must be running when the tests begin. They do not change it. */
export function describeSecondCluster(first: ClusterScript): void {
  describe('a second cluster with the same name', () => {
    let natsUrl: string;
    let gateway: ServiceProcess | undefined;
    beforeAll(() => {
      natsUrl = first.state().natsUrl as string;
    });
    afterAll(() => gateway?.kill());

    it('is refused by the script, with the reason', async () => {
      const { code, stderr } = await runClusterScript(SIZES, { NATS_URL: natsUrl, ...first.natsLogin });
      expect(code).toBe(1);
      expect(stderr).toContain('there is another cluster with this name');
      expect(stderr).toContain('(cluster.name is --name of npm run cluster)');
    });

    it('has gateways that write nothing into the first', async () => {
      const environment = {
        NATS_URL: natsUrl,
        ...first.natsLogin,
        HC_CLUSTER_ID: randomBytes(16).toString('hex'),
        HC_NODE_ID: 'gateway-1',
      };
      const foreign = new ServiceProcess('gateway', 'gateway-of-the-second', first.folder, environment);
      gateway = foreign;
      foreign.spawn();
      const logged = (start: string) => foreign.log().find(({ message }) => message.startsWith(start));
      await until(
        'it says why it waits',
        () => logged('tables of another cluster with this name are ignored') !== undefined,
      );
      await until('it listens', () => logged('listening') !== undefined);
      const ports = logged('listening')?.['details'] as Ports;
      await withRaw(ports.respPort, async (raw) =>
        expect(String(await raw.run('SET', 'foreign', 'v'))).toContain('LOADING'),
      );
      const own = first.state().processes.find(({ role }) => role === 'gateway') as ProcessRow;
      await withRaw(own.ports.resp, async (raw) =>
        expect(await firstServed(() => raw.run('GET', 'foreign'))).toBeNull(),
      );
    });
  });
}
