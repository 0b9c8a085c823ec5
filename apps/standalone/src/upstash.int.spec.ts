/** Upstash's protocol and its access rules, against a whole standalone service in this process. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { get } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RunningService } from '#libs/server/service';
import { RawConnection } from '../../../test/support/raw-connection.js';
import { ROOT } from '../../../test/support/source-tree.js';
import { eventually } from '../../../test/support/until.js';
import { startInProcess } from './in-process.support.spec.js';

const TOKEN = 'token-of-the-upstash-tests';
const MIB = 1024 * 1024;

let folder: string;
let service: RunningService;
let admin: RawConnection;

const run = (line: string) => admin.run(...line.split(' '));
const urlOf = (path: string) => `http://127.0.0.1:${service.report.httpPort}/upstash${path}`;
const refused = (status: number, text: string) => [status, { error: expect.stringContaining(text) }];
const result = (value: unknown) => [200, { result: value }];
const untilReply = (line: string, check: (reply: unknown) => void) =>
  eventually(line, async () => check(await run(line)));

async function start(settings: Record<string, string> = {}): Promise<void> {
  folder = mkdtempSync(join(tmpdir(), 'hc-upstash-'));
  service = await startInProcess({ HC_DATA_DIR: folder, ...settings });
  admin = await RawConnection.open(service.report.respPort);
}

async function stop(): Promise<void> {
  admin.close();
  await service.stop();
  rmSync(folder, { recursive: true });
}

/** An array is sent as JSON. */
function request(path: string, body?: unknown, { token = 'default:any', headers = {}, ...init } = {}) {
  const content = body !== undefined && { method: 'POST', body: Array.isArray(body) ? JSON.stringify(body) : body };
  return fetch(urlOf(path), { ...content, ...init, headers: { authorization: `Bearer ${token}`, ...headers } });
}

async function send(...args: Parameters<typeof request>) {
  const response = await request(...args);
  return [response.status, await response.json()];
}

const as = (token: string, path: string, body?: unknown) => send(path, body, { token });

