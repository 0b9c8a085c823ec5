import { ByteWriter, latin1Text } from '#libs/foundation/kernel';
import { formatScore } from './format-score.js';
import { ReplyWriter } from './reply-writer.js';

const textOf = (reply: ReplyWriter) => latin1Text(reply.buffer, 0, reply.length);

describe('ReplyWriter', () => {
  it('writes bulk strings of every short length from both ends of registered and other buffers', () => {
    const registered = [new ByteWriter(4096).buffer, new ByteWriter(4096).buffer];
    const sources = [...registered, new Uint8Array(400)];
    for (const [nth, source] of sources.entries()) source.set(source.map((_, i) => i * 7 + nth));
    const reply = new ReplyWriter();
    let expected = '';
    for (let length = 0; length <= 270; length++) {
      for (const source of sources) {
        for (const offset of [0, source.length - length]) {
          reply.bulk(source, offset, length);
          expected += `$${length}\r\n${latin1Text(source, offset, length)}\r\n`;
        }
      }
    }
    expect(textOf(reply)).toBe(expected);
  });

  it('writes integers of any size', () => {
    const numbers = [0, -1, 2 ** 32 - 1, 2 ** 32, 5e9 + 7, 1766766000123, 9e15 - 1, 2 ** 53 - 1, 2 ** 53, -(2 ** 40)];
    const reply = new ReplyWriter();
    for (const number of numbers) reply.integer(number);
    expect(textOf(reply)).toBe(numbers.map((number) => `:${number}\r\n`).join(''));
  });

  it('writes pairs of numbers of any size', () => {
    const numbers = [0, 9, 10, 1e9 - 1, 1e9, 1e9 + 7, 2 ** 32 - 1, 2 ** 32, 1766766000123, 9e15 - 1, 2 ** 53 - 1];
    for (const first of numbers) {
      for (const second of numbers) {
        const reply = new ReplyWriter();
        reply.bulkPair(first, second);
        const text = `${first}-${second}`;
        expect(textOf(reply)).toBe(`$${text.length}\r\n${text}\r\n`);
      }
    }
  });

  it.each([
    [0.001, '0.001'],
    [0.00012345, '1.2345e-4'],
    [-9999.1234567, '-9999.1234567'],
    [10_000.123456, '10000.123456'],
    [10_000.1234567, '1.00001234567e+4'],
  ])('formats the fraction %p as %s', (score, text) => expect(formatScore(score)).toBe(text));

  it.each([
    0,
    -0,
    9,
    10,
    999,
    1000,
    2 ** 31,
    2 ** 32 - 1,
    2 ** 32,
    -1,
    0.5,
    Infinity,
    999_999_999,
    1e9,
    1_700_000_000_007,
    2 ** 53 - 1,
    2 ** 53,
    1e9 + 0.5,
  ])('writes the score %p', (score) => {
    const text = formatScore(score);
    const reply = new ReplyWriter();
    reply.score(score);
    reply.version = 3;
    reply.score(score);
    expect(textOf(reply)).toBe(`$${text.length}\r\n${text}\r\n,${text}\r\n`);
  });
});
