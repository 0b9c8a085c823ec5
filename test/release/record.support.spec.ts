// Records the fixtures of the built release in HC_RELEASE. `npm test` does not run it: see README.md.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { withRaw } from '../client-cases/target.js';
import { temporaryFolder } from '../support/hypercache.js';
import { expectContents, featureLevelOf } from './checks.js';
import { recordContents, writeContents, writeUsers } from './contents.js';
import { deploy, expectCheckpointAndLog, EXPECTED_FILE, FIXTURES, type Expected, type Topology } from './fixture.js';
import { readEndpoints, readFlags, readTables, startUsedCluster } from './surface.js';

const LIMIT_MS = 300_000;
/** Time for replicas and histories to reach the disk, and for sampled metrics to appear. */
const SETTLE_MS = 3_000;
const TOPOLOGIES: Record<string, Topology> = {
  standalone: { clustered: false, environment: {} },
  cluster: { clustered: true, environment: { HC_REPLICATION_FACTOR: '3' } },
  'cluster-level-1': { clustered: true, environment: { HC_REPLICATION_FACTOR: '3', HC_FEATURE_LEVEL: '1' } },
};

if (!process.env['HC_RELEASE']) throw new Error('set HC_RELEASE to the path of a built release');
const release = resolve(process.env['HC_RELEASE']);
const target = join(FIXTURES, JSON.parse(readFileSync(join(release, 'package.json'), 'utf8')).version);
mkdirSync(target, { recursive: true });

it.each(Object.entries(TOPOLOGIES))(
  'records the data of %s',
  async (name, topology) => {
    const folder = temporaryFolder();
    const deployment = await deploy(release, folder, topology);
    try {
      await deployment.start();
      const { respPort } = deployment.gateway.ports;
      // Feature level 1 has no ACL users.
      const logins = topology.environment['HC_FEATURE_LEVEL'] === '1' ? [] : await withRaw(respPort, writeUsers);
      const checkpointAtMs = await withRaw(respPort, writeContents);
      await sleep(SETTLE_MS);
      const featureLevel = topology.clustered ? await featureLevelOf(deployment.gateway) : null;
      const expected: Expected = {
        topology,
        featureLevel,
        logins,
        ...(await recordContents(deployment, checkpointAtMs)),
      };
      await expectContents(deployment.gateway, expected);
      await deployment.kill();
      deployment.storageNodes.forEach(expectCheckpointAndLog);
      writeFileSync(join(folder, EXPECTED_FILE), JSON.stringify(expected, null, 1));
      // The lock and ready files describe processes of the recording machine.
      const excluded = ['--exclude=process.lock', '--exclude=*.ready.json'];
      execFileSync('tar', ['-czf', join(target, `${name}.tar.gz`), ...excluded, '-C', folder, '.']);
    } finally {
      await deployment.stop();
    }
  },
  LIMIT_MS,
);

it(
  'records the surface',
  async () => {
    const [tables, flags] = [await readTables(release), await readFlags(release)];
    const cluster = await startUsedCluster(release);
    try {
      await sleep(SETTLE_MS);
      const surface = { tables, flags, endpoints: await readEndpoints(cluster) };
      writeFileSync(join(target, 'surface.json'), `${JSON.stringify(surface, null, 2)}\n`);
    } finally {
      await cluster.stop();
    }
  },
  LIMIT_MS,
);
