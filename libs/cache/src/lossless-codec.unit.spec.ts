import { isDeepStrictEqual } from 'node:util';
import fc from 'fast-check';
import { useWarnings } from '../../../test/cache/open-caches.js';
import { CodecError, createCache, losslessCodec } from './index.js';

const roundTrip = (value: unknown): unknown => losslessCodec.decode(Buffer.from(losslessCodec.encode(value)));

class User {
  name = 'Ada';
}

describe('the lossless codec', () => {
  it('returns random values equal', () => {
    const text = fc.string({ unit: fc.constantFrom('a', '\\', '"', '<', '\n', 'é', '\ud83d', '\ude00') });
    const bytes = fc.uint8Array().map((array) => Buffer.from(array));
    const values = [
      text,
      bytes,
      fc.double(),
      fc.bigInt(),
      fc.date({ noInvalidDate: true }),
      fc.constantFrom(null, undefined),
    ];
    const kinds = {
      withMap: true,
      withSet: true,
      withTypedArray: true,
      withSparseArray: true,
      withNullPrototype: true,
    };
    const property = fc.property(fc.anything({ key: text, values, maxDepth: 3, ...kinds }), (value) =>
      isDeepStrictEqual(roundTrip(value), value),
    );
    fc.assert(property, { numRuns: 300 });
  });

  it('keeps cycles, URLs and regular expressions', () => {
    const cycle: Record<string, unknown> = {};
    cycle.left = cycle.right = cycle;
    const copy = roundTrip(cycle) as typeof cycle;
    expect(copy.left).toBe(copy);
    expect(roundTrip([new URL('http://a/b'), /a/gi])).toStrictEqual([new URL('http://a/b'), /a/gi]);
  });

  it.each([
    new User(),
    Object.assign(new User(), { call() {}, list: [() => {}, Symbol()], [Symbol()]: 1 }),
    Object.defineProperty({ password: 1 }, 'toJSON', { value: (key: string) => ({ key }) }),
    Object.assign(new Map([[1, 2]]), { toJSON: () => 'map' }),
    { toJSON: () => undefined },
    Object.assign(new Error('a'), { code: 1 }),
    Promise.resolve(),
    JSON.parse('{"__proto__":{"a":1}}'),
  ])('stores %p as JSON does, also beside a date', (value) => {
    const expected = JSON.parse(JSON.stringify({ value }));
    expect(losslessCodec.encode({ value })).toBe(JSON.stringify({ value }));
    expect(isDeepStrictEqual(roundTrip({ value, at: new Date(1) }), { ...expected, at: new Date(1) })).toBe(true);
  });

  it('keeps the cycles of class instances, and their instances in collections', () => {
    const user = new User();
    const copy = roundTrip(Object.assign(user, { friends: new Map([[user, new Set([user])]]) }));
    expect([copy.name, copy.friends.get(copy).has(copy)]).toEqual(['Ada', true]);
  });

  it('stores only the bytes of a view', () => {
    const { buffer } = Uint8Array.of(1, 2, 3, 4);
    const copies = roundTrip([new Uint8Array(buffer, 1, 2), new DataView(buffer, 1, 2)]);
    expect(copies.map((view) => [...new Uint8Array(view.buffer)])).toEqual([
      [2, 3],
      [2, 3],
    ]);
  });

  it.each([[() => {}], [Symbol()]])('refuses %p', (value) => {
    expect(() => losslessCodec.encode(value)).toThrow(CodecError);
  });
});

describe('the default codec', () => {
  const warnings = useWarnings();

  it.each([
    ['class User', new User()],
    ['function in "call"', { call() {} }],
  ])('warns of %s', async (kind, value) => {
    await createCache('memory').set('k', value);
    expect(warnings).toMatchObject([{ code: 'HYPERCACHE_LOSSY_VALUE', message: expect.stringContaining(kind) }]);
  });

  it('copies shared parts, cycles and the property __proto__ for each hit', async () => {
    const cache = createCache('memory');
    const [part, cycle] = [{ a: 1 }, { self: {} }];
    cycle.self = cycle;
    await cache.setMany([
      ['shared', [part, part, new Date(1)]],
      ['cycle', cycle],
      ['own', JSON.parse('{"__proto__":{"a":1}}')],
    ]);
    const [shared, copy, own] = await cache.getMany(['shared', 'cycle', 'own']);
    expect([shared[0] === shared[1], copy.self === copy, own.a]).toEqual([true, true, undefined]);
    own['__proto__'].a = 2;
    expect(JSON.stringify(await cache.get('own'))).toBe('{"__proto__":{"a":1}}');
  });

  it('does not search a cycle that toJSON hides from JSON', async () => {
    let reads = 0;
    const child = {
      get parent() {
        if (++reads > 1000) throw new Error('the search does not end');
        return children;
      },
    };
    const children: object[] = Object.assign([child, child], { toJSON: () => 2 });
    const cache = createCache('memory');
    await cache.set('k', { children });
    expect(await cache.get('k')).toEqual({ children: 2 });
    expect(warnings).toMatchObject([{ message: expect.stringContaining('toJSON in "children"') }]);
  });

  it('does not warn of a value that is kept by reference', async () => {
    await createCache('memory', { values: 'reference', maxBytes: 1000 }).set('k', new User());
    expect(warnings).toEqual([]);
  });
});
