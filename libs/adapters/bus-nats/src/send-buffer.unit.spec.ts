import { SendBuffer } from './send-buffer.js';

const textOf = (buffer: SendBuffer) => Buffer.concat(buffer.pieces()).toString('latin1');

it('adds whole PUB commands at any position of its chunk, or nothing', () => {
  for (const length of [0, 9, 10, 99, 100, 2_048, 2_049, 1_000_000])
    for (const filled of [0, 14_290, 14_300, 16_250, 16_350, 16_384]) {
      const buffer = new SendBuffer();
      for (let left = filled; left > 0; left -= 2_000) buffer.fill(Buffer.alloc(Math.min(left, 2_000), 'x'));
      const [payload, reply] = ['p'.repeat(length), length % 2 === 0 ? '' : 'r.~1'];
      const isAdded = buffer.addMessage('a.b', reply, Buffer.from(payload));
      expect(isAdded).toBe(filled < 16_384);
      const command = `PUB a.b ${reply}${reply && ' '}${length}\r\n${payload}\r\n`;
      expect(textOf(buffer) === 'x'.repeat(filled) + (isAdded ? command : '')).toBe(true);
    }
});

it.each([
  ['', ''],
  ['a b', ''],
  ['a\r\nPUB b', ''],
  ['é', ''],
  ['a', 'b\tc'],
])('leaves the subject %j with the reply subject %j to the client library', (subject, reply) => {
  const buffer = new SendBuffer();
  expect([buffer.addMessage(subject, reply, new Uint8Array(1)), buffer.size()]).toEqual([false, 0]);
});
