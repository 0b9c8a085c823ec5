/** Collections over REST, against a whole standalone service in this process. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RawConnection } from '../../../test/support/raw-connection.js';
import { rest } from '../../../test/support/rest-client.js';
import { startInProcess } from './in-process.support.spec.js';

const NAMES = Array.from({ length: 300 }, (_, i) => `e${i}`);
const folder = mkdtempSync(join(tmpdir(), 'hc-collections-'));
let service;
let redis;

beforeAll(async () => {
  service = await startInProcess({ HC_DATA_DIR: folder });
  redis = await RawConnection.open(service.report.respPort);
});
afterAll(async () => {
  redis?.close();
  await service?.stop();
  rmSync(folder, { recursive: true });
});

async function get(path, headers = {}) {
  const { status, body } = await rest(service.report.httpPort, 'GET', `stores/default/collections/${path}`, {
    headers,
  });
  return { status, ...JSON.parse(body) };
}

async function readAll(key) {
  const pages = [await get(`${key}?count=100`)];
  while (pages.at(-1).next_cursor !== null)
    pages.push(await get(`${key}?count=100&cursor=${pages.at(-1).next_cursor}`));
  expect(pages).toHaveLength(3);
  expect(pages[0]).toMatchObject({ type: key, encoding: 'utf8' });
  return pages.flatMap(({ elements }) => elements);
}

it('pages through every type', async () => {
  await redis.run('RPUSH', 'list', ...NAMES);
  await redis.run('SADD', 'set', ...NAMES);
  await redis.run('HSET', 'hash', ...NAMES.flatMap((name) => [name, `v${name}`]));
  await redis.run('ZADD', 'zset', ...NAMES.flatMap((name, i) => [String(i / 2), name]));
  NAMES.forEach((name, i) => redis.send('XADD', 'stream', `1-${i}`, 'name', name));
  await redis.replies(NAMES.length);
  expect(await readAll('list')).toEqual(NAMES);
  expect((await readAll('set')).toSorted()).toEqual(NAMES.toSorted());
  expect(new Set(await readAll('hash'))).toEqual(new Set(NAMES.map((field) => ({ field, value: `v${field}` }))));
  expect(await readAll('zset')).toEqual(NAMES.map((member, i) => ({ member, score: i / 2 })));
  expect(await readAll('stream')).toEqual(
    NAMES.map((value, i) => ({ id: `1-${i}`, fields: [{ field: 'name', value }] })),
  );
});

it('keeps binary members and infinite scores', async () => {
  await redis.run('ZADD', 'a/b', '-inf', '\xff', '1', 'x');
  expect(await get('a/b')).toMatchObject({
    encoding: 'base64',
    elements: [
      { member: '/w==', score: '-inf' },
      { member: 'eA==', score: 1 },
    ],
  });
  expect(await get('list?count=1&element_encoding=base64')).toMatchObject({ elements: ['ZTA='], next_cursor: '1' });
});

it('refuses missing keys, strings and bad queries', async () => {
  await redis.run('SET', 'text', 'v');
  const paths = ['none', 'text', 'list?cursor=1-1', 'stream?cursor=-', 'list?count=1001', 'list?cursor=1&cursor=2'];
  const problems = await Promise.all(paths.map((path) => get(path)));
  expect(problems.map(({ code }) => code)).toEqual(['NO_SUCH_KEY', 'WRONG_TYPE', ...Array(4).fill('INVALID_REQUEST')]);
});

it('needs the rights of the command that reads the type', async () => {
  await redis.run(...'ACL SETUSER app on >pw %R~list %R~hash %W~set +type +@list +@set'.split(' '));
  const headers = { authorization: `Basic ${btoa('app:pw')}` };
  const replies = await Promise.all(['list', 'hash', 'set', 'zset'].map((key) => get(key, headers)));
  expect(replies.map(({ status }) => status)).toEqual([200, 403, 403, 403]);
});

it('reads sorted sets and streams from their end', async () => {
  expect(await get('zset?reverse=true&count=1&cursor=1')).toMatchObject({ elements: [{ member: 'e298' }] });
  expect(await get('stream?reverse=true&count=1')).toMatchObject({ elements: [{ id: '1-299' }], next_cursor: '1-298' });
  expect(await get('stream?reverse=true&cursor=1-0')).toMatchObject({ elements: [{ id: '1-0' }], next_cursor: null });
  expect(await get('set?reverse=true')).toMatchObject({ code: 'INVALID_REQUEST' });
});

it('summarizes a time series', async () => {
  await redis.run('TS.CREATE', 'heat', 'LABELS', 'room', 'hall');
  await redis.run('TS.MADD', ...Array.from({ length: 1000 }, (_, i) => ['heat', `${5 + i}`, `${i}`]).flat());
  const { body } = await rest(service.report.httpPort, 'GET', 'stores/default/metadata/heat?details=true');
  const { points, ...summary } = JSON.parse(body).series;
  expect(summary).toEqual({ samples: 1000, retention_ms: 0, labels: [{ name: 'room', value: 'hall' }], bucket_ms: 2 });
  expect([points.length, points[0]]).toEqual([500, { time_ms: 5, value: 0.5 }]);
});

it('adds the details that the user has a right to, and logs no refusal', async () => {
  const lines = ['HSET h a 1 b 2', 'HEXPIRE h 3600 FIELDS 1 b', 'BF.RESERVE f 0.02 50 NONSCALING', 'ACL LOG RESET'];
  lines.push('ACL SETUSER some on >pw %R~* ~h +@read +hdel -hpttl -bf.debug -topk.info', 'TOPK.RESERVE top 3');
  for (const line of lines) await redis.run(...line.split(' '));
  const some = { authorization: `Basic ${btoa('some:pw')}` };
  const ttls = async (headers) =>
    Object.fromEntries((await get('h?field_ttls=true', headers)).elements.map((each) => [each.field, each.ttl_ms]));
  const details = async (key, headers) =>
    JSON.parse(
      (await rest(service.report.httpPort, 'GET', `stores/default/metadata/${key}?details=true`, { headers })).body,
    );
  expect(await ttls({})).toEqual({ a: null, b: expect.any(Number) });
  expect(await ttls(some)).toStrictEqual({ a: undefined, b: undefined });
  expect((await details('f', {})).bloom).toEqual({
    capacity: 50,
    items: 0,
    filters: 1,
    expansion: null,
    error_rate: 0.02,
  });
  expect(await details('f', some)).toMatchObject({ allowed_writes: [], bloom: { error_rate: null } });
  expect((await details('top', {})).sketch).toEqual({ k: 3, width: 8, depth: 7, decay: 0.9 });
  expect((await details('top', some)).sketch).toBeUndefined();
  expect((await details('h', some)).allowed_writes).toEqual(['HDEL']);
  expect(await redis.run('ACL', 'LOG')).toEqual([]);
});
