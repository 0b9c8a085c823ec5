/** Logins and ACL rules over REST, against a whole standalone service in this process. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { GatewayClusterView } from '#libs/hosts/gateway-host';
import type { RunningService } from '#libs/server/service';
import { RawConnection } from '../../../test/support/raw-connection.js';
import { startInProcess } from './in-process.support.spec.js';

const KEYS = 'stores/default/keys';
const TOKEN = 'token-of-tests';
/** Long enough for the gateway to share its source with the storage node instead of sending it. */
const LIBRARY = "#!lua name=kept\nredis.register_function('seven', function() return 7 end)".padEnd(2000);

let folder: string;
let service: RunningService | undefined;
let admin: RawConnection;

async function stop(): Promise<void> {
  admin?.close();
  await service?.stop();
  service = undefined;
}

/** Starts a service on the folder of the previous one. */
async function restart(more: Record<string, string> = {}, argv: string[] = []): Promise<void> {
  await stop();
  service = await startInProcess({ HC_DATA_DIR: folder, ...more }, argv);
  admin = await RawConnection.open(service.report.respPort);
  if ('HC_PASSWORD' in more) await run(`AUTH ${Buffer.from(more['HC_PASSWORD']).toString('latin1')}`);
}

async function run(line: string): Promise<void> {
  expect([line, await admin.run(...line.split(' '))]).toEqual([line, expect.not.stringMatching(/^-/)]);
}

const url = (path: string): string => `http://127.0.0.1:${service?.report.httpPort}${path}`;

/** `login` is `user:password` or a token. `route` is a method and a path below /api/v1. */
function send(login: string | undefined, route: string, body?: unknown, more = {}): Promise<Response> {
  const [method, path] = route.split(' ');
  const authorization = login?.includes(':') ? `Basic ${Buffer.from(login).toString('base64')}` : `Bearer ${login}`;
  const headers = { 'content-type': 'application/json', ...(login !== undefined && { authorization }), ...more };
  return fetch(url(`/api/v1/${path}`), { method, headers, ...(body !== undefined && { body: JSON.stringify(body) }) });
}

async function status(...request: Parameters<typeof send>): Promise<number> {
  const response = await send(...request);
  await response.body?.cancel();
  return response.status;
}

async function allRoutes(): Promise<string[]> {
  const { paths } = (await (await fetch(url('/docs-json'))).json()) as { paths: Record<string, object> };
  return Object.entries(paths).flatMap(([path, methods]) =>
    Object.keys(methods).map(
      (method) => `${method.toUpperCase()} ${path.slice('/api/v1/'.length).replaceAll(/{\w+}/g, 'x')}`,
    ),
  );
}

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'hc-access-'));
});
afterAll(async () => {
  await stop();
  rmSync(folder, { recursive: true });
});

describe('a restarted standalone service', () => {
  it('accepts rules and functions as soon as it is ready, and its stored users keep their rights', async () => {
    await restart();
    await run('ACL SETUSER old on >pw ~* &* +@all');
    await restart({ HC_PASSWORD: 'pässword' });
    expect(await admin.run('FUNCTION', 'LOAD', LIBRARY)).toBe('kept');
    await run('ACL SETUSER app on >pw store=default store=app-* ~a* %W~w* +@all -@admin +store|create');
    expect(await admin.run('ACL', 'DRYRUN', 'old', 'FLUSHALL')).toBe('OK');
  }, 30_000);
});

