import fc from 'fast-check';
import { copyByViews, equalViews, registeredView, registerView } from './view-copy.js';

describe('copyByViews', () => {
  it('copies exactly the range, or nothing', () => {
    const bytes = fc.uint8Array({ minLength: 400, maxLength: 400 });
    fc.assert(
      fc.property(bytes, fc.nat(40), fc.nat(40), fc.nat(300), (memory, from, to, length) => {
        const source = memory.subarray(3);
        registerView(source);
        const [target, expected] = [new Uint8Array(400), new Uint8Array(400)];
        const isCopied = copyByViews(source, from, new DataView(target.buffer), to, length);
        if (isCopied) expected.set(source.subarray(from, from + length), to);
        expect(isCopied).toBe(length >= 8 && length <= 256);
        expect(target).toEqual(expected);
      }),
    );
  });

  it('reads from the right source when sources alternate', () => {
    const sources = [1, 2, 3].map((byte) => new Uint8Array(8).fill(byte));
    for (const source of sources) registerView(source);
    fc.assert(
      fc.property(fc.array(fc.constantFrom(...sources)), (order) => {
        for (const source of order) {
          const target = new Uint8Array(8);
          copyByViews(source, 0, new DataView(target.buffer), 0, 8);
          expect(target).toEqual(source);
        }
      }),
    );
  });

  it('leaves a copy within one buffer to the caller', () => {
    const bytes = new Uint8Array(64);
    registerView(bytes);
    expect(copyByViews(bytes, 4, registeredView(bytes), 0, 40)).toBe(false);
  });

  it('leaves a source that is not registered to the caller', () => {
    expect(copyByViews(new Uint8Array(64), 0, new DataView(new ArrayBuffer(64)), 0, 32)).toBe(false);
  });
});

describe('equalViews', () => {
  it('finds a difference in any byte of the ranges, and none outside them', () => {
    const a = Uint8Array.from({ length: 40 }, (_, i) => 200 + i);
    for (let length = 0; length <= 33; length++) {
      for (let changed = -1; changed <= length; changed++) {
        const b = a.slice(2);
        b[1 + changed] ^= 0x80;
        const isEqual = equalViews(new DataView(a.buffer), 3, new DataView(b.buffer), 1, length);
        expect(isEqual).toBe(changed < 0 || changed === length);
      }
    }
  });
});
