import fc from 'fast-check';
import { readScore, SCORE_BYTES, writeScore } from './score-bytes.js';

describe('scores as bytes', () => {
  const score = fc.oneof(fc.double({ noNaN: true }), fc.integer(), fc.constantFrom(0, -0, 5e-324, -5e-324, Infinity));

  it('round-trip, except for negative zero', () => {
    fc.assert(
      fc.property(score, (number) => {
        const bytes = new Uint8Array(SCORE_BYTES);
        writeScore(bytes, 0, number);
        expect(readScore(bytes, 0)).toBe(number + 0);
      }),
    );
  });
});