describe('REST with a password', () => {
  it('needs a login on every route, and rights on every route', async () => {
    await run('ACL SETUSER nobody on >pw');
    const routes = await allRoutes();
    expect(routes.length).toBeGreaterThan(30);
    for (const route of routes) {
      const statuses = [
        await status(undefined, route),
        await status('nobody:wrong', route),
        await status('nobody:pw', route),
      ];
      // These two describe the caller's own rights, and hold no data.
      const isForAnyUser = route === 'GET session' || route === 'GET commands';
      expect([route, statuses]).toEqual([route, [401, 401, isForAnyUser ? 200 : 403]]);
    }
  }, 30_000);

  it('serves a user with all rights on every route', async () => {
    for (const route of await allRoutes())
      expect([route, [401, 403].includes(await status('old:pw', route))]).toEqual([route, false]);
  }, 30_000);

  it('asks for Basic, takes the password of default, and leaves health checks open', async () => {
    expect((await send(undefined, 'GET stores')).headers.get('www-authenticate')).toMatch(/^Basic realm=/);
    for (const login of ['default:pässword', ':pässword']) expect(await status(login, 'GET stores')).toBe(200);
    for (const path of ['/healthz', '/readyz']) expect((await fetch(url(path))).status).toBe(200);
  });

  it('applies key patterns, however the key is written', async () => {
    expect(await status('app:pw', `PUT ${KEYS}/a1`, 1)).toBe(201);
    expect(await status('app:pw', `GET ${KEYS}/%611`)).toBe(200);
    expect(await status('app:pw', `PUT ${KEYS}/w1`, 1)).toBe(201);
    // In base64url, `aGk` is the key `hi`.
    for (const route of [
      `GET ${KEYS}/w1`,
      `HEAD ${KEYS}/b`,
      `DELETE ${KEYS}/b`,
      `GET ${KEYS}/aGk?encoding=base64url`,
      `GET ${KEYS}/b?at=-1s`,
      'GET stores/default/history/b',
      'GET stores/default/changes',
    ]) {
      expect([route, await status('app:pw', route)]).toEqual([route, 403]);
    }
    expect(await status('app:pw', 'POST stores/default/restore', { to: '-1s', match: '*' })).toBe(403);
    expect(JSON.stringify(await admin.run('ACL', 'LOG', '1'))).toMatch(/name=rest cmd=restore-to user=app/);
  });

  it('reports and deletes by prefix only the keys of the user, whatever their bytes', async () => {
    const json = async (login: string, route: string, body?: unknown) => (await send(login, route, body)).json();
    const [memory, unlink] = ['GET stores/default/memory?database=7', 'POST stores/default/unlink?database=7'];
    await run('SELECT 7');
    await admin.run('MSET', Uint8Array.of(0x61, 0xff, 0x3a, 0x31), 'v', 'a:1', 'v', 'w:1', 'v', 'b:1', 'v');
    await run('SELECT 0');
    await run('ACL SETUSER cleaner on >pw ~a* %W~w* +memory|prefixes +unlink-match');
    expect(await json('cleaner:pw', memory)).toMatchObject({
      keys: 2,
      types: { string: 2 },
      prefixes: [
        { prefix: 'Yf86', prefix_encoding: 'base64', database: 7, no_expiry_share: 1 },
        { prefix: 'a:', prefix_encoding: 'utf8' },
      ],
    });
    expect(await json('cleaner:pw', `${memory}&prefix=Yf86&encoding=base64url`)).toMatchObject({ keys: 1 });
    expect(await json('cleaner:pw', unlink, { match: '*', dry_run: true })).toEqual({ keys: 3 });
    expect(await json('cleaner:pw', unlink, { match: 'Yf86Kg==', encoding: 'base64' })).toEqual({ keys: 1 });
    expect(await status('cleaner:pw', unlink, { match: '*', dryrun: true })).toBe(400);
    expect(await json('cleaner:pw', unlink, { match: '*' })).toEqual({ keys: 2 });
    expect(await json('old:pw', unlink, { match: '*' })).toEqual({ keys: 1 });
  });

  it('plans a change of prefixes only for a user who may read all keys', async () => {
    const plan = () => status('planner:pw', 'PATCH stores/default', { together: ['b:'], dry_run: true });
    await run('ACL SETUSER planner on >pw ~a* +store');
    expect(await plan()).toBe(403);
    await run('ACL SETUSER planner %R~*');
    expect(await plan()).toBe(200);
  });

  it.each([
    ['set', { value: 'v' }, 201],
    ['get', {}, 200],
    ['delete', {}, 204],
  ])('checks each entry of batch/%s', async (kind, fields, allowed) => {
    const entries = ['a2', 'b2'].map((key) => ({ key, ...fields }));
    const reply = await (await send('app:pw', `POST stores/default/batch/${kind}`, { entries })).json();
    expect(reply).toMatchObject({ results: [{ status: allowed }, { status: 403, error: { code: 'NO_PERMISSION' } }] });
    expect(await admin.run('EXISTS', 'b2')).toBe(0);
  });

  it('applies store rules', async () => {
    await run('STORE CREATE other');
    expect(await status('app:pw', 'POST stores', { name: 'mine' })).toBe(403);
    expect(await status('app:pw', 'POST stores', { name: 'app-1' })).toBe(201);
    for (const route of ['GET stores/other', 'GET stores/other/stats', 'GET stores/other/keys/a1']) {
      expect([route, await status('app:pw', route)]).toEqual([route, 403]);
    }
    expect(await (await send('app:pw', 'GET stores')).json()).toMatchObject({
      stores: [{ name: 'default' }, { name: 'app-1' }],
    });
  });

  it('hides the settings and the state of nodes, which cover all stores, from a confined user', async () => {
    await run('ACL SETUSER reader on >pw +config|get');
    await run('ACL SETUSER team on >pw store=other ~* +@all');
    for (const route of ['GET config', 'GET cluster/nodes/~self/state'])
      expect([route, await status('reader:pw', route), await status('team:pw', route)]).toEqual([route, 200, 403]);
    expect(await (await send('team:pw', 'GET session')).text()).not.toMatch(/GET config|\/state/);
  });

  it('lets a team change its feed, history and prefixes, and none of its limits', async () => {
    await run('STORE CREATE kept MAXMEMORY 8mb');
    await run('ACL SETUSER keeper on >pw store=kept ~* +@all -@admin +store|alter');
    const patch = (body: object, store = 'kept') => status('keeper:pw', `PATCH stores/${store}`, body);
    for (const body of [{ changes: 'keys' }, { together: ['a:'] }, { history_ms: 3_600_000 }])
      expect([body, await patch(body), await patch(body, 'other')]).toEqual([body, 200, 403]);
    const limits = [{ memory_limit_bytes: 0 }, { max_history_bytes: 2 ** 40 }, { filter: { enabled: true } }];
    for (const body of limits)
      expect([body, await patch(body), await patch({ ...body, changes: 'off' })]).toEqual([body, 403, 403]);
    expect(await (await send('keeper:pw', 'GET stores/kept')).json()).toMatchObject({
      memory_limit_bytes: 8 * 2 ** 20,
      changes: 'keys',
      history_ms: 3_600_000,
      together: expect.arrayContaining(['a:']),
    });
    await run('STORE DROP kept');
  }, 30_000);

  it('names no other store on any route to a team whose store is missing, while stores are unavailable', async () => {
    await run('STORE CREATE SECRET');
    await run('ACL SETUSER homeless on >pw store=x ~* &* +@all');
    const outage = { state: 'ok', partitions: 0, slots: 0, refusedStores: ['SECRET', 'x'] };
    const coverage = mock.method(GatewayClusterView.prototype, 'coverage', () => outage);
    const headers = { authorization: 'Bearer homeless:pw' };
    const leaks: string[] = [];
    const check = async (name: string, response: Response) => {
      expect([name, response.status]).not.toEqual([name, 401]);
      if ((await response.text()).includes('SECRET')) leaks.push(name);
    };
    for (const route of await allRoutes()) {
      for (const body of /^(GET|HEAD)/.test(route) ? [undefined] : [{}, { keys: ['k'] }, { enabled: true }])
        await check(route, await send('homeless:pw', route, body));
    }
    for (const path of ['/upstash/get/k', '/upstash/stores/x/get/k', '/upstash/stores/y/get/k'])
      await check(path, await fetch(url(path), { headers }));
    const refusedFor = async (login: string) => (await (await send(login, 'GET cluster')).json()).refused_stores;
    const refused = [await refusedFor('homeless:pw'), await refusedFor('old:pw')];
    coverage.mock.restore();
    await run('STORE DROP SECRET');
    expect([[...new Set(leaks)], refused]).toEqual([[], [['x'], outage.refusedStores]]);
  }, 30_000);

  it('turns off and names the users of a dropped store', async () => {
    await run('STORE CREATE leaving');
    await run('ACL SETUSER leaver on >pw store=leaving ~* +@all');
    const response = await send('old:pw', 'DELETE stores/leaving');
    expect([response.status, await response.text()]).toEqual([200, '{"disabled_users":["leaver"]}']);
    expect(await status('leaver:pw', 'GET session')).toBe(401);
  });

  it('gives advice only with the right to STORE ADVICE', async () => {
    await run('ACL SETUSER advised on >pw ~* +store|list');
    expect(await status('advised:pw', 'GET cluster/advice')).toBe(403);
    await run('ACL SETUSER advised +store|advice');
    expect(await (await send('advised:pw', 'GET cluster/advice')).json()).toEqual({ advice: [] });
  });

  it('lists only the hot keys that the user may read', async () => {
    await run('ACL SETUSER dan on >pw ~shop:* store=other +hotkeys');
    await run('CONFIG RESETSTAT');
    for (const line of ['GET shop:1', 'GET shop:1', 'SELECT other', 'GET private', 'GET private', 'GET shop:2'])
      await run(line);
    await run('SELECT default');
    const reply = await (await send('dan:pw', 'GET cluster/hotkeys?count=1')).json();
    expect(reply).toMatchObject({ keys: [{ key: 'shop:2', store: 'other' }] });
    expect(await status('dan:pw', 'GET cluster/hotkeys?store=other')).toBe(200);
    expect(await status('dan:pw', 'GET cluster/hotkeys?store=default')).toBe(403);
  });

  it('needs CONSISTENCY for the consistency header', async () => {
    await run('ACL SETUSER getter on >pw ~* +get');
    expect(await status('getter:pw', `GET ${KEYS}/a1`)).toBe(200);
    expect(await status('getter:pw', `GET ${KEYS}/a1`, undefined, { 'x-consistency': 'one' })).toBe(403);
  });

  it.each([
    ['-select', false],
    ['-select +select|0', false],
    ['-select allstores', false],
    ['-select (store=other ~x +ping)', false],
    ['', true],
    ['-select +select|other', true],
    ['-select (+select)', true],
    ['-select store=default store=oth*', true],
    ['-select store=*', true],
  ])('needs a store rule or SELECT for the entries of a named store: %j', async (rules, isAllowed) => {
    await run('STORE ALTER other CHANGES values');
    await run(`ACL SETUSER sel reset on >pw ~* +@all -monitor ${rules.replace(/\(.*/, '')}`.trim());
    if (rules.includes('('))
      expect(await admin.run('ACL', 'SETUSER', 'sel', rules.slice(rules.indexOf('(')))).toBe('OK');
    const routes = (await allRoutes()).filter((route) =>
      /stores\/[^/]+\/(keys|collections|scan|memory|unlink|metadata|ttl|history|restore|batch|changes)/.test(route),
    );
    expect(routes.length).toBeGreaterThan(12);
    for (const route of routes.map((each) => each.replace(/stores\/[^/]+/, 'stores/other')))
      expect([route, (await status('sel:pw', route)) !== 403]).toEqual([route, isAllowed]);
    for (const route of [`GET ${KEYS}/a1`, 'GET stores/other', 'GET stores/other/stats'])
      expect([route, await status('sel:pw', route)]).toEqual([route, 200]);
  });

  it.each([
    'DELUSER feed',
    'SETUSER feed -select',
    'SETUSER feed -xread',
    'SETUSER feed resetkeys ~a*',
    'SETUSER feed off',
  ])('ends a stream of changes after ACL %s', async (change) => {
    await run('STORE ALTER other CHANGES values');
    await run('ACL SETUSER feed reset on >pw %R~* +xread +select');
    const response = await send('feed:pw', 'GET stores/other/changes');
    expect(response.status).toBe(200);
    await run(`ACL ${change}`);
    expect(await status('old:pw', 'PUT stores/other/keys/later', 1)).toBeLessThan(300);
    expect(await response.text()).not.toContain('later');
  });
});

