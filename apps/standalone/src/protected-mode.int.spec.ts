/** Protected mode in a whole standalone service. It listens on loopback, and its sockets report the address of another machine. */
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { mock } from 'node:test';
import type { RunningService } from '#libs/server/service';
import { RawConnection } from '../../../test/support/raw-connection.js';
import { startInProcess } from './in-process.support.spec.js';

const folder = mkdtempSync(join(tmpdir(), 'hc-protected-'));
const socketPath = join(folder, 'redis.sock');
let service: RunningService;
let local: RawConnection;
let peer = '127.0.0.1';

const ping = (socket = connect(service.report.respPort, '127.0.0.1')): Promise<string> => text(socket.end('PING\r\n'));

async function status(path: string): Promise<number> {
  const response = await fetch(`http://127.0.0.1:${service.report.httpPort}${path}`);
  await response.body?.cancel();
  return response.status;
}

beforeAll(async () => {
  service = await startInProcess({ HC_DATA_DIR: folder }, ['--unixsocket', socketPath]);
  local = await RawConnection.open(service.report.respPort);
  await local.run('PING');
  // The getter `remoteAddress` cannot be replaced, but it calls this method.
  mock.method(Socket.prototype as never, '_getpeername', () => ({ address: peer, family: 'IPv4', port: 1 }));
});
afterAll(async () => {
  mock.restoreAll();
  local.close();
  await service.stop();
  rmSync(folder, { recursive: true });
});

describe('protected mode', () => {
  it.each(['127.0.0.1', '::1', '::ffff:127.0.0.1'])('accepts %s', async (address) => {
    peer = address;
    expect([await ping(), await status('/api/v1/stores')]).toEqual(['+PONG\r\n', 200]);
  });

  it('accepts a client of this machine that connects to an external address', async () => {
    peer = '192.0.2.1';
    const own = mock.method(Socket.prototype as never, '_getsockname', () => ({ address: peer }));
    const replies = [await ping(), await status('/api/v1/stores')];
    own.mock.restore();
    expect(replies).toEqual(['+PONG\r\n', 200]);
  });

  it('refuses another machine, except for health checks and the Unix socket', async () => {
    peer = '192.0.2.7';
    expect(await ping()).toMatch(/^-DENIED .* protected mode [^\n]+\n$/);
    expect(await local.run('INFO', 'stats')).toContain('rejected_connections:1\r\n');
    expect([await status('/api/v1/stores'), await status('/upstash/ping')]).toEqual([403, 403]);
    expect([await status('/healthz'), await ping(connect(socketPath))]).toEqual([200, '+PONG\r\n']);
  });

  it('is turned off and on at run time, and ends once there is a password', async () => {
    peer = '192.0.2.7';
    expect(await local.run('CONFIG', 'SET', 'protected-mode', 'no')).toBe('OK');
    expect([await ping(), await status('/api/v1/stores')]).toEqual(['+PONG\r\n', 200]);
    expect(await local.run('CONFIG', 'SET', 'protected-mode', 'yes')).toBe('OK');
    expect(await local.run('CONFIG', 'GET', 'protected-mode')).toEqual(['protected-mode', 'yes']);
    expect(await ping()).toMatch(/^-DENIED /);
    expect(await local.run('CONFIG', 'SET', 'requirepass', 'secret')).toBe('OK');
    expect([await ping(), await status('/api/v1/stores')]).toEqual([expect.stringMatching(/^-NOAUTH /), 401]);
  });
});
