/** The cost, trimming and stepwise restore of large values. */
import { ChangeExtractor, FEED_LEVELS } from '#libs/data/change-feed';
import { ByteWriter } from '#libs/foundation/kernel';
import { MIB } from '../storage-bench.support.spec.js';
import { HistoryRig, text } from './history-rig.support.spec.js';
import { words } from './large-values.support.spec.js';
import { asLooseRows } from './old-histories.support.spec.js';

const HOUR = 3_600_000;
const fields = (count: number): string[] => words(count, (i) => [`field:${i}`, `value:${i}`]);

/** Returns a time after all earlier changes and before all later ones. */
function mark(rig: HistoryRig): number {
  rig.bench.time.advance(300);
  return rig.nowMs - 1;
}

/** A hash that takes several steps to restore, and has since been replaced. */
function replacedHash(rig = new HistoryRig({}, 1)) {
  rig.one('hset', 'h', ...fields(10_000));
  const atMs = mark(rig);
  rig.run([
    ['del', 'h'],
    ['hset', 'h', 'only', 'one'],
  ]);
  const host = rig.bench.hosts.get('s1')!;
  const store = host.stores.get(0)!;
  return { rig, atMs, host, store, isStaging: (): boolean => store.count(0, 15) > 0 };
}

describe('the history of a large value', () => {
  it.each([
    ['a hash', ['hset', 'k', ...fields(5_000)], (i: number) => ['hset', 'k', `field:${i}`, 'changed']],
    ['a bitmap', ['setbit', 'k', '160000', '1'], (i: number) => ['setbit', 'k', `${i}`, '1']],
  ])('grows by the size of each change of %s', (_, create, change) => {
    const rig = new HistoryRig({}, 1);
    rig.one(...create);
    mark(rig);
    const before = rig.kept.bytes;
    rig.run(Array.from({ length: 1_000 }, (_each, i) => change(i)));
    mark(rig);
    expect((rig.kept.bytes - before) / 1_000).toBeLessThan(300);
  });

  it('gives GETAT a bitmap as it was', () => {
    const rig = new HistoryRig({}, 1);
    rig.run([
      ['setbit', 'k', '160000', '1'],
      ['setbit', 'k', '9', '1'],
      ['setbit', 'k', '170001', '1'],
    ]);
    const [value, atMs] = [rig.one('get', 'k'), mark(rig)];
    rig.one('setbit', 'k', '17', '1');
    expect(rig.one('getat', 'k', `${atMs}`)).toBe(value);
  });

  it('has a bitmap that one command has created with megabytes of zeros', () => {
    const rig = new HistoryRig({}, 1);
    const beforeMs = mark(rig);
    rig.one('setbit', 'k', '40000000', '1');
    const createdMs = mark(rig);
    rig.one('del', 'k');
    expect(rig.restore(createdMs)).toEqual([1, 0, 0, 0]);
    expect([rig.one('strlen', 'k'), rig.one('bitpos', 'k', '1')]).toEqual([':5000001\r\n', ':40000000\r\n']);
    expect(rig.restore(beforeMs)).toEqual([0, 1, 0, 0]);
  });

  it('stays bounded under steady changes, and is removed with its key', () => {
    const rig = new HistoryRig({ historyMs: 1_000 }, 1);
    rig.one('hset', 'h', ...fields(1_000));
    for (let round = 0; round < 20; round++) {
      rig.run([...Array.from({ length: 100 }, () => ['hincrby', 'h', 'n', '1']), ['expire', 'h', '1000']]);
      rig.bench.time.advance(2_500);
      expect(rig.kept.bytes).toBeLessThan(45_000);
    }
    expect(rig.restore(rig.nowMs, { mode: 'dryrun' })).toEqual([0, 0, 1, 0]);
    rig.one('del', 'h');
    rig.bench.time.advance(3_000);
    expect(rig.kept.bytes).toBeLessThan(200);
  });

  it('outlasts the trimming of the key and database that it was moved from', () => {
    const rig = new HistoryRig({ historyMs: 1_000 }, 1);
    rig.run([
      ['hset', 'a', ...fields(500)],
      ['rename', 'a', 'b'],
      ['move', 'b', '2'],
    ]);
    rig.clear('flushdb');
    rig.bench.time.advance(4_000);
    expect(rig.restore(rig.nowMs, { database: 2, mode: 'dryrun' })).toEqual([0, 0, 1, 0]);
  });

  it('names what an old release left out, and has it from the upgrade on', () => {
    const rig = new HistoryRig({ historyMs: 0 }, 1);
    rig.one('hset', 'idle', ...fields(200));
    rig.alter({ historyMs: HOUR });
    mark(rig);
    rig.one('hset', 'busy', ...fields(200));
    const oldMs = mark(rig);
    rig.one('hset', 'busy', 'one', 'more');
    mark(rig);
    rig.rewrite(asLooseRows);
    rig.kill();
    rig.bench.time.advance(2_000);
    const newMs = mark(rig);
    rig.clear('flushall');
    for (const mode of ['dryrun', 'apply']) {
      const replies: string[] = [];
      expect(rig.restore(oldMs, { mode, onStep: (reply) => void replies.push(reply) })).toEqual([1, 0, 0, 1]);
      expect(replies.join()).toContain(text('busy'));
    }
    expect(rig.restore(newMs)).toEqual([1, 0, 1, 0]);
    expect(rig.one('hlen', 'busy')).toBe(':201\r\n');
  });
});