describe('REST after a restart', () => {
  it('keeps stored rules, applies configured ones, and is open with security.rest_open', async () => {
    const file = join(folder, 'users.yaml');
    writeFileSync(file, "security:\n  users:\n    - { name: conf, password: pw, rules: '~c* +get' }\n");
    await restart({ HC_PASSWORD: 'secret', HC_REST_OPEN: 'true' }, ['--config', file]);
    expect(await status(undefined, `GET ${KEYS}/w1`)).toBe(200);
    expect(await status('proxy:user', `GET ${KEYS}/w1`)).toBe(401);
    expect(await status('app:pw', `GET ${KEYS}/w1`)).toBe(403);
    expect([await status('conf:pw', `GET ${KEYS}/c1`), await status('conf:pw', `GET ${KEYS}/a1`)]).toEqual([404, 403]);
  }, 30_000);

  it('has the functions that were loaded before', async () => {
    expect(await admin.run('FCALL', 'seven', '0')).toBe(7);
  });

  it('follows the user default at run time', async () => {
    await restart();
    const stream = await send(undefined, 'GET stores/other/changes');
    await run('CONFIG SET requirepass pw');
    expect(await stream.text()).toContain(': following');
    expect([await status(undefined, 'GET stores'), await status(':pw', 'GET stores')]).toEqual([401, 200]);
    await run('CONFIG SET requirepass ');
    expect(await status(undefined, 'GET stores')).toBe(200);
    await run('ACL SETUSER default -store|drop');
    expect(await status(undefined, 'DELETE stores/other')).toBe(403);
  }, 30_000);

  it('takes tokens and users, but no user without a password instead of a token', async () => {
    await restart({ HC_REST_TOKENS: TOKEN });
    const logins = [undefined, 'default:any', TOKEN, 'old:pw'];
    expect(await Promise.all(logins.map((login) => status(login, 'GET config')))).toEqual([401, 401, 200, 200]);
  }, 30_000);
});

