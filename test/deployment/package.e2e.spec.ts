// The npm package: packed from a copy of the checkout, installed in an empty project and run, all on the oldest supported Node.
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import semver from 'semver';
import { withRaw } from '../client-cases/target.js';
import { FEW_PARTITIONS } from '../support/hypercache.js';
import { FREE_PORTS, OLDEST_NODE, RUN_LIMIT_MS } from '../support/installed-package.js';
import { startNatsServer } from '../support/nats-server.js';
import { LONG_DEADLINES, PATIENCE_MS, withSlowFailureDetector } from '../support/patience.js';
import { describeWith, fileNeeds } from '../support/prerequisites.js';
import { keyPath, rest } from '../support/rest-client.js';
import { readText, ROOT } from '../support/source-tree.js';
import { eventually, until, untilReady } from '../support/until.js';
import { embeddingProject, launchCluster, packedInstall } from './package-cases.js';

fileNeeds('nats-server', 'redis-cli');

const OLDEST_VERSION = semver.minVersion(JSON.parse(readText('package.json')).engines.node).version;

const { installed, project, packedFiles } = packedInstall();

const hypercache = (...args: string[]) => installed.run(['hypercache', ...args]);

/** Runs command lines that must succeed, and returns their outputs. A process for each would load the program again. */
async function inOneProcess(lines: string[][]): Promise<string[]> {
  // A new query makes Node evaluate the installed entry point again.
  const script = `for (const [index, words] of ${JSON.stringify(lines)}.entries()) {
    process.argv = ['node', 'hypercache', ...words];
    await import('./node_modules/hypercache/dist/apps/cli/src/main.js?' + index);
    if (process.exitCode !== 0) throw new Error(words.join(' ') + ' has failed');
    await new Promise((written) => process.stdout.write('\\0', written));
  }`;
  return (await installed.run(['node', '--input-type=module', '-e', script])).split('\0').slice(0, -1);
}

/** Like {@link inOneProcess}, and counts the commands as run. */
function hypercacheEach(...lines: string[]): Promise<string[]> {
  installed.commandLines.push(...lines);
  return inOneProcess(lines.map((line) => line.split(' ')));
}

const readJson = (path: string) => JSON.parse(readFileSync(join(project, path), 'utf8'));

describeWith([OLDEST_NODE], 'the Node of these tests', () => {
  it('is of the oldest minor version that package.json accepts', async () => {
    expect(semver.satisfies(await installed.run(['node', '--version']), `~${OLDEST_VERSION}`)).toBe(true);
  });
});

