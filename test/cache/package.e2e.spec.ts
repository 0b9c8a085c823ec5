// The packed cache library: installed in an empty project, loaded, type-checked, and used by the programs under examples/.
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { type Standalone, startStandalone, temporaryFolder } from '../support/hypercache.js';
import { OLDEST_NODE } from '../support/installed-package.js';
import { readText, ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';
import { type BackendServer, command, startRedis } from './backend-servers.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('redis-server');

const INSTALL_LIMIT_MS = 5 * 60_000;
const RUN_LIMIT_MS = 120_000;
const NAME = '@hypercache/cache';
const BUILD_INPUTS = ['package.json', 'tsconfig.json', 'scripts/build-cache.mjs', 'scripts/lib', 'libs/cache'];
const INTEGRATIONS = {
  keyv: 'createKeyvStore',
  nest: 'HyperCacheModule',
  opentelemetry: 'traceCache',
  prometheus: 'registerMetrics',
};
/** The Node that runs npm may also be older than the one that the test scripts install for themselves. */
const NODE = OLDEST_NODE.isPresent ? OLDEST_NODE.path : (process.env.npm_node_execpath ?? process.execPath);
const TSC = join(ROOT, 'node_modules/typescript/bin/tsc');

let folder: string;
let empty: string;
let packedFiles: string[];
let hypercache: Standalone;
let redis: BackendServer;
const programs: ChildProcess[] = [];

async function run(cwd: string, [program, ...args]: string[], variables = {}): Promise<string> {
  const options = { cwd, env: { ...process.env, ...variables }, timeout: INSTALL_LIMIT_MS };
  try {
    return (await promisify(execFile)(program, args, options)).stdout;
  } catch (error) {
    throw new Error(`${error.message}\n${error.stdout}`, { cause: error });
  }
}

function link(project: string, name: string): void {
  mkdirSync(dirname(join(project, 'node_modules', name)), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules', name), join(project, 'node_modules', name));
}

/** A project with the installed library, and links to the checkout's copies of other packages. */
function projectWith(name: string, packages: string[]): string {
  const project = join(folder, name);
  cpSync(join(empty, 'node_modules', NAME), join(project, 'node_modules', NAME), { recursive: true });
  for (const other of ['devalue', ...packages]) if (other !== NAME) link(project, other);
  return project;
}

/** A copy of an example that can import only the packages that it declares. */
function example(name: string): string {
  const { dependencies, devDependencies } = JSON.parse(readText(`examples/${name}/package.json`));
  const project = projectWith(name, Object.keys({ ...dependencies, ...devDependencies }));
  copy(`examples/${name}`, project);
  return project;
}

function copy(path: string, target: string): void {
  cpSync(join(ROOT, path), target, { recursive: true, filter: (file) => !/\/(node_modules|dist)$/.test(file) });
}

async function serve(cwd: string, main: string, cacheUrl: string) {
  const child = spawn(NODE, [main], { cwd, env: { ...process.env, CACHE_URL: cacheUrl, PORT: '0' } });
  programs.push(child);
  const closed = once(child, 'close');
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk));
  const readyLine = /^Listening on (\S+)\n/m;
  await until('the example listens', () => readyLine.test(output) || child.exitCode !== null, RUN_LIMIT_MS);
  expect(output).toMatch(readyLine);
  const headers = { connection: 'close', 'content-type': 'application/json' };
  const send = (path: string, init = {}) => fetch(readyLine.exec(output)![1] + path, { headers, ...init });
  return {
    send,
    get: async (path: string) => (await send(path)).json(),
    put: async (path: string, body: object) => (await send(path, { method: 'PUT', body: JSON.stringify(body) })).status,
    stop: () => child.kill('SIGTERM') && closed,
  };
}

beforeAll(async () => {
  folder = temporaryFolder();
  const checkout = join(folder, 'checkout');
  for (const path of BUILD_INPUTS) copy(path, join(checkout, path));
  symlinkSync(join(ROOT, 'node_modules'), join(checkout, 'node_modules'));
  const packed = await run(join(checkout, 'libs/cache'), ['npm', 'pack', '--json', '--pack-destination', folder]);
  const [{ filename, files }] = JSON.parse(packed);
  packedFiles = files.map(({ path }) => path);
  empty = join(folder, 'empty');
  mkdirSync(empty);
  writeFileSync(join(empty, 'package.json'), '{ "private": true }');
  await run(empty, ['npm', 'install', '--prefer-offline', '--no-audit', '--no-fund', join(folder, filename)]);
  redis = await startRedis();
  hypercache = await startStandalone();
}, INSTALL_LIMIT_MS);

afterAll(async () => {
  const running = programs.filter((child) => child.exitCode === null && child.signalCode === null);
  await Promise.all(running.map((child) => child.kill('SIGKILL') && once(child, 'close')));
  await Promise.all([redis?.stop(), hypercache?.stop()]);
  rmSync(folder, { recursive: true, force: true });
}, RUN_LIMIT_MS);