describe('a server whose user default needs no password', () => {
  const statuses = (login: string): Promise<number[]> =>
    Promise.all([
      status(login, 'GET stores'),
      fetch(url('/upstash/dbsize'), { headers: { authorization: `Bearer ${login}` } }).then((reply) => reply.status),
    ]);

  it('serves no wrong login as default, not even that of the last deleted user', async () => {
    await restart({ HC_DATA_DIR: join(folder, 'open') });
    expect(await statuses('any')).toEqual([200, 200]);
    await run('ACL SETUSER team on >pw ~* +@all');
    for (const login of ['taem:pw', 'team', 'pw', ':pw', 'team:wrong'])
      expect([login, ...(await statuses(login))]).toEqual([login, 401, 401]);
    for (const login of ['team:pw', 'default:any']) expect(await statuses(login)).toEqual([200, 200]);
    expect(await status(undefined, 'GET stores')).toBe(200);
    await run('ACL DELUSER team');
    expect([await statuses('team:pw'), await statuses('any')].flat()).toEqual([401, 401, 200, 200]);
  }, 30_000);
});

describe('one start without the configuration', () => {
  it('brings back no user that was off or deleted, and no replaced password', async () => {
    const names = ['locked', 'deleted', 'changed', 'both'];
    const bare = { HC_DATA_DIR: join(folder, 'bare') };
    const users = JSON.stringify(names.map((name) => ({ name, password: 'pw' })));
    const configured = { ...bare, HC_PASSWORD: 'secret', HC_SECURITY_USERS: users };
    await restart(configured);
    for (const line of ['SETUSER locked off', 'DELUSER deleted', 'SETUSER changed resetpass >new', 'SETUSER both off'])
      await run(`ACL ${line}`);
    await restart(bare);
    await run('ACL DELUSER both');
    expect(await admin.run('ACL', 'USERS')).toEqual(['default']);
    await restart(configured);
    const logins = [...names.map((name) => `${name}:pw`), 'changed:new'];
    expect(await Promise.all(logins.map((login) => status(login, 'GET stores')))).toEqual([401, 401, 401, 401, 200]);
  }, 30_000);
});
