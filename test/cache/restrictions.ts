// The behaviour of the Redis and HyperCache backends under a server's rules: logins, ACLs and a value limit of 1 MiB.
import { Redis } from 'ioredis';
import { type Cache, ValueTooLargeError } from '#libs/cache';
import { readText } from '../support/source-tree.js';
import { until } from '../support/until.js';
import { command } from './backend-servers.js';
import { type Open, useWarnings } from './open-caches.js';

const OVERSIZED = 'x'.repeat(2 ** 21);
const USER = { username: 'app', password: 'secret', namespace: 'app' };

/** Creates the user with the guide's own command for the backend. */
export async function createUser(port: number, backend: string): Promise<void> {
  const [, rules] = new RegExp(`^# ${backend}\\nACL SETUSER (.*)$`, 'im').exec(
    readText('docs/guides/cache-library.md'),
  )!;
  await command(port, 'acl', 'setuser', ...rules.split(' '));
  await command(port, 'acl', 'log', 'reset');
}

/** Sends an oversized value between other calls, and returns its error. */
async function errorOfOversized(cache: Cache): Promise<unknown> {
  await cache.set('big', 'old');
  const [before, error, after] = await Promise.all([
    cache.set('before', 1),
    cache.set('big', OVERSIZED).catch((failure) => failure),
    cache.set('after', 2),
  ]);
  expect([before, after, await cache.getMany(['before', 'big', 'after'])]).toEqual([
    undefined,
    undefined,
    [1, 'old', 2],
  ]);
  return error;
}

export function restrictionSuite(open: Open, port: () => number, backend: 'redis' | 'hypercache'): void {
  const warnings = useWarnings();
  beforeEach(() => createUser(port(), backend));

  it('warns once of a wrong password, unless errors are handled', async () => {
    const wrong = { ...USER, password: 'hunter2', l1: true };
    await open(wrong).getOrSet('k', () => 0);
    expect(warnings).toEqual([]);
    const cache = open({ ...wrong, onError: undefined });
    for (let call = 0; call < 8; call++) expect(await cache.getOrSet(`k${call}`, () => call)).toBe(call);
    expect(warnings).toMatchObject([{ code: 'HYPERCACHE_BACKEND', message: expect.stringContaining('WRONGPASS') }]);
    expect(JSON.stringify(warnings)).not.toContain('hunter2');
  });

  it('warns once per cause', async () => {
    const cache = open({ ...USER, namespace: 'other', onError: undefined });
    for (let call = 0; call < 3; call++) await cache.getOrSet(`k${call}`, () => (call === 0 ? 0 : Symbol(call)));
    expect(warnings.map(({ code }) => code)).toEqual(['HYPERCACHE_BACKEND', 'HYPERCACHE_CODEC']);
  });

  it("works with the guide's ACL rules, and asks for nothing else", async () => {
    const options = { ...USER, l1: true, onError: undefined, ...(backend === 'hypercache' && { changeFeed: false }) };
    const [cache, other] = [open(options), open(options)];
    expect(await cache.health()).toMatchObject({ status: 'ok' });
    await cache.getOrSet('k', () => 1, { lease: true, tags: ['t'], ttl: '1h', consistency: 'one' });
    expect(await other.get('k')).toBe(1);
    await cache.deleteByTag('t');
    await until('L1 is invalidated', async () => !(await other.has('k')));
    await cache.namespace('nested').set('k', 1);
    await cache.clear();
    expect([await cache.namespace('nested').get('k'), warnings]).toEqual([undefined, []]);
    expect(await command(port(), 'acl', 'log')).toEqual([]);
  });

  it('keeps L1 in sync without errors for a user who may not read a change feed', async () => {
    const cache = open({ ...USER, l1: true, onError: undefined });
    await cache.set('k', 1);
    await open(USER).set('k', 2);
    await until('L1 is invalidated', async () => (await cache.get('k')) === 2);
    expect([(await cache.health()).status, warnings]).toEqual(['ok', []]);
  });

  it('refuses an oversized value before sending it', async () => {
    const client = new Redis({ host: '127.0.0.1', port: port(), protocol: 2 });
    const received = async () => Number(/total_net_input_bytes:(\d+)/.exec(await client.info('stats'))![1]);
    try {
      const before = await received();
      const cache = open();
      const error = await errorOfOversized(cache);
      expect(error).toBeInstanceOf(ValueTooLargeError);
      expect(String(error)).toContain(`limit is ${2 ** 20}`);
      expect(await cache.getOrSet('loaded', () => OVERSIZED)).toHaveLength(OVERSIZED.length);
      expect((await received()) - before).toBeLessThan(100_000);
    } finally {
      client.disconnect();
    }
  });

  it('fails only the call with an oversized value for a user who may not read the limit', async () => {
    expect(await errorOfOversized(open(USER))).toBeInstanceOf(Error);
  });

  it('keeps the order of calls while it reads the limit', async () => {
    for (const cache of [open(), open(USER)]) {
      await Promise.all([cache.set('k', 'x'.repeat(500_000)), cache.set('k', 'later')]);
      expect(await cache.get('k')).toBe('later');
    }
  });
}
