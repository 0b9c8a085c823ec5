import { StorageBench } from '../testing/storage-bench.support.spec.js';

describe('a sorted set that shrinks', () => {
  // With their scores, these members are too long for a tree node, so the leaf is small however many there are.
  it.each([249, 256])('is not packed while its members of %i bytes exceed a packed value', (length) => {
    const bench = new StorageBench();
    for (let i = 0; i < 30; i++) bench.run(`ZADD z ${i} ${`${i}`.padEnd(length, '.')}`);
    bench.run('ZPOPMIN z');
    expect(bench.events.at(-1)).toBe('elements z');
    bench.run('ZPOPMIN z 27');
    expect(bench.events.at(-1)).toBe('set z');
  });
});
