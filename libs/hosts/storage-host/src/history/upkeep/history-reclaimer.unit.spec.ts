import { DeadRanges } from '../storage/dead-ranges.js';
import { densestGroups } from './dense-ranges.js';
import { HistoryRig } from '../history-rig.support.spec.js';

const MIB = 1024 * 1024;
const keyOf = (i: number) => Uint8Array.of(i >> 8, i & 255);
const rangeAt = (i: number) => ({ from: keyOf(i), to: keyOf(i + 1) });

it('covers all dead keys with a bounded number of ranges', () => {
  const dead = new DeadRanges();
  const starts = Array.from({ length: 20_000 }, (_, i) => 2 * i);
  for (const start of starts) dead.add(rangeAt(start));
  const ranges = dead.take();
  const covered = new Uint8Array(2 * starts.length);
  for (const { from, to } of ranges) covered.fill(1, 256 * from[0] + from[1], 256 * to[0] + to[1]);
  expect(ranges.length).toBeLessThan(16_384);
  expect(starts.filter((start) => covered[start] === 0)).toEqual([]);
});

it('leaves out the ranges that lie between much live data', () => {
  const [bytes, gaps] = [
    [10, 10, 1, 1, 30],
    [0, 1, 20, 3, 9],
  ];
  const ranges = bytes.map((each, i) => ({ ...rangeAt(2 * i), bytes: each * MIB, gapBytes: gaps[i] * MIB }));
  expect(densestGroups(ranges)).toEqual([ranges.slice(0, 2), ranges.slice(4)]);
});

it('purges nothing while the files fit, but does once they outgrow the limit, and again after a failure', () => {
  const rig = new HistoryRig({ maxHistoryBytes: 64 * MIB }, 1);
  let purges = 0;
  rig.bench.time.advance(13_000);
  rig.fault = (operation) => (operation === 'purge' && ++purges === 1 ? 'no-space' : undefined);
  rig.one('set', 'key', 'in a block');
  rig.bench.time.advance(200);
  rig.run(Array.from({ length: 30 }, () => ['set', 'key', 'x'.repeat(50_000)]));
  rig.bench.time.advance(13_000);
  expect(purges).toBe(0);
  rig.store.fileBytes = (done) => done(undefined, purges < 2 ? 150 * MIB : MIB);
  rig.bench.time.advance(3_000);
  expect(purges).toBe(1);
  rig.bench.time.advance(11_000);
  expect(purges).toBe(2);
});