describe('the packed library', () => {
  it('holds only its own code, declarations and documents, and installs no peer', () => {
    const others = packedFiles.filter((path) => !/^dist\/[\w/-]+\.(js|d\.c?ts)$/.test(path));
    expect(others.toSorted()).toEqual(['LICENSE', 'README.md', 'package.json']);
    const installed = (path: string) => readFileSync(join(empty, 'node_modules', NAME, path), 'utf8');
    expect(installed('LICENSE')).toBe(readText('LICENSE'));
    expect(packedFiles.filter((path) => installed(path).includes('#libs/'))).toEqual([]);
    const packages = readdirSync(join(empty, 'node_modules')).filter((name) => !name.startsWith('.'));
    expect(packages).toEqual(['@hypercache', '@types', 'devalue', 'undici-types']);
  });

  it.each([
    ['import', 'use.mjs', `import { createCache } from '${NAME}';`],
    ['require', 'use.cjs', `const { createCache } = require('${NAME}');`],
  ])('works with %s, and names a missing client', async (_, file, load) => {
    const use = `
      try { createCache('redis://${redis.address}'); } catch (error) { console.log(error.code); }
      const cache = createCache('memory://', { codec: 'lossless' });
      cache.getOrSet('a', () => ({ n: 1n }), '1m').then(() => cache.get('a')).then(console.log);`;
    writeFileSync(join(empty, file), load + use);
    expect(await run(empty, [NODE, file])).toBe('MISSING_DEPENDENCY\n{ n: 1n }\n');
  });

  it('gives import and require the same integrations', async () => {
    const { peerDependencies } = JSON.parse(readText('libs/cache/package.json'));
    const project = projectWith('peers', Object.keys(peerDependencies));
    const script = `(async () => {
      for (const [path, name] of ${JSON.stringify(Object.entries(INTEGRATIONS))}) {
        const required = require('${NAME}/' + path)[name];
        console.log(required.name, required === (await import('${NAME}/' + path))[name]);
      }
    })();`;
    writeFileSync(join(project, 'use.cjs'), script);
    const lines = Object.values(INTEGRATIONS).map((name) => `${name} true\n`);
    expect(await run(project, [NODE, 'use.cjs'])).toBe(lines.join(''));
  });

  // Checking all of @types/node is slow, so this asks the compiler only about the project's and the library's files.
  const resolutions: [string, string, string[]][] = [
    ['nodenext', 'nodenext', ['typed.mts', 'typed.cts']],
    ['node16', 'node16', ['typed.mts', 'typed.cts']],
    ['bundler', 'preserve', ['typed.ts']],
  ];
  it.each(resolutions)(
    'has types that compile under %s without the peers',
    async (moduleResolution, module, files) => {
      const source = `import { type Cache, createCache } from '${NAME}';
        const cache: Cache<number> = createCache('redis', { tls: { servername: 'cache' }, ttl: '5m' });
        export const value: Promise<number | undefined> = cache.get('a');
        cache.set('a', 'text');`;
      for (const file of files) writeFileSync(join(empty, file), source);
      const compilerOptions = { module, moduleResolution, strict: true, lib: ['es2023'], types: [] };
      const script = `const ts = require(${JSON.stringify(join(ROOT, 'node_modules/typescript'))});
        const { options } = ts.convertCompilerOptionsFromJson(${JSON.stringify(compilerOptions)}, '.');
        const program = ts.createProgram(${JSON.stringify(files)}, options);
        const own = program.getSourceFiles().filter(({ fileName }) => /^typed|@hypercache/.test(fileName));
        const errors = own.flatMap((file) => ts.getPreEmitDiagnostics(program, file));
        console.log(JSON.stringify(errors.map(({ file, messageText }) => [file?.fileName, messageText])));`;
      const expected = "Argument of type 'string' is not assignable to parameter of type 'number'.";
      expect(JSON.parse(await run(empty, [process.execPath, '-e', script]))).toEqual(
        files.map((file) => [file, expected]),
      );
    },
    RUN_LIMIT_MS,
  );

  it(
    'has the same types in CommonJS and ES modules under node16',
    async () => {
      const project = projectWith('mixed', ['keyv', 'prom-client', '@opentelemetry/api', '@types/node']);
      const shared = `import { createCache } from '${NAME}';
        import { createKeyvStore } from '${NAME}/keyv';
        import { traceCache } from '${NAME}/opentelemetry';
        import { registerMetrics } from '${NAME}/prometheus';
        export const cache = createCache('memory');
        createKeyvStore(cache), traceCache(cache), registerMetrics(cache);`;
      const main = `import type { Cache } from '${NAME}';
        import { createKeyvStore } from '${NAME}/keyv';
        import { cache } from './shared.cjs';
        const same: Cache = cache;
        console.log(await createKeyvStore(same).set('k', 'v'));`;
      writeFileSync(join(project, 'shared.cts'), shared);
      writeFileSync(join(project, 'main.mts'), main);
      await run(project, [process.execPath, TSC, '--module', 'node16', '--strict', '--skipLibCheck', 'main.mts']);
      expect(await run(project, [NODE, 'main.mjs'])).toBe('true\n');
    },
    RUN_LIMIT_MS,
  );

  it(
    "runs the README's example, which exits by itself",
    async () => {
      const project = projectWith('readme', ['ioredis']);
      const [, source] = /```js\n(import \{ createCache \} from '@hypercache\/cache';.*?)```/s.exec(
        readText('README.md'),
      )!;
      const adapted = source.replace('6379', `${hypercache.service.ports.respPort}`);
      writeFileSync(join(project, 'main.mjs'), adapted);
      expect(await run(project, [NODE, 'main.mjs'])).toContain('Ada');
    },
    RUN_LIMIT_MS,
  );
});

