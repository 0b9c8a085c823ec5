/** A node takes the partitions of a command's keys from its routes if no two keys share one, and hashes them otherwise. */
import fc from 'fast-check';
import { standalone } from './standalone.support.spec.js';

const KEYS = ['a', 'b', 'c', 'd', 'e', 'f', '{a}1', '{b}1'];
const step = fc.tuple(
  fc.constantFrom('mset', 'del'),
  fc.array(fc.constantFrom(...KEYS), { minLength: 2, maxLength: 5 }),
);

it('finds each key in the same partition alone and among others', () => {
  fc.assert(
    fc.property(fc.array(step, { minLength: 1, maxLength: 10 }), (steps) => {
      const client = standalone({ partitionCount: 16 }).cluster.client();
      const model = new Map();
      const replyOf = (key) => (model.has(key) ? `$2\r\n${model.get(key)}\r\n` : '$-1\r\n');
      steps.forEach(([command, keys], nth) => {
        const words = command === 'del' ? keys : keys.flatMap((key, i) => [key, `${nth}${i}`]);
        client.call(`${command} ${words.join(' ')}`);
        keys.forEach((key, i) => (command === 'del' ? model.delete(key) : model.set(key, `${nth}${i}`)));
        expect(KEYS.map((key) => client.call(`get ${key}`))).toEqual(KEYS.map(replyOf));
        const reversed = keys.toReversed();
        expect(client.call(`mget ${reversed.join(' ')}`)).toBe(`*${keys.length}\r\n${reversed.map(replyOf).join('')}`);
      });
    }),
    { numRuns: 15 },
  );
});
