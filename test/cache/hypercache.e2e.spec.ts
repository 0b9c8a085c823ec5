import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Redis } from 'ioredis';
import { ValueTooLargeError } from '#libs/cache';
import { type Standalone, startStandalone } from '../support/hypercache.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';
import { command } from './backend-servers.js';
import { complianceSuite } from './compliance.js';
import { faultSuite } from './faults.js';
import { isInMemory, useCaches, useWarnings } from './open-caches.js';
import { restrictionSuite } from './restrictions.js';
import { TcpProxy } from './tcp-proxy.js';
import { tierSuite } from './tiers.js';

let standalone: Standalone;
const port = (): number => standalone.service.ports.respPort;
const url = (store: string): string => `hypercache://127.0.0.1:${port()}/${store}`;

beforeAll(async () => {
  standalone = await startStandalone({ HC_LIMITS_MAX_VALUE_BYTES: '1mb', HC_PERSISTENCE_ENABLED: 'false' });
  await command(port(), 'store', 'create', 'fed', 'changes', 'keys');
}, 90_000);
afterAll(() => standalone.stop());

describe('HyperCache', () => {
  const open = useCaches(() => url('default'));
  complianceSuite(open);

  it('keeps stores apart, and never uses the default store in place of an unknown one', async () => {
    await open({ store: 'fed' }).set('k', 1);
    await expect(open({ store: 'none' }).set('k', 2)).rejects.toThrow('unknown store');
    expect([await open().get('k'), await open({ store: 'fed' }).get('k')]).toEqual([undefined, 1]);
  });

  it("sends plain commands if the user's rules deny TRACEPARENT", async () => {
    await command(port(), 'acl', 'setuser', 'untraced', 'on', '>pw', '~*', '+@all', '-traceparent');
    const cache = open({ url: url('default').replace('//', '//untraced:pw@') });
    cache.observe({ traceparent: () => `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01` });
    await cache.set('k', 1);
    expect(await cache.get('k')).toBe(1);
    await command(port(), 'acl', 'deluser', 'untraced');
  });

  it("shares a confined user's store and its invalidations with those who name it", async () => {
    await command(
      port(),
      'acl',
      'setuser',
      'team',
      'on',
      '>pw',
      ...'store=fed ~* &* privatechannels +@all -@admin'.split(' '),
    );
    const team = (store: string): string => url(store).replace('//', '//team:pw@');
    const [own, named] = [team(''), url('fed')].map((address) => open({ url: address, l1: true, changeFeed: false }));
    await own.set('team', 1);
    await until('the entry is in L1', () => isInMemory(named, 'team'));
    await own.set('team', 2);
    await until('the entry is invalidated', async () => (await named.get('team')) === 2);
    await expect(open({ url: team('default') }).set('team', 3)).rejects.toThrow('NOPERM');
    await Promise.all([own.close(), named.close()]);
    await command(port(), 'acl', 'deluser', 'team');
  });

  it('selects a store again that was dropped and created', async () => {
    await command(port(), 'store', 'create', 'again');
    const cache = open({ store: 'again' });
    await cache.set('k', 1);
    await command(port(), 'store', 'drop', 'again');
    await command(port(), 'store', 'create', 'again');
    await eventually('the store is selected', () => cache.set('k', 2));
    expect(await cache.get('k')).toBe(2);
  });

  it('rejects a value above the limit of the server, and stays usable', async () => {
    const cache = open();
    await cache.set('k', 1);
    await expect(cache.set('k', 'x'.repeat(2 ** 21))).rejects.toThrow(ValueTooLargeError);
    await until('the value is read', async () => (await cache.get('k')) === 1);
  });

  it('runs one loader for 10,000 callers in four processes', async () => {
    const program = `
      import { once } from 'node:events';
      const { createCache } = await import(process.argv[1]);
      const cache = createCache(process.argv[2], { lease: 30_000, timeout: 20_000 });
      console.log((await cache.health()).status);
      await once(process.stdin.resume(), 'end');
      const load = () => new Promise((resolve) => setTimeout(resolve, 100, process.pid));
      const values = await Promise.all(Array.from({ length: 2500 }, () => cache.getOrSet('cold', load)));
      console.log(JSON.stringify({ values: [...new Set(values)], loads: cache.stats().loads }));
      await cache.close();`;
    const args = [
      '--input-type=module',
      '-e',
      program,
      join(ROOT, 'dist/libs/cache/src/index.js'),
      `${url('fed')}?l1=true`,
    ];
    const children = [0, 1, 2, 3].map(() => spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] }));
    try {
      const exits = children.map((child) => once(child, 'exit'));
      const outputs = children.map((child) => createInterface(child.stdout)[Symbol.asyncIterator]());
      const nextLines = (): Promise<string[]> =>
        Promise.all(outputs.map(async (lines) => String((await lines.next()).value)));
      expect(await nextLines()).toEqual(['ok', 'ok', 'ok', 'ok']);
      for (const child of children) child.stdin.end();
      const results = (await nextLines()).map((line) => JSON.parse(line));
      expect(results.map(({ loads }) => loads).sort()).toEqual([0, 0, 0, 1]);
      expect(new Set(results.flatMap(({ values }) => values)).size).toBe(1);
      expect((await Promise.all(exits)).map(([code]) => code)).toEqual([0, 0, 0, 0]);
    } finally {
      for (const child of children) child.kill('SIGKILL');
    }
  });
});

