import { Xorshift } from '../lib/xorshift.js';
import { growthOf, MIN_SAMPLES, trendsOf } from './verdict.js';

const ALLOWANCE = 10;
const COUNT = 120;
const SEEDS = Array.from({ length: 50 }, (_, i) => 7_919 * (i + 1));

type Shape = (i: number, random: Xorshift) => number;

const sawTooth: Shape = (i) => 100 * ((i % 12) / 12);
const noise: Shape = (_, random) => 15 * random.next();
const spikes: Shape = (_, random) => (random.next() < 0.2 ? 5_000 : 0);
const leak: Shape = (i) => (3.5 * ALLOWANCE * i) / COUNT;

/** Returns how many of the seeded runs are judged to grow. */
function growingRuns(...shapes: Shape[]): number {
  return SEEDS.filter((seed) => {
    const random = new Xorshift(seed);
    const values = Array.from({ length: COUNT }, (_, i) =>
      shapes.reduce((sum, shape) => sum + shape(i, random), 1_000),
    );
    return growthOf(values, ALLOWANCE).isGrowing;
  }).length;
}

describe('growthOf', () => {
  const harmless: [string, Shape[]][] = [
    ['a constant', []],
    ['a saw-tooth ten times as high as the allowance', [sawTooth]],
    ['a saw-tooth whose period does not divide the window', [(i) => 50 * ((i % 17) / 17)]],
    ['noise', [noise]],
    ['spikes', [spikes]],
    ['a noisy saw-tooth', [sawTooth, (i, random) => noise(i, random) / 2]],
  ];

  it.each(harmless)('accepts %s', (_, shapes) => {
    expect(growingRuns(...shapes)).toBe(0);
  });

  it.each(harmless)('finds a steady leak under %s', (_, shapes) => {
    expect(growingRuns(leak, ...shapes)).toBe(SEEDS.length);
  });

  it('accepts a decline, and growth that levels off', () => {
    expect(growingRuns((i) => -i)).toBe(0);
    expect(growingRuns((i) => 35 * (1 - Math.exp(-i / 15)))).toBe(0);
  });

  it('accepts one moderate step, but not a large one or a staircase', () => {
    expect(growingRuns((i) => (i < 60 ? 0 : 30))).toBe(0);
    expect(growingRuns((i) => (i < 60 ? 0 : 50))).toBe(SEEDS.length);
    expect(growingRuns((i) => 12 * Math.floor(i / 45))).toBe(SEEDS.length);
  });

  it('finds a leak that begins halfway through', () => {
    expect(growingRuns((i) => Math.max(0, i - 60))).toBe(SEEDS.length);
  });

  it('refuses too few samples and missing values', () => {
    expect(() => growthOf(Array(MIN_SAMPLES - 1).fill(1), ALLOWANCE)).toThrow(/too few/);
    expect(() => growthOf([...Array(MIN_SAMPLES).fill(1), NaN], ALLOWANCE)).toThrow(/not a number/);
  });
});

describe('trendsOf', () => {
  it('judges each series by the allowance of its gauge', () => {
    const values = Array.from({ length: 50 }, (_, i) => i);
    expect(
      trendsOf([
        { process: 'a', gauge: 'descriptors', values },
        { process: 'a', gauge: 'heap', values },
      ]),
    ).toMatchObject([
      { gauge: 'descriptors', floors: [0, 10, 20, 30, 40], steadyRise: 30, isGrowing: true },
      { gauge: 'heap', isGrowing: false },
    ]);
  });
});
