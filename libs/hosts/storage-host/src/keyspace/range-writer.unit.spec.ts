/** Changes of a part of a long string: the recorded events, and the resulting entries on replicas and after a restart. */
import fc from 'fast-check';
import { EntryView } from '#libs/data/engine';
import { crc32, latin1Bytes } from '#libs/foundation/kernel';
import { NODES, ReplicatedBench } from '../replication/replicated-bench.support.spec.js';
import type { StorageBench } from '../storage-bench.support.spec.js';
import { HistoryRig } from '../history/history-rig.support.spec.js';

const KEY = latin1Bytes('k');

/** The version, length and checksum of the entry `k` on a node with one partition. */
function entryOn(bench: StorageBench, node: string): unknown {
  const { engine } = bench.hosts.get(node)!.stores.get(0)!;
  const ref = engine.find(0, 0, KEY, 0, KEY.length);
  if (ref === 0) return undefined;
  const view = new EntryView();
  engine.read(ref, view);
  const { version, expiresAtMs, buffer, valueOffset, valueLength } = view;
  return [version, expiresAtMs, valueLength, crc32(buffer, valueOffset, valueLength), engine.stats().payloadBytes];
}

/** Returns the bytes of the events that one SETBIT records for a string of `length` bytes. */
function recordedBytes(rig: HistoryRig, length: number, bitOffset: number): number {
  rig.one('setrange', 'k', String(length - 1), 'x');
  const host = rig.bench.hosts.get('s1')!;
  let bytes = 0;
  host.onEvents = (batch) => void (bytes += batch.length);
  expect(rig.one('setbit', 'k', String(bitOffset), '1')).toBe(':0\r\n');
  expect(rig.one('getbit', 'k', String(bitOffset))).toBe(':1\r\n');
  return bytes;
}

/** The length's varint grows at 16,384 bytes. */
const offset = fc.oneof(fc.nat(200_000), fc.integer({ min: 130_900, max: 131_200 })).map(String);
const command = fc.oneof(
  { weight: 6, arbitrary: offset.map((at) => ['setbit', 'k', at, '1']) },
  {
    weight: 3,
    arbitrary: fc
      .tuple(offset, offset)
      .map(([a, b]) => ['bitfield', 'k', 'incrby', 'i64', a, '-3', 'set', 'u5', b, '9']),
  },
  { weight: 4, arbitrary: fc.nat(3_000).map((length) => ['append', 'k', 'a'.repeat(length)]) },
  { weight: 2, arbitrary: fc.nat(30_000).map((at) => ['setrange', 'k', String(at), 'range']) },
  fc.constantFrom(
    ['del', 'k'],
    ['set', 'k', 'short'],
    ['expire', 'k', '9999'],
    ['hset', 'k', 'f', 'v'],
    ['hc.checkpoint'],
  ),
);

describe('a change to a part of a long string', () => {
  it.each([
    ['inside it', 5],
    ['after its end', 50_000_000],
  ])('records only the part, %s', (_, bitOffset) => {
    expect(recordedBytes(new HistoryRig({ historyMs: 0 }, 1), 5_000_000, bitOffset)).toBeLessThan(100);
  });

  it('records the whole value in a store with values in its feed', () => {
    expect(recordedBytes(new HistoryRig({ historyMs: 0, changes: 'values' }, 1), 20_000, 5)).toBeGreaterThan(20_000);
  });

  it('of APPEND and SETRANGE is small', () => {
    const rig = new HistoryRig({}, 1);
    rig.kill();
    rig.one('set', 'k', 'x'.repeat(20_000));
    const sizes: number[] = [];
    rig.bench.hosts.get('s1')!.onEvents = ({ length }) => void sizes.push(length);
    expect([rig.one('append', 'k', 'y'), rig.one('setrange', 'k', '5', 'z')]).toEqual([':20001\r\n', ':20001\r\n']);
    expect(sizes.filter((size) => size > 20_000)).toEqual([]);
  });

  it('moves a growing string a few times only', () => {
    const rig = new HistoryRig({ historyMs: 0 }, 1);
    const { engine } = rig.bench.hosts.get('s1')!.stores.get(0)!;
    const view = new EntryView();
    let moves = 0;
    rig.one('set', 'k', 'x'.repeat(100_000));
    for (let i = 0; i < 1_000; i++) {
      const { buffer, valueOffset } = view;
      rig.one('append', 'k', 'y'.repeat(100));
      engine.read(engine.find(0, 0, KEY, 0, KEY.length), view);
      if (view.buffer !== buffer || view.valueOffset !== valueOffset) moves++;
    }
    expect([view.valueLength, moves < 20]).toEqual([200_000, true]);
  });

  it('leaves a value alone that is being read without a copy', () => {
    const rig = new HistoryRig({ historyMs: 0 }, 1);
    rig.one('setbit', 'k', '80000000', '1');
    const { engine } = rig.bench.hosts.get('s1')!.stores.get(0)!;
    const ref = engine.find(0, 0, KEY, 0, KEY.length);
    const view = new EntryView();
    engine.read(ref, view);
    expect(engine.share(ref)).toBe(true);
    rig.one('setbit', 'k', '0', '1');
    expect(view.buffer[view.valueOffset]).toBe(0);
    expect(rig.one('bitcount', 'k')).toBe(':2\r\n');
  });

  it('gives the same entry on every replica', () => {
    const rig = new ReplicatedBench({}, {}, 1);
    const gateway = rig.bench.gateway('s1');
    const property = fc.property(fc.array(command, { minLength: 5, maxLength: 20 }), (commands) => {
      gateway.call(['del', 'k'], ...commands);
      rig.wait(50);
      for (const node of NODES) expect(entryOn(rig.bench, node)).toEqual(entryOn(rig.bench, 's1'));
    });
    fc.assert(property, { numRuns: 25 });
  });

  it('gives the same entry after a crash, also if a checkpoint contains later changes', () => {
    const rig = new HistoryRig({ historyMs: 0 }, 1);
    const property = fc.property(fc.array(command, { minLength: 5, maxLength: 20 }), (commands) => {
      rig.run([
        ['del', 'k'],
        ['setbit', 'k', '100000', '1'],
      ]);
      rig.run([['hc.checkpoint'], ...commands]);
      rig.bench.time.advance(1_000);
      const before = entryOn(rig.bench, 's1');
      rig.kill();
      expect(entryOn(rig.bench, 's1')).toEqual(before);
    });
    fc.assert(property, { numRuns: 15 });
  });
});

