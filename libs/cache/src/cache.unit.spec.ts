import { AsyncLocalStorage } from 'node:async_hooks';
import { mock } from 'node:test';
import fc from 'fast-check';
import { loadClient } from './backends/load-client.js';
import { jsonCodec, Serializer } from './codecs.js';
import { readConfig } from './config.js';
import {
  type Backend,
  BackendTimeoutError,
  BackendUnavailableError,
  CircuitOpenError,
  ConfigError,
  createCache,
  InvalidArgumentError,
  MissingDependencyError,
  ValueTooLargeError,
} from './index.js';
import { MemoryEntry } from './memory/entry.js';
import { Lru } from './memory/lru.js';
import { DEFAULT_POLICY, lifetimeOf } from './policy.js';

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, 2));
}

describe('configuration', () => {
  it('reads URLs, and lets options override them', () => {
    const url = 'hypercaches://me:p%40ss@a,[::1]:7000/web?namespace=12&ttl=5&l1=true&publish=false';
    expect(readConfig('hypercache', { url, ttl: 7, store: undefined })).toEqual({
      type: 'hypercache',
      config: {
        tls: true,
        username: 'me',
        password: 'p@ss',
        servers: ['a', '[::1]:7000'],
        store: 'web',
        namespace: '12',
        ttl: 7,
        l1: true,
        publish: false,
      },
    });
    expect(readConfig('redis://h/2').config).toEqual({ servers: ['h'], db: 2 });
  });

  it('ignores the options of other backends', async () => {
    const options = { l1: { maxItems: 1 }, timeout: '10s', store: 'web', db: 1, tls: true, readErrors: 'throw' };
    expect(readConfig('memory://?consistency=all&ttl=1s', options).config).toEqual({ ttl: 1000 });
    expect(readConfig('memcached', { maxItems: 1, poolSize: 2, consistency: 'all', changeFeed: true }).config).toEqual(
      {},
    );
    const cache = createCache('memory://', { codec: 'lossless', l1: true });
    await cache.set('day', new Date(0));
    expect(await cache.get('day')).toEqual(new Date(0));
    await cache.close();
  });

  it('converts durations to milliseconds', () => {
    const options = { l1: { ttl: '1.1h', values: 'copy' }, circuitBreaker: { resetAfter: '2 s' }, lease: '1w' };
    expect(readConfig('memcacheds://h?ttl=5m&timeout=250ms&namespace=7d', options).config).toEqual({
      tls: true,
      servers: ['h'],
      namespace: '7d',
      ttl: 300_000,
      timeout: 250,
      l1: { ttl: 3_960_000, values: 'copy' },
      circuitBreaker: { resetAfter: 2000 },
      lease: 604_800_000,
    });
  });

  it.each([
    ['memory://?ttl=5x', {}, 'such as "30s"'],
    ['redis', { timeout: '30d' }, '"timeout" must be'],
    ['etcd', {}, 'Expected memory'],
    [{}, {}, 'needs a backend type'],
    ['memory', 5, 'must be an object'],
    ['memory', { l2: true }, 'Unknown option "l2"'],
    ['memory', { l1: { size: 1 } }, 'Unknown option "l1.size"'],
    ['memory', { timeout: 'soon' }, '"timeout" must be'],
    ['memory://h', {}, 'no host'],
    ['redis', { store: 'web' }, 'Unknown option "store"'],
    ['hypercache', { db: 1 }, 'Unknown option "db"'],
    ['memory://?maxItems=1.5', {}, '"maxItems" must be'],
    ['memory://?constructor=1', {}, 'Unknown option "constructor"'],
    ['memory', { codec: { encode: String } }, '"codec" must be'],
    ['memory', { values: 'snapshot' }, '"values" must be one of copy, reference'],
    ['memory://?values=snapshot', {}, '"values" must be one of copy, reference'],
    ['redis', { l1: { values: 'snapshot' } }, '"l1.values" must be one of copy, reference'],
    ['memory', { jitter: 1 }, '"jitter" must be'],
    ['redis', { l1: { ttl: 0 } }, '"l1.ttl" must be'],
    ['redis', { url: 'memory://' }, 'for the memory backend'],
    ['redis://:secret@h:99999', {}, '"servers" must be'],
    ['redis://:secret/x@h', {}, 'valid URL'],
    ['redis://:secret%@h', {}, 'percent escape'],
    ['redis://h/x', {}, '"db" must be'],
    ['redis://a,b', {}, 'need the option "cluster"'],
    ['redis://a/1?cluster=true', {}, 'only database 0'],
    ['memcached://h/x', {}, 'has no path'],
    ['memcached://:secret@h', {}, 'both "username"'],
    ['hypercache://h/a b', {}, '"store" must be'],
  ])('refuses %j with %j', (target, options, message) => {
    const read = (): unknown => readConfig(target, options);
    expect(read).toThrow(ConfigError);
    expect(read).toThrow(message);
    expect(read).not.toThrow('secret');
  });

  it('names a client package that is missing', () => {
    expect(() => loadClient('./absent.js', 'redis')).toThrow(MissingDependencyError);
  });
});