describe('on a server without a login', () => {
  beforeAll(async () => {
    await start();
    await run('STORE CREATE other');
    await run('ACL SETUSER reader on >p:w ~a* &news +@read +subscribe +acl|whoami');
  }, 60_000);
  afterAll(stop);

  it("lets the guide's read-only user read keys, but not list them", async () => {
    const [rule] = /^ACL SETUSER .*/m.exec(readFileSync(join(ROOT, 'docs/guides/upstash.md'), 'utf8'));
    expect(await run(rule.replace('reader', 'guest'))).toBe('OK');
    for (const line of ['GET a', 'HGETALL a', 'JSON.GET a', 'TTL a'])
      expect(await run(`ACL DRYRUN guest ${line}`)).toBe('OK');
    for (const line of [
      'KEYS *',
      'SCAN 0',
      'HISTORY-SCAN 0 0 0',
      'HISTORY a',
      'RANDOMKEY',
      'FT.SEARCH i *',
      'MEMORY PREFIXES',
      'SET a 1',
      'GETDEL a',
    ])
      expect(await run(`ACL DRYRUN guest ${line}`)).toContain('no permissions');
    expect(await run('INFO hypercache')).toContain('default_bypasses_rules:1');
  });

  it.each(['/', '/pipeline', '/redis/pipeline'])('tells a client at %s where the protocol is', async (path) => {
    const [, body] = await send(`/..${path}`, ['PING'], { headers: { 'Upstash-Encoding': 'base64' } });
    expect(body.error).toContain('/upstash');
  });

  it('takes a command from the path, the body and the query, as bytes', async () => {
    expect(await send('/set/%ff%2F?EX=100&NX&_token=x', Uint8Array.of(0xfe, 0))).toEqual(result('OK'));
    expect(await send('/ttl/%ff%2F')).toEqual(result(expect.closeTo(90, -2)));
    expect(await send('/get/%ff%2F', undefined, { headers: { 'Upstash-Encoding': 'base64' } })).toEqual(result('/gA='));
    const raw = await request('/get/%ff%2F', undefined, { headers: { 'Upstash-Response-Format': 'resp2' } });
    expect(Buffer.from(await raw.arrayBuffer()).toString('latin1')).toBe('$2\r\n\xfe\0\r\n');
    expect(raw.headers.get('upstash-sync-token')).toBe('0');
    expect(await send('/ping', '')).toEqual(result('PONG'));
  });

  it('keeps empty arguments of the query, and the digits of a long decimal', async () => {
    expect(await send('/hset/empty?a=&b=')).toEqual(result(2));
    expect(await send('/', '["echo",0.12345678901234567890123]')).toEqual(result('0.12345678901234567890123'));
  });

  it('takes a thousand commands of many words', async () => {
    const [status, replies] = await send('/pipeline', Array(1_000).fill(['EXISTS', ...Array(30).fill('absent')]));
    expect([status, replies.length]).toEqual([200, 1_000]);
  });

  it('returns a popped element although the replies before it are large', async () => {
    await send('/set/big', 'x'.repeat(9 * MIB));
    await send('/rpush/bigs', 'y'.repeat(9 * MIB));
    const [, [, popped]] = await send('/pipeline', [
      ['GET', 'big'],
      ['LPOP', 'bigs'],
      ['DEL', 'big'],
    ]);
    expect(popped.result.length).toBe(9 * MIB);
  });

  it('keeps every digit of a 64-bit integer', async () => {
    const response = await request(
      '/pipeline',
      '[["INCRBY","big",9007199254740993],["ECHO","\\"1\\\\"],["ECHO",true]]',
    );
    expect(await response.text()).toBe('[{"result":9007199254740993},{"result":"\\"1\\\\"},{"result":"true"}]');
  });

  it.each([
    ['', '["GET"', 'cannot be read as JSON'],
    ['', [], 'must be a JSON array'],
    ['', ['SET', 'k', null], 'argument 2 must be'],
    ['', ['SET', 'k', '\ud800'], 'not valid Unicode'],
    ['', ['GET'], 'wrong number of arguments'],
    ['/pipeline', ['GET', 'k'], 'each of them an array'],
    ['/pipeline', [Array(250_001).fill(1)], 'more than 250000 JSON values'],
    ['/get/%zz', undefined, 'hexadecimal'],
    ['/post', undefined, "unknown command 'post'"],
    ['/subscribe', undefined, 'wrong number of arguments'],
  ])('explains a bad request to %j (%#)', async (path, body, text) => {
    expect(await send(path, body)).toEqual(refused(400, text));
  });

  it('refuses other methods, and a body that is too large', async () => {
    expect(await send('/get/k', undefined, { method: 'DELETE' })).toEqual(refused(405, 'DELETE'));
    expect(await send('', ['SET', 'k', 'x'.repeat(8 * MIB)])).toEqual(refused(413, 'longer than'));
  });

  it('refuses the commands that change a connection, and runs the rest of their pipeline', async () => {
    const lines = ['SELECT 1', 'AUTH x', 'WATCH k', 'MONITOR', 'MULTI', 'HELLO 3', 'RESET', 'QUIT', 'SUBSCRIBE c'];
    lines.push('CLIENT REPLY OFF', 'CONSISTENCY one', 'CONSISTENCY one SELECT 1');
    const error = { error: expect.stringContaining('is not available over HTTP') };
    const commands = ['SET p 1', ...lines, 'CONSISTENCY one GET p'].map((line) => line.split(' '));
    expect(await send('/pipeline', commands)).toEqual([
      200,
      [{ result: 'OK' }, ...lines.map(() => error), { result: '1' }],
    ]);
  });

  it.each([['GET'], ['EXEC'], ['NOSUCH']])('discards a transaction with a bad %s', async (name) => {
    expect(await send('/multi-exec', [['SET', 'discarded', 1], [name]])).toEqual(refused(400, 'ERR'));
    expect(await run('EXISTS discarded')).toBe(0);
  });

  it('selects a store by its URL', async () => {
    expect(await send('/stores/other', ['SET', 'placed', 1])).toEqual(result('OK'));
    expect(await send('/stores/other/multi-exec', [['GET', 'placed']])).toEqual([200, [{ result: '1' }]]);
    expect(await send('/get/placed')).toEqual(result(null));
    expect(await send('/stores/absent/get/placed')).toEqual(refused(404, 'no store'));
  });

  it("runs a confined user's requests in its store, and never in another", async () => {
    await run('ACL SETUSER team on >pw store=team ~* &* privatechannels +@all -select');
    expect(await as('team:pw', '/set/own/0')).toEqual(refused(404, 'no store'));
    await run('STORE CREATE team');
    expect(await as('team:pw', '/incr/own')).toEqual(result(1));
    expect(await as('team:pw', '/multi-exec', [['INCR', 'own'], ['DBSIZE']])).toEqual([
      200,
      [{ result: 2 }, { result: 1 }],
    ]);
    expect(await as('team:pw', '/stores/team/get/own')).toEqual(result('2'));
    expect(await as('team:pw', '/stores/default/get/own')).toEqual(refused(403, 'NOPERM'));
    expect(await send('/get/own')).toEqual(result(null));
  });

  it('replaces the replies beyond the limit with errors', async () => {
    expect(await send('/set/large', 'x'.repeat(9 * MIB))).toEqual(result('OK'));
    const [, [first, ...others]] = await send('/pipeline', [
      ['GET', 'large'],
      ['GET', 'large'],
      ['DEL', 'large'],
    ]);
    expect(first.result.length).toBe(9 * MIB);
    expect(others).toEqual([{ error: expect.stringContaining('was executed') }, { result: 1 }]);
  });

  it('changes nothing without a bearer token, or for another origin or host', async () => {
    for (const headers of [{}, { authorization: 'Bearer ' }, { authorization: `Basic ${btoa('default:x')}` }])
      expect((await fetch(urlOf('/set/guarded/1?_token=any'), { headers })).status).toBe(401);
    const origin = 'https://page.example';
    expect(await send('/set/guarded/1', undefined, { headers: { origin } })).toMatchObject(refused(403, origin));
    const headers = { host: 'page.example', authorization: 'Bearer any' };
    const status = new Promise((resolve) =>
      get(urlOf('/set/guarded/1'), { headers }, (reply) => resolve(reply.resume().statusCode)),
    );
    expect(await status).toBe(403);
    expect(await run('EXISTS guarded')).toBe(0);
  });

  it('gives a token that names a user only the rights of that user', async () => {
    await run('MSET a1 mine string secret');
    expect(await as('reader:p:w', '/get/a1')).toEqual(result('mine'));
    expect(await as('reader:p:w', '/scan/0/withtype/count/1000')).toEqual(result(['0', ['a1', 'string']]));
    for (const path of ['/set/a1/x', '/get/string', '/subscribe/private'])
      expect(await as('reader:p:w', path)).toEqual(refused(400, 'NOPERM'));
    expect(await as('reader:p:w', '/stores/other/get/a1')).toEqual(refused(403, 'NOPERM'));
    expect(await as('reader:wrong', '/set/a1/x')).toEqual(refused(401, 'WRONGPASS'));
    for (const token of ['nobody:x', 'reader', 'pw', ':pw'])
      expect(await as(token, '/set/a1/x')).toEqual(refused(401, 'WRONGPASS'));
    expect(await run('GET a1')).toBe('mine');
  });

  it('runs no command of a transaction if the user lacks MULTI', async () => {
    await run('ACL SETUSER writer on >pw ~* +set');
    expect(await as('writer:pw', '/multi-exec', [['SET', 'loose', 1]])).toEqual(refused(400, 'NOPERM'));
    expect(await run('EXISTS loose')).toBe(0);
  });

  it('serves a blocking command, and ends it when its client disconnects', async () => {
    const blocked = (count: number) =>
      untilReply('INFO clients', (text) => expect(text).toContain(`blocked_clients:${count}`));
    const popped = send('/blpop/jobs/0');
    await blocked(1);
    await run('RPUSH jobs first');
    expect(await popped).toEqual(result(['jobs', 'first']));
    const leaving = new AbortController();
    const aborted = send('/blpop/jobs/0', undefined, { signal: leaving.signal }).catch(String);
    await blocked(1);
    leaving.abort();
    expect(await aborted).toContain('aborted');
    await blocked(0);
    await run('RPUSH jobs second');
    expect(await run('LLEN jobs')).toBe(1);
    await untilReply('INFO clients', (text) => expect(text).toContain('connected_clients:1\r'));
  });

  it('ends a subscription when its client disconnects', async () => {
    const response = await request('/subscribe/left');
    expect(await run('PUBLISH left hello')).toBe(1);
    await response.body.cancel();
    await untilReply('PUBLISH left hello', (count) => expect(count).toBe(0));
  });

  it.each(['resetchannels', 'off'])('ends a subscription when its user gets the rule %s', async (rule) => {
    await run('ACL SETUSER listener on >pw &news +subscribe');
    const response = await request('/subscribe/news', undefined, { token: 'listener:pw' });
    const events = response.text().catch(() => 'cut');
    await run(`ACL SETUSER listener ${rule}`);
    await run('PUBLISH news secret');
    expect(await events).toMatch(/^(?:data: subscribe,news,1\n\n|cut)$/);
  });

  it('disconnects a subscriber that does not read', async () => {
    const socket = connect(service.report.httpPort, '127.0.0.1').on('error', () => undefined);
    socket.write(
      'GET /upstash/subscribe/slow HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer default:any\r\n\r\n',
    );
    await untilReply('PUBLISH slow x', (count) => expect(count).toBe(1));
    const message = 'x'.repeat(MIB);
    let receivers: unknown = 1;
    for (let i = 0; i < 100 && receivers === 1; i++) receivers = await admin.run('PUBLISH', 'slow', message);
    socket.destroy();
    expect(receivers).toBe(0);
  });

  it('counts commands, and lists them in the slow log', async () => {
    await run('CONFIG SET slowlog-log-slower-than 0');
    await send('/getdel/logged');
    expect(await run('INFO commandstats')).toContain('cmdstat_getdel:calls=1,');
    await untilReply('SLOWLOG GET', (entries) =>
      expect(JSON.stringify(entries)).toMatch(/"getdel","logged"],"127.0.0.1:/i),
    );
  });
});

