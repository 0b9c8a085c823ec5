// JSON documents over REST, on a standalone server.
import { withRaw } from '../client-cases/target.js';
import { type Standalone, startStandalone } from '../support/hypercache.js';

const JSON_BODY = { 'Content-Type': 'application/json' };
const TEXT = '{"z":9223372036854775807,"2":"é","list":[1]}';

let standalone: Standalone;
beforeAll(async () => {
  standalone = await startStandalone();
}, 120_000);
afterAll(() => standalone?.stop());

const redis = (...words: string[]) => withRaw(standalone.service.ports.respPort, (raw) => raw.run(...words));

function send(method: string, path: string, body?: string, headers: Record<string, string> = {}): Promise<Response> {
  const url = `http://127.0.0.1:${standalone.service.ports.httpPort}/api/v1/stores/default/documents/${path}`;
  return fetch(url, { method, headers: { ...JSON_BODY, ...headers }, ...(body !== undefined && { body }) });
}

const status = async (...request: Parameters<typeof send>) => (await send(...request)).status;
const text = async (path: string) => (await send('GET', path)).text();

it('writes, reads, patches and deletes a document without changing its text', async () => {
  expect(await status('PUT', 'a/b%20c', TEXT)).toBe(204);
  const response = await send('GET', 'a/b%20c');
  expect([response.headers.get('content-type'), await response.text()]).toEqual(['application/json', TEXT]);
  expect(await redis('JSON.ARRLEN', 'a/b c', 'list')).toBe(1);
  expect(await status('PUT', 'a/b%20c?path=$.list[0]', '{"n":2}')).toBe(204);
  expect(await status('PATCH', 'a/b%20c', '[]', { 'Content-Type': 'application/json-patch+json' })).toBe(415);
  expect(await status('PATCH', 'a/b%20c', '{"z":null}', { 'Content-Type': 'application/merge-patch+json' })).toBe(204);
  expect(await status('DELETE', 'a/b%20c?path=$["2"]')).toBe(204);
  expect([await text('a/b%20c'), await text('a/b%20c?path=$..n')]).toEqual(['{"list":[{"n":2}]}', '[2]']);
  expect(await status('DELETE', 'a/b%20c')).toBe(204);
  expect([await status('GET', 'a/b%20c'), await status('DELETE', 'a/b%20c')]).toEqual([404, 404]);
});

it.each(['noescape', 'NoEscape', 'indent'])(
  'reads the member %s, whose name is an option of JSON.GET',
  async (name) => {
    await send('PUT', 'options', `{"${name}":1}`);
    expect(await text(`options?path=${name}`)).toBe('1');
    expect(await status('GET', 'options?path=')).toBe(400);
  },
);

it('takes a document with more values and levels than other bodies may have', async () => {
  const large = `${'['.repeat(100)}${'1,'.repeat(200_000)}1${']'.repeat(100)}`;
  expect(await status('PUT', 'large', large)).toBe(204);
  expect((await text('large')) === large).toBe(true);
});

it('refuses invalid requests and unmet conditions, and changes nothing', async () => {
  await redis('SET', 'string', 'v');
  expect(await status('PUT', 'doc', '{}', { 'If-Match': '*' })).toBe(412);
  expect(await status('PUT', 'doc', '{}', { 'If-None-Match': '*' })).toBe(204);
  expect([
    await status('PUT', 'doc', '1', { 'If-None-Match': '*' }),
    await status('PUT', 'doc', '1', { 'If-Match': '"tag"' }),
    await status('DELETE', 'doc', undefined, { 'If-Match': '"tag"' }),
    await status('PUT', 'doc', '{'),
    await status('PUT', 'doc?path=$[', '1'),
    await status('PUT', 'doc?path=$.a.b', '1'),
    await status('PUT', 'doc', '1', { 'Content-Type': 'text/plain' }),
    await status('PUT', 'string', '1'),
  ]).toEqual([412, 400, 400, 400, 400, 404, 415, 409]);
  expect(await text('doc')).toBe('{}');
});

it("needs the rights for the route's command and key", async () => {
  await redis('JSON.SET', 'shared', '$', '1');
  await redis('ACL', 'SETUSER', 'reader', 'on', '>secret', '~shared', '+@json', '-@write');
  const headers = { Authorization: `Basic ${btoa('reader:secret')}` };
  expect([
    await status('GET', 'shared', undefined, headers),
    await status('GET', 'other', undefined, headers),
    await status('PUT', 'shared', '2', headers),
    await status('PATCH', 'shared', '2', headers),
    await status('DELETE', 'shared', undefined, headers),
  ]).toEqual([200, 403, 403, 403, 403]);
});

it('writes a document only while it has the tag of a read, and with a TTL', async () => {
  expect(await status('PUT', 'tagged?ttl_ms=3600000', '{"a":1,"b":1}', { 'If-None-Match': '*' })).toBe(204);
  const headers = { 'If-Match': (await send('GET', 'tagged?path=a')).headers.get('etag')! };
  await redis('JSON.SET', 'tagged', 'b', '2');
  expect([
    await status('PUT', 'tagged?path=a', '{', headers),
    await status('PUT', 'tagged?path=a', '2', headers),
    await status('PUT', 'tagged?path=a', '3', headers),
    await status('PUT', 'tagged?path=c', '3', headers),
    await status('PUT', 'missing', '3', headers),
    await status('PUT', 'tagged?ttl_ms=1', '3', { 'If-None-Match': '*' }),
    await status('PUT', 'tagged?ttl_ms=0', '3'),
  ]).toEqual([400, 204, 412, 412, 412, 412, 400]);
  expect(await text('tagged')).toBe('{"a":2,"b":2}');
  expect(await redis('TTL', 'tagged')).toBeGreaterThan(3000);
});

it('edits an element of a collection only on its conditions', async () => {
  const edit = (key: string, line: string, conditions: object) => {
    const [command, ...words] = line.split(' ');
    return status('POST', `../collections/${key}`, JSON.stringify({ command, arguments: words, ...conditions }));
  };
  await redis('HSET', 'hash', 'f', 'old');
  await redis('ZADD', 'zset', 'inf', 'top', '0.0000001', 'low');
  expect([
    await edit('hash', 'HSET f new', { expected: 'other' }),
    await edit('hash', 'HSET f new g new', { expected: 'old' }),
    await edit('hash', 'HSET f new', { exists: false }),
    await edit('hash', 'HSET f new', { expected: 'old', exists: true }),
    await edit('gone', 'HSET f new', { exists: true }),
    await edit('zset', 'ZADD 1 top 2 low', { expected: 'inf' }),
    await edit('zset', 'ZADD x top', { expected: 'inf' }),
    await edit('zset', 'ZADD 1 top', { expected: 'inf' }),
    await edit('zset', 'ZREM none', { expected: 'x' }),
    await edit('zset', 'ZREM low', { expected: '1e-7' }),
  ]).toEqual([412, 400, 412, 200, 404, 400, 400, 200, 412, 200]);
  expect([await redis('HGETALL', 'hash'), await redis('ZRANGE', 'zset', '0', '-1', 'WITHSCORES')]).toEqual([
    ['f', 'new'],
    ['top', '1'],
  ]);
  expect(await redis('EXISTS', 'gone')).toBe(0);
});
