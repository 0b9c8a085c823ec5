// Records the fixtures of the last release in releases.ts. `npm test` does not run it: see CONTRIBUTING.md.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { withRaw } from '../client-cases/target.js';
import { FEW_PARTITIONS, temporaryFolder } from '../support/hypercache.js';
import type { RawConnection } from '../support/raw-connection.js';
import { addPoint, ARCHIVE_FIXTURE, ARCHIVE_FOLDER, expectPointsRestored, writeEarlierPoints } from './archive.js';
import { expectContents, expectRestorable, featureLevelOf, restoreBackup } from './checks.js';
import { recordContents, takeCheckpoint, writeAfterCheckpoint, writeBeforeCheckpoint, writeUsers } from './contents.js';
import { documented } from './documented.js';
import {
  BACKUP_ARCHIVE,
  BACKUP_FILE,
  type Check,
  deploy,
  type Deployment,
  expectCheckpointAndLog,
  EXPECTED_FILE,
  filesContain,
  FIXTURES,
  hypercache,
  recordsOf,
  restoreTargetOf,
  unpack,
  type Expected,
  type Topology,
} from './fixture.js';
import { recordLevel3Contents, writeLevel3AfterCheckpoint, writeLevel3BeforeCheckpoint } from './level-3-contents.js';
import {
  keptReplyIn,
  raiseFactor,
  recordLevel4Contents,
  writeLevel4AfterCheckpoint,
  writeLevel4BeforeCheckpoint,
} from './level-4-contents.js';
import {
  expectValuesOnDisk,
  keptCountIn,
  recordLevel5Contents,
  writeLevel5AfterCheckpoint,
  writeLevel5BeforeCheckpoint,
} from './level-5-contents.js';
import {
  expectPackedHistory,
  recordLevel6Contents,
  writeLevel6AfterCheckpoint,
  writeLevel6BeforeCheckpoint,
} from './level-6-contents.js';
import {
  moveAndEraseAfterCheckpoint,
  recordLevel7Contents,
  writeLevel7AfterCheckpoint,
  writeLevel7BeforeCheckpoint,
} from './level-7-contents.js';
import {
  expectLevel8Forms,
  recordLevel8Contents,
  writeLevel8AfterCheckpoint,
  writeLevel8BeforeCheckpoint,
} from './level-8-contents.js';
import {
  expectLevel9Forms,
  recordLevel9Contents,
  writeLevel9AfterCheckpoint,
  writeLevel9BeforeCheckpoint,
} from './level-9-contents.js';
import { readLibrary } from './library-surface.js';
import { BACKENDS, expectEntries, LIBRARY_FILE, startBackend, type StoredEntries, writeEntries } from './library.js';
import { buildRelease, NEWEST_RELEASE } from './releases.js';
import {
  COMMAND_IDS_FILE,
  readCli,
  readCommandIds,
  readEndpoints,
  readTables,
  startUsedCluster,
  SURFACE_FILE,
} from './surface.js';
import { interruptTransactions, KEEP_TRANSACTIONS_OPEN, LONGEST_LOCKS } from './transactions.js';

const LIMIT_MS = 900_000;
/** Time for replicas and histories to reach the disk, and for sampled metrics to appear. */
const SETTLE_MS = 3_000;
/** CI opens all of these folders, at a cost that grows with their partitions. The rolling upgrade has the default number. */
const topologyOf = (clustered: boolean, settings = {}): Topology => ({
  clustered,
  environment: { ...FEW_PARTITIONS, ...settings },
});
const STANDALONE = topologyOf(false);
const TOPOLOGIES: Record<string, Topology> = {
  standalone: STANDALONE,
  cluster: topologyOf(true, { HC_REPLICATION_FACTOR: '3' }),
  'cluster-raised': { ...topologyOf(true, { HC_REPLICATION_FACTOR: '1' }), isRaised: true },
};

const target = join(FIXTURES, NEWEST_RELEASE.version);
mkdirSync(target, { recursive: true });

