// The chart's pods run as local processes, and its job refuses to remove storage nodes where that is unsafe.
import { eventually } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { chartCluster, LIMIT_MS, outcome, valuesFor } from './chart-cluster.js';
import { render, workload } from './helm-chart.js';

fileNeeds('helm', 'nats-server', 'openssl');

describe('scaling the chart down', () => {
  const { folder, services, runJob, settled } = chartCluster(3);

  it(
    'passes the readiness probes of its pods, with the permissions of its NATS users',
    async () => {
      const manifests = await render(folder, valuesFor(3));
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
      const twoReplicas = { cluster: { replicationFactor: 2 } };
      expect(await runJob(2, twoReplicas)).toMatchObject(outcome(1, 'needs 3 replicas, but only 2'));
      expect(await runJob(3, { coordinator: { replicas: 1 } })).toMatchObject(outcome(1, 'without a majority'));
      expect(await runJob(2, twoReplicas, { HC_PASSWORD: 'wrong' })).toMatchObject(outcome(1, '401'));
      await settled(3);
    },
    LIMIT_MS,
  );
});