describe.each(['default', 'fed'])('HyperCache with restrictions, in the store %s', (store) => {
  restrictionSuite(
    useCaches(() => url(store)),
    port,
    'hypercache',
  );
});

describe('HyperCache with an unknown store', () => {
  const open = useCaches(() => url('none'));
  const warnings = useWarnings();

  it('warns once', async () => {
    const cache = open({ onError: undefined, l1: true });
    for (const key of ['a', 'b', 'c']) await cache.getOrSet(key, () => 1);
    expect(warnings).toMatchObject([{ message: expect.stringContaining('unknown store') }]);
  });
});

describe('HyperCache with L1 and no change feed', () => {
  const open = useCaches(() => `${url('default')}?l1=true`);
  tierSuite(open, { port, url: (address) => `hypercache://${address}`, resumes: false });
});

describe('HyperCache with L1 and a change feed', () => {
  const open = useCaches(() => `${url('fed')}?l1=true&consistency=quorum`);
  complianceSuite(open);
  tierSuite(open, { port, url: (address) => `hypercache://${address}/fed`, resumes: true });

  it('skips L1 for a read that names a consistency level', async () => {
    const cache = open();
    await cache.set('k', 1);
    expect([
      await cache.get('k', { consistency: 'all' }),
      await cache.getOrSet('k', () => 2, { consistency: 'one' }),
    ]).toEqual([1, 1]);
    expect(cache.stats()).toMatchObject({ hits: 2, memoryHits: 0 });
  });

  it('drops L1 when the store is flushed', async () => {
    const cache = open();
    await cache.set('k', 1);
    const client = new Redis({ host: '127.0.0.1', port: port() });
    await client
      .pipeline()
      .select('fed')
      .flushdb()
      .exec()
      .finally(() => client.disconnect());
    await until('L1 is dropped', async () => !(await cache.has('k')));
  });

  it('changes to pub/sub when the feed is turned off', async () => {
    await command(port(), 'store', 'create', 'changing', 'changes', 'keys');
    const cache = open({ store: 'changing' });
    await cache.set('k', 1);
    await command(port(), 'store', 'alter', 'changing', 'changes', 'off');
    await until('L1 is dropped', () => cache.stats().l1Resets > 0);
    await cache.set('k', 2);
    await open({ store: 'changing' }).set('k', 3);
    await until('L1 is invalidated', async () => (await cache.get('k')) === 3);
  });

  it('drops L1 when its position was trimmed', async () => {
    const proxy = await TcpProxy.start(port());
    const errors: string[] = [];
    const cache = open({ servers: [proxy.address], onError: (error) => errors.push(String(error)) });
    try {
      await cache.setMany([
        ['k', 1],
        ['last', 1],
      ]);
      await open({ publish: false }).delete('last');
      await until('the feed is read', async () => !(await cache.has('last')));
      proxy.cut();
      // Without a log, the feed has only the last 16 MiB of changes.
      await command(port(), 'store', 'alter', 'fed', 'changes', 'values');
      const writer = open({ l1: false, namespace: 'filler' });
      for (let round = 0; round < 120; round++) await writer.set('k', 'x'.repeat(120_000));
      expect(await isInMemory(cache, 'k')).toBe(true);
      proxy.restore();
      await until(
        'the feed is followed again',
        async () => cache.stats().l1Resets > 0 && (await cache.health()).status === 'ok',
      );
      expect([errors.some((text) => text.includes('TRIMMED')), await isInMemory(cache, 'k')]).toEqual([true, false]);
    } finally {
      await proxy.stop();
    }
  });
});

describe('HyperCache faults', () => {
  faultSuite(
    useCaches(() => url('default')),
    () => standalone.service,
  );
});