let release: string;
beforeAll(async () => {
  release = await buildRelease(NEWEST_RELEASE);
}, LIMIT_MS);

function newFixture(name: string): string {
  const path = join(target, name);
  if (existsSync(path)) throw new Error(`${path} is already recorded`);
  return path;
}

/** The stores of level 5 and later have their own replication factors, so the raised cluster would only repeat them. */
const hasLaterStores = (topology: Topology): boolean => !topology.isRaised;

/** Writes all contents that the topology supports, and returns the replies that they must give after a restart. */
async function fill(deployment: Deployment, topology: Topology): Promise<Expected> {
  const { gateway } = deployment;
  const send = <T>(body: (raw: RawConnection) => Promise<T>): Promise<T> => withRaw(gateway.ports.respPort, body);
  // A standalone server runs every transaction in one step.
  const interrupt = async (name: string): Promise<Check[]> =>
    topology.clustered && !topology.isRaised ? interruptTransactions(deployment, name) : [];

  const logins = await send(writeUsers);
  await send(writeBeforeCheckpoint);
  await send(writeLevel3BeforeCheckpoint);
  await send(writeLevel4BeforeCheckpoint);
  if (hasLaterStores(topology)) await send((raw) => writeLevel5BeforeCheckpoint(raw, topology));
  if (hasLaterStores(topology)) await writeLevel6BeforeCheckpoint(gateway, topology);
  const level7AtMs = hasLaterStores(topology) ? await writeLevel7BeforeCheckpoint(gateway, topology) : undefined;
  const level8AtMs = hasLaterStores(topology) ? await writeLevel8BeforeCheckpoint(gateway, topology) : undefined;
  if (hasLaterStores(topology)) await writeLevel9BeforeCheckpoint(gateway, topology);
  if (topology.isRaised) await send((raw) => raiseFactor(raw, 2));
  const outcomes = await interrupt('checkpoint');
  const checkpointAtMs = await send(takeCheckpoint);
  if (topology.isRaised) await send((raw) => raiseFactor(raw, 3));
  if (hasLaterStores(topology)) await moveAndEraseAfterCheckpoint(deployment);
  await send(writeAfterCheckpoint);
  await send(writeLevel3AfterCheckpoint);
  await send(writeLevel4AfterCheckpoint);
  if (hasLaterStores(topology)) await send((raw) => writeLevel5AfterCheckpoint(raw, topology));
  if (hasLaterStores(topology)) await writeLevel6AfterCheckpoint(gateway);
  if (hasLaterStores(topology)) await writeLevel7AfterCheckpoint(gateway);
  if (hasLaterStores(topology)) await writeLevel8AfterCheckpoint(gateway, topology);
  if (hasLaterStores(topology)) await writeLevel9AfterCheckpoint(gateway);
  outcomes.push(...(await interrupt('log')));
  await sleep(SETTLE_MS);

  const { stores, checks } = await recordContents(gateway, checkpointAtMs);
  const level3 = await recordLevel3Contents(deployment, checkpointAtMs);
  const level4 = await recordLevel4Contents(gateway);
  const level5 = hasLaterStores(topology) ? await recordLevel5Contents(gateway, topology, checkpointAtMs) : undefined;
  const level6 = hasLaterStores(topology) ? await recordLevel6Contents(gateway, topology, checkpointAtMs) : undefined;
  const level7 = level7AtMs === undefined ? undefined : await recordLevel7Contents(gateway, topology, level7AtMs);
  const level8 =
    level8AtMs === undefined ? undefined : await recordLevel8Contents(gateway, topology, level8AtMs, checkpointAtMs);
  const level9 = hasLaterStores(topology) ? await recordLevel9Contents(gateway, topology) : undefined;
  return {
    restore: level5?.restore,
    undos: [level6, level7, level8].flatMap((level) => level?.undos ?? []),
    replicatedStores: [level5, level6, level7, level8, level9].flatMap((level) => level?.replicatedStores ?? []),
    topology,
    featureLevel: topology.clustered ? await featureLevelOf(gateway) : null,
    databases: level9?.databases,
    logins: [...logins, ...(level9?.logins ?? [])],
    permissions: [...level3.permissions, ...(level9?.permissions ?? [])],
    stores: {
      ...stores,
      ...level3.stores,
      ...level5?.stores,
      ...level6?.stores,
      ...level7?.stores,
      ...level8?.stores,
      ...level9?.stores,
    },
    checks: [
      ...checks,
      ...level3.checks,
      ...level4,
      ...(level5?.checks ?? []),
      ...(level6?.checks ?? []),
      ...(level7?.checks ?? []),
      ...(level8?.checks ?? []),
      ...(level9?.checks ?? []),
      ...outcomes,
    ],
  };
}