describe('a write far beyond the end of a short or absent string', () => {
  const FAR = 5 * 2 ** 20;
  const writes = [
    ['setbit', 'k', String(8 * FAR), '1'],
    ['bitfield', 'k', 'set', 'u8', `#${FAR}`, '1'],
    ['setrange', 'k', String(FAR), 'x'],
  ];

  it.each(
    writes.flatMap((write) => [
      [write[0], write, []],
      [write[0], write, [['set', 'k', 'short', 'ex', '999']]],
    ]),
  )('%s records no zeros, and gives the same entry on every replica (%#)', (_, write, before) => {
    const rig = new ReplicatedBench({}, {}, 1);
    let bytes = 0;
    rig.bench.hosts.get('s1')!.onEvents = (batch) => void (bytes += batch.length);
    rig.bench.gateway('s1').call(...before, write);
    rig.wait(50);
    expect(bytes).toBeLessThan(1_000);
    expect(entryOn(rig.bench, 's1')).toEqual(expect.arrayContaining([FAR + 1]));
    for (const node of NODES) expect(entryOn(rig.bench, node)).toEqual(entryOn(rig.bench, 's1'));
  });

  it.each([{ historyMs: 0 }, {}, { historyMs: 0, changes: 'values' }] as const)(
    'survives a crash in the store %j',
    (store) => {
      const rig = new HistoryRig(store, 1);
      let bytes = 0;
      rig.bench.hosts.get('s1')!.onEvents = (batch) => void (bytes += batch.length);
      expect([rig.one(...writes[0]), bytes < 1_000]).toEqual([':0\r\n', true]);
      rig.bench.time.advance(1_000);
      rig.kill();
      expect([rig.one('strlen', 'k'), rig.one('bitpos', 'k', '1')]).toEqual([`:${FAR + 1}\r\n`, `:${8 * FAR}\r\n`]);
    },
  );

  /** A store of 16 MiB with `count` values of 100 kB. */
  function filled(policy: string, count: number): HistoryRig {
    const rig = new HistoryRig({ historyMs: 0, memoryLimitBytes: 16 * 2 ** 20, policy }, 1);
    for (let i = 0; i < count; i++) rig.one('set', `other${i}`, 'x'.repeat(100_000));
    return rig;
  }

  it('changes nothing if the memory is lacking', () => {
    const rig = filled('noeviction', 120);
    expect([rig.one(...writes[0]), rig.one('exists', 'k')]).toEqual([expect.stringMatching(/^-OOM/), ':0\r\n']);
    rig.one('set', 'k', 'short');
    expect([rig.one(...writes[0]), rig.one('strlen', 'k')]).toEqual([expect.stringMatching(/^-OOM/), ':5\r\n']);
    expect(rig.one('setrange', 'k', String(4 * FAR), 'x')).toMatch(/^-OOM the entry is too large/);
  });

  it('evicts other keys for the growth, and still records only the ranges', () => {
    const rig = filled('lru', 170);
    let bytes = 0;
    rig.bench.hosts.get('s1')!.onEvents = (batch) => void (bytes += batch.length);
    for (const end of [FAR, 1.5 * FAR, 2 * FAR]) {
      rig.run([['setrange', 'k', String(end), 'x']]);
      rig.bench.time.advance(100);
    }
    expect([rig.one('strlen', 'k'), rig.one('bitcount', 'k')]).toEqual([`:${2 * FAR + 1}\r\n`, ':12\r\n']);
    expect(bytes).toBeLessThan(20_000);
  });
});
