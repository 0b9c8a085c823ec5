// Each sketch against a plain model, and the error bounds that it promises.
import fc from 'fast-check';
import { SeededRng } from '#libs/testing/test-ports';
import { explorationSeed, explorationSize } from '../../../../test/support/long-run.js';
import { decoded } from '../testing/decoded.js';
import { StorageBench } from '../testing/storage-bench.support.spec.js';

const SEED = explorationSeed();
const RUNS = { seed: SEED, numRuns: explorationSize({ short: 50, long: 1_000 }) };
const range = (count: number, make) => Array.from({ length: count }, (_, i) => make(i));
const sum = (numbers) => [...numbers].reduce((total, each) => total + each, 0);

let bench: StorageBench;
let random: () => number;
beforeEach(() => {
  bench = new StorageBench(32 * 1024 * 1024);
  const rng = new SeededRng(SEED);
  random = () => (rng.nextU32() + 0.5) / 2 ** 32;
});
const call = (...words) => decoded(bench.runWords(words.map(String)));

function inBatches(words: unknown[], items: unknown[], size = 2_000) {
  return range(Math.ceil(items.length / size), (i) => call(...words, ...items.slice(i * size, (i + 1) * size))).flat();
}

function tally(items, counts = new Map()) {
  for (const item of items) counts.set(item, (counts.get(item) ?? 0) + 1);
  return counts;
}

/** Roughly Zipf's law with the exponent 1. */
const skewedItem = () => `i${Math.floor(100_000 ** random())}`;
const item = fc.oneof(fc.nat(40).map(String), fc.constantFrom('', '\0', '\xff'.repeat(300)));

describe('a cuckoo filter', () => {
  it('never loses an item, through kicks, growth, deletions and compactions', () => {
    const shape = fc.tuple(
      fc.constantFrom(1, 2, 3, 70),
      fc.integer({ min: 2, max: 9 }),
      fc.nat(3),
      fc.integer({ min: 1, max: 30 }),
    );
    const step = fc.tuple(
      fc.constantFrom('add', 'add', 'remove', 'compact'),
      fc.array(item, { minLength: 1, maxLength: 20 }),
    );
    fc.assert(
      fc.property(shape, fc.array(step, { maxLength: 25, size: 'max' }), ([size, buckets, expansion, kicks], steps) => {
        call('DEL', 'f');
        call('CF.RESERVE', 'f', size * buckets, 'BUCKETSIZE', size, 'EXPANSION', expansion, 'MAXITERATIONS', kicks);
        const model = new Map();
        for (const [kind, items] of steps) {
          if (kind === 'compact') expect(call('CF.COMPACT', 'f')).toBe('OK');
          if (kind === 'add') {
            const replies = call('CF.INSERT', 'f', 'ITEMS', ...items);
            tally(
              items.filter((_, i) => replies[i] === 1),
              model,
            );
          }
          for (const each of kind === 'remove' ? items : []) {
            if (!model.get(each)) continue;
            expect(call('CF.DEL', 'f', each)).toBe(1);
            model.set(each, model.get(each) - 1);
          }
        }
        expect(call('CF.INFO', 'f')[7]).toBe(sum(model.values()));
        expect([...model].filter(([each, count]) => call('CF.COUNT', 'f', each) < count)).toEqual([]);
      }),
      RUNS,
    );
  });

  it.each([
    [1, 0.35],
    [2, 0.7],
    [4, 0.85],
  ])('with buckets of %i fills to %d, and errs for 2 × that size in 255 items at most', (size, load) => {
    call('CF.RESERVE', 'f', 8_192, 'BUCKETSIZE', size, 'EXPANSION', 0, 'MAXITERATIONS', 100);
    const items = range(Math.floor(load * 8_192), (i) => `in${i}`);
    expect(new Set(inBatches(['CF.INSERT', 'f', 'ITEMS'], items))).toEqual(new Set([1]));
    expect(sum(inBatches(['CF.MEXISTS', 'f'], items))).toBe(items.length);
    expect(
      sum(
        inBatches(
          ['CF.MEXISTS', 'f'],
          range(30_000, (i) => `out${i}`),
        ),
      ) / 30_000,
    ).toBeLessThan((2 * size) / 255);
  });
});

