// The npm package: packed from a copy of the checkout, installed in an empty project and run through its bin.
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import semver from 'semver';
import { withRaw } from './client-cases/target.js';
import { temporaryFolder } from './support/hypercache.js';
import { ROOT } from './support/source-tree.js';
import { eventually, until } from './support/until.js';
import { fileNeeds } from './support/prerequisites.js';

fileNeeds('nats-server');

const INSTALL_LIMIT_MS = 5 * 60_000;
const RUN_LIMIT_MS = 90_000;
const FREE_PORTS = ['--resp-port', '0', '--http-port', '0', '--admin-port', '0'];
const INSTALL = ['install', '--prefer-offline', '--no-audit', '--no-fund'];
const OLDEST_NODE = '20.19.0';
const NOT_COPIED = ['.git', '.cache', 'coverage', 'data', 'dist', 'node_modules'];
const ENVIRONMENT = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^(HC_|NATS_URL$|NODE_V8_COVERAGE$)/.test(name)),
  ),
  PATH: dirname(process.execPath) + delimiter + process.env.PATH,
};

let folder: string;
let project: string;
let packedFiles: string[];
let installed;
const launchers: ChildProcess[] = [];

async function npm(cwd: string, ...args: string[]): Promise<string> {
  return (await promisify(execFile)('npm', args, { cwd, env: ENVIRONMENT })).stdout;
}

/** The copy has no dist, so packing must build it, and the checkout's own dist is left alone. */
async function packCopy(): Promise<{ filename: string; files: { path: string }[] }> {
  const copy = join(folder, 'checkout');
  for (const name of readdirSync(ROOT).filter((entry) => !NOT_COPIED.includes(entry))) {
    cpSync(join(ROOT, name), join(copy, name), { recursive: true, filter: (path) => !path.endsWith('/node_modules') });
  }
  symlinkSync(join(ROOT, 'node_modules'), join(copy, 'node_modules'));
  return JSON.parse(await npm(copy, 'pack', '--json', '--pack-destination', folder))[0];
}

/** Runs the installed command until it prints the port to connect to. */
async function launch(args: string[], command = join(project, 'node_modules/.bin/hypercache')) {
  const child = spawn(command, args, { cwd: project, env: ENVIRONMENT });
  launchers.push(child);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk));
  const closed = once(child, 'close');
  const readyLine = /^Try: redis-cli -p (\d+) /m;
  await until('the command is ready', () => readyLine.test(output) || child.exitCode !== null, RUN_LIMIT_MS);
  expect(output).toMatch(readyLine);
  const stop = () => {
    child.kill('SIGTERM');
    return closed;
  };
  return { respPort: Number(readyLine.exec(output)![1]), output: () => output, stop };
}

async function expectSetAndGet(respPort: number): Promise<void> {
  await withRaw(respPort, async (raw) => {
    await eventually('SET succeeds', async () => expect(await raw.run('SET', 'greeting', 'hello')).toBe('OK'));
    expect(await raw.run('GET', 'greeting')).toBe('hello');
  });
}

beforeAll(async () => {
  folder = temporaryFolder();
  const { filename, files } = await packCopy();
  packedFiles = files.map(({ path }) => path);
  project = join(folder, 'project');
  mkdirSync(project);
  writeFileSync(join(project, 'package.json'), '{ "private": true }');
  await npm(project, ...INSTALL, join(folder, filename));
  installed = JSON.parse(readFileSync(join(project, 'package-lock.json'), 'utf8')).packages;
}, INSTALL_LIMIT_MS);

afterAll(async () => {
  const running = launchers.filter((child) => child.exitCode === null && child.signalCode === null);
  await Promise.all(running.map((child) => child.kill('SIGTERM') && once(child, 'close')));
  rmSync(folder, { recursive: true, force: true });
}, RUN_LIMIT_MS);

