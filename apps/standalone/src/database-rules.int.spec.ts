/** A user with `db=1` over HTTP, in notifications and in the history, against a whole standalone service in this process. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RunningService } from '#libs/server/service';
import { RawConnection } from '../../../test/support/raw-connection.js';
import { until } from '../../../test/support/until.js';
import { startInProcess } from './in-process.support.spec.js';

const folder = mkdtempSync(join(tmpdir(), 'hc-database-rules-'));
const AUTHORIZATION = `Basic ${btoa('app:pw')}`;
let service: RunningService;
let admin: RawConnection;

async function run(...lines: string[]): Promise<void> {
  for (const line of lines)
    expect([line, String(await admin.run(...line.split(' ')))]).toEqual([line, expect.not.stringMatching(/^-/)]);
}

async function connect(): Promise<RawConnection> {
  const client = await RawConnection.open(service.report.respPort);
  expect([await client.run('AUTH', 'app', 'pw'), await client.run('SELECT', '1')]).toEqual(['OK', 'OK']);
  return client;
}

/** Returns the status and the body. */
async function send(path: string, body?: unknown, authorization = AUTHORIZATION): Promise<[number, string]> {
  const response = await fetch(`http://127.0.0.1:${service.report.httpPort}${path}`, {
    headers: { 'content-type': 'application/json', authorization },
    ...(body !== undefined && { method: 'POST', body: JSON.stringify(body) }),
  });
  return [response.status, await response.text()];
}

beforeAll(async () => {
  service = await startInProcess({ HC_DATA_DIR: folder, HC_PASSWORD: 'root' }, []);
  admin = await RawConnection.open(service.report.respPort);
  await run('AUTH root', 'STORE ALTER default CHANGES values HISTORY 1h', 'STORE CREATE other');
  await run('ACL SETUSER app on >pw ~* &* +@all db=1', 'SET secret 0', 'SELECT 1', 'SET mine 1', 'SELECT 0');
}, 30_000);
afterAll(async () => {
  admin.close();
  await service.stop();
  rmSync(folder, { recursive: true });
});

it('uses only its database over REST, in every store', async () => {
  const requests: [string, unknown?][] = [
    ['default/keys/mine'],
    ['default/metadata/mine'],
    ['default/scan'],
    ['other/scan'],
    ['default/memory'],
    ['default/batch/get', { entries: [{ key: 'mine' }] }],
    ['default/unlink', { match: 'x*' }],
    ['default/command', { arguments: ['DBSIZE'] }],
    ['other/command', { arguments: ['DBSIZE'] }],
  ];
  for (const [path, body] of requests) {
    const replies = [];
    for (const query of ['', '?database=2', '?database=1'])
      replies.push(await send(`/api/v1/stores/${path}${query}`, body));
    const isRefused = replies.map(([, text]) => text.includes('No permissions to access database'));
    expect([path, isRefused, replies[2][0]]).toEqual([path, [true, true, false], 200]);
  }
  expect((await send('/api/v1/stores/default/scan?database=1'))[1]).toContain('mine');
  for (const path of ['changes?database=1', 'indexes?database=1', 'history/secret'])
    expect([path, (await send(`/api/v1/stores/default/${path}`))[0]]).toEqual([path, 403]);
});

it('gets nothing from the Upstash API, which uses database 0', async () => {
  expect((await send('/upstash/get/secret', undefined, 'Bearer app:pw'))[1]).toContain('NOPERM');
});

it('is notified only of the keys of its database', async () => {
  await run('CONFIG SET notify-keyspace-events K$');
  const client = await connect();
  await client.run('PSUBSCRIBE', '__key*');
  await run('SET {a}secret 1', 'SELECT 1', 'SET {a}mine 1', 'SELECT 0');
  expect(String(await client.next())).toContain('__keyspace@1__:{a}mine');
  client.close();
});

it('undoes a move only if it may use both databases', async () => {
  const client = await connect();
  // The partitions begin their histories one after the other, and an undo needs all of them.
  const since = async () => /history_since_ms,(\d+)/.exec(String(await admin.run('STORE', 'INFO', 'default')))![1];
  await until('every partition has a history', async () => (await since()) !== '0', 20_000);
  const first = await since();
  await until('a later millisecond has begun', () => Date.now() > Number(first), 20_000);
  await run('SELECT 1', 'SET moved 1', 'CLIENT SETNAME mover', 'MOVE moved 0', 'SELECT 0');
  const undo = () => client.run(...`UNDO FROM ${first} NAME mover MATCH moved`.split(' '));
  expect(String(await undo())).toContain('outside');
  expect(await admin.run('EXISTS', 'moved')).toBe(1);
  await run('ACL SETUSER app db=0,1');
  await undo();
  expect([await admin.run('EXISTS', 'moved'), await client.run('EXISTS', 'moved')]).toEqual([0, 1]);
  client.close();
}, 60_000);