describe('the package', () => {
  it('holds the bundled programs, and no specs, benchmarks, chaos runner or simulator', () => {
    const chunks = packedFiles.filter((path) => /^dist\/shared\/[^/]+\.js$/.test(path));
    const library = packedFiles.filter((path) => /^dist\/cache\/[\w/-]+\.(js|d\.c?ts)$/.test(path));
    const consoleFiles = packedFiles.filter((path) => path.startsWith('dist/console/'));
    const binaries = packedFiles.filter((path) => /^dist\/assets\/level\/prebuilds\/.*\.node$/.test(path));
    expect(binaries.map((path) => path.split('/')[4])).toEqual(
      expect.arrayContaining(['darwin-x64+arm64', 'linux-arm64', 'linux-x64', 'win32-x64']),
    );
    const stemmers = packedFiles.filter((path) => /^dist\/assets\/stemmers\/[a-z]+\.cjs$/.test(path));
    const generated = [...chunks, ...library, ...consoleFiles, ...binaries, ...stemmers];
    expect(packedFiles.filter((path) => !generated.includes(path)).toSorted()).toEqual([
      'CHANGELOG.md',
      'LICENSE',
      'README.md',
      'configs/hypercache.yaml',
      'dist/apps/busy-reporter/src/main.js',
      'dist/apps/cli/src/main.js',
      'dist/apps/coordinator/src/main.js',
      'dist/apps/gateway/src/main.js',
      'dist/apps/level-process/src/main.js',
      'dist/apps/standalone/src/main.js',
      'dist/apps/storage-node/src/main.js',
      'dist/apps/trace-exporter/src/main.js',
      'dist/assets/favicon-32x32.png',
      'dist/assets/level/index.cjs',
      'dist/assets/level/leveldb-licence.txt',
      'dist/assets/level/snappy-licence.txt',
      'dist/assets/redis_lua.wasm',
      'dist/assets/swagger-ui-bundle.js',
      'dist/assets/swagger-ui.css',
      'dist/assets/third-party-licences.txt',
      'dist/embedded/index.cjs',
      'dist/embedded/index.d.cts',
      'dist/libs/server/launcher/src/cached-start.js',
      'dist/libs/server/launcher/src/parent-guard.js',
      'package.json',
    ]);
    // The bundler precedes each module with a comment that holds its path.
    const bundled = chunks.flatMap(
      (path) => readFileSync(join(project, 'node_modules/hypercache', path), 'utf8').match(/^\/\/ dist\/.*/gm) ?? [],
    );
    expect(bundled).toContainEqual(expect.stringContaining('dist/libs/data/engine/'));
    expect(bundled.filter((path) => /dist\/(bench|chaos|libs\/testing)\/|\.spec\./.test(path))).toEqual([]);
  });

  it(`installs only packages that accept Node ${OLDEST_VERSION}, and runs no install script`, () => {
    const { packages } = readJson('package-lock.json');
    const paths = Object.keys(packages);
    expect(paths).toContain('node_modules/hypercache');
    expect(paths.filter((path) => !semver.satisfies(OLDEST_VERSION, packages[path].engines?.node ?? '*'))).toEqual([]);
    expect(paths.filter((path) => packages[path].hasInstallScript)).toEqual([]);
  });

  it(
    'exports the cache library with its types, and still resolves its own files',
    async () => {
      // `cache/nest` uses the project's own Nest. The other tests must find that the server does not need it.
      const nest = join(project, 'node_modules/@nestjs');
      symlinkSync(join(ROOT, 'node_modules/@nestjs'), nest);
      const paths = ['cache', 'cache/keyv', 'cache/nest', 'cache/opentelemetry', 'cache/prometheus'];
      const script = `(async () => {
        for (const path of ${JSON.stringify(paths)}) {
          const file = require.resolve('hypercache/' + path);
          require('node:fs').accessSync(file.replace(/js$/, 'd.ts'));
          require(file);
        }
        require.resolve('hypercache/package.json');
        require.resolve('hypercache/dist/apps/cli/src/main.js');
        const { createCache } = await import('hypercache/cache');
        console.log(await createCache('memory').getOrSet('greeting', () => 'hello'));
      })();`;
      const stdout = await installed.run(['node', '-e', script]).finally(() => unlinkSync(nest));
      expect(stdout).toBe('hello\n');
    },
    RUN_LIMIT_MS,
  );

  it(
    'runs a standalone server with the configuration and data of the project',
    async () => {
      mkdirSync(join(project, 'configs'));
      writeFileSync(join(project, 'configs/hypercache.yaml'), 'stores:\n  - {name: from-file}\n');
      const server = await installed.launch(['hypercache', 'start', ...FREE_PORTS]);
      await installed.expectSetAndGet(server.respPort);
      await withRaw(server.respPort, async (raw) => {
        expect(await raw.run('SELECT', 'from-file')).toBe('OK');
        // Tiered stores, scripts, stemmers and the REST documentation load files that are outside the bundles.
        expect(await raw.run('STORE', 'CREATE', 'archive', 'ENGINE', 'tiered', 'MAXMEMORY', '16mb')).toBe('OK');
        expect(await raw.run('EVAL', 'return 1 + 1', '0')).toBe(2);
        expect(await raw.run('FT.CREATE', 'i', 'LANGUAGE', 'german', 'SCHEMA', 't', 'TEXT')).toBe('OK');
        await raw.run('HSET', 'a', 't', 'Hunde');
        expect(await raw.run('FT.SEARCH', 'i', 'Hund', 'NOCONTENT')).toEqual([1, 'a']);
      });
      const origin = /HTTP (http:\S+),/.exec(server.output())![1];
      const asset = await fetch(`${origin}/docs/swagger-ui.css`, { headers: { connection: 'close' } });
      expect(await asset.text()).toContain('.swagger-ui');
      const document = await fetch(`${origin}/docs-json`, { headers: { connection: 'close' } });
      expect(await document.json()).toMatchObject({ info: { title: 'HyperCache' } });
      const page = await fetch(`${origin}/console`, { headers: { connection: 'close' } });
      expect(await page.text()).toContain('<title>HyperCache</title>');
      expect(await server.stop()).toEqual([0, null]);
      expect(existsSync(join(project, 'data/standalone'))).toBe(true);
      expect(existsSync(join(project, 'node_modules/hypercache/data'))).toBe(false);
    },
    RUN_LIMIT_MS,
  );

  it(
    'stops gracefully when npx gets SIGTERM',
    async () => {
      const server = await installed.launch([
        'npx',
        '--no',
        'hypercache',
        'start',
        ...FREE_PORTS,
        '--log-level',
        'INFO',
      ]);
      await installed.expectSetAndGet(server.respPort);
      await server.stop();
      expect(server.output()).toContain('"message":"stopped"');
    },
    RUN_LIMIT_MS,
  );

  it(
    'checks and starts with a redis.conf that includes a pattern',
    async () => {
      mkdirSync(join(project, 'conf.d'));
      writeFileSync(join(project, 'conf.d/clients.conf'), 'maxclients 77\n');
      writeFileSync(join(project, 'redis.conf'), 'include conf.d/*.conf\n');
      await hypercache('config', 'check', 'redis.conf');
      const server = await installed.launch(['hypercache', 'start', 'redis.conf', ...FREE_PORTS]);
      expect(await installed.redisCli(server.respPort, 'CONFIG', 'GET', 'maxclients')).toBe('maxclients\n77');
      expect(await server.stop()).toEqual([0, null]);
    },
    RUN_LIMIT_MS,
  );

  it(
    'runs the three services with their worker threads',
    async () => {
      const nats = await startNatsServer();
      let spans = '';
      const collector = createServer(async (request, response) => {
        const body = await text(request);
        spans += body;
        response.end();
      });
      await once(collector.listen(0, '127.0.0.1'), 'listening');
      const launch = (role: string) => {
        const variables = {
          ...FEW_PARTITIONS,
          ...LONG_DEADLINES,
          NATS_URL: nats.url,
          HC_NODE_ID: `${role}-1`,
          HC_CLUSTER_COORDINATORS: 'coordinator-1',
          HC_EXPECTED_STORAGE_NODES: '1',
          HC_CLUSTER_DRAIN_TIMEOUT_MS: '0',
          HC_READY_FILE: `${role}.json`,
          OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: `http://127.0.0.1:${collector.address().port}`,
        };
        return installed.launch(['hypercache', role, ...FREE_PORTS, '--data-dir', role], {
          variables,
          readyLine: /"listening"/,
        });
      };
      try {
        const services = await Promise.all(['gateway', 'storage-node', 'coordinator'].map(launch));
        await untilReady('the gateway is ready', () => existsSync(join(project, 'gateway.json')), RUN_LIMIT_MS);
        const { respPort, httpPort } = readJson('gateway.json');
        await installed.expectSetAndGet(respPort);

        const traceId = 'c'.repeat(32);
        await rest(httpPort, 'PUT', keyPath('traced'), {
          body: 'v',
          headers: { traceparent: `00-${traceId}-${'b'.repeat(16)}-01` },
        });
        await until('the export thread has sent the trace', () => spans.includes(traceId));

        // Only the reporter's thread can receive the request while the script runs.
        const endless = installed.redisCli(respPort, 'EVAL', 'while true do end', '1', 'key');
        await eventually('the script is killed', async () =>
          expect(await installed.redisCli(respPort, 'SCRIPT', 'KILL')).toBe('OK'),
        );
        expect(await endless).toMatch(/killed/i);

        for (const service of services) {
          expect(service.output()).not.toMatch(/"level":"ERROR"|unrecognized flag|illegal value/);
          expect(await service.stop()).toEqual([0, null]);
        }
      } finally {
        collector.close().closeAllConnections();
        await nats.stop();
      }
    },
    RUN_LIMIT_MS,
  );
});

