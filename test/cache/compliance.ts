// The behaviour that all backends share, with and without L1. No result here may depend on the speed of the machine.
import { deserialize, serialize } from 'node:v8';
import {
  type Cache,
  CacheClosedError,
  CodecError,
  InvalidArgumentError,
  LoaderTimeoutError,
  ValueTooLargeError,
} from '#libs/cache';
import { until } from '../support/until.js';
import { manualLoader, manualTimeout, type Open, useWarnings } from './open-caches.js';

const HOUR = 3_600_000;
const fail = (): never => {
  throw new Error('the source is down');
};
const untilValue = (cache: Cache, key: string, value: unknown): Promise<void> =>
  until(`${key} is ${String(value)}`, async () => (await cache.get(key)) === value);
const untilAfter = (timeMs: number): Promise<void> => until(`${timeMs} has passed`, () => Date.now() > timeMs);

/** Writes that a running load of `k` with the tag `t` must not undo, each with the resulting value of `k`. */
const WRITES: [string, (cache: Cache) => Promise<unknown>, unknown][] = [
  ['set', (cache) => cache.set('k', 'newer'), 'newer'],
  ['delete', (cache) => cache.delete('k'), undefined],
  ['deleteByTag', (cache) => cache.deleteByTag('t'), undefined],
  ['clear', (cache) => cache.clear(), undefined],
];

/** Runs `write` during a load that then fails. The caller must get the written value or the loader's error. */
async function expectNoFallback(cache: Cache, write: (cache: Cache) => Promise<unknown>, expected: unknown) {
  const options = { staleIfError: HOUR, tags: ['t'] };
  await cache.set('k', 'revoked', { ...options, ttl: 1 });
  await untilValue(cache, 'k', undefined);
  const outcome = await cache.getOrSet('k', () => write(cache).then(fail), options).catch((error) => error.message);
  expect(outcome).toBe(expected ?? 'the source is down');
}

/** Starts to reload a stale entry, with a timeout that the test fires, and deletes the entry while the loader runs. */
async function deleteDuringLoad(open: Open, option: 'softTimeout' | 'hardTimeout') {
  const cache = open({ staleIfError: HOUR });
  await cache.set('k', 'revoked', 1);
  await untilValue(cache, 'k', undefined);
  const loader = manualLoader();
  const { timeout, result } = await manualTimeout((ms) => cache.getOrSet('k', loader.load, { [option]: ms }));
  await loader.started;
  await cache.delete('k');
  return { cache, loader, timeout, result };
}

export function complianceSuite(open: Open, { isShared = true } = {}): void {
  describe('entries', () => entries(open));
  describe('namespaces and tags', () => groups(open));
  describe('getOrSet', () => loading(open));
  describe('lifecycle', () => lifecycle(open));
  if (isShared) describe('several processes', () => processes(open));
}