describe('memory', () => {
  it('evicts as a plain model of LRU does', async () => {
    const key = fc.constantFrom(...'abcdef');
    const step = fc.record({ kind: fc.nat(7), key, size: fc.nat(9), isNested: fc.boolean() });
    const property = fc.asyncProperty(fc.array(step, { minLength: 30, maxLength: 80 }), async (steps) => {
      let limits = { maxItems: 5, maxBytes: 30 };
      const root = createCache('memory', limits);
      const nested = root.namespace('nested');
      let model: { id: string; value: string; isTagged: boolean }[] = [];
      const bytes = (): number => model.reduce((sum, { value }) => sum + 1 + value.length, 0);
      for (const { kind, key, size, isNested } of steps) {
        const cache = isNested ? nested : root;
        const id = `${isNested}:${key}`;
        const held = model.filter((entry) => entry.id === id);
        const others = model.filter((entry) => entry.id !== id);
        if (kind <= 2) {
          model = [...others, { id, value: key.repeat(size), isTagged: kind === 0 }];
          await cache.set(key, key.repeat(size), { tags: kind === 0 ? ['t'] : [] });
        } else if (kind <= 4) {
          expect(await cache.get(key)).toBe(held[0]?.value);
          model = [...others, ...held];
        } else if (kind === 5) {
          expect(await cache.delete(key)).toBe(held.length > 0);
          model = others;
        } else if (kind === 6) {
          await cache.deleteByTag('t');
          model = model.filter((entry) => !entry.isTagged || !entry.id.startsWith(`${isNested}`));
        } else {
          cache.setMaxSize((limits = { maxItems: 1 + size, maxBytes: 10 + 3 * size }));
        }
        while (model.length > limits.maxItems || bytes() > limits.maxBytes) model.shift();
        expect(root.stats()).toMatchObject({ items: model.length, bytes: bytes() });
      }
      await root.close();
    });
    await fc.assert(property, { numRuns: 60 });
  });

  it('does not give a read the value of the key that evicted its entry', async () => {
    const cache = createCache('memory', { maxItems: 1 });
    await cache.set('a', 'first');
    const reading = cache.getMany(['a']);
    await cache.set('b', 'second');
    await cache.set('é', 'third');
    expect([await reading, await cache.getMany(['a', 'b', 'é'])]).toEqual([['first'], [undefined, undefined, 'third']]);
    expect(cache.stats()).toMatchObject({ items: 1, bytes: 7, evictions: 2 });
  });

  it('expires an entry on time in a burst of calls, also after the burst blocks', async () => {
    const cache = createCache('memory');
    for (let round = 0; round < 20; round++) {
      await cache.set('k', 1, 3);
      const expiry = Date.now() + 3;
      for (let call = 0; call < 1000; call++) void cache.get('k');
      while (Date.now() <= expiry);
      expect(await cache.get('k')).toBeUndefined();
    }
  });

  it("follows the fake clock of an application's test", async () => {
    const cache = createCache('memory', { ttl: '1h' });
    await cache.set('k', 1);
    for (let call = 0; call < 5000; call++) void cache.get('k');
    let now = Date.now();
    const clock = mock.method(Date, 'now', () => now);
    try {
      for (let call = 0; call < 150; call++) await cache.get('k');
      now += 3_600_001;
      expect(await cache.get('k')).toBeUndefined();
    } finally {
      clock.mock.restore();
    }
  });

  it('continues its cleanup past entries that were used, replaced or removed between two steps', () => {
    const lru = new Lru({ maxItems: Infinity }, new Serializer(jsonCodec, Infinity));
    const put = (key: number, keepUntil: number): void =>
      lru.put('p', new MemoryEntry(`${key}`, lru.pack(1), { refreshAt: 0, expiresAt: 0, keepUntil }, []));
    for (let key = 0; key < 10_010; key++) put(key, key < 5 ? 0 : Infinity);
    lru.cleanUp();
    lru.get('p', '9');
    put(8, Infinity);
    lru.invalidate({ kind: 'keys', prefix: 'p', names: ['7'] });
    lru.cleanUp();
    expect([lru.expirations, lru.items]).toEqual([5, 10_004]);
    lru.close();
  });

  it('refuses an entry above maxBytes and invalid limits, and evicts nothing', async () => {
    const cache = createCache('memory', { maxBytes: 10 });
    await cache.set('k', 'é');
    await expect(cache.set('k', 'é'.repeat(5))).rejects.toThrow(ValueTooLargeError);
    for (const limit of [0, 1.5, null, { maxBytes: -1 }])
      expect(() => cache.setMaxSize(limit as number)).toThrow(InvalidArgumentError);
    expect(await cache.get('k')).toBe('é');
  });

  it('removes expired entries in the background, with a timer that does not keep the process alive', async () => {
    const timers = (): number => process.getActiveResourcesInfo().filter((name) => name === 'Timeout').length;
    const before = timers();
    const cache = createCache('memory', { maxItems: Infinity, cleanupInterval: 5 });
    expect(timers()).toBe(before);
    await cache.set('kept', 1);
    await cache.setMany(
      Array.from({ length: 12_000 }, (_, at) => [`k${at}`, at]),
      1,
    );
    await until(() => cache.stats().items === 1);
    expect(cache.stats().expirations).toBe(12_000);
    await cache.close();
  });

  it.each([
    [undefined, false, false],
    ['copy', false, false],
    ['reference', true, true],
  ] as const)('shares objects as values: %s says', async (values, isOriginal, isShared) => {
    const cache = createCache('memory', { values });
    const value = { a: 1 };
    await cache.set('k', value);
    const [first, second] = [await cache.get('k'), await cache.get('k')];
    expect([first, first === value, first === second]).toEqual([value, isOriginal, isShared]);
    const loaded = await Promise.all([1, 2].map(() => cache.getOrSet('loaded', () => value)));
    expect([loaded[0] === value, loaded[1] === value]).toEqual([true, isShared]);
    await expect(cache.set('k', undefined)).rejects.toThrow(InvalidArgumentError);
  });
});

