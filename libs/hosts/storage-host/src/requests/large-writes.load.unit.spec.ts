/** Writes that need much room at once: large values, and several entries that are stored together or not at all. */
import fc from 'fast-check';
import { MemoryRig, OK, OOM_WITH_ADVICE, storeOf } from '../memory/memory-rig.support.spec.js';
import { MIB } from '../storage-bench.support.spec.js';

/** What a call of a few milliseconds evicts. */
const MOST_AT_ONCE = 2_500;

/** Entries of some 27 bytes each. */
function fullOfShortEntries(mebibytes: number): MemoryRig {
  const rig = new MemoryRig([storeOf('general', { memoryLimitBytes: mebibytes * MIB })]);
  rig.fill(mebibytes * 36_000, 12, '');
  expect(rig.store().engine.usedBytes).toBeGreaterThan(0.88 * mebibytes * MIB);
  rig.mostEvictedAtOnce = 0;
  return rig;
}

describe('a large value', () => {
  it('gets its room in slices where thousands of short entries must go, and others are served meanwhile', () => {
    const rig = fullOfShortEntries(2);
    const gateway = rig.bench.gateway('s1', 1, 'g2');
    const before = rig.evicted.length;
    expect(gateway.call(['set', 'large', 'x'.repeat(MIB)], ['set', 'other', 'v'], ['get', 'large'])).toEqual([OK]);
    const read = (): void => {
      if (gateway.replies.length > 500) return;
      gateway.post(['get', 'other']);
      rig.bench.time.after(0, read);
    };
    read();
    rig.wait(1);
    const texts = gateway.replies.map(({ text }) => text);
    const served = texts.indexOf(OK, 1);
    expect(served).toBeGreaterThan(10);
    expect(texts.slice(1, served)).toEqual(Array.from({ length: served - 1 }, () => '$1\r\nv\r\n'));
    expect(texts[served + 1]).toHaveLength(`$${MIB}\r\n`.length + MIB + 2);
    expect(rig.evicted.length - before).toBeGreaterThan(25_000);
    expect(rig.mostEvictedAtOnce).toBeLessThan(MOST_AT_ONCE);
  });

  it('waits whatever command brings it', () => {
    const rig = fullOfShortEntries(1);
    const value = 'x'.repeat(200_000);
    for (const command of [
      ['append', 'part', value],
      ['setrange', 'part', '200000', 'x'],
      ['set', 'part', value, 'GET'],
      ['getset', 'part', value],
      ['mset', 'part', 'y', 'part', value],
    ]) {
      rig.run('set', 'part', 'head');
      rig.fill(8_000, 12, `${command[0]}-`);
      const before = rig.evicted.length;
      expect(rig.run(...command)).not.toMatch(/^-/);
      expect(Number(rig.run('strlen', 'part').slice(1))).toBeGreaterThanOrEqual(200_000);
      expect(rig.evicted.length - before).toBeGreaterThan(4_000);
    }
    expect(rig.mostEvictedAtOnce).toBeLessThan(MOST_AT_ONCE);
  });

  it.each(['sieve', 'lru', 's3-fifo'] as const)('displaces no more of its like than it must: %s', (policy) => {
    const rig = new MemoryRig([storeOf('general', { memoryLimitBytes: 2 * MIB, policy })]);
    const keys = Array.from({ length: 9 }, (_, i) => `large${i}`);
    for (const [i, key] of keys.entries()) {
      expect(rig.run('set', key, 'x'.repeat(0.28 * 2 * MIB))).toBe(OK);
      rig.wait(500);
      expect(keys.filter((each) => rig.run('exists', each) === ':1\r\n')).toHaveLength(Math.min(i + 1, 3));
    }
  });

  it('is kept, or refused with its reason and nothing lost, however large it is', () => {
    for (const percent of [50, 85, 87, 88, 89, 90, 92, 94, 96, 98, 100, 101]) {
      const rig = new MemoryRig([storeOf('general', { memoryLimitBytes: 2 * MIB })]);
      rig.run('set', 'before', 'v');
      const bytes = Math.floor((2 * MIB * percent) / 100);
      const reply = rig.run('set', 'large', 'x'.repeat(bytes));
      rig.wait(500);
      if (reply === OK) expect(rig.run('strlen', 'large')).toBe(`:${bytes}\r\n`);
      else {
        expect(reply).toMatch(/^-OOM the entry is too large for its store: \d+ bytes, and store 'default' takes up to/);
        expect(rig.run('get', 'before')).toBe('$1\r\nv\r\n');
      }
      expect(reply === OK).toBe(percent < 89);
    }
  });
});

describe('several entries that are set together', () => {
  const present = (rig: MemoryRig, keys: readonly string[]): number => Number(rig.run('exists', ...keys).slice(1));

  it('are all refused where one is too large for the store', () => {
    const rig = new MemoryRig([storeOf('general', { memoryLimitBytes: MIB })], {}, 1);
    for (const command of ['mset', 'msetnx']) {
      expect(rig.run(command, 'a', '1', 'b', 'x'.repeat(2 * MIB), 'c', '3')).toMatch(/^-OOM the entry is too large/);
      expect(rig.run(command, 'a', '1', 'b', 'x'.repeat(600_000), 'c', 'x'.repeat(600_000))).toMatch(
        /^-OOM the entries are too large for their store together: 1200\d+ bytes, and store 'default' takes up to/,
      );
      expect(rig.run(command, 'a', '1', 'k'.repeat(70_000), 'v')).toMatch(/^-ERR key exceeds 65536 bytes/);
      expect(present(rig, ['a', 'b', 'c'])).toBe(0);
    }
  });

  it('are all stored, or none, in a store that is full and may not evict', () => {
    const rig = new MemoryRig([storeOf('general', { memoryLimitBytes: MIB, policy: 'noeviction' })], {}, 1);
    rig.fill(8_000, 100);
    let [stored, refused] = [0, 0];
    fc.assert(
      fc.property(fc.array(fc.nat(3_000), { minLength: 2, maxLength: 12 }), fc.nat(5), (lengths, group) => {
        const keys = lengths.map((_, i) => `m${group}-${i}`);
        rig.run('del', ...keys);
        const reply = rig.run('mset', ...lengths.flatMap((length, i) => [keys[i], 'x'.repeat(length)]));
        expect([OK, OOM_WITH_ADVICE]).toContain(reply);
        expect(present(rig, keys)).toBe(reply === OK ? keys.length : 0);
        if (reply === OK) stored++;
        else refused++;
      }),
      { numRuns: 100 },
    );
    expect(Math.min(stored, refused)).toBeGreaterThan(0);
  });

  it('are written over in a full store that may not evict where they do not grow', () => {
    const rig = new MemoryRig([storeOf('general', { memoryLimitBytes: MIB, policy: 'noeviction' })], {}, 1);
    expect(rig.fill(20_000).length).toBeGreaterThan(0);
    expect(rig.run('mset', 'fill1', 'y'.repeat(100), 'fill2', 'z'.repeat(50))).toBe(OK);
    expect(rig.run('get', 'fill2')).toBe(`$50\r\n${'z'.repeat(50)}\r\n`);
  });

  it('make room for each other where the store may evict', () => {
    const rig = fullOfShortEntries(1);
    const keys = Array.from({ length: 20 }, (_, i) => `{m}${i}`);
    expect(rig.run('mset', ...keys.flatMap((key) => [key, 'x'.repeat(20_000)]))).toBe(OK);
    expect(present(rig, keys)).toBe(20);
    expect(rig.mostEvictedAtOnce).toBeLessThan(MOST_AT_ONCE);
  });
});
