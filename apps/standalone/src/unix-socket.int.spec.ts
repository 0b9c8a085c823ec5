/** The Unix socket of whole standalone services in this process. */
import { once } from 'node:events';
import { linkSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { RunningService } from '#libs/server/service';
import { greeting } from './greeting.js';
import { startInProcess } from './in-process.support.spec.js';

const LIMIT_MS = 60_000;
const services: RunningService[] = [];
let folder: string;
let path: string;

async function start(...flags: string[]): Promise<RunningService> {
  const dataDir = join(folder, `data-${services.length}`);
  services.push(await startInProcess({ HC_DATA_DIR: dataDir }, ['--unixsocket', path, ...flags]));
  return services.at(-1);
}

function ask(address: object, ...lines: string[]): Promise<string> {
  const socket = connect({ host: '127.0.0.1', ...address });
  socket.write([...lines, 'QUIT', ''].join('\r\n'));
  return text(socket);
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'hc-socket-'));
  path = join(folder, 'r.sock');
});
afterEach(async () => {
  for (const service of services.splice(0)) await service.stop();
  rmSync(folder, { recursive: true });
});

it(
  'refuses a command that is turned off, also within a pipeline and over HTTP',
  async () => {
    const { report } = await start('--rename-command', 'INCR', '');
    expect(await ask({ path }, 'SET k 1', 'SET k 1', 'INCR k', 'MULTI', 'SET k 2', 'INCR k', 'EXEC', 'GET k')).toMatch(
      /^(?:\+OK\r\n){2}-ERR unknown command.*QUEUED\r\n-ERR unknown command.*EXECABORT.*\$1\r\n1\r/s,
    );
    const response = await fetch(`http://127.0.0.1:${report.httpPort}/upstash`, {
      method: 'POST',
      headers: { authorization: 'Bearer any' },
      body: '["INCR","k"]',
    });
    expect(await response.text()).toContain('unknown command');
  },
  LIMIT_MS,
);

it(
  'refuses the REST routes of commands that are turned off, and leaves them out of the session',
  async () => {
    const flags = ['CONFIG', 'del', 'STORE', 'HELLO'].flatMap((name) => ['--rename-command', name, '']);
    const { report } = await start(...flags);
    const send = (method: string, route: string, body?: object) =>
      fetch(`http://127.0.0.1:${report.httpPort}/api/v1/${route}`, {
        method,
        ...(body && { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }),
      });
    await ask({ path }, 'SET k 1');
    const responses = [
      await send('GET', 'config'),
      await send('PATCH', 'config', { 'logging.level': 'ERROR' }),
      await send('POST', 'stores', { name: 'other' }),
      await send('DELETE', 'stores/default/keys/k'),
      await send('POST', 'stores/default/batch/delete', { entries: [{ key: 'k' }] }),
    ];
    expect(responses.map(({ status }) => status)).toEqual([403, 403, 403, 403, 403]);
    expect(await (await send('GET', 'stores/default/keys/k')).text()).toBe('1');
    const { routes } = await (await send('GET', 'session')).json();
    expect(routes).toEqual(expect.arrayContaining(['GET session', 'GET stores/{store}/keys/{key}']));
    expect(routes).not.toContain('PATCH config');
  },
  LIMIT_MS,
);

it(
  'replaces a stale socket, needs the login, has no port with port 0, and is removed at the end',
  async () => {
    const ended = createServer().listen(`${path}2`);
    await once(ended, 'listening');
    linkSync(`${path}2`, path);
    ended.close();
    const { report } = await start('--port', '0', '--unixsocketperm', '660', '--requirepass', 'pw');
    expect(greeting(services[0], 0)).toContain(
      `\nReady to accept connections unix\nThe server is now ready to accept connections at ${path}\n`,
    );
    expect([report.respPort, statSync(path).mode & 0o777]).toEqual([0, 0o660]);
    const replies = await ask({ path }, 'GET k', 'AUTH pw', 'INCR k', 'CLIENT INFO');
    expect(replies).toMatch(/^-NOAUTH.*\r\n\+OK\r\n:1\r\n/);
    expect(replies).toContain(`addr=${path}:0`);
    await services.pop().stop();
    expect(readdirSync(folder)).toEqual(['data-0']);
  },
  LIMIT_MS,
);

it(
  'leaves the socket of another server alone, at its start and at its end',
  async () => {
    await start();
    rmSync(path);
    const other = createServer((socket) =>
      socket
        .on('error', () => undefined)
        .resume()
        .end('other'),
    ).listen(path);
    try {
      const { report } = await start();
      expect(await ask({ port: report.respPort }, 'PING')).toContain('PONG');
      for (const service of services.splice(0)) await service.stop();
      expect(await ask({ path })).toBe('other');
    } finally {
      other.close();
    }
  },
  LIMIT_MS,
);

it(
  'keeps a file of the same name, and then cannot start without a port',
  async () => {
    writeFileSync(path, 'kept');
    await expect(start('--port', '0')).rejects.toThrow('not a socket');
    expect(readFileSync(path, 'utf8')).toBe('kept');
  },
  LIMIT_MS,
);