function entries(open: Open): void {
  const warnings = useWarnings();

  it('stores JSON values, and distinguishes null from a missing key', async () => {
    const cache = open();
    for (const value of [null, 0, '', false, 'é\n😀', { a: [1, { b: null }] }]) {
      await cache.set('k', value);
      expect([await cache.get('k'), await cache.has('k')]).toEqual([value, true]);
    }
    expect([await cache.delete('k'), await cache.delete('k')]).toEqual([true, false]);
    expect([await cache.get('k'), await cache.has('k')]).toEqual([undefined, false]);
  });

  it('stores the value as it was at the call', async () => {
    const cache = open();
    const value = { at: new Date(0), list: [1] };
    const writing = cache.set('k', value);
    value.list.push(2);
    await writing;
    expect(await cache.get('k')).toEqual({ at: new Date(0), list: [1] });
  });

  it('stores the data of class instances, and warns once unless the codec is JSON', async () => {
    class User {
      joined = new Date(5);
    }
    await open({ codec: 'json' }).set('chosen', new User());
    const cache = open();
    await cache.set('plain', { list: [1, 'a', null], absent: undefined });
    expect(warnings).toEqual([]);
    await cache.getOrSet('k', () => ({ rows: [new User()] }));
    await cache.namespace('nested').set('k', { call() {} });
    expect(await cache.get('k')).toStrictEqual({ rows: [{ joined: new Date(5) }] });
    expect(warnings).toMatchObject([{ message: expect.stringContaining('class User in "rows"') }]);
  });

  it('keeps what JSON changes', async () => {
    const cache = open();
    const value = { map: new Map([[1, new Date(5)]]), set: new Set([1]), bytes: Buffer.of(0, 255), big: 2n ** 70n };
    await cache.getOrSet('loaded', () => value);
    await cache.set('nan', NaN);
    expect([await cache.getOrSet('loaded', fail), await cache.get('nan')]).toStrictEqual([value, NaN]);
    expect(warnings).toEqual([]);
  });

  it.each([
    ['a list', () => [1], (list) => list.push(2)],
    ['a date', () => new Date(5), (date) => date.setTime(6)],
    ['a set', () => new Set([1]), (set) => set.add(2)],
  ])('gives each caller its own copy of %s', async (_, make, change) => {
    const cache = open();
    const use = async (reading) => {
      const value = await reading;
      expect(value).toStrictEqual({ rows: [make()] });
      change(value.rows[0]);
    };
    for (const loader of [() => ({ rows: [make()] }), fail])
      await Promise.all([1, 2, 3].map(() => use(cache.getOrSet('k', loader))));
    for (let i = 0; i < 2; i++) await use(cache.get('k'));
  });

  it('takes durations as text', async () => {
    const cache = open({ ttl: '20ms', hardTimeout: '1m', lease: '30s' });
    await cache.set('long', 1, '1h');
    await cache.getOrSet('loaded', () => 1, { ttl: '2d' });
    await cache.set('stale', 1, { staleIfError: '1h' });
    await untilValue(cache, 'stale', undefined);
    expect(await cache.getMany(['long', 'loaded'])).toEqual([1, 1]);
    expect(await cache.getOrSet('stale', fail, { staleIfError: '1h' })).toBe(1);
    for (const ttl of ['5', '0s', '-1m', '5 minutes', '1M']) {
      await expect(cache.set('k', 1, ttl as never)).rejects.toThrow(InvalidArgumentError);
    }
  });

  it('stores bytes, and values of a custom codec', async () => {
    const bytes = open({ codec: 'bytes' });
    await bytes.setMany([
      ['k', Uint8Array.of(0, 10, 255)],
      ['empty', Buffer.alloc(0)],
    ]);
    expect(await bytes.getMany(['k', 'empty'])).toEqual([Buffer.of(0, 10, 255), Buffer.alloc(0)]);
    await expect(bytes.set('k', 'text')).rejects.toThrow(CodecError);
    const big = open({ codec: { encode: String, decode: (data) => BigInt(data.toString()) } });
    await big.set('n', 2n ** 70n);
    expect(await big.get('n')).toBe(2n ** 70n);
  });

  it('does not let a hit change the cache through a view that the codec returned', async () => {
    const codec = { encode: serialize, decode: deserialize };
    const cache = open(open().backend === 'memory' ? { codec, values: 'copy' } : { codec, l1: { values: 'copy' } });
    await cache.set('k', { bytes: Buffer.of(1, 2) });
    (await cache.get<{ bytes: Buffer }>('k'))!.bytes[0] = 99;
    expect([...(await cache.get<{ bytes: Buffer }>('k'))!.bytes]).toEqual([1, 2]);
  });

  it('keeps unusual keys apart', async () => {
    const cache = open();
    const long = 'x'.repeat(8000);
    const keys = ['a b', 'a\r\nb', '\0', 'ключ', '*', '{a}', '#tag:t', ':', '__proto__', `${long}1`, `${long}2`];
    await cache.setMany(
      keys.map((key, at) => [key, at]),
      { tags: ['t', `a ${long}`] },
    );
    expect(await cache.getMany(keys)).toEqual([...keys.keys()]);
  });

  it('reads, writes and deletes more keys than one batch holds', async () => {
    const cache = open();
    const keys = Array.from({ length: 520 }, (_, at) => `k${at}`);
    await cache.setMany(new Map(keys.map((key) => [key, key])));
    expect(await cache.getMany(['none', ...keys, 'k0'])).toEqual([undefined, ...keys, 'k0']);
    expect(await cache.deleteMany([...keys.slice(1), 'k1', 'none'])).toBe(519);
    expect(await cache.getMany(['k0', 'k519'])).toEqual(['k0', undefined]);
    expect([await cache.getMany([]), await cache.setMany([]), await cache.deleteMany([])]).toEqual([[], undefined, 0]);
  });

  it('expires entries, and keeps those with a TTL over 30 days', async () => {
    const cache = open({ ttl: 20.5 });
    const ttls = [31 * 24 * HOUR, 40 * 365 * 24 * HOUR, Number.MAX_SAFE_INTEGER, Infinity];
    await cache.setMany([['short', 1], ...ttls.map((ttl) => [`k${ttl}`, 1, ttl] as const)]);
    await untilValue(cache, 'short', undefined);
    expect(await cache.getMany(ttls.map((ttl) => `k${ttl}`))).toEqual([1, 1, 1, 1]);
  });

  it('applies calls on one key in their order', async () => {
    const cache = open();
    await Promise.all([
      cache.set('a', 1, { tags: ['t'] }),
      cache.set('a', 2),
      cache.set('b', 1, { tags: ['t'] }),
      cache.delete('b'),
    ]);
    expect(await cache.getMany(['a', 'b'])).toEqual([2, undefined]);
  });

  it('has stored a value when set resolves, even if a later set is running', async () => {
    const cache = open();
    await cache.set('k', 'old', { tags: ['a'] });
    const [first, second] = [cache.set('k', 'first', { tags: ['a'] }), cache.set('k', 'second', { tags: ['b'] })];
    await first;
    expect(['first', 'second']).toContain(await cache.get('k'));
    await second;
    expect(await cache.get('k')).toBe('second');
  });

  it.each(WRITES)('applies %s after a set that has just started', async (_, write, expected) => {
    const cache = open();
    await Promise.all([cache.set('k', 'older', { tags: ['t'] }), write(cache)]);
    expect(await cache.get('k')).toBe(expected);
  });

  it('rejects bad input and keeps the previous value', async () => {
    const cache = open({ maxValueBytes: 100 });
    await cache.set('k', 'kept');
    const invalid = [
      ...['', 7, undefined, '\ud800', 'é'.repeat(5000)].flatMap((key) => [
        cache.get(key as string),
        cache.set(key as string, 1),
      ]),
      ...[0, -1, NaN, '5', null, { ttl: '5x' }, { tll: 5 }, { tags: 't' }].map((ttl) =>
        cache.set('k', 1, ttl as number),
      ),
      cache.set('k', undefined),
      cache.setMany([
        ['k', 1],
        ['', 2],
      ]),
      cache.setMany(['k1'] as never),
      cache.deleteMany('k'),
      cache.deleteByTag(''),
      cache.getOrSet('none', 1 as never),
      cache.get('k', { consistency: 'two' as never }),
    ];
    await Promise.all(invalid.map((call) => expect(call).rejects.toThrow(InvalidArgumentError)));
    await expect(
      cache.setMany([
        ['k', 1],
        ['n', Symbol()],
      ]),
    ).rejects.toThrow(CodecError);
    await expect(cache.set('k', () => 1)).rejects.toThrow(CodecError);
    await expect(cache.set('k', 'x'.repeat(101))).rejects.toThrow(ValueTooLargeError);
    expect(await cache.get('k')).toBe('kept');
  });
}

