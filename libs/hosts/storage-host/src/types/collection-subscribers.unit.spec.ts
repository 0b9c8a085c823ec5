/** Collections in the change feed and the history. */
import { readableChange } from '#libs/commands';
import { ChangeExtractor, ChangeReader, FEED_LEVELS } from '#libs/data/change-feed';
import { ByteWriter } from '#libs/foundation/kernel';
import { StorageBench } from '../storage-bench.support.spec.js';
import { HistoryRig } from '../history/history-rig.support.spec.js';

const MANY = Array.from({ length: 2_000 }, (_, i) => [`f${i}`, 'v']).flat();

describe('the change feed', () => {
  it('reports each command on a collection once, without a value', () => {
    const bench = new StorageBench(1);
    const host = bench.node('s1');
    bench.publishTable();
    const extractor = new ChangeExtractor(1, new Uint8Array(1).fill(FEED_LEVELS.values), () => false);
    const found = new ByteWriter();
    host.onEvents = ({ writer, length }) => extractor.extract(writer.buffer, 0, length, 1, 0, found);
    bench
      .gateway()
      .call(
        ['hset', 'a', 'f0', 'v'],
        ['hset', 'a', ...MANY],
        ['hdel', 'a', 'none'],
        ['hdel', 'a', 'f0'],
        ['copy', 'a', 'b'],
        ['rename', 'b', 'c'],
        ['hdel', 'c', ...MANY],
      );
    const reader = new ChangeReader();
    const changes = [];
    for (reader.open(found.toBytes()); reader.advance();) changes.push(readableChange(reader, 'default'));
    expect(changes.map(({ cause, key }) => `${cause} ${key}`)).toEqual([
      'set a',
      'set a',
      'set a',
      'set b',
      'set c',
      'deleted b',
      'deleted c',
    ]);
    expect(changes.map(({ value }) => value)).toEqual(changes.map(() => undefined));
  });
});

describe('the history', () => {
  it('has a version of both keys when a large collection is renamed', () => {
    const rig = new HistoryRig();
    rig.run([
      ['hset', '{t}old', ...MANY],
      ['rename', '{t}old', '{t}new'],
    ]);
    rig.bench.time.advance(1_000);
    expect(rig.one('history', '{t}new', 'count', '1')).toMatch(/type\r\n\$4\r\nhash\r\n/);
    expect(rig.one('history', '{t}old', 'count', '1')).toMatch(/deleted/);
  });

  it('shows a module type, and restores it if it is packed', () => {
    const rig = new HistoryRig();
    rig.one('bf.add', 'small', 'old');
    rig.one('bf.reserve', 'large', '0.01', '100000');
    rig.bench.time.advance(1_000);
    const beforeMs = rig.nowMs;
    rig.bench.time.advance(1_000);
    rig.one('bf.add', 'small', 'new');
    rig.bench.time.advance(1_000);
    for (const key of ['small', 'large']) expect(rig.one('history', key, 'count', '1')).toContain('MBbloom--');
    rig.restore(beforeMs);
    expect(rig.one('bf.mexists', 'small', 'old', 'new')).toBe('*2\r\n:1\r\n:0\r\n');
  });

  it('shows the type of a collection, and restores a packed and a large one', () => {
    const rig = new HistoryRig();
    rig.run([
      ['hset', 'small', 'f', 'old'],
      ['hset', 'large', ...MANY],
    ]);
    rig.bench.time.advance(1_000);
    const beforeMs = rig.nowMs;
    rig.bench.time.advance(1_000);
    rig.run([
      ['hset', 'small', 'f', 'new'],
      ['hset', 'large', 'f0', 'new'],
    ]);
    rig.bench.time.advance(1_000);
    expect(rig.one('history', 'large', 'count', '1')).toMatch(
      /type\r\n\$4\r\nhash\r\n\$11\r\nvalue_bytes\r\n\$-1\r\n$/,
    );
    expect(rig.one('history', 'small', 'count', '1')).toMatch(/hash\r\n\$11\r\nvalue_bytes\r\n:\d+\r\n$/);
    expect(rig.one('getat', 'large', `${beforeMs}`)).toMatch(/^-WRONGTYPE/);
    expect(rig.restore(beforeMs)).toEqual([2, 0, 0, 0]);
    expect(
      rig.run([
        ['hget', 'small', 'f'],
        ['hget', 'large', 'f0'],
      ]),
    ).toEqual(['$3\r\nold\r\n', '$1\r\nv\r\n']);
  });
});
