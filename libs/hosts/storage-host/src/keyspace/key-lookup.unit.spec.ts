/** A write reuses its command's lookup, and overwrites an entry of the same size in place. */
import { mock } from 'node:test';
import { HistoryRig } from '../history/history-rig.support.spec.js';

const MANY = Array.from({ length: 600 }, (_, i) => `member-${1000 + i}`);

describe('a write to an existing key', () => {
  it.each([
    ['a counter', ['set', 'k', '10'], ['incr', 'k'], ['get', 'k'], '$2\r\n11\r\n'],
    ['a packed hash', ['hset', 'k', 'a', '1', 'b', '2'], ['hincrby', 'k', 'a', '1'], ['hget', 'k', 'a'], '$1\r\n2\r\n'],
    ['a large set', ['sadd', 'k', ...MANY], ['sadd', 'k', 'new'], ['scard', 'k'], ':601\r\n'],
    ['a large list', ['rpush', 'k', ...MANY], ['rpop', 'k'], ['llen', 'k'], ':599\r\n'],
  ])('looks %s up once, and keeps its expiry', (_name, fill, write, read, expected) => {
    const rig = new HistoryRig();
    rig.one(...fill);
    rig.one('expire', 'k', '1000');
    const { engine } = rig.bench.hosts.get('s1')!.stores.get(0)!;
    const searches = (['find', 'applySet', 'applyBuilt'] as const).map((name) => mock.method(engine, name));
    rig.one(...write);
    expect(searches.map((search) => search.mock.callCount())).toEqual([1, 0, 0]);
    expect(rig.one(...read)).toBe(expected);
    expect(rig.one('persist', 'k')).toBe(':1\r\n');
  });

  it('does not reuse the lookup of an earlier command', () => {
    const rig = new HistoryRig();
    rig.one('mset', 'a', 'x', 'b', 'y');
    expect(rig.one('incr', 'a')).toMatch(/^-ERR/);
    rig.one('set', 'b', 'z');
    expect([rig.one('get', 'a'), rig.one('get', 'b')]).toEqual(['$1\r\nx\r\n', '$1\r\nz\r\n']);
  });
});
