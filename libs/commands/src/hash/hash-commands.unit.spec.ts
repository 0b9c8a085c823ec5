import { StorageBench } from '../testing/storage-bench.support.spec.js';

const pairs = (count: number, value = 'v'): string[] =>
  Array.from({ length: count }, (_, i) => [`f${i}`, value]).flat();

describe('hash commands', () => {
  it.each([3, 500])('sets, reads and removes %i fields', (count) => {
    const bench = new StorageBench();
    expect(bench.runWords(['HSET', 'h', ...pairs(count)])).toBe(`:${count}\r\n`);
    expect(bench.run('HSET h f1 a new b new c')).toBe(':1\r\n');
    expect(bench.run('HGET h new')).toBe('$1\r\nc\r\n');
    expect(bench.run('HDEL h missing')).toBe(':0\r\n');
    expect(bench.runWords(['HDEL', 'h', 'new', ...pairs(count)])).toBe(`:${count + 1}\r\n`);
    expect(bench.run('EXISTS h')).toBe(':0\r\n');
    const change = count > 128 ? 'elements h' : 'set h';
    expect(bench.events).toEqual([change, change, 'deleted h']);
  });

  it('applies no field of a command that runs out of memory, and still removes fields', () => {
    const bench = new StorageBench();
    bench.runWords(['HSET', 'h', ...pairs(200)]);
    expect(bench.runWords(['HSET', 'h', ...pairs(400, 'x'.repeat(400))])).toMatch(/^-OOM/);
    expect(bench.run('HGET h f0')).toBe('$1\r\nv\r\n');
    bench.fillStore();
    expect(bench.run('HSET h a b')).toMatch(/^-OOM/);
    expect(bench.run('HDEL h f0')).toBe(':1\r\n');
  });
});
