// The container image builds from the files that Docker would see, and runs with production dependencies only.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { temporaryFolder } from '../support/hypercache.js';
import { ImageBuilder, type Image } from '../support/image-builder.js';
import { RawConnection } from '../support/raw-connection.js';
import { until } from '../support/until.js';

const BUILD_TIMEOUT_MS = 5 * 60_000;
const START_TIMEOUT_MS = 60_000;

let folder: string;
let builder: ImageBuilder;
let image: Image;

beforeAll(async () => {
  folder = temporaryFolder();
  builder = new ImageBuilder(folder);
  image = await builder.build('standalone');
}, BUILD_TIMEOUT_MS);

afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe('the container image', () => {
  it('holds no sources and no development dependencies', () => {
    const unwanted = ['libs', 'apps', 'node_modules/typescript', 'node_modules/jest'];
    expect(unwanted.filter((path) => existsSync(join(image.folder, path)))).toEqual([]);
  });

  it.each(['gateway', 'storage-node', 'coordinator'])('has a %s that loads', async (target) => {
    const [, ...args] = builder.commandOf(target);
    const { stdout } = await promisify(execFile)(process.execPath, [...args, '--help'], { cwd: image.folder });
    expect(stdout).toContain('--config');
  });

  it(
    'serves Redis and REST clients, passes its health check and stops on SIGTERM',
    async () => {
      const readyFile = join(folder, 'ready.json');
      const env = {
        ...image.environment,
        HC_HOST: '127.0.0.1',
        HC_RESP_PORT: '0',
        HC_HTTP_PORT: '0',
        HC_ADMIN_PORT: '0',
        HC_DATA_DIR: join(folder, 'data'),
        HC_READY_FILE: readyFile,
      };
      const server = spawn(process.execPath, image.command.slice(1), {
        cwd: image.folder,
        env,
        stdio: ['ignore', 'ignore', 'inherit'],
      });
      const exited = once(server, 'exit');
      try {
        await until('the server is ready', () => existsSync(readyFile) || server.exitCode !== null, START_TIMEOUT_MS);
        const { respPort, httpPort, adminPort } = JSON.parse(readFileSync(readyFile, 'utf8'));
        const client = await RawConnection.open(respPort);
        expect(await client.run('SET', 'greeting', 'hello')).toBe('OK');
        // Tiered stores need the only dependency with native code.
        expect(await client.run('STORE', 'CREATE', 'archive', 'ENGINE', 'tiered', 'MAXMEMORY', '16mb')).toBe('OK');
        // Scripts need the WebAssembly file of a package.
        expect(await client.run('EVAL', 'return 1 + 1', '0')).toBe(2);
        client.close();
        const value = await fetch(`http://127.0.0.1:${httpPort}/api/v1/stores/default/keys/greeting`);
        expect(await value.text()).toBe('hello');
        const page = await fetch(`http://127.0.0.1:${httpPort}/console`);
        expect(await page.text()).toContain('<title>HyperCache</title>');
        const probe = { cwd: image.folder, env: { PATH: process.env['PATH'], HC_ADMIN_PORT: String(adminPort) } };
        await promisify(execFile)('bash', ['healthcheck.sh'], probe);
        server.kill('SIGTERM');
        expect(await exited).toEqual([0, null]);
      } finally {
        server.kill('SIGKILL');
      }
    },
    2 * START_TIMEOUT_MS,
  );
});
