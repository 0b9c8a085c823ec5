// The chart's pods run as local processes, and its job refuses to remove storage nodes where that is unsafe.
import { eventually } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { chartCluster, LIMIT_MS, outcome, valuesFor } from './chart-cluster.js';
import { render, workload } from './helm-chart.js';

fileNeeds('helm', 'nats-server', 'openssl');

describe('scaling the chart down', () => {
  const { folder, services, runJob, settled } = chartCluster();

  it(
    'passes the readiness probes of its pods, with the permissions of its NATS users',
    async () => {
      const manifests = await render(folder, valuesFor(5));
      for (const service of services) {
        const { path } =
          workload(manifests, service.role)?.spec.template.spec.containers[0].readinessProbe.httpGet ?? {};
        await eventually(
          `${service.id} is ready`,
          async () => expect(await service.admin(path)).toMatchObject({ status: 200 }),
          30_000,
        );
      }
    },
    LIMIT_MS,
  );

  it(
    'refuses too few storage nodes, fewer coordinators and a wrong password',
    async () => {
      expect(await runJob(2, { cluster: { replicationFactor: 2 } })).toMatchObject(
        outcome(1, 'needs 3 replicas, but only 2'),
      );
      expect(await runJob(5, { coordinator: { replicas: 1 } })).toMatchObject(outcome(1, 'without a majority'));
      expect(await runJob(3, {}, { HC_PASSWORD: 'wrong' })).toMatchObject(outcome(1, '401'));
      await settled(5);
    },
    LIMIT_MS,
  );
});