describe('a loader that hangs', () => {
  it('keeps the process alive only while a caller waits for it', async () => {
    const timers = (): number => process.getActiveResourcesInfo().filter((name) => name === 'Timeout').length;
    const hang = (): Promise<never> => new Promise(() => {});
    const cache = createCache('memory', { staleWhileRevalidate: 60_000 });
    await cache.set('k', 'old', 1);
    while (await cache.has('k'));
    const before = timers();
    expect([await cache.getOrSet('k', hang), timers()]).toEqual(['old', before]);
    const waiting = cache.getOrSet('k', hang, { staleWhileRevalidate: 0 }).catch((error) => error.code);
    for (const { misses } = cache.stats(); cache.stats().misses === misses;) await Promise.resolve();
    expect(timers()).toBe(before + 1);
    await cache.close();
    expect([await waiting, timers()]).toEqual(['CLOSED', before]);
  });
});

describe('jitter', () => {
  it('spreads expiries, and never lengthens a TTL', () => {
    const start = Date.now();
    const policy = { ...DEFAULT_POLICY, ttl: 1e7, jitter: 0.5, staleIfError: 7 };
    const lifetimes = Array.from({ length: 200 }, () => lifetimeOf(policy));
    const times = lifetimes.map(({ expiresAt }) => expiresAt);
    expect(Math.min(...times)).toBeGreaterThanOrEqual(start + 5e6);
    expect(Math.max(...times)).toBeLessThanOrEqual(Date.now() + 1e7);
    expect(Math.max(...times) - Math.min(...times)).toBeGreaterThan(2e6);
    expect(new Set(lifetimes.map(({ expiresAt, keepUntil }) => keepUntil - expiresAt))).toEqual(new Set([7]));
  });
});