describe('on a server with a REST token', () => {
  beforeAll(() => start({ HC_SECURITY_REST_TOKENS: TOKEN }), 60_000);
  afterAll(stop);

  it('refuses users without a password', async () => {
    for (const token of ['any', 'default:any']) expect(await as(token, '/ping')).toEqual(refused(401, 'WRONGPASS'));
    expect(await as(TOKEN, '/ping')).toEqual(result('PONG'));
  });

  it('lets the token create no login that `default` could not create', async () => {
    await run('ACL SETUSER root on >pw ~* &* +@all');
    await run('ACL SETUSER default -@admin');
    try {
      expect(await as(TOKEN, '/acl/setuser/made/on/nopass')).toEqual(refused(400, 'NOPERM'));
    } finally {
      expect(await as('root:pw', '/', ['ACL', 'SETUSER', 'default', '+@all'])).toEqual(result('OK'));
    }
  });

  it('tries the password of `default` before a user, and logs only failed logins', async () => {
    await run('ACL SETUSER app on >pw +@all');
    await admin.run('ACL', 'SETUSER', 'default', '>app:two words');
    await run('ACL LOG RESET');
    expect(await as('app:two words', '/acl/whoami')).toEqual(result('default'));
    expect(await as('app:pw', '/acl/whoami')).toEqual(result('app'));
    expect(await run('ACL LOG')).toEqual([]);
    for (const token of ['app:wrong', 'wrong']) expect(await as(token, '/ping')).toEqual(refused(401, 'WRONGPASS'));
    expect(await run('ACL LOG')).toEqual(['default', 'app'].map((name) => expect.arrayContaining(['auth', name])));
  });

  it('gives the token all data, but no way to create a login', async () => {
    expect(await as(TOKEN, '/acl/setuser/made/on/nopass')).toEqual(refused(400, 'NOPERM'));
    const response = await request('/subscribe/news', undefined, { token: TOKEN });
    await run('ACL SETUSER default resetkeys resetchannels');
    expect(await as(TOKEN, '/set/k/v')).toEqual(result('OK'));
    expect(await as(TOKEN, '/publish/news/hello')).toEqual(result(1));
    await response.body.cancel();
  });

  it('ends its subscriptions when it stops', async () => {
    const response = await request('/psubscribe/*', undefined, { token: TOKEN });
    await stop();
    await start();
    expect(await response.text()).toBe('data: psubscribe,*,1\n\n');
  }, 60_000);
});