describe('a count-min sketch', () => {
  it('never counts too low, and a merge equals the sketch of all increments', () => {
    const increments = fc.array(fc.tuple(item, fc.nat(1_000)), { minLength: 1, maxLength: 40 });
    const size = fc.integer({ min: 1, max: 30 });
    fc.assert(
      fc.property(size, size, increments, increments, fc.nat(3), (width, depth, first, second, weight) => {
        const all = [...first, ...second.map(([each, count]) => [each, weight * count])];
        for (const [key, pairs] of Object.entries({ first, second, all })) {
          call('DEL', key);
          call('CMS.INITBYDIM', key, width, depth);
          call('CMS.INCRBY', key, ...pairs.flat());
        }
        call('CMS.MERGE', 'first', 2, 'first', 'second', 'WEIGHTS', 1, weight);
        expect(call('DUMP', 'first')).toBe(call('DUMP', 'all'));
        const estimates = call('CMS.QUERY', 'all', ...all.map(([each]) => each));
        const countOf = (wanted) => sum(all.map(([each, count]) => (each === wanted ? count : 0)));
        expect(all.filter(([each], i) => estimates[i] < countOf(each))).toEqual([]);
      }),
      RUNS,
    );
  });

  const ERROR = 0.0005;
  const STREAMS = {
    uniform: () => new Map(range(20_000, (i) => [`i${i}`, 5])),
    skewed: () => tally(range(50_000, skewedItem)),
    // Any one collision exceeds the error, and no stream can have more such items.
    'the worst': () => new Map(range(1 / ERROR - 1, (i) => [`i${i}`, 1_000])),
  };
  it.each(
    Object.keys(STREAMS).flatMap((name) =>
      explorationSize({ short: [5, 10], long: [2, 5, 7, 10] }).map((depth) => [name, depth]),
    ),
  )('exceeds its error on %s data with a probability below 2^-%i', (name, depth) => {
    const counts = STREAMS[name]();
    call('CMS.INITBYPROB', 's', ERROR, 2 ** -depth);
    inBatches(['CMS.INCRBY', 's'], [...counts].flat());
    const items = range(30_000, (i) => `i${i}`);
    const bound = ERROR * sum(counts.values());
    const errors = inBatches(['CMS.QUERY', 's'], items).map((estimate, i) => estimate - (counts.get(items[i]) ?? 0));
    expect(errors.filter((error) => error < 0)).toEqual([]);
    // The margin is three standard deviations of the sample.
    const allowed = items.length * 2 ** -depth;
    expect(errors.filter((error) => error > bound).length).toBeLessThan(allowed + 3 * Math.sqrt(allowed));
  });
});

describe('a Top-K list', () => {
  it('is exact without collisions, whether items come together or alone', () => {
    const batch = fc.array(fc.tuple(item, fc.integer({ min: 1, max: 4 })), { minLength: 1, maxLength: 30 });
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 12 }), fc.array(batch, { maxLength: 10 }), (k, batches) => {
        call('DEL', 't');
        call('TOPK.RESERVE', 't', k, 100_000, 3, 0.9);
        const counts = new Map();
        let listed = [];
        for (const pairs of batches) {
          const expelled = pairs.map(([each, increment]) => {
            counts.set(each, (counts.get(each) ?? 0) + increment);
            const isOut = !listed.includes(each) && listed.length === k;
            if (isOut && counts.get(each) < counts.get(listed.at(-1))) return null;
            const lowest = isOut ? listed.pop() : null;
            listed = [...new Set([...listed, each])].toSorted(
              (a, b) => counts.get(b) - counts.get(a) || (a < b ? 1 : -1),
            );
            return lowest;
          });
          expect(call('TOPK.INCRBY', 't', ...pairs.flat())).toEqual(expelled);
          expect(call('TOPK.LIST', 't', 'WITHCOUNT')).toEqual(listed.flatMap((each) => [each, counts.get(each)]));
        }
      }),
      RUNS,
    );
  });

  it.each([
    [0.999999999, 128, 12],
    [1, 7, 200],
  ])('decays large counts in few steps with a decay of %d', (decay, depth, items) => {
    call('TOPK.RESERVE', 't', 2, 8, depth, decay);
    expect(call('TOPK.INCRBY', 't', ...range(items, (i) => [i, 100_000]).flat())).toHaveLength(items);
  });

  it('refuses a command whose decay takes too many steps, and changes nothing', () => {
    call('TOPK.RESERVE', 't', 2, 1, 2_048, 0.99999);
    call('TOPK.INCRBY', 't', 'a', 100_000);
    expect(bench.run('TOPK.INCRBY t b 100000 c 100000')).toMatch(/^-ERR the command would take more than \d+ steps/);
    expect(call('TOPK.LIST', 't', 'WITHCOUNT')).toEqual(['a', 100_000]);
    expect(call('TOPK.INCRBY', 't', 'b', 5)).toHaveLength(1);
  });

  it.each([0.95, 0.995])('takes as many attempts to empty a cell as single ones would, with a decay of %d', (decay) => {
    const [COUNT, INCREMENT, TRIALS] = [40, 5_000, 80];
    const attemptsOf = (rival: number): number => {
      call('DEL', 't');
      call('TOPK.RESERVE', 't', 1, 1, 1, decay);
      call('TOPK.INCRBY', 't', 'a', COUNT, rival, INCREMENT);
      return INCREMENT + 1 - call('TOPK.COUNT', 't', rival)[0];
    };
    const rival = range(100, (i) => i).find((each) => attemptsOf(each) > 1);
    const chances = range(COUNT, (i) => decay ** (i + 1));
    const mean = sum(chances.map((chance) => 1 / chance));
    const variance = sum(chances.map((chance) => (1 - chance) / chance ** 2));
    const errors = range(TRIALS, () => attemptsOf(rival) - mean);
    expect(Math.abs(sum(errors))).toBeLessThan(5 * Math.sqrt(TRIALS * variance));
    expect(Math.abs(Math.log(sum(errors.map((error) => error ** 2)) / TRIALS / variance))).toBeLessThan(0.9);
  });

  it.each(['TOPK.ADD', 'TOPK.INCRBY'])(
    'finds the frequent items of skewed data with %s, and never counts too high',
    (command) => {
      const items = range(50_000, skewedItem);
      const counts = tally(items);
      call('TOPK.RESERVE', 't', 50, 200, 7, 0.9);
      const pairs = range(10, (i) => [...tally(items.slice(5_000 * i, 5_000 * (i + 1)))].flat()).flat();
      inBatches([command, 't'], command === 'TOPK.ADD' ? items : pairs);
      const frequent = [...counts.keys()].toSorted((a, b) => counts.get(b) - counts.get(a)).slice(0, 50);
      expect(sum(call('TOPK.QUERY', 't', ...frequent))).toBeGreaterThanOrEqual(45);
      const shares = call('TOPK.COUNT', 't', ...frequent).map((estimate, i) => estimate / counts.get(frequent[i]));
      expect(Math.max(...shares)).toBeLessThanOrEqual(1);
      expect(Math.min(...shares.slice(0, 10))).toBeGreaterThan(0.95);
    },
  );
});