describe('observers', () => {
  it('wrap an operation and its loader, and see the outcome', async () => {
    const cache = createCache('memory').namespace('users');
    const context = new AsyncLocalStorage<string>();
    const seen: unknown[] = [];
    const detach = cache.observe({
      wrap: (operation, run) =>
        context.run(`${context.getStore() ?? ''}/${operation.name}`, run).finally(() => seen.push({ ...operation })),
    });
    expect(await cache.getOrSet('k', () => context.getStore())).toBe('/getOrSet/load');
    await cache.get('k');
    detach();
    await cache.get('k');
    expect(seen).toMatchObject([
      { name: 'load', backend: 'memory', namespace: 'cache:users', key: 'k' },
      { name: 'getOrSet', hits: 0, misses: 1 },
      { name: 'get', hits: 1, memoryHits: 1 },
    ]);
    expect(cache.stats()).toMatchObject({ hits: 2, misses: 1, hitRate: 2 / 3 });
  });

  it('cannot fail a call through onError', async () => {
    const cache = createCache('memory', { onError: () => Promise.reject(new Error('ignored')) });
    const refused = Symbol();
    expect(await cache.getOrSet('k', () => refused)).toBe(refused);
  });
});

describe('warm', () => {
  it('limits concurrency, and stops when the source fails', async () => {
    const cache = createCache('memory');
    let running = 0;
    let peak = 0;
    const load = async (): Promise<number> => {
      peak = Math.max(peak, ++running);
      await new Promise(setImmediate);
      return running--;
    };
    function* source() {
      for (let at = 0; at < 10; at++) yield [`k${at}`, load, 60_000] as const;
      throw new Error('the source broke');
    }
    await expect(cache.warm(source(), { concurrency: 3 })).rejects.toThrow('the source broke');
    expect([peak, cache.stats().items]).toEqual([3, 10]);
    await expect(cache.warm('ab' as never)).rejects.toThrow(InvalidArgumentError);
  });
});

describe('a custom backend that fails', () => {
  const backendOf = (get: Backend['get']): Backend => ({ get, set: async () => {}, delete: async () => 0 });

  it('cannot hang a call', async () => {
    const cache = createCache(
      backendOf(() => new Promise(() => {})),
      { timeout: 5, readErrors: 'throw', onError() {} },
    );
    await expect(cache.get('k')).rejects.toThrow(BackendTimeoutError);
    expect(await cache.getOrSet('k', () => 1)).toBe(1);
  });

  it('gets a single probe once the circuit is half open', async () => {
    let calls = 0;
    const backend = backendOf(async () => {
      if (++calls <= 2) throw new Error('down');
      return [];
    });
    const cache = createCache(backend, { readErrors: 'throw', circuitBreaker: { failures: 2, resetAfter: 5 } });
    for (let failure = 0; failure < 2; failure++) await expect(cache.get('k')).rejects.toThrow(BackendUnavailableError);
    await until(() => cache.stats().circuit === 'half-open');
    await Promise.all([cache.get('k'), expect(cache.get('k')).rejects.toThrow(CircuitOpenError)]);
    expect([calls, cache.stats().circuit, cache.stats().backendErrors]).toEqual([3, 'closed', 3]);
  });
});
