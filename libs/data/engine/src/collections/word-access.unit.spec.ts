import { compareBytes, registerView } from '#libs/foundation/kernel';
import fc from 'fast-check';
import { WordAccess } from './word-access.js';

describe('access by words', () => {
  const words = new WordAccess();
  const tail = fc.array(fc.constantFrom(0, 1, 0x7f, 0x80, 0xff), { maxLength: 6 });

  /** The range ends with the buffer, so that a read beyond it throws. */
  function bufferOf(bytes: number[], isRegistered: boolean): Uint8Array {
    const buffer = Uint8Array.from([9, 9, 9, ...bytes]);
    if (isRegistered) registerView(buffer);
    return buffer;
  }

  it('compares like bytes', () => {
    fc.assert(
      fc.property(fc.nat(20), tail, tail, fc.boolean(), (prefix, aTail, bTail, isRegistered) => {
        const [a, b] = [aTail, bTail].map((end) => bufferOf([...Array(prefix).fill(0x80), ...end], isRegistered));
        const order = words.compare(a, new DataView(a.buffer), 3, a.length - 3, b, 3, b.length - 3);
        expect(Math.sign(order)).toBe(Math.sign(compareBytes(a, 3, a.length - 3, b, 3, b.length - 3)));
      }),
      { numRuns: 500 },
    );
  });

  it.each([true, false])('copies exactly the range from a buffer that is registered: %p', (isRegistered) => {
    for (let length = 0; length < 300; length++) {
      const bytes = Array.from({ length }, (_, i) => 255 - (i % 200));
      const target = new Uint8Array(length + 2);
      words.copy(bufferOf(bytes, isRegistered), 3, target, new DataView(target.buffer), 1, length);
      expect(target.join()).toBe([0, ...bytes, 0].join());
    }
  });
});
