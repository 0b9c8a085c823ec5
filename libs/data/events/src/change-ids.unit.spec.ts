import fc from 'fast-check';
import { SeenShare } from './change-ids.js';

function shareOf(divisors) {
  const share = new SeenShare();
  for (const divisor of divisors) share.addRecord(divisor);
  return share;
}

describe('the seen share of a change', () => {
  it('is never complete with a blank id', () => {
    expect([[0], [0, 1], [2, 0, 2]].map((each) => shareOf(each).isComplete)).toEqual([false, false, false]);
  });

  it('is complete with all records, and with no fewer or more', () => {
    const recordCounts = fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1, maxLength: 30 });
    fc.assert(
      fc.property(recordCounts, fc.nat(), (counts, pick) => {
        const divisors = counts.flatMap((count) => Array(count).fill(count * counts.length));
        const at = pick % divisors.length;
        const variants = [divisors, divisors.toSpliced(at, 1), [...divisors, divisors[at]]];
        expect(variants.map((each) => shareOf(each).isComplete)).toEqual([true, false, false]);
      }),
    );
  });

  it('notices a missing part that a floating-point sum would round away', () => {
    // The reciprocals of Sylvester's sequence fall short of 1 by less than 1e-13 here.
    expect(shareOf([2, 3, 7, 43, 1807, 3_263_443]).isComplete).toBe(false);
    expect(shareOf([2, 3, 7, 43, 1807, 3_263_442]).isComplete).toBe(true);
  });
});
