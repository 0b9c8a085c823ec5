import {
  DiskError,
  type DiskCallback,
  type OrderedEntry,
  type OrderedStore,
  type OrderedStores,
} from '#libs/foundation/ports';

/** The harness that an implementation provides for the ordered store suite. `stores` must start empty. */
export interface OrderedStoreHarness {
  readonly stores: OrderedStores;
  close(): Promise<void>;
}

const bytes = (text: string): Uint8Array => Uint8Array.from(text, (character) => character.charCodeAt(0));
const text = (data: Uint8Array): string => String.fromCharCode(...data);
const textsOf = (entries: readonly OrderedEntry[]): readonly string[] =>
  entries.map(({ key, value }) => `${text(key)}=${text(value)}`);
const put = (key: string, value: string) => ({ key: bytes(key), value: bytes(value) });
const del = (key: string) => ({ key: bytes(key), value: undefined });
const range = (from: string, to: string) => ({ from: bytes(from), to: bytes(to) });
const ALL = range('', '\u00ff\u00ff\u00ff');
const PIECE = { maxEntries: 100, maxBytes: 1_000_000 };

/** Returns the value of a callback-style call, which must not call back synchronously. */
function valueOf<T>(call: (done: DiskCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    let hasReturned = false;
    call((error, value) => {
      if (!hasReturned) reject(new Error('answered before the call returned'));
      else if (error) reject(error);
      else resolve(value);
    });
    hasReturned = true;
  });
}

async function codeOf<T>(call: (done: DiskCallback<T>) => void): Promise<string | undefined> {
  try {
    await valueOf(call);
    return undefined;
  } catch (error) {
    expect(error).toBeInstanceOf(DiskError);
    return (error as DiskError).code;
  }
}

