import { twoGateways } from '../diagnostics.support.spec.js';
import { HeavyHitters } from './heavy-hitters.js';

const fieldsOf = (flat: unknown[]) =>
  Object.fromEntries(flat.flatMap((name, i) => (i % 2 === 0 ? [[name, flat[i + 1]]] : [])));

describe('HOTKEYS', () => {
  it('counts exactly at a low rate, over all gateways, by store and database', () => {
    const { one, two, keyOn } = twoGateways();
    const hot = keyOn('s2');
    one.call('store create other', `set ${hot} v`, `mget ${hot} warm warm`, 'ping');
    two.call(`get ${hot}`, `get ${hot}`, 'select 2', `get ${hot}`, 'select other', 'get elsewhere');
    const keys = one.ask('hotkeys').map(fieldsOf);
    expect(keys).toHaveLength(4);
    expect(keys.slice(0, 2)).toMatchObject([
      { key: hot, store: 'default', database: 0, node: 's2', requests: 4, requests_per_second: 2 },
      { key: 'warm', requests: 2 },
    ]);
    expect(keys).toContainEqual(expect.objectContaining({ key: hot, database: 2, requests: 1 }));
    expect(one.ask('hotkeys count 1')).toHaveLength(1);
    expect(one.ask('hotkeys store other').map(fieldsOf)).toMatchObject([{ key: 'elsewhere' }]);
    one.call('config resetstat');
    expect(two.ask('hotkeys')).toEqual([]);
  });

  it('estimates a hot key among many cold ones under load, and forgets it', () => {
    const { cluster, one, two } = twoGateways();
    for (let second = 0; second < 2; second++) {
      two.call(...Array.from({ length: 4000 }, (_, i) => (i % 4 === 0 ? 'get hot' : `get cold:${second}:${i}`)));
      cluster.advance(1000);
    }
    const [first, next] = one.ask('hotkeys').map(fieldsOf);
    expect(first.key).toBe('hot');
    expect(Math.abs(first.requests - 2000)).toBeLessThan(400);
    expect(next.requests).toBeLessThan(50);
    cluster.advance(120_000);
    expect(one.ask('hotkeys')).toEqual([]);
  });

  it('shows a restricted user only the keys that it may read, however many others are hotter', () => {
    const { cluster, one, two } = twoGateways();
    one.call('store create s1');
    expect(one.ask('acl setuser dan on >pw ~shop:* ~*x store=s1 +@connection +hotkeys')).toBe('OK');
    one.call('select s1', 'get shop:1', 'get private', `get ${'x'.repeat(600)}y`, 'select default', 'get shop:2');
    for (let second = 0; second < 2; second++) {
      cluster.advance(1000);
      one.call(...Array.from({ length: 220 }, (_, i) => `get busy:${i}`));
    }
    expect(two.ask('auth dan pw')).toBe('OK');
    expect(two.ask('hotkeys count 1').map(fieldsOf)).toMatchObject([{ key: 'shop:1', store: 's1' }]);
    expect(two.ask('hotkeys count 100')).toHaveLength(1);
  });

  it('does not count the cursors of a restore as keys', () => {
    const { one } = twoGateways();
    one.call('hc.restore 0 check 1 0 - -', 'get real');
    expect(one.ask('hotkeys').map(fieldsOf)).toMatchObject([{ key: 'real' }]);
  });

  it('rejects bad arguments', () => {
    const { one } = twoGateways();
    for (const words of ['count', 'other 1']) expect(one.ask(`hotkeys ${words}`)).toBe('-ERR syntax error');
    for (const count of ['0', '101', 'x']) expect(one.ask(`hotkeys count ${count}`)).toMatch(/^-ERR COUNT must/);
    expect(one.ask('hotkeys store nosuch')).toMatch(/^-.*store.*'nosuch'/i);
  });
});

describe('HeavyHitters', () => {
  it('stays within its capacity and its error bound', () => {
    const capacity = 32;
    const sketch = new HeavyHitters(capacity);
    const exact = new Map<string, number>();
    let total = 0;
    for (let i = 1, random = 1; i <= 20_000; i++) {
      random = (random * 48_271) % 2_147_483_647;
      const item = String(Math.floor(2_147_483_647 / random));
      const weight = 1 + (i % 5);
      sketch.add(item, weight);
      exact.set(item, (exact.get(item) ?? 0) + weight);
      total += weight;
    }
    const counts = new Map(sketch.counts());
    expect(exact.size).toBeGreaterThan(capacity);
    expect(counts.size).toBeLessThanOrEqual(capacity);
    for (const [item, weight] of exact) {
      expect(counts.get(item) ?? 0).toBeLessThanOrEqual(weight);
      expect(counts.get(item) ?? 0).toBeGreaterThanOrEqual(weight - total / (capacity / 2));
    }
  });
});
