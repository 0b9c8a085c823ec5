// CONFIG GET and CONFIG SET beside the real servers, and beside a configuration file.
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RunningService } from '#libs/server/service';
import { RawConnection } from '../../../test/support/raw-connection.js';
import { describeBesideRedis8, describeBesideValkey, RealRedis } from '../../../test/support/real-redis.js';
import { startInProcess } from './in-process.support.spec.js';

const SECRETS = /auth$|-pass$|^(?:master|primary)user$/;
/** Root may give a file to any group. */
const GROUP = process.getuid!() === 0 ? 1 : process.getgroups!().at(-1)!;

let folder: string;
let service: RunningService;
let client: RawConnection;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'hc-config-'));
  const flags = `--unixsocket r.sock --unixsocketgroup ${GROUP} --proto-max-bulk-len 1gb`.split(' ');
  service = await startInProcess({}, ['--dir', folder, ...flags]);
  client = await RawConnection.open(service.report.respPort);
}, 60_000);
afterAll(async () => {
  client.close();
  await service.stop();
  rmSync(folder, { recursive: true });
});

async function valuesOf(connection: RawConnection): Promise<Map<string, string>> {
  const words = (await connection.run('CONFIG', 'GET', '*')) as string[];
  return new Map(words.flatMap((name, i) => (i % 2 === 0 ? [[name, words[i + 1]]] : [])));
}

function showsEveryDirective(program: string): void {
  it('shows every directive but the secrets before it is set', async () => {
    const real = await RealRedis.start(program);
    const connection = await RawConnection.open(real.port);
    const theirs = await valuesOf(connection).finally(() => (connection.close(), real.stop()));
    const ours = await valuesOf(client);
    expect(theirs.size).toBeGreaterThan(200);
    expect([...theirs.keys()].filter((name) => !ours.has(name) && !SECRETS.test(name))).toEqual([]);
    for (const name of ['min-replicas-to-write', 'min-slaves-max-lag', 'hz', 'tls-port', 'dbfilename'])
      expect([name, ours.get(name)]).toEqual([name, theirs.get(name)]);
  });
}

describeBesideRedis8('CONFIG GET beside Redis 8', showsEveryDirective);
describeBesideValkey('CONFIG GET beside Valkey', showsEveryDirective);

it('shows the paths that are in use, and gives the socket to its group', async () => {
  const socket = join(folder, 'r.sock');
  expect(await client.run('CONFIG', 'GET', 'dir', 'unixsocket')).toEqual(['dir', folder, 'unixsocket', socket]);
  expect(statSync(socket).gid).toBe(GROUP);
});

it.each([
  ['maxmemory-policy', 'allkeys-lrm', 'allkeys-lru'],
  ['maxmemory-policy', 'Volatile-LRM', 'volatile-lru'],
  ['notify-keyspace-events', 'KEAoc', 'AKE'],
  ['proto-max-bulk-len', '1gb', String(2 ** 29)],
  ['maxmemory', '1', '1'],
])('sets %s to %s as a file does', async (name, value, shown) => {
  expect(await client.run('CONFIG', 'SET', name, value)).toBe('OK');
  expect(await client.run('CONFIG', 'GET', name)).toEqual([name, shown]);
});
