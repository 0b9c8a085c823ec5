/** Finding and undoing changes over REST, against a whole standalone service in this process. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RunningService } from '#libs/server/service';
import { RawConnection } from '../../../test/support/raw-connection.js';
import { until } from '../../../test/support/until.js';
import { startInProcess } from './in-process.support.spec.js';

const WAIT_MS = 60_000;

let folder: string;
let service: RunningService;
let admin: RawConnection;
/** A time after the first values were written, and before they were changed. */
let from: string;

const run = (line: string, connection = admin) => connection.run(...line.split(' '));

/** `route` is a method and a path below /api/v1/stores. */
async function send(route: string, json?: unknown, user = 'default') {
  const [method, path] = route.split(' ');
  const headers = { 'content-type': 'application/json', authorization: `Basic ${btoa(`${user}:pw`)}` };
  const url = `http://127.0.0.1:${service.report.httpPort}/api/v1/stores/${path}`;
  const response = await fetch(url, { method, headers, ...(json !== undefined && { body: JSON.stringify(json) }) });
  return { status: response.status, body: await response.json() };
}

/** Returns the changes of all pages, sorted by key. */
async function changes(query: string, user?: string) {
  const all = [];
  for (let cursor = '0'; cursor !== null;) {
    const path = `default/history?from=${from}&count=2&cursor=${encodeURIComponent(cursor)}&${query}`;
    const { body } = await send(`GET ${path}`, undefined, user);
    all.push(...body.changes);
    cursor = body.cursor;
  }
  return all.toSorted((a, b) => a.key.localeCompare(b.key) || a.cause.localeCompare(b.cause));
}

const keysOf = async (query: string, user?: string) => (await changes(query, user)).map(({ key }) => key);

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'hc-undo-'));
  service = await startInProcess({ HC_DATA_DIR: folder });
  admin = await RawConnection.open(service.report.respPort);
  await run('STORE CREATE plain');
  await run('STORE ALTER default HISTORY 1h');
  const hasBegun = async () => /history_since_ms,[1-9]/.test(String(await run('STORE INFO default')));
  await until('every partition has a history', hasBegun, WAIT_MS);
  await run('ACL SETUSER job on >pw ~* +@all');
  await run('ACL SETUSER app on >pw ~a* +@all -client|list');
  await run('ACL SETUSER viewer on >pw ~* +@read');
  await run('MSET a1 old a2 old b1 old');
  const fromMs = Date.now() + 5;
  await until('the first values are in the past', () => Date.now() > fromMs + 5);
  from = String(fromMs);
  const job = await RawConnection.open(service.report.respPort);
  for (const line of ['AUTH job pw', 'CLIENT SETNAME cleanup', 'DEL a1 a2', 'SET b1 bad']) await run(line, job);
  await job.run('SET', Uint8Array.of(0xff), 'binary');
  job.close();
  await run('SET a2 new');
}, 2 * WAIT_MS);

afterAll(async () => {
  admin.close();
  await service.stop();
  rmSync(folder, { recursive: true });
});

describe('the changes of a database', () => {
  it('are listed in pages with their authors', async () => {
    const author = {
      author: 'client',
      user: 'job',
      name: 'cleanup',
      addr: expect.stringMatching(/^127\.0\.0\.1:\d+$/),
    };
    expect(await changes('user=job')).toMatchObject([
      { key: '/w==', key_encoding: 'base64', cause: 'set', value: btoa('binary'), command: 'set', ...author },
      { key: 'a1', key_encoding: 'utf8', cause: 'deleted', command: 'del', ...author },
      { key: 'a2' },
      { key: 'b1' },
    ]);
    expect((await send('GET default/history/a1')).body.versions).toMatchObject([author, { user: 'default' }]);
  });

  it('are filtered by pattern, client, time and database', async () => {
    expect(await keysOf('match=a*')).toEqual(['a1', 'a2', 'a2']);
    expect(await keysOf('match=a*&name=cleanup&addr=127.0.0.1')).toEqual(['a1', 'a2']);
    for (const query of ['addr=127.0.0.1:1', `until=${from}`, 'database=1']) expect(await keysOf(query)).toEqual([]);
  });

  it('show a restricted user only its keys, and no authors', async () => {
    const own = await changes('', 'app');
    expect(own.map(({ key }) => key)).toEqual(['a1', 'a2', 'a2']);
    const { versions } = (await send('GET default/history/a1', undefined, 'app')).body;
    expect(versions).toHaveLength(2);
    expect(JSON.stringify([own, versions])).not.toMatch(/"(author|user|addr|name|command)"/);
  });

  it.each([
    ['user', 'job'],
    ['addr', '127.0.0.1'],
    ['name', 'cleanup'],
  ])('cannot be selected by %s without the right to CLIENT LIST', async (field, value) => {
    const listed = await send(`GET default/history?${field}=${value}`, undefined, 'app');
    const undone = await send('POST default/undo', { from, match: 'a*', [field]: value, dry_run: true }, 'app');
    expect([listed.status, undone.status]).toEqual([403, 403]);
  });

  it('are refused for an invalid time or cursor, and in a store without history', async () => {
    for (const query of ['from=yesterday', 'until=x', 'cursor=x'])
      expect([query, (await send(`GET default/history?${query}`)).status]).toEqual([query, 400]);
    expect((await send('GET plain/history')).body).toMatchObject({ status: 409, code: 'NO_HISTORY' });
    expect((await send('POST plain/undo', { from, match: '*' })).body).toMatchObject({ code: 'NO_HISTORY' });
  });
});