describe('a t-digest', () => {
  const numberOf = (text: string) => Number(text);

  it('has the exact extremes, ordered estimates and a valid payload for any values', () => {
    const value = fc.oneof(fc.double({ noNaN: true, noDefaultInfinity: true }), fc.nat(3));
    const batches = fc.array(fc.array(value, { minLength: 1, maxLength: 60, size: 'max' }), {
      minLength: 1,
      maxLength: 6,
    });
    fc.assert(
      fc.property(fc.constantFrom(1, 3, 20, 1_000), batches, (compression, parts) => {
        call('DEL', 't');
        call('TDIGEST.CREATE', 't', 'COMPRESSION', compression);
        for (const part of parts) expect(call('TDIGEST.ADD', 't', ...part)).toBe('OK');
        const sorted = parts
          .flat()
          .map((each) => each + 0)
          .toSorted((a, b) => a - b);
        const byRank = call('TDIGEST.BYRANK', 't', ...sorted.keys()).map(numberOf);
        const shares = call('TDIGEST.CDF', 't', ...sorted).map(numberOf);
        expect([byRank[0], byRank.at(-1)]).toEqual([sorted[0], sorted.at(-1)]);
        if (compression === 1_000) expect(byRank).toEqual(sorted);
        for (const estimates of [byRank, [0, ...shares, 1]])
          expect(estimates.filter((each, i) => i > 0 && !(each >= estimates[i - 1]))).toEqual([]);
        expect(Number.isFinite(numberOf(call('TDIGEST.TRIMMED_MEAN', 't', 0, 1)))).toBe(true);
        expect(call('RESTORE', 'copy', 0, call('DUMP', 't'), 'REPLACE')).toBe('OK');
      }),
      RUNS,
    );
  });

  const COUNT = 40_000;
  const STREAMS = {
    uniform: () => random(),
    exponential: () => -Math.log(random()),
    'heavy-tailed': () => random() ** -1.5,
    ascending: (i) => i ** 3,
    'two-peaked': () => random() + (random() < 0.7 ? 0 : 1_000),
  };
  /** The error of the rank, as a share of all observations, by quantile. */
  const BOUNDS = { 0.001: 0.0003, 0.01: 0.001, 0.1: 0.005, 0.5: 0.01, 0.9: 0.005, 0.99: 0.001, 0.999: 0.0003 };
  it.each(Object.keys(STREAMS))('keeps its bounds on %s data, also after a merge', (name) => {
    const values = range(COUNT, STREAMS[name]);
    const sorted = Float64Array.from(values).sort();
    const parts = range(20, (i) => `part${i}`);
    for (const key of ['whole', ...parts]) call('TDIGEST.CREATE', key);
    inBatches(['TDIGEST.ADD', 'whole'], values);
    parts.forEach((key, i) => call('TDIGEST.ADD', key, ...values.slice(i * 2_000, (i + 1) * 2_000)));
    call('TDIGEST.MERGE', 'merged', parts.length, ...parts);
    for (const key of ['whole', 'merged']) {
      expect(call('TDIGEST.INFO', key)[5]).toBeLessThan(200);
      for (const [text, bound] of Object.entries(BOUNDS)) {
        const quantile = Number(text);
        const estimate = numberOf(call('TDIGEST.QUANTILE', key, quantile)[0]);
        expect(Math.abs(sorted.findIndex((each) => each >= estimate) / COUNT - quantile)).toBeLessThan(bound);
        expect(Math.abs(call('TDIGEST.CDF', key, sorted[Math.floor(quantile * COUNT)])[0] - quantile)).toBeLessThan(
          bound,
        );
      }
    }
  });
});