function groups(open: Open): void {
  it('clears its own namespace with the nested ones, and no other', async () => {
    const root = open();
    const cleared = root.namespace('a*');
    const gone = [cleared, cleared.namespace('inner')];
    const siblings = ['a', 'ab', 'a*b', 'a*:inner', 'a%2A'].map((name) => root.namespace(name));
    const kept = [root, ...siblings, open({ namespace: `${root.name}:a*` })];
    for (const cache of [...gone, ...kept])
      await cache.setMany([
        ['k', 1],
        ['a*::k', 2],
        ['other', 3],
      ]);
    await cleared.clear();
    for (const cache of gone)
      expect(await cache.getMany(['k', 'a*::k', 'other'])).toEqual([undefined, undefined, undefined]);
    for (const cache of kept) expect(await cache.getMany(['k', 'a*::k', 'other'])).toEqual([1, 2, 3]);
    await cleared.set('k', 4);
    expect(await root.namespace('a*').getMany(['k', 'other'])).toEqual([4, undefined]);
  });

  it('deletes by tag, and reusing the tag restores no deleted entry', async () => {
    const cache = open();
    const nested = cache.namespace('nested');
    await cache.setMany([
      ['a', 1, { tags: ['x'] }],
      ['b', 2, { tags: ['x', 'y'] }],
      ['c', 3, { tags: ['y'] }],
      ['d', 4, { tags: ['x'] }],
    ]);
    await cache.set('d', 5);
    await nested.set('a', 6, { tags: ['x'] });
    await cache.deleteByTag('x');
    await cache.set('e', 7, { tags: ['x'] });
    expect(await cache.getMany(['a', 'b', 'c', 'd', 'e'])).toEqual([undefined, undefined, 3, 5, 7]);
    expect(await nested.get('a')).toBe(6);
    expect(await cache.getOrSet('a', () => 8, { tags: ['x'] })).toBe(8);
    expect(await cache.get('a')).toBe(8);
  });

  it('keeps earlier entries of a tag when a longer-lived entry gets the same tag', async () => {
    const cache = open();
    await Promise.all([HOUR, 100 * HOUR, Infinity].map((ttl) => cache.set(`k${ttl}`, 1, { ttl, tags: ['t'] })));
    expect(await cache.getMany([HOUR, 100 * HOUR, Infinity].map((ttl) => `k${ttl}`))).toEqual([1, 1, 1]);
  });
}