describe('an undo', () => {
  it('needs the right to write the keys of its pattern', async () => {
    const status = async (match: string, user: string) =>
      (await send('POST default/undo', { from, match, dry_run: true }, user)).status;
    expect([await status('a*', 'app'), await status('*', 'app'), await status('a*', 'viewer')]).toEqual([
      200, 403, 403,
    ]);
  });

  it('reports the start of the history for an earlier time', async () => {
    const { status, body } = await send('POST default/undo', { from: '-30m', match: '*' });
    expect([status, body]).toMatchObject([
      410,
      { code: 'HISTORY_TRIMMED', detail: expect.stringMatching(/^first=\d/) },
    ]);
  });

  it('names the keys in a dry run, and keeps the later write of another user', async () => {
    const selection = { from, user: 'job', match: '[ab]*' };
    const counts = { set: 2, deleted: 0, conflicts: 1, conflict_keys: ['a2'], from_ms: Number(from) };
    const { body: preview } = await send('POST default/undo', { ...selection, dry_run: true });
    expect(preview).toMatchObject(counts);
    expect(preview.set_keys.toSorted()).toEqual(['a1', 'b1']);
    expect(await run('MGET a1 a2 b1')).toEqual([null, 'new', 'bad']);
    const { body } = await send('POST default/undo', { ...selection, until: String(preview.until_ms) }, 'job');
    expect(body).toMatchObject(counts);
    expect(await run('MGET a1 a2 b1')).toEqual(['old', 'new', 'old']);
    expect((await send('GET default/history/a1')).body.versions[0]).toMatchObject({ user: 'job', command: 'undo' });
  });
});

it('erases the versions of a pattern that the caller may write, and names only readable keys', async () => {
  for (const line of ['ACL SETUSER eraser on >pw %W~e* %R~e1 +@all', 'MSET e1 old e2 old', 'DEL e1 e2'])
    await run(line);
  const forget = (body: object) => send('POST default/forget', body, 'eraser');
  expect((await forget({ match: '*' })).status).toBe(403);
  expect((await forget({ match: 'e*', dry_run: true })).body).toMatchObject({ forgotten_keys: ['e1'] });
  expect(await forget({ match: 'e*' })).toMatchObject({ status: 200, body: { forgotten: 2 } });
  expect((await changes('match=e*')).filter(({ cause }) => cause === 'set')).toEqual([]);
});

it('keeps a transaction with a conflict whole, unless it is forced', async () => {
  const lines = ['CLIENT SETNAME pair', 'MULTI', 'SET t1 1', 'SET t2 1', 'EXEC', 'CLIENT SETNAME other', 'SET t2 2'];
  for (const line of lines) await run(line);
  const undo = (more = {}) => send('POST default/undo', { from, name: 'pair', match: 't?', ...more });
  expect((await undo()).body.kept_groups).toEqual([{ reason: 'conflict', keys: expect.arrayContaining(['t1', 't2']) }]);
  expect((await undo({ whole: false, dry_run: true })).body).toMatchObject({ deleted: 1, splits: 1 });
  expect((await undo({ force: 'yes' })).status).toBe(400);
  expect((await undo({ force: true })).body).toMatchObject({ deleted: 2, groups_undone: 1, splits: 0 });
});

it('reaches other databases only with the right to SELECT', async () => {
  for (const line of ['ACL SETUSER local on >pw ~* +@all -select', 'SET m 1', 'CLIENT SETNAME mover', 'MOVE m 1'])
    await run(line);
  const restore = async (user: string) =>
    (await send('POST default/restore', { to: from, match: 'm', into: 2 }, user)).status;
  expect([await restore('local'), await restore('job')]).toEqual([403, 200]);
  const undo = async (name: string, user: string) =>
    (await send('POST default/undo', { from, name, match: 'm', whole: true }, user)).body;
  expect(await undo('mover', 'local')).toMatchObject({ set: 0, kept_groups: [{ reason: 'outside' }] });
  for (const line of ['CLIENT SETNAME flusher', 'FLUSHALL']) await run(line);
  expect((await undo('flusher', 'job')).missing_databases).toEqual([1]);
  expect(await undo('flusher', 'local')).not.toHaveProperty('missing_databases');
});

it('names the user of a request in the event of a store', async () => {
  await send('PATCH plain', { default_ttl_ms: 5000 }, 'job');
  expect(String(await run('CLUSTER EVENTS COUNT 1 TYPE store'))).toMatch(
    /StoreAltered.*,by,job,byAddress,.*127\.0\.0\.1/,
  );
});