/** The contract suite for the OrderedStores port. */
export function orderedStoreContract(name: string, makeHarness: () => Promise<OrderedStoreHarness>): void {
  describe(`ordered store contract: ${name}`, () => {
    let harness: OrderedStoreHarness;
    let store: OrderedStore;

    const open = (path = 'tier/1'): Promise<OrderedStore> => valueOf((done) => harness.stores.open(path, done));
    const apply = (...writes: readonly ReturnType<typeof put | typeof del>[]): Promise<void> =>
      valueOf((done) => store.apply(writes, done));
    const get = async (key: string): Promise<string | undefined> => {
      const value = await valueOf<Uint8Array | undefined>((done) => store.get(bytes(key), done));
      return value === undefined ? undefined : text(value);
    };
    const read = async (from: string, to: string, options = {}): Promise<readonly string[]> =>
      textsOf(await valueOf((done) => store.read(range(from, to), { ...PIECE, ...options }, done)));

    beforeEach(async () => {
      harness = await makeHarness();
      store = await open();
    });

    afterEach(async () => {
      await codeOf((done) => store.close(done));
      await harness.close();
    });

    it('reads several keys together, or one at once, before and after a sync', async () => {
      await apply(put('a', 'one'));
      await valueOf<void>((done) => store.sync(done));
      await apply(put('c', 'three'));
      const keys = ['c', 'b', 'a'].map((key) => bytes(key));
      const together = await valueOf<readonly (Uint8Array | undefined)[]>((done) => store.getMany(keys, done));
      for (const values of [together, keys.map((key) => store.getNow(key))])
        expect(values.map((value) => value && text(value))).toEqual(['three', undefined, 'one']);
      expect(await read('', 'z')).toHaveLength(2);
    });

    it('keeps its values in a compaction, and has no stale value in its cache', async () => {
      await apply(put('a', 'old'));
      store.getCached(bytes('a'));
      await apply(put('a', 'new'));
      await valueOf<void>((done) => store.compact({ from: bytes('a'), to: bytes('z') }, done));
      const cached = store.getCached(bytes('a'));
      expect([undefined, 'new']).toContain(cached && text(cached));
      expect(await get('a')).toBe('new');
    });

    it('keeps its values in a purge and a check, and counts their bytes', async () => {
      await apply(put('a', 'one'), put('b', 'two'), put('c', 'three'));
      await apply(del('b'));
      expect(text(await valueOf<Uint8Array>((done) => store.purge(range('a', 'z'), done)))).toBe('z');
      await valueOf<void>((done) => store.check(done));
      expect([await get('a'), await get('b'), await get('c')]).toEqual(['one', undefined, 'three']);
      expect(await read('', 'z')).toHaveLength(2);
      expect(await valueOf<number>((done) => store.fileBytes(done))).toBeGreaterThanOrEqual(10);
    });

    it('stores arbitrary bytes under arbitrary keys', async () => {
      await apply(put('a', 'one'), put('b', ''), put('\u0000\u00ff', '\u00fe\u0000'));
      expect([await get('a'), await get('b'), await get('\u0000\u00ff'), await get('c')]).toEqual([
        'one',
        '',
        '\u00fe\u0000',
        undefined,
      ]);
      await apply(put('a', 'two'), del('b'), del('none'));
      expect([await get('a'), await get('b')]).toEqual(['two', undefined]);
    });

    it('keeps the last of several writes to one key', async () => {
      await apply(put('a', '1'), del('a'), put('a', '2'), put('b', '3'), del('b'));
      expect(await read('', 'z')).toEqual(['a=2']);
    });

    it('applies changes in call order', async () => {
      const changes = Array.from({ length: 50 }, (_, i) => apply(put('a', `${i}`), put(`b${i % 5}`, `${i}`)));
      changes.push(valueOf((done) => store.deleteRange(range('b0', 'b3'), done)));
      changes.push(apply(put('b1', 'late')));
      await Promise.all(changes);
      expect(await read('', 'z')).toEqual(['a=49', 'b1=late', 'b3=48', 'b4=49']);
    });

    it('reads ranges in the order of the bytes, forwards and backwards, in pieces', async () => {
      await apply(...['\u00ff', 'b', 'ab', 'a', 'ac', '\u0001'].map((key) => put(key, 'v')));
      expect(await read('', '\u00ff\u00ff')).toEqual(['\u0001=v', 'a=v', 'ab=v', 'ac=v', 'b=v', '\u00ff=v']);
      expect(await read('a', 'b')).toEqual(['a=v', 'ab=v', 'ac=v']);
      expect(await read('a', 'b', { isReverse: true, maxEntries: 2 })).toEqual(['ac=v', 'ab=v']);
      expect(await read('a\u0000', 'b', { maxEntries: 1 })).toEqual(['ab=v']);
      expect(await read('c', 'd')).toEqual([]);
      expect(await read('b', 'a')).toEqual([]);
    });

    it('returns pieces of bounded size, with at least one entry', async () => {
      const value = 'x'.repeat(1_000);
      await apply(...Array.from({ length: 100 }, (_, i) => put(`k${10 + i}`, value)));
      const piece = await read('', 'z', { maxBytes: 10_000 });
      expect(piece.length).toBeGreaterThan(5);
      expect(piece.length).toBeLessThan(15);
      expect(await read('', 'z', { maxBytes: 1 })).toHaveLength(1);
    });

    it('deletes ranges and estimates its size', async () => {
      await apply(...Array.from({ length: 200 }, (_, i) => put(`k${100 + i}`, 'x'.repeat(100))));
      await valueOf<void>((done) => store.deleteRange(range('k110', 'k299'), done));
      expect(await read('', 'z')).toHaveLength(11);
      expect(await valueOf<number>((done) => store.approximateBytes(ALL, done))).toBeGreaterThanOrEqual(0);
      expect(await valueOf<number>((done) => store.approximateBytes(range('y', 'z'), done))).toBe(0);
    });

    it('keeps its contents when reopened, and is empty after removal', async () => {
      await apply(put('a', '1'));
      const late = apply(put('b', '2'));
      await valueOf<void>((done) => store.close(done));
      await late;
      store = await open();
      expect(await read('', 'z')).toEqual(['a=1', 'b=2']);
      await valueOf<void>((done) => store.close(done));
      await valueOf<void>((done) => harness.stores.remove('tier/1', done));
      await valueOf<void>((done) => harness.stores.remove('tier/never', done));
      store = await open();
      expect(await read('', 'z')).toEqual([]);
    });

    it('fails with closed after it was closed', async () => {
      await valueOf<void>((done) => store.close(done));
      expect(await codeOf((done) => store.apply([put('a', '1')], done))).toBe('closed');
      expect(await codeOf((done) => store.get(bytes('a'), done))).toBe('closed');
      expect(await codeOf((done) => store.read(ALL, PIECE, done))).toBe('closed');
      expect(await codeOf((done) => store.deleteRange(ALL, done))).toBe('closed');
      expect(await codeOf((done) => store.approximateBytes(ALL, done))).toBe('closed');
      expect(await codeOf((done) => store.close(done))).toBe('closed');
    });

    it('keeps stores apart, and opens none twice', async () => {
      const other = await open('tier/2');
      await apply(put('a', '1'));
      expect(await valueOf((done) => other.get(bytes('a'), done))).toBeUndefined();
      expect(await codeOf((done) => harness.stores.open('tier/2', done))).toBe('io');
      await valueOf<void>((done) => other.close(done));
    });

    it.each(['', '..', '/etc', 'a/../b'])('refuses the name %j', async (path) => {
      expect(await codeOf((done) => harness.stores.open(path, done))).toBe('invalid-path');
      expect(await codeOf((done) => harness.stores.remove(path, done))).toBe('invalid-path');
    });
  });
}