function pack(archive: string, folder: string, expected: Expected, files = ['.']): void {
  writeFileSync(join(folder, EXPECTED_FILE), JSON.stringify(expected));
  // The lock and ready files describe processes of the recording machine.
  const excluded = ['--exclude=process.lock', '--exclude=*.ready.json'];
  execFileSync('tar', ['-czf', archive, ...excluded, '-C', folder, ...files]);
}

/** Fails unless the files hold large collections in both places, and in a cluster unfinished transactions. */
function expectRecords(records: Expected['records'], { clustered, isRaised }: Topology): void {
  const open = (count: number) =>
    clustered && !isRaised ? { undecided: count, committed: count } : { undecided: 0, committed: 0 };
  expect(records).toEqual({
    checkpoint: { kinds: expect.arrayContaining(['collectionUnit']), openTransactions: open(1) },
    // The log still has the records before the checkpoint.
    log: {
      kinds: expect.arrayContaining(['elementsChanged', 'entryRangeSet', 'collectionRelinked']),
      openTransactions: open(2),
    },
  });
}

function expectKeptReplies({ storageNodes }: Deployment, topology: Topology): void {
  for (const place of ['checkpoint', 'log'] as const) {
    const replies = [keptReplyIn(place), ...(hasLaterStores(topology) ? [keptCountIn(place)] : [])];
    expect(replies.filter((reply) => !storageNodes.some((node) => filesContain(node, place, reply)))).toEqual([]);
  }
}

it.each(Object.entries(TOPOLOGIES))(
  'records the data of %s',
  async (name, topology) => {
    const archive = newFixture(`${name}.tar.gz`);
    const folder = temporaryFolder();
    const deployment = await deploy(release, folder, topology, { config: KEEP_TRANSACTIONS_OPEN });
    try {
      for (const node of deployment.storageNodes) node.configure(LONGEST_LOCKS);
      await deployment.start();
      const expected = await fill(deployment, topology);
      await deployment.kill();
      deployment.storageNodes.forEach(expectCheckpointAndLog);
      const records = await Promise.all(deployment.storageNodes.map(recordsOf));
      for (const each of records) expectRecords(each, topology);
      if (topology.clustered) expectKeptReplies(deployment, topology);
      for (const node of hasLaterStores(topology) ? deployment.storageNodes : []) {
        await expectValuesOnDisk(node);
        await expectPackedHistory(node);
        await expectLevel8Forms(node, topology);
        await expectLevel9Forms(node);
      }
      pack(archive, folder, { ...expected, records: records[0] });
    } finally {
      await deployment.stop();
    }
    // The release itself must pass the checks that later releases get.
    const { folder: copy, expected } = unpack(archive);
    await withDeployment(copy, topology, async ({ gateway }) => {
      await expectContents(gateway, expected);
      await expectRestorable(gateway, expected);
    });
  },
  LIMIT_MS,
);

async function withDeployment<T>(
  folder: string,
  topology: Topology,
  body: (deployment: Deployment) => Promise<T>,
): Promise<T> {
  const deployment = await deploy(release, folder, topology);
  try {
    await deployment.start();
    return await body(deployment);
  } finally {
    await deployment.stop();
  }
}

