import { ByteWriter, hexText } from '#libs/foundation/kernel';
import { narrowed } from './int64.js';
import { integerBytes, PartReader, writeInteger } from './stream-layout.js';

describe('the integers of a stream', () => {
  const powers = Array.from({ length: 64 }, (_, bits) => 1n << BigInt(bits));
  const values = powers.flatMap((power) => [power - 1n, power, 2n * power - 1n, 0xfedcba9876543211n % power]);

  it('are stored as their length and their bytes without leading zeros', () => {
    for (const value of values) {
      const digits = value === 0n ? '' : value.toString(16);
      const length = Math.ceil(digits.length / 2);
      for (const form of [value, narrowed(value)]) {
        const out = new ByteWriter();
        writeInteger(out, form);
        expect(hexText(out.written())).toBe(`0${length}${digits.padStart(2 * length, '0')}`);
        expect(integerBytes(form)).toBe(out.length);
        const reader = new PartReader().open(out.buffer, 0, out.length);
        expect([reader.integer(), reader.isAtEnd]).toEqual([narrowed(value), true]);
      }
    }
  });
});
