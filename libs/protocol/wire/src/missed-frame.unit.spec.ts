import { DecodeError, hexText } from '#libs/foundation/kernel';
import { decodeMissed, encodeMissed } from './missed-frame.js';

describe('MISSED', () => {
  it('has fixed bytes, and rejects a truncated frame', () => {
    const missed = { node: 2 ** 32 + 5, link: 6, after: 7, before: 9 };
    const frame = encodeMissed(missed);
    expect(hexText(frame)).toBe(
      '48595043 01 1f 15000000 01 0500000001000000 06000000 07000000 09000000'.replaceAll(' ', ''),
    );
    expect(decodeMissed(frame)).toEqual(missed);
    expect(() => decodeMissed(frame.subarray(0, -1))).toThrow(DecodeError);
  });
});
