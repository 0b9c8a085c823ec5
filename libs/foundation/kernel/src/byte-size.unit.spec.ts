import { parseByteSize } from './byte-size.js';

describe('sizes in bytes', () => {
  it.each([
    ['0', 0],
    ['1048576', 2 ** 20],
    ['100b', 100],
    ['100k', 100_000],
    ['100kb', 102_400],
    ['1GB', 2 ** 30],
    ['1.5gb', 1.5 * 2 ** 30],
    [' 2 Mb ', 2 ** 21],
    ['1.1kb', 1127],
    ['0.000001kb', 1],
    ['1t', 1e12],
  ])('reads %s', (text, bytes) => {
    expect(parseByteSize(text)).toBe(bytes);
  });

  it.each(['', 'mb', '-1', '1.5.5gb', '1pb', '1kbb', '9999999999999999tb', '0x10', '1e3'])('refuses "%s"', (text) => {
    expect(parseByteSize(text)).toBeUndefined();
  });
});