function loading(open: Open): void {
  it('runs one loader for concurrent callers', async () => {
    const cache = open();
    const values = await Promise.all(Array.from({ length: 200 }, () => cache.getOrSet('k', async ({ key }) => key)));
    expect(new Set(values)).toEqual(new Set(['k']));
    expect(await cache.getOrSet('k', fail)).toBe('k');
    expect(cache.stats()).toMatchObject({ loads: 1, sets: 1, misses: 200, hits: 1 });
  });

  it('stores null, but neither undefined nor an error', async () => {
    const cache = open({ lease: true });
    await expect(cache.getOrSet('k', fail)).rejects.toThrow('the source is down');
    expect(await cache.getOrSet('k', () => undefined)).toBeUndefined();
    expect(await cache.delete('k')).toBe(false);
    expect(await cache.getOrSet('k', () => null)).toBeNull();
    expect(await cache.getOrSet('k', fail)).toBeNull();
  });

  it('returns a result that cannot be stored, and reports why', async () => {
    const errors: unknown[] = [];
    const cache = open({ onError: (error) => errors.push(error) });
    const result = Symbol();
    expect(await cache.getOrSet('k', () => result)).toBe(result);
    expect([errors, await cache.has('k')]).toEqual([[expect.any(CodecError)], false]);
  });

  it('gives up on a loader that hangs, and discards its result', async () => {
    const cache = open();
    const loader = manualLoader();
    const { timeout, result } = await manualTimeout((ms) => cache.getOrSet('k', loader.load, { hardTimeout: ms }));
    const signal = await loader.started;
    timeout.fire();
    await expect(result).rejects.toThrow(LoaderTimeoutError);
    expect(signal.aborted).toBe(true);
    loader.resolve('late');
    expect(await cache.getOrSet('k', () => 'next')).toBe('next');
    expect(await cache.get('k')).toBe('next');
  });

  it('applies hardTimeout in real time', async () => {
    await expect(open().getOrSet('k', manualLoader().load, { hardTimeout: 1 })).rejects.toThrow(LoaderTimeoutError);
  });

  it('serves a stale value while it revalidates', async () => {
    const cache = open({ staleWhileRevalidate: HOUR });
    await cache.set('k', 'old', 1);
    await untilValue(cache, 'k', undefined);
    const loader = manualLoader();
    expect([await cache.getOrSet('k', loader.load), await cache.getOrSet('k', fail)]).toEqual(['old', 'old']);
    loader.resolve('new');
    await untilValue(cache, 'k', 'new');
    expect(cache.stats()).toMatchObject({ loads: 1, staleHits: 2 });
  });

  it('serves a stale value if the loader fails or is slow, but not after a delete', async () => {
    const errors: unknown[] = [];
    const cache = open({ staleIfError: HOUR, onError: (error) => errors.push(error) });
    await cache.setMany(
      [
        ['k', 'old'],
        ['deleted', 'old'],
      ],
      1,
    );
    for (const key of ['k', 'deleted']) await untilValue(cache, key, undefined);
    expect(await cache.getOrSet('k', fail)).toBe('old');
    expect(errors).toEqual([new Error('the source is down')]);
    await expect(cache.getOrSet('k', fail, { staleIfError: 0 })).rejects.toThrow('the source is down');
    const loader = manualLoader();
    expect(await cache.getOrSet('k', loader.load, { softTimeout: 5 })).toBe('old');
    loader.resolve('new');
    await untilValue(cache, 'k', 'new');
    await cache.delete('deleted');
    await expect(cache.getOrSet('deleted', fail)).rejects.toThrow('the source is down');
  });

  it.each(WRITES)('does not fall back to an entry after %s during the load', (_, write, expected) =>
    expectNoFallback(open(), write, expected),
  );

  it('waits for the loader after softTimeout if the stale entry was deleted', async () => {
    const { cache, loader, timeout, result } = await deleteDuringLoad(open, 'softTimeout');
    const { hits, misses } = cache.stats();
    timeout.fire();
    await until('the call counts as a hit or a miss', () => cache.stats().hits + cache.stats().misses > hits + misses);
    loader.resolve('new');
    expect(await result).toBe('new');
  });

  it('fails after hardTimeout if the stale entry was deleted', async () => {
    const { timeout, result } = await deleteDuringLoad(open, 'hardTimeout');
    timeout.fire();
    await expect(result).rejects.toThrow(LoaderTimeoutError);
  });

  it('stores a refresh during which the old entry expires', async () => {
    // The server's clock must expire the entry. If that happens before the refresh begins, a longer TTL is tried too.
    for (let ttl = 25, beganInTime = false; !beganInTime; ttl *= 2) {
      const cache = open().namespace(`ttl${ttl}`);
      const beforeSet = Date.now();
      await cache.set('k', 'old', { ttl, earlyRefresh: 1 / ttl });
      const afterSet = Date.now();
      await untilAfter(afterSet + 1);
      const loader = manualLoader();
      const calls = Promise.all([1, 2].map(() => cache.getOrSet('k', loader.load)));
      await loader.started;
      beganInTime = Date.now() < beforeSet + ttl;
      await untilAfter(afterSet + ttl);
      expect(await cache.get('k')).toBeUndefined();
      loader.resolve('new');
      expect(await calls).toEqual(Array(2).fill(beganInTime ? 'old' : expect.stringMatching(/^(old|new)$/)));
      await untilValue(cache, 'k', 'new');
      expect(cache.stats().loads).toBe(1);
    }
  });

  it('refreshes early in the background', async () => {
    const cache = open();
    await cache.set('k', 'old', { ttl: HOUR, earlyRefresh: 1 / HOUR });
    await until('the value is refreshed', async () => (await cache.getOrSet('k', () => 'new')) === 'new');
    expect(cache.stats()).toMatchObject({ loads: 1, misses: 0, staleHits: 0 });
  });

  it.each(WRITES)('does not let a loader that has just finished undo %s', async (_, write, expected) => {
    const cache = open();
    for (const turns of [0, 8, 21, 55]) {
      await cache.delete('k');
      const loader = manualLoader();
      const slow = cache.getOrSet('k', loader.load, { tags: ['t'] });
      await loader.started;
      loader.resolve('older');
      for (let turn = 0; turn < turns; turn++) await Promise.resolve();
      await Promise.all([write(cache), slow]);
      expect(await cache.get('k')).toBe(expected);
    }
  });

  it.each(WRITES)('does not let a slow loader undo %s', async (_, write, expected) => {
    const cache = open();
    const loader = manualLoader();
    const slow = cache.getOrSet('k', loader.load, { tags: ['t'] });
    await loader.started;
    await write(cache);
    expect(await cache.getOrSet('k', () => undefined)).toBe(expected);
    loader.resolve('older');
    expect([await slow, await cache.get('k')]).toEqual(['older', expected]);
  });
}

