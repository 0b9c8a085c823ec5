import { ReadBuffer } from './read-buffer.js';

const message = (length: number, name = 'MSG'): string =>
  `${name} a.b 1 ${length}\r\n${'MSG x 1 9\r\n'.repeat(length / 11 + 1).slice(0, length)}\r\n`;

function collect() {
  const parsed: string[] = [];
  const memory = new Set<ArrayBufferLike>();
  const buffer = new ReadBuffer((bytes, start, _lineEnd, end) => {
    parsed.push(Buffer.from(bytes.subarray(start, end)).toString('latin1'));
    memory.add(bytes.buffer);
  });
  const feed = (text: string, chunkBytes: number): void => {
    const bytes = Buffer.from(text, 'latin1');
    for (let at = 0; at < bytes.length; at += chunkBytes) buffer.onChunk(bytes.subarray(at, at + chunkBytes));
  };
  return { parsed, memory, feed };
}

describe('ReadBuffer', () => {
  const short = ['PING\r\n', message(0), message(25, 'HMSG'), 'INFO {"max_payload":1} \r\n', message(1), 'PONG\r\n'];
  const long = [65_500, 70_000, 131_072, 1_048_576, 3_000_000, 10].flatMap((length) => [message(length), ...short]);

  it.each([
    ...[1, 2, 3, 7, 20].map((chunkBytes) => ({ chunkBytes, units: short })),
    ...[4_099, 65_536, 10_000_000].map((chunkBytes) => ({ chunkBytes, units: long })),
  ])('passes on whole lines and messages from reads of $chunkBytes bytes', ({ chunkBytes, units }) => {
    const { parsed, feed } = collect();
    const endsOf = (texts: string[], end = 0): number[] => texts.map(({ length }) => (end += length));
    feed(units.join(''), chunkBytes);
    expect(parsed.join('') === units.join('')).toBe(true);
    expect(endsOf(units)).toEqual(expect.arrayContaining(endsOf(parsed)));
  });

  it('reuses its memory, except for a message above the default max_payload', () => {
    const { memory, feed } = collect();
    feed(message(300_000).repeat(10) + message(1_048_576), 50_000);
    expect(memory.size).toBe(1);
    feed(message(2_000_000).repeat(2) + message(300_000), 50_000);
    expect(memory.size).toBe(3);
  });

  it('rejects a length that no server allows', () => {
    expect(() => collect().feed('MSG a 1 99999999999\r\n', 100)).toThrow('oversized message');
  });
});