describe('a project that embeds the server', () => {
  const { expectCleanRuns } = embeddingProject(installed);

  it(
    'runs the example and the README on the oldest Node, and leaves no file or process',
    () => expectCleanRuns('node'),
    RUN_LIMIT_MS,
  );
});

describe('the installed cluster', () => {
  let cluster;
  const state = () => readJson('cluster/cluster.json');
  const redis = (...words: string[]) => installed.redisCli(cluster.respPort, ...words);
  const atGateway = (line: string) => `${line} --gateways 127.0.0.1:${cluster.respPort}`;
  const admin = (line: string) => hypercache(...atGateway(line).split(' '));
  const adminEach = (...lines: string[]) => hypercacheEach(...lines.map(atGateway));

  beforeAll(async () => {
    cluster = await launchCluster(installed);
  }, RUN_LIMIT_MS);

  it('serves redis-cli', () => installed.expectSetAndGet(cluster.respPort));

  it(
    "serves the README's example of the cache library",
    async () => {
      const source = /```js\n(import \{ createCache[^`]+)/
        .exec(readText('README.md'))![1]
        .replace('@hypercache/', 'hypercache/');
      const client = join(project, 'node_modules/ioredis');
      symlinkSync(join(ROOT, 'node_modules/ioredis'), client);
      const running = installed.run(['node', '--input-type=module', '-e', source.replace('6379', cluster.respPort)]);
      expect(await running.finally(() => unlinkSync(client))).toContain('Ada');
    },
    RUN_LIMIT_MS,
  );

  it(
    'is described by the admin commands',
    async () => {
      const whenHealthy = (line: string) => eventually('the cluster is healthy', () => admin(line), PATIENCE_MS);
      expect(await whenHealthy('status')).toMatch(/^Storage nodes +3 of 3 up$/m);
      expect(await whenHealthy('doctor')).toContain('No problems found.');
      const [stores, memory, ...others] = await adminEach(
        'stores',
        'memory',
        'top --count 1 --interval 1',
        'nodes',
        'events',
      );
      const created = await withRaw(cluster.respPort, async (raw) => {
        expect(await raw.run('CONFIG', 'SET', 'requirepass', 'secret')).toBe('OK');
        return admin('stores create team --user team --password secret').finally(() =>
          raw.run('CONFIG', 'SET', 'requirepass', ''),
        );
      });
      expect(stores).toContain('default');
      expect(created).toMatch(/^redis:\/\/team:/m);
      expect(memory).toContain('Store default:');
      expect(others).toEqual(Array(3).fill(expect.stringContaining('storage-')));
    },
    RUN_LIMIT_MS,
  );

  it.each([
    ['export dump.rdb', 'import dump.rdb'],
    ['backup all.backup', 'restore all.backup'],
  ])(
    'keeps its data through %s and %s',
    async (save, load) => {
      await withSlowFailureDetector(cluster.respPort, () => admin(save));
      expect(await redis('FLUSHALL')).toBe('OK');
      await admin(`${load} --verify`);
      expect(await redis('GET', 'greeting')).toBe('hello');
    },
    RUN_LIMIT_MS,
  );

  it(
    'works with the developer tools',
    async () => {
      const url = `--url http://127.0.0.1:${state().processes.find(({ role }) => role === 'gateway').ports.http}`;
      expect(await redis('CONFIG', 'SET', 'debug.performance_profiling', 'yes')).toBe('OK');
      expect(await hypercache('frames', '>', '--count', '5', '--data-dir', 'cluster')).toContain('subject=');
      await expect(hypercache('recover', '--data-dir', 'cluster')).rejects.toThrow('have a quorum');
      const [, node, log] = await hypercacheEach(
        `profile cpu --seconds 1 --output profile.json ${url}`,
        `inspect node storage-1 ${url}`,
        'inspect log cluster/storage-1',
      );
      expect(readJson('profile.json').nodes[0].callFrame.functionName).toBe('(root)');
      expect(JSON.parse(node)).toHaveProperty('storage_node');
      expect(log).toContain('key=greeting');
      expect(await redis('CONFIG', 'SET', 'debug.performance_profiling', 'no')).toBe('OK');
      expect(await redis('SAVE')).toBe('OK');
      const [checkpoint, folder, raft] = await hypercacheEach(
        'inspect checkpoint cluster/storage-1',
        'inspect folder cluster/storage-1',
        'inspect raft cluster/coordinator-1',
      );
      expect(checkpoint).toContain('key=greeting');
      expect(folder).toContain('status=ok');
      expect(raft).toContain('storage-1');
    },
    RUN_LIMIT_MS,
  );

  // This follows the developer tools, which would otherwise read all that it writes.
  it(
    'passes the sanity check',
    async () => expect(await admin('sanity --clients 2 --increments 10 --max-lag-ms 8000')).toMatch(/pass/i),
    RUN_LIMIT_MS,
  );

  it(
    'keeps its data through a failover and a drain',
    async () => {
      await adminEach('failover --partition 0', 'drain storage-1 --no-wait', 'drain storage-1 --undo');
      expect(await redis('GET', 'greeting')).toBe('hello');
    },
    RUN_LIMIT_MS,
  );

  it(
    'stops all its processes',
    async () => {
      expect(await cluster.stop()).toEqual([0, null]);
      const ids = ['nats', 'coordinator-1', 'storage-1', 'storage-2', 'storage-3', 'gateway-1'];
      expect(state()).toMatchObject({ state: 'stopped', processes: ids.map((id) => ({ id, pid: null })) });
    },
    RUN_LIMIT_MS,
  );
});