describe('the examples', () => {
  const hypercacheUrl = () => `hypercache://127.0.0.1:${hypercache.service.ports.respPort}`;

  it(
    'Express caches in Redis, and keeps serving without it',
    async () => {
      const server = await startRedis();
      try {
        const app = await serve(example('express-redis'), 'main.js', `redis://${server.address}`);
        const kettle = { id: '1', name: 'Kettle', price: 30 };
        expect(await Promise.all([1, 2, 3].map(() => app.get('/products/1')))).toEqual([kettle, kettle, kettle]);
        expect(await app.get('/products/1')).toEqual(kettle);
        expect(await (await app.send('/metrics')).text()).toMatch(/^hypercache_client_loads_total\{.*\} 1$/m);
        expect(await command(server.port, 'exists', 'hc:express-example::product:1')).toBe(1);
        expect((await app.send('/products/9')).status).toBe(404);
        expect(await app.put('/products/1', { price: 'free' })).toBe(400);
        expect(await app.put('/products/1', { price: 25 })).toBe(200);
        expect(await app.get('/products/1')).toEqual({ ...kettle, price: 25 });
        expect(await app.get('/health')).toEqual({ cache: 'ok' });

        await server.kill();
        expect(await app.get('/products/1')).toEqual({ ...kettle, price: 25 });
        expect(await app.get('/health')).toEqual({ cache: 'down' });
        expect(await app.stop()).toEqual([0, null]);
      } finally {
        await server.stop();
      }
    },
    RUN_LIMIT_MS,
  );

  it(
    'Nest serves from L1, and an update invalidates tags in another instance',
    async () => {
      const [, alter] = /^redis-cli STORE (ALTER .*)$/m.exec(readText('examples/nest-tiers/README.md'))!;
      await command(hypercache.service.ports.respPort, 'STORE', ...alter.split(' '));
      const project = example('nest-tiers');
      await run(project, [process.execPath, TSC]);
      const [writer, reader] = await Promise.all([1, 2].map(() => serve(project, 'dist/main.js', hypercacheUrl())));
      for (const app of [writer, reader]) {
        await until('L1 receives invalidations', async () => (await app.get('/cache')).status === 'ok');
      }
      const kettle = { id: 1, name: 'Kettle', price: 30 };
      const teapot = { id: 2, name: 'Teapot', price: 18 };
      expect(await writer.get('/products')).toEqual([kettle, teapot]);
      expect(await writer.get('/products/1')).toEqual(kettle);
      await eventually('the second instance has the product in L1', async () => {
        expect(await reader.get('/products/1')).toEqual(kettle);
        expect((await reader.get('/cache')).memoryHits).toBeGreaterThan(0);
      });
      expect((await reader.get('/cache')).loads).toBe(0);
      expect(await reader.get('/products?maxPrice=20')).toEqual([teapot]);
      expect(await reader.get('/products/2')).toEqual(teapot);

      expect(await writer.put('/products/1', { price: 15 })).toBe(200);
      await eventually('the second instance has the new price', async () => {
        expect(await reader.get('/products/1')).toEqual({ ...kettle, price: 15 });
        expect(await reader.get('/products?maxPrice=20')).toEqual([{ ...kettle, price: 15 }, teapot]);
      });
      const { loads } = await reader.get('/cache');
      expect(await reader.get('/products/2')).toEqual(teapot);
      expect((await reader.get('/cache')).loads).toBe(loads);
      expect((await reader.send('/products/9')).status).toBe(404);
      await Promise.all([writer.stop(), reader.stop()]);
    },
    RUN_LIMIT_MS,
  );

  it(
    'the migration copies values and TTLs, and keeps concurrent writes',
    async () => {
      const variables = { REDIS_URL: `redis://${redis.address}`, HYPERCACHE_URL: hypercacheUrl() };
      const output = await run(example('redis-to-hypercache'), [NODE, 'main.js'], variables);
      expect(readText('examples/redis-to-hypercache/README.md')).toContain(`\`\`\`\n${output}\`\`\``);
      expect(output).toContain('dual-write: 0 keys differ');
      const { respPort } = hypercache.service.ports;
      expect(await command(respPort, 'keys', 'hc:migration-example::*')).toHaveLength(99);
      expect(await command(respPort, 'pttl', 'hc:migration-example::session:50')).toBeGreaterThan(3_000_000);
      expect(await command(redis.port, 'get', 'migration-example:session:1')).toBe('{"visits":2}');
    },
    RUN_LIMIT_MS,
  );
});
