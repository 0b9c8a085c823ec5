// Backups of real processes while clients transfer amounts between partitions.
import { explorationSize } from '../support/long-run.js';
import { withSlowFailureDetector } from '../support/patience.js';
import { fileNeeds } from '../support/prerequisites.js';
import type { ServiceProcess } from '../support/service-process.js';
import { addressOf, BackupRig, metricOf, TIME_LIMIT_MS, timed } from './backup-rig.js';

fileNeeds('nats-server');

const rig = new BackupRig();
beforeAll(() => rig.start(), TIME_LIMIT_MS);
afterAll(() => rig.stop());

/** Returns the length that the writers' chain had before the backup. */
async function backUpUnderLoad(gateway: ServiceProcess): Promise<number> {
  const writers = rig.startWriters(rig.cluster.gateways);
  try {
    await writers.progress();
    const { links } = writers.state;
    // A failover would lose the cut.
    const backup = () => rig.run('backup', 'all.backup', '--gateways', addressOf(gateway));
    expect(await withSlowFailureDetector(gateway.ports.respPort, backup)).toEqual({
      code: 0,
      output: expect.stringContaining('Clients were paused for at most'),
    });
    return links;
  } finally {
    await writers.stop();
  }
}

timed('backups of a cluster under transfers restore with the right sum', async () => {
  const [first, second] = rig.cluster.gateways;
  expect(await metricOf(second, 'hypercache_backup_age_seconds')).toBeUndefined();
  for (const gateway of explorationSize({ short: [first], long: [first, second, first] })) {
    const links = await backUpUnderLoad(gateway);
    const restored = await rig.run('restore', 'all.backup', '--overwrite', '--gateways', addressOf(rig.target.service));
    expect(restored).toMatchObject({ code: 0 });
    await rig.expectOneMoment(links);
  }
  expect(await metricOf(second, 'hypercache_backup_age_seconds')).toBeGreaterThanOrEqual(0);
  for (const node of rig.cluster.storageNodes) expect(await metricOf(node, 'hypercache_backup_cuts')).toBe(0);
  expect(JSON.stringify(rig.cluster.services.map((each) => each.log()))).not.toMatch(/"WARN"[^}]*backup\.last/);
});