describe('every subcommand', () => {
  /** Command lines without arguments, from `hypercache` on. */
  let commands: string[];

  beforeAll(async () => {
    const script = `const { createProgram } = await import('./dist/apps/cli/src/program.js');
      const linesOf = (command) => [
        command.name(),
        ...command.commands.flatMap(linesOf).map((line) => command.name() + ' ' + line),
      ];
      console.log(JSON.stringify(linesOf(await createProgram({ args: [] }))));`;
    commands = JSON.parse(await installed.run([process.execPath, '--input-type=module', '-e', script], ROOT));
    expect(commands).toContain('hypercache config check');
  }, RUN_LIMIT_MS);

  it(
    'prints its help',
    async () => {
      const services = ['start', 'gateway', 'storage-node', 'coordinator'];
      const lines = [
        ...commands.map((command) => `${command} --help`),
        ...services.map((service) => `hypercache ${service} --help-all`),
      ];
      const helps = await inOneProcess(lines.map((line) => line.split(' ').slice(1)));
      expect(helps).toEqual(
        lines.map((line) => expect.stringMatching(`^Usage: ${line.replace(/ --.*/, '')} [^]*--help`)),
      );
      expect(await hypercache('help', 'start')).toContain('--resp-port');
    },
    RUN_LIMIT_MS,
  );

  it('has run above', () => {
    const wasRun = (command: string) =>
      installed.commandLines.some((line) => `hypercache ${line}`.startsWith(`${command} `));
    expect(commands.filter((command) => !wasRun(command))).toEqual([]);
  });
});