describe('the restore of a large collection', () => {
  it('shows clients and feeds nothing until the whole value is there', () => {
    const { rig, atMs, host, isStaging } = replacedHash();
    const extractor = new ChangeExtractor(1, new Uint8Array(1).fill(FEED_LEVELS.values), () => false);
    const changes = new ByteWriter();
    host.onEvents = ({ writer, length }) => extractor.extract(writer.buffer, 0, length, 1, 0, changes);
    const seen: unknown[] = [];
    const onStep = (): void => {
      if (isStaging()) seen.push([rig.one('hlen', 'h'), ...rig.run([['keys', '*']], 15), changes.length]);
    };
    expect(rig.restore(atMs, { onStep })).toEqual([1, 0, 0, 0]);
    expect(seen).toEqual(Array.from({ length: 3 }, () => [':1\r\n', '*0\r\n', 0]));
    expect(changes.length).toBeGreaterThan(0);
    expect(isStaging()).toBe(false);
    mark(rig);
    rig.kill();
    expect(rig.one('hlen', 'h')).toBe(':10000\r\n');
  });

  it('leaves nothing behind if it is abandoned, and can be repeated', () => {
    const { rig, atMs, isStaging } = replacedHash();
    rig.restore(atMs, { onStep: isStaging });
    expect(isStaging()).toBe(true);
    rig.bench.time.advance(62_000);
    expect([isStaging(), rig.one('hlen', 'h')]).toEqual([false, ':1\r\n']);
    expect(rig.restore(atMs)).toEqual([1, 0, 0, 0]);
  });

  it('waits for a long copy of the shard', () => {
    const { rig, atMs, store } = replacedHash();
    const copy = { partition: 0 };
    store.copies.add(copy);
    const onStep = (): void => {
      if (rig.nowMs > atMs + 100_000) return store.copies.delete(copy);
      expect(rig.one('hlen', 'h')).toBe(':1\r\n');
      rig.bench.time.advance(5_000);
    };
    expect(rig.restore(atMs, { onStep })).toEqual([1, 0, 0, 0]);
    expect(rig.restore(mark(rig))).toEqual([0, 0, 1, 0]);
  });

  it('fails if a flush removes the unfinished value', () => {
    const { rig, atMs, isStaging } = replacedHash();
    expect(rig.restore(atMs, { onStep: () => (isStaging() ? rig.clear('flushall') : undefined) })).toMatch(/flushed/);
    expect(rig.one('exists', 'h')).toBe(':0\r\n');
  });

  it('keeps the present value if memory is short', () => {
    const { rig, atMs, isStaging } = replacedHash();
    rig.alter({ historyMs: HOUR, policy: 'noeviction', memoryLimitBytes: MIB / 2 });
    expect(rig.restore(atMs)).toMatch(/^-OOM/);
    expect([isStaging(), rig.one('hlen', 'h')]).toEqual([false, ':1\r\n']);
  });

  it('leaves out the fields that have expired since', () => {
    const rig = new HistoryRig({}, 1);
    for (const [key, count] of [
      ['some', 50],
      ['all', 300],
    ] as const) {
      rig.one('hset', key, ...fields(300));
      rig.one('hexpire', key, '2', 'fields', `${count}`, ...words(count, (i) => [`field:${i}`]));
    }
    const atMs = mark(rig);
    rig.clear('flushall');
    rig.bench.time.advance(3_000);
    expect([rig.restore(atMs), rig.restore(atMs)]).toEqual([
      [1, 0, 0, 0],
      [0, 0, 1, 0],
    ]);
    expect(rig.one('hlen', 'some')).toBe(':250\r\n');
  });
});

describe('a restore by name or prefix', () => {
  it('reads little besides the matching keys', () => {
    const rig = new HistoryRig({}, 1);
    rig.one('mset', ...words(4_000, (i) => [`a:${i}`, 'v', `z:${i}`, 'v']));
    rig.one('mset', ...['m:', 'm:1', 'm:*', 'm:333', 'm:a longer one'].flatMap((key) => [key, 'v']));
    const atMs = mark(rig);
    rig.clear('flushall');
    mark(rig);
    for (const [pattern, count] of [
      ['m:*', 5],
      ['m:1', 1],
      ['m:\\*', 1],
      ['m:?', 2],
      ['z:12*', 111],
      ['none', 0],
    ] as const) {
      let reads = 0;
      rig.fault = () => void reads++;
      expect(rig.restore(atMs, { pattern, mode: 'dryrun' })).toEqual([count, 0, 0, 0]);
      expect(reads).toBeLessThan(20);
    }
  });
});
