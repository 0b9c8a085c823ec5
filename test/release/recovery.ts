// `hypercache recover` replaces a lost coordinator from the tables that the storage nodes of each release saved.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';
import { expectContents } from './checks.js';
import { deploy, FIXTURES, fixturesNamed, hypercache, unpack } from './fixture.js';
import { LIMIT_MS } from './folders.js';
import { type Release, RELEASES } from './releases.js';

const RECOVERY_LIMIT_MS = 60_000;
/** From this level on, a storage node saves the whole cluster table. */
const FIRST_RECOVERABLE_LEVEL = 5;
export const RECOVERABLE = RELEASES.filter(({ featureLevel }) => featureLevel >= FIRST_RECOVERABLE_LEVEL);

export function itRecovers(releases: readonly Release[]): void {
  it.each(fixturesNamed('cluster.tar.gz', releases))(
    'recovers a lost coordinator from the storage nodes of %s',
    async (archive) => {
      const { folder, expected } = unpack(join(FIXTURES, archive));
      rmSync(join(folder, 'coordinator-1'), { recursive: true });
      const deployment = await deploy(ROOT, folder, expected.topology);
      const recover = (...flags: string[]) =>
        hypercache(ROOT, 'recover', '--nats-servers', deployment.nats!.url, ...flags);
      try {
        for (const service of deployment.services) service.spawn();
        await eventually('there is a plan', () => recover(), RECOVERY_LIMIT_MS);
        expect(await recover('--yes')).toContain('The coordinators are recovered');
        await Promise.all(deployment.services.map((service) => service.whenReady()));
        // Only the coordinators store the cluster's events.
        const checks = expected.checks.filter(({ command }) => !command.join(' ').startsWith('CLUSTER EVENTS'));
        await expectContents(deployment.gateway, { ...expected, checks });
      } finally {
        await deployment.stop();
      }
    },
    LIMIT_MS,
  );
}