function lifecycle(open: Open): void {
  it('warms from values and loaders', async () => {
    const cache = open();
    const progress: number[] = [];
    async function* source() {
      yield* [
        ['a', 1],
        ['b', () => 2],
        ['c', fail],
      ] as const;
    }
    const result = await cache.warm(source(), {
      concurrency: 2,
      onProgress: ({ stored, failed }) => progress.push(stored + failed),
    });
    expect([result, progress]).toEqual([{ stored: 2, failed: 1 }, [1, 2, 3]]);
    expect(await cache.getMany(['a', 'b', 'c'])).toEqual([1, 2, undefined]);
  });

  it('finishes writes, aborts loaders and refuses new calls when it closes', async () => {
    const cache = open({ lease: true });
    expect(await cache.health()).toMatchObject({ status: 'ok', backend: cache.backend });
    await cache.set('held', 1);
    const loader = manualLoader();
    const loading = cache.getOrSet('k', loader.load).catch((error) => error);
    const signal = await loader.started;
    await Promise.all([cache.set('a', 1, { tags: ['t'] }), cache.get('a'), cache.close(), cache.close()]);
    expect(await loading).toBeInstanceOf(CacheClosedError);
    expect([signal.aborted, (await cache.health()).status]).toEqual([true, 'closed']);
    const calls = [cache.get('held'), cache.set('a', 1), cache.getOrSet('held', fail), cache.clear(), cache.warm([])];
    await Promise.all(calls.map((call) => expect(call).rejects.toThrow(CacheClosedError)));
  });
}

