/** A store that is larger than its memory. */
import { errorText } from '#libs/foundation/kernel';
import { explorationSize } from '../../../../../test/support/long-run.js';
import { SUBJECTS } from '../storage-bench.support.spec.js';
import { entries, NIL, OK, text, TIERED, tieredStore, TierRig } from './tier-rig.support.spec.js';

const ALL = entries(1_300, 8_000);
const SOME = ALL.slice(0, 500);
const UNREADABLE = `-${errorText('VALUE_UNREADABLE')}\r\n`;

function fill(rig: TierRig, all = ALL): void {
  for (let i = 0; i < all.length; i += 100) {
    const replies = rig.run(all.slice(i, i + 100).map(([key, value]) => ['set', key, value]));
    expect(new Set(replies)).toEqual(new Set([OK]));
  }
}

function expectAll(rig: TierRig, all = ALL): void {
  for (let i = 0; i < all.length; i += 100) {
    const some = all.slice(i, i + 100);
    expect(rig.run(some.map(([key]) => ['get', key]))).toEqual(some.map(([, value]) => text(value)));
  }
}

describe('a tiered store', () => {
  it('holds ten times its memory, and returns every value', () => {
    const rig = new TierRig();
    fill(rig);
    expect(rig.engine.usedBytes).toBeLessThanOrEqual(rig.engine.limitBytes);
    expect(rig.tier.usedBytes).toBeGreaterThan(8.5 * rig.engine.limitBytes);
    expect(rig.count()).toBe(ALL.length);
    expect(rig.scan()).toEqual(ALL.map(([key]) => key).toSorted());
    expectAll(rig);
    expect(rig.bench.hosts.get('s1')?.statistics.evicted).toBe(0);
    expect(rig.count()).toBe(ALL.length);
  });

  it('serves misses without the disk', () => {
    const rig = new TierRig();
    fill(rig, SOME);
    rig.reads = 0;
    expect(new Set(rig.run(SOME.map(([key]) => ['get', `no ${key}`])))).toEqual(new Set([NIL]));
    expect(rig.reads).toBe(0);
  });

  it('restores everything after its process was killed', () => {
    const rig = new TierRig();
    fill(rig);
    rig.run([
      ['del', 'key1'],
      ['set', 'key2', 'new'],
      ['expire', 'key3', '1000'],
    ]);
    rig.kill();
    expect(rig.count()).toBe(ALL.length - 1);
    expect(
      rig.run([
        ['get', 'key1'],
        ['get', 'key2'],
        ['ttl', 'key3'],
      ]),
    ).toEqual([NIL, text('new'), ':1000\r\n']);
    expectAll(rig, ALL.slice(3));
  });

  it.each([
    [500, 8_000],
    [200, 60_000],
  ])('has everything in its checkpoints: %i values of %i bytes', (count, bytes) => {
    const sync = 'everysec';
    const rig = new TierRig(tieredStore(), { persistence: { sync, segmentBytes: 2 ** 20, checkpointBytes: 2 ** 20 } });
    const all = entries(count, bytes);
    for (let round = 0; round < explorationSize({ short: 2, long: 3 }); round++) {
      fill(rig, all);
      rig.bench.time.advance(2_000);
    }
    rig.kill();
    expectAll(rig, all);
  });

  it('loses nothing if memory is full before the first entry is demoted', () => {
    const rig = new TierRig();
    const all = entries(40, 60_000);
    fill(rig, all);
    rig.kill();
    expect(rig.count()).toBe(all.length);
  });

  it('replies with an error for an unreadable value, and returns it once it is readable', () => {
    const rig = new TierRig();
    fill(rig, SOME);
    rig.bench.time.advance(1_000);
    rig.fault = (operation) => (operation === 'get' ? 'io' : undefined);
    const replies = rig.run(SOME.map(([key]) => ['get', key]));
    const failed = replies.filter((reply) => reply === UNREADABLE).length;
    expect(failed).toBeGreaterThan(300);
    expect(failed).toBeLessThan(SOME.length);
    expect(rig.tier.statistics.errors).toBe(failed);
    expect(
      rig.run([
        ['del', 'key0'],
        ['set', 'key1', 'new'],
        ['get', 'key1'],
      ]),
    ).toEqual([':1\r\n', OK, text('new')]);
    rig.fault = () => undefined;
    expectAll(rig, SOME.slice(2));
  });

  it('executes nothing after it has stopped, although values still arrive from disk', () => {
    const rig = new TierRig();
    fill(rig, SOME);
    rig.bench.time.advance(1_000);
    rig.reads = 0;
    const gateway = rig.bench.gateway('s1', 100, 'last');
    gateway.post({ command: ['append', 'key0', 'more'], store: 1 });
    rig.bench.network.deliverQueued();
    rig.bench.hosts.get('s1')?.stop(() => undefined);
    rig.bench.network.settle();
    expect(rig.reads).toBe(1);
    expect(gateway.replies).toEqual([]);
    rig.kill();
    expect(rig.one('get', 'key0')).toBe(text(SOME[0][1]));
  });

  it('loses nothing while the disk cannot be written, and refuses writes once memory is full', () => {
    const rig = new TierRig();
    rig.fault = (operation) => (operation === 'apply' ? 'no-space' : undefined);
    const value = 'x'.repeat(100_000);
    const keys = Array.from({ length: 500 }, (_, i) => `key${i}`);
    const replies = keys.map((key) => rig.one('set', key, value));
    const kept = keys.filter((_, i) => replies[i] === OK);
    expect(kept.length).toBeGreaterThan(300);
    expect(kept.length).toBeLessThan(400);
    expect(replies.at(-1)).toContain('-OOM');
    expect(rig.bench.hosts.get('s1')?.notices().join()).toContain('cannot write to disk');
    expect(rig.count()).toBe(kept.length);
    rig.fault = () => undefined;
    rig.bench.time.advance(2_000);
    expect(rig.bench.hosts.get('s1')?.notices()).toEqual([]);
    for (const key of kept) expect(rig.one('get', key) === text(value)).toBe(true);
  });

  it('stays within its disk limit by evicting the oldest entries', () => {
    const rig = new TierRig(tieredStore({ maxDiskBytes: 2 * 2 ** 20 }));
    fill(rig);
    expect(rig.tier.usedBytes).toBeLessThanOrEqual(2 * 2 ** 20);
    expect(rig.count()).toBeGreaterThan(300);
    expect(rig.count()).toBeLessThan(400);
    expect(rig.one('get', 'key0')).toBe(NIL);
    expect(rig.one('get', 'key1299')).toBe(text(ALL[1_299][1]));
    expect(rig.bench.hosts.get('s1')?.statistics.evicted).toBe(ALL.length - rig.count());
  });

  it('expires entries on disk', () => {
    const rig = new TierRig();
    const all = SOME;
    for (let i = 0; i < all.length; i += 100) {
      rig.run(all.slice(i, i + 100).map(([key, value]) => ['set', key, value, 'px', '60000']));
    }
    expect(rig.tier.count).toBeGreaterThan(300);
    rig.bench.time.freeze(61_000);
    expect(rig.one('get', 'key0')).toBe(NIL);
    rig.bench.time.advance(5_000);
    expect([rig.count(), rig.tier.count, rig.tier.usedBytes]).toEqual([0, 0, 0]);
  });

  it('moves with its partitions', () => {
    const rig = new TierRig(tieredStore(), {});
    const all = SOME;
    fill(rig, all);
    const { bench } = rig;
    rig.start('s2');
    bench.publishTable();
    bench.plan(1, { movingTo: 's2', moveId: 7 });
    bench.publishTable();
    for (let i = 0; i < 100; i++) bench.time.advance(10);
    bench.plan(1, { owner: 's2', epoch: 2, movingTo: undefined });
    bench.publishTable();
    const moved = all.filter(([key]) => bench.partitionOf(key) === 1);
    expect(moved.length).toBeGreaterThan(80);
    expect(
      rig.run(
        moved.map(([key]) => ['get', key]),
        1,
        0,
        's2',
      ),
    ).toEqual(moved.map(([, value]) => text(value)));
    expect(rig.tier.keys.count(1)).toBe(0);
  });

  it('moves completely if its disk is faster than the network', () => {
    const rig = new TierRig(tieredStore(), {});
    const all = entries(6_000, 500);
    fill(rig, all);
    const { bench } = rig;
    rig.start('s2');
    bench.publishTable();
    bench.plan(1, { movingTo: 's2', moveId: 7 });
    for (let i = 0; i < 1_000; i++) {
      bench.network.rule = ({ subject }) => (subject === SUBJECTS.moves('s2') ? 'keep' : 'deliver');
      if (i === 0) bench.publishTable();
      bench.time.advance(2);
      bench.network.release();
    }
    bench.plan(1, { owner: 's2', epoch: 2, movingTo: undefined });
    bench.publishTable();
    const moved = all.filter(([key]) => bench.partitionOf(key) === 1);
    const replies = rig.run(
      moved.map(([key]) => ['get', key]),
      TIERED,
      0,
      's2',
    );
    expect(moved.filter(([, value], i) => replies[i] !== text(value))).toHaveLength(0);
  });
});
