import fc from 'fast-check';
import { copyByViews, registeredView, registerView } from './view-copy.js';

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

  it('leaves a copy within one buffer to the caller', () => {
    const bytes = new Uint8Array(64);
    registerView(bytes);
    expect(copyByViews(bytes, 4, registeredView(bytes), 0, 40)).toBe(false);
  });

  it('leaves a source that is not registered to the caller', () => {
    expect(copyByViews(new Uint8Array(64), 0, new DataView(new ArrayBuffer(64)), 0, 32)).toBe(false);
  });
});