/** A backup has no versions, timestamps, history, change feeds, events, run-time settings or state of an export or archiver. */
function inBackup(check: Check): Check[] {
  const { database, command, reply } = check;
  const [name, key] = command;
  if (name === 'HC.GET') return [{ database, command: ['GET', key], reply: Array.isArray(reply) ? reply[0] : null }];
  return ['HISTORY', 'GETAT', 'CONFIG', 'HC.BACKUP', 'STORE', 'CLUSTER'].includes(name) ||
    key?.startsWith('__changes__:')
    ? []
    : [check];
}

/** Omits everything that needs a history. */
function withoutHistory(expected: Expected): Expected {
  const stores = structuredClone(expected.stores);
  for (const definition of Object.values(stores)) delete definition['history_ended'];
  return { ...expected, stores, restore: undefined, undos: undefined };
}

it(
  'records a backup',
  async () => {
    const archive = newFixture(BACKUP_ARCHIVE);
    const source = temporaryFolder();
    await withDeployment(source, STANDALONE, async (deployment) => {
      const expected = await fill(deployment, STANDALONE);
      const address = `127.0.0.1:${deployment.gateway.ports.respPort}`;
      await hypercache(release, 'backup', join(source, BACKUP_FILE), '--gateways', address);
      const checks = expected.checks.flatMap(inBackup);
      pack(archive, source, { ...withoutHistory(expected), checks }, [BACKUP_FILE, EXPECTED_FILE]);
    });
    const { folder, expected } = unpack(archive);
    await withDeployment(folder, restoreTargetOf(expected), async ({ gateway }) => {
      await restoreBackup(gateway, join(folder, BACKUP_FILE));
      await expectContents(gateway, expected);
    });
  },
  LIMIT_MS,
);

it(
  'records an archive',
  async () => {
    const fixture = newFixture(ARCHIVE_FIXTURE);
    const source = temporaryFolder();
    await withDeployment(source, STANDALONE, async (deployment) => {
      const archive = join(source, ARCHIVE_FOLDER);
      const earlierPoints = await writeEarlierPoints(deployment.gateway, archive);
      const expected = await fill(deployment, STANDALONE);
      await addPoint(release, deployment.gateway, archive);
      const unchanged = earlierPoints.at(-1)!.checks.filter(({ database }) => database !== '0');
      const checks = [...expected.checks.flatMap(inBackup), ...unchanged];
      pack(fixture, source, { ...withoutHistory(expected), checks, earlierPoints }, [ARCHIVE_FOLDER, EXPECTED_FILE]);
    });
    const { folder, expected } = unpack(fixture);
    await withDeployment(folder, restoreTargetOf(expected), ({ gateway }) =>
      expectPointsRestored(gateway, join(folder, ARCHIVE_FOLDER), expected),
    );
  },
  LIMIT_MS,
);

it(
  'records the entries of the cache library',
  async () => {
    const file = newFixture(LIBRARY_FILE);
    const entries: Record<string, StoredEntries> = {};
    for (const backend of BACKENDS) {
      const [source, copy] = [await startBackend(backend, release), await startBackend(backend, release)];
      try {
        entries[backend] = await writeEntries(release, source);
        await copy.load(entries[backend]);
        await expectEntries(release, copy);
      } finally {
        await Promise.all([source.stop(), copy.stop()]);
      }
    }
    writeFileSync(file, `${JSON.stringify(entries, null, 2)}\n`);
  },
  LIMIT_MS,
);

it('records the ids of the commands', async () => {
  writeFileSync(newFixture(COMMAND_IDS_FILE), `${JSON.stringify(await readCommandIds(release), null, 2)}\n`);
});

it(
  'records the surface',
  async () => {
    const file = newFixture(SURFACE_FILE);
    const [tables, cli, library] = [await readTables(release), await readCli(release), readLibrary(release)];
    const cluster = await startUsedCluster(release);
    try {
      await sleep(SETTLE_MS);
      const surface = documented(release, { tables, cli, library, endpoints: await readEndpoints(cluster) });
      writeFileSync(file, `${JSON.stringify(surface, null, 2)}\n`);
    } finally {
      await cluster.stop();
    }
  },
  LIMIT_MS,
);
