// Packs the cache library, installs it in an empty project, and runs programs that use it.
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { type Standalone, startStandalone, temporaryFolder } from '../support/hypercache.js';
import { OLDEST_NODE } from '../support/installed-package.js';
import { readText, ROOT } from '../support/source-tree.js';
import { until } from '../support/until.js';
import { type BackendServer, startRedis } from './backend-servers.js';

const INSTALL_LIMIT_MS = 5 * 60_000;
export const RUN_LIMIT_MS = 120_000;
export const NAME = '@hypercache/cache';
const BUILD_INPUTS = ['package.json', 'tsconfig.json', 'scripts/build-cache.mjs', 'scripts/lib', 'libs/cache'];
/** The Node that runs npm may also be older than the one that the test scripts install for themselves. */
export const NODE = OLDEST_NODE.isPresent ? OLDEST_NODE.path : (process.env.npm_node_execpath ?? process.execPath);
export const TSC = join(ROOT, 'node_modules/typescript/bin/tsc');

export async function run(cwd: string, [program, ...args]: string[], variables = {}): Promise<string> {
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

function copy(path: string, target: string): void {
  cpSync(join(ROOT, path), target, { recursive: true, filter: (file) => !/\/(node_modules|dist)$/.test(file) });
}

/** Call this at the top level of a spec file. It also starts Redis and a standalone server. */
export function usePackedLibrary() {
  let folder: string;
  let empty: string;
  let packedFiles: string[];
  let hypercache: Standalone;
  let redis: BackendServer;
  const programs: ChildProcess[] = [];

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
      put: async (path: string, body: object) =>
        (await send(path, { method: 'PUT', body: JSON.stringify(body) })).status,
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

  // Checking all of @types/node is slow, so this asks the compiler only about the project's and the library's files.
  function compilesUnder(moduleResolution: string, module: string, files: string[]): void {
    it(
      `has types that compile under ${moduleResolution} without the peers`,
      async () => {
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
  }

  return {
    empty: () => empty,
    packedFiles: () => packedFiles,
    redis: () => redis,
    respPort: () => hypercache.service.ports.respPort,
    hypercacheUrl: () => `hypercache://127.0.0.1:${hypercache.service.ports.respPort}`,
    projectWith,
    example,
    serve,
    compilesUnder,
  };
}
