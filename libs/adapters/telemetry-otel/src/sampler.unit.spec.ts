import { randomBytes } from 'node:crypto';
import { Sampler } from './sampler.js';

const parentOf = (sampled: boolean) => ({ context: { traceId: randomBytes(16), spanId: randomBytes(8) }, sampled });
const count = (decide: () => boolean) => Array.from({ length: 1_000 }).filter(decide).length;

describe('Sampler', () => {
  it.each([
    ['always_on', 1_000, 1_000, 1_000],
    ['always_off', 0, 0, 0],
    ['parentbased_always_on', 1_000, 1_000, 0],
    ['parentbased_always_off', 0, 1_000, 0],
    ['parentbased_traceidratio', 250, 1_000, 0],
  ] as const)('%s takes %i roots, %i sampled and %i unsampled parents of 1000', (name, ...expected) => {
    const sampler = new Sampler({ sampler: name, ratio: 0.25, samplesPerSecond: 1e5 });
    const taken = [undefined, true, false].map((sampled) =>
      count(() => sampler.shouldSample(0, sampled === undefined ? undefined : parentOf(sampled))),
    );
    expect(taken).toEqual(expected);
  });

  it('traceidratio decides by the trace id alone, and a larger ratio includes a smaller one', () => {
    const [small, large] = [0.25, 0.5].map(
      (ratio) => new Sampler({ sampler: 'traceidratio', ratio, samplesPerSecond: 1e5 }),
    );
    const parents = Array.from({ length: 1_000 }, () => parentOf(true));
    const taken = parents.filter((parent) => small.shouldSample(0, parent));
    expect(taken.length).toBeGreaterThan(150);
    expect(taken.length).toBeLessThan(350);
    expect(parents.filter((parent) => small.shouldSample(0, { ...parent, sampled: false }))).toEqual(taken);
    expect(taken.filter((parent) => large.shouldSample(0, parent))).toEqual(taken);
  });

  it('limits the rate of its own decisions, but not of those that it follows', () => {
    const own = new Sampler({ sampler: 'always_on', samplesPerSecond: 5 });
    expect(count(() => own.shouldSample(0, parentOf(true)))).toBe(5);
    const following = new Sampler({ samplesPerSecond: 5 });
    expect(count(() => following.shouldSample(0, parentOf(true)))).toBe(1_000);
    expect(count(() => following.shouldSample(0))).toBe(5);
  });
});
