// Special uses of the installed npm package: without persistence, without LevelDB, with TypeScript and Jest, and with a bucket.
import {
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { FREE_PORTS, RUN_LIMIT_MS } from '../support/installed-package.js';
import { describeWith, fileNeeds } from '../support/prerequisites.js';
import { BUCKET, startSeaweedFs } from '../support/seaweedfs.js';
import { ROOT } from '../support/source-tree.js';
import { until } from '../support/until.js';
import { embeddingProject, launchCluster, packedInstall } from './package-cases.js';

fileNeeds('nats-server', 'redis-cli');

const { installed, project } = packedInstall();

describe('the package', () => {
  it(
    'writes no file without persistence, unless the data folder exists',
    async () => {
      const useOnce = async (...words: string[]) => {
        const server = await installed.launch(['hypercache', 'start', ...FREE_PORTS, '--persistence', 'false']);
        expect(await installed.redisCli(server.respPort, ...words)).toBe('OK');
        expect(await server.stop()).toEqual([0, null]);
      };
      await useOnce('STORE', 'CREATE', 'kept');
      expect(existsSync(join(project, 'data'))).toBe(false);
      mkdirSync(join(project, 'data/standalone'), { recursive: true });
      await useOnce('STORE', 'CREATE', 'kept');
      await useOnce('SELECT', 'kept');
      rmSync(join(project, 'data'), { recursive: true });
    },
    RUN_LIMIT_MS,
  );
});

describe('on a platform without a binary of LevelDB', () => {
  const REASON = /LevelDB.*No native build was found for platform=/;
  const binaries = () => join(project, 'node_modules/hypercache/dist/assets/level/prebuilds');
  const startIn = (folder: string) => ['hypercache', 'start', ...FREE_PORTS, '--data-dir', folder];
  const STORES = {
    history: ['STORE', 'ALTER', 'default', 'HISTORY', '1h'],
    tiered: ['STORE', 'CREATE', 'archive', 'ENGINE', 'tiered', 'MAXMEMORY', '16mb'],
  };
  const contentsOf = (folder: string) =>
    readdirSync(join(project, folder), { recursive: true }).map((name) => {
      const { size, mtimeMs } = statSync(join(project, folder, name));
      return { name, size, mtimeMs };
    });

  beforeAll(async () => {
    for (const [folder, words] of Object.entries(STORES)) {
      const server = await installed.launch(startIn(folder));
      expect(await installed.redisCli(server.respPort, ...words)).toBe('OK');
      if (folder === 'history')
        await until('the history has begun', async () =>
          /^history_since_ms\n[1-9]/m.test(await installed.redisCli(server.respPort, 'STORE', 'INFO', 'default')),
        );
      const database = join(project, folder, folder === 'tiered' ? 'values' : folder, 'CURRENT');
      await until('the database exists', () => existsSync(database));
      expect(await server.stop()).toEqual([0, null]);
    }
    renameSync(binaries(), `${binaries()}.away`);
  }, RUN_LIMIT_MS);
  afterAll(() => renameSync(`${binaries()}.away`, binaries()));

  it(
    'the server serves, keeps its data, and refuses history and tiered stores with the reason',
    async () => {
      const first = await installed.launch(startIn('plain'));
      for (const words of Object.values(STORES))
        expect(await installed.redisCli(first.respPort, ...words)).toMatch(REASON);
      await installed.expectSetAndGet(first.respPort);
      expect(await first.stop()).toEqual([0, null]);
      const second = await installed.launch(startIn('plain'));
      expect(await installed.redisCli(second.respPort, 'GET', 'greeting')).toBe('hello');
      expect(await second.stop()).toEqual([0, null]);
    },
    RUN_LIMIT_MS,
  );

  it.each(Object.keys(STORES))(
    'a data folder with a %s store is refused and left unchanged',
    async (folder) => {
      const before = contentsOf(folder);
      await expect(installed.run(startIn(folder))).rejects.toThrow(REASON);
      expect(contentsOf(folder)).toEqual(before);
    },
    RUN_LIMIT_MS,
  );

  it(
    'a data folder is refused if its server stopped before it had created the database of a history',
    async () => {
      rmSync(join(project, 'history/history'), { recursive: true, force: true });
      await expect(installed.run(startIn('history'))).rejects.toThrow(REASON);
    },
    RUN_LIMIT_MS,
  );

  it(
    'a configured history is refused',
    async () => {
      writeFileSync(join(project, 'history.yaml'), 'stores:\n  - {name: kept, history_ms: 3600000}\n');
      await expect(installed.run([...startIn('configured'), '--config', 'history.yaml'])).rejects.toThrow(REASON);
      await expect(installed.run([...startIn('configured'), '--history', '1h'])).rejects.toThrow(REASON);
    },
    RUN_LIMIT_MS,
  );

  it(
    'a classic-level that the project has installed is used',
    async () => {
      const own = join(project, 'node_modules/classic-level');
      symlinkSync(join(ROOT, 'node_modules/classic-level'), own);
      const server = await installed.launch(startIn('history')).finally(() => unlinkSync(own));
      expect(await installed.redisCli(server.respPort, ...STORES.tiered)).toBe('OK');
      expect(await server.stop()).toEqual([0, null]);
    },
    RUN_LIMIT_MS,
  );
});

describe('a project that embeds the server', () => {
  const { folder, expectCleanRuns } = embeddingProject(installed);
  const tool = (path: string, ...args: string[]) =>
    installed.run(['node', join(ROOT, 'node_modules', path), ...args], folder);

  it(
    'runs the example and the README on the current Node, and leaves no file or process',
    () => expectCleanRuns(process.execPath),
    RUN_LIMIT_MS,
  );

  it(
    'has types for both kinds of module, and works in Jest with fake timers',
    async () => {
      const source = `import { startServer } from 'hypercache';
        export async function use(): Promise<number> {
          await using server = await startServer({ settings: { limits: { max_clients: 5 } } });
          await server.advanceTime(1);
          return server.pid;
        }`;
      for (const name of ['use.cts', 'use.mts']) writeFileSync(join(folder, name), source);
      await tool(
        'typescript/bin/tsc',
        ...'--strict --module node16 --target es2022 --lib es2022 use.cts use.mts'.split(' '),
      );
      const test = `it('stops the server', async () => {
        jest.useFakeTimers();
        const pid = await require('./use.cjs').use();
        expect(() => process.kill(pid, 0)).toThrow('ESRCH');
      });`;
      writeFileSync(join(folder, 'in-jest.cjs'), test);
      const config = {
        testRegex: 'in-jest',
        cacheDirectory: join(folder, 'tmp'),
        testTimeout: RUN_LIMIT_MS,
        transform: {},
      };
      expect(await tool('jest/bin/jest.js', '--json', '--config', JSON.stringify(config))).toContain(
        '"numPassedTests":1',
      );
    },
    RUN_LIMIT_MS,
  );
});

describeWith(['weed'], 'the installed cluster with a bucket', () => {
  let cluster;
  const redis = (...words: string[]) => installed.redisCli(cluster.respPort, ...words);

  beforeAll(async () => {
    cluster = await launchCluster(installed);
    await installed.expectSetAndGet(cluster.respPort);
  }, RUN_LIMIT_MS);

  it(
    'keeps its data through an archive',
    async () => {
      const s3 = await startSeaweedFs();
      const launch = (line: string, readyLine: RegExp) =>
        installed.launch(
          ['hypercache', ...line.split(' '), `s3://${BUCKET}/all`, '--gateways', `127.0.0.1:${cluster.respPort}`],
          { readyLine, variables: s3.variables },
        );
      try {
        await (await launch('backup --follow', /^Point 1 at/m)).stop();
        expect(await redis('FLUSHALL')).toBe('OK');
        await (await launch('restore', /^Restored/m)).stop();
        expect(await redis('GET', 'greeting')).toBe('hello');
      } finally {
        await s3.stop();
      }
    },
    RUN_LIMIT_MS,
  );
});