function processes(open: Open): void {
  it('shares JSON entries between the JSON and the default codec', async () => {
    const [json, lossless] = [open({ codec: 'json' }), open()];
    await json.set('old', [['Date', 1], '#devalue\n']);
    await lossless.set('new', { a: [1] });
    expect([await lossless.get('old'), await json.get('new')]).toEqual([[['Date', 1], '#devalue\n'], { a: [1] }]);
    await lossless.set('rich', new Set([1]));
    expect(await json.get('rich')).toBeUndefined();
  });

  it.each(WRITES)('shows %s to another process', async (_, write, expected) => {
    const [reader, writer] = [open(), open()];
    await writer.set('k', 'old', { tags: ['t'] });
    expect(await reader.get('k')).toBe('old');
    await write(writer);
    await untilValue(reader, 'k', expected);
  });

  describe.each(['missing', 'stale'])('with a %s entry', (state) => {
    it.each(WRITES)('does not let a slow loader undo %s of another process', async (_, write, expected) => {
      const cache = open({ staleIfError: HOUR });
      if (state === 'stale') await cache.set('k', 'stale', 1);
      await untilValue(cache, 'k', undefined);
      const loader = manualLoader();
      const slow = cache.getOrSet('k', loader.load, { tags: ['t'] });
      await loader.started;
      const other = open();
      await write(other);
      await other.set('unrelated', 1, { tags: ['t'] });
      loader.resolve('older');
      await slow;
      expect([await cache.get('k'), await other.get('k')]).toEqual([expected, expected]);
    });
  });

  it.each(WRITES)('does not fall back to an entry after %s of another process', (_, write, expected) =>
    expectNoFallback(open(), () => write(open()), expected),
  );

  it.each(WRITES)(
    'does not share a load with a caller that arrives after %s of another process',
    async (_, write, value) => {
      const cache = open();
      const loader = manualLoader();
      const first = cache.getOrSet('k', loader.load, { tags: ['t'] });
      await loader.started;
      await write(open());
      const later = [1, 2].map(() => cache.getOrSet('k', () => 'newer', { tags: ['t'] }));
      await until('both later callers have read the key', () => cache.stats().hits + cache.stats().misses === 3);
      loader.resolve('older');
      expect(await Promise.all([first, ...later])).toEqual(['older', 'newer', 'newer']);
      expect(cache.stats().loads).toBe(value === undefined ? 2 : 1);
    },
  );

  it('loads once under a lease, and passes the lease to a waiter if the holder fails', async () => {
    const [holder, ...waiters] = [0, 1, 2].map(() => open({ lease: 60_000 }));
    const loader = manualLoader();
    const failing = holder.getOrSet('k', (context) => loader.load(context).then(fail)).catch(String);
    await loader.started;
    let loads = 0;
    const values = Promise.all(waiters.map((cache) => cache.getOrSet('k', () => ++loads)));
    await until('both waiters have missed', () => waiters.every((cache) => cache.stats().misses === 1));
    expect(loads).toBe(0);
    loader.resolve(undefined);
    expect(await failing).toContain('the source is down');
    expect([await values, loads]).toEqual([[1, 1], 1]);
  });

  it('treats a value that cannot be decoded as a miss, and replaces it', async () => {
    const errors: unknown[] = [];
    const writer = open({ codec: 'bytes' });
    await writer.setMany([
      ['bad', Buffer.from('{')],
      ['good', Buffer.from('1')],
    ]);
    const cache = open({ onError: (error) => errors.push(error) });
    expect([await cache.getMany(['bad', 'good']), errors]).toEqual([[undefined, 1], [expect.any(CodecError)]]);
    await expect(open({ readErrors: 'throw' }).get('bad')).rejects.toThrow(CodecError);
    expect([await cache.getOrSet('bad', () => 2), await cache.get('bad')]).toEqual([2, 2]);
  });
}