describe('the package', () => {
  it('holds the bundled programs, and no specs, benchmarks, chaos runner or simulator', () => {
    const chunks = packedFiles.filter((path) => /^dist\/shared\/[^/]+\.js$/.test(path));
    const library = packedFiles.filter((path) => /^dist\/cache\/[\w/-]+\.(js|d\.c?ts)$/.test(path));
    const consoleFiles = packedFiles.filter((path) => path.startsWith('dist/console/'));
    const generated = [...chunks, ...library, ...consoleFiles];
    expect(packedFiles.filter((path) => !generated.includes(path)).toSorted()).toEqual([
      'CHANGELOG.md',
      'LICENSE',
      'README.md',
      'configs/hypercache.yaml',
      'dist/apps/busy-reporter/src/main.js',
      'dist/apps/cli/src/main.js',
      'dist/apps/coordinator/src/main.js',
      'dist/apps/gateway/src/main.js',
      'dist/apps/standalone/src/main.js',
      'dist/apps/storage-node/src/main.js',
      'dist/apps/trace-exporter/src/main.js',
      'dist/assets/favicon-32x32.png',
      'dist/assets/redis_lua.wasm',
      'dist/assets/swagger-ui-bundle.js',
      'dist/assets/swagger-ui.css',
      'dist/assets/third-party-licences.txt',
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

  it(`installs only packages that accept Node ${OLDEST_NODE}, and runs no install script but that of LevelDB`, () => {
    const paths = Object.keys(installed);
    expect(paths).toContain('node_modules/hypercache');
    expect(paths.filter((path) => !semver.satisfies(OLDEST_NODE, installed[path].engines?.node ?? '*'))).toEqual([]);
    expect(paths.filter((path) => installed[path].hasInstallScript)).toEqual(['node_modules/classic-level']);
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
      const { stdout } = await promisify(execFile)(process.execPath, ['-e', script], {
        cwd: project,
        env: ENVIRONMENT,
      }).finally(() => unlinkSync(nest));
      expect(stdout).toBe('hello\n');
    },
    RUN_LIMIT_MS,
  );

  it(
    'runs a standalone server with the configuration and data of the project',
    async () => {
      mkdirSync(join(project, 'configs'));
      writeFileSync(join(project, 'configs/hypercache.yaml'), 'stores:\n  - {name: from-file}\n');
      const server = await launch(['start', ...FREE_PORTS]);
      await expectSetAndGet(server.respPort);
      await withRaw(server.respPort, async (raw) => {
        expect(await raw.run('SELECT', 'from-file')).toBe('OK');
        // Tiered stores, scripts and the REST documentation load files that are outside the bundles.
        expect(await raw.run('STORE', 'CREATE', 'archive', 'ENGINE', 'tiered', 'MAXMEMORY', '16mb')).toBe('OK');
        expect(await raw.run('EVAL', 'return 1 + 1', '0')).toBe(2);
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
      const server = await launch(['--no', 'hypercache', 'start', ...FREE_PORTS, '--log-level', 'INFO'], 'npx');
      await server.stop();
      expect(server.output()).toContain('"message":"stopped"');
    },
    RUN_LIMIT_MS,
  );

  it(
    'runs a cluster',
    async () => {
      const ports = ['--resp-port', '0', '--http-port', '0', '--nats-port', '0'];
      const cluster = await launch(['cluster', '--storage', '1', '--data-dir', 'cluster', ...ports]);
      await expectSetAndGet(cluster.respPort);
      expect(await cluster.stop()).toEqual([0, null]);
      const { state, processes } = JSON.parse(readFileSync(join(project, 'cluster/cluster.json'), 'utf8'));
      expect(state).toBe('stopped');
      expect(processes).toMatchObject(
        ['nats', 'coordinator-1', 'storage-1', 'gateway-1'].map((id) => ({ id, pid: null })),
      );
    },
    RUN_LIMIT_MS,
  );
});
