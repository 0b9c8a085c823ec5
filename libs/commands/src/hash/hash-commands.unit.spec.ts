import { decoded } from '../testing/decoded.js';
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

  it('overwrites values of the same length, wherever the previous command has found a field', () => {
    const bench = new StorageBench();
    const all = () => decoded(bench.run('HGETALL h'));
    bench.run('HSET h aa 1 b 22 c 3');
    expect(bench.run('HINCRBY h c 4')).toBe(':7\r\n');
    expect(bench.run('HSET h aa 5 b 66')).toBe(':0\r\n');
    expect(all()).toEqual(['aa', '5', 'b', '66', 'c', '7']);
    bench.run('HGET h c');
    bench.run('DEL h');
    bench.run('HSET h c 1 x 1234\u0001\u0002c3');
    expect(bench.run('HSET h c 9')).toBe(':0\r\n');
    expect(all()).toEqual(['c', '9', 'x', '1234\u0001\u0002c3']);
    expect(bench.events).toEqual(['set h', 'set h', 'set h', 'deleted h', 'set h', 'set h']);
  });

  it('lists packed fields and values of every length, with and without an expiry', () => {
    const bench = new StorageBench();
    const lengths = [0, 1, 4, 9, 10, 63, 64, 99, 100, 127, 128, 300];
    const fields = lengths.map((length) => 'f'.repeat(length));
    const values = lengths.map((length) => 'v'.repeat(length)).toReversed();
    const all = fields.flatMap((field, i) => [field, values[i]]);
    bench.runWords(['HSET', 'h', ...all]);
    bench.runWords(['HEXPIRE', 'h', '100', 'FIELDS', '1', '']);
    const replies = ['HGETALL', 'HKEYS', 'HVALS'].map((name) => decoded(bench.run(`${name} h`)));
    expect(replies).toEqual([all, fields, values]);
    expect(bench.events).toEqual(['set h', 'set h']);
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

describe.each([5, 600])('a hash of %i fields', (count) => {
  const bench = new StorageBench();
  const run = (line: string) => decoded(bench.run(line)) as string[];
  beforeAll(() => bench.runWords(['HSET', 'h', ...pairs(count)]));

  it('is scanned completely, with and without values', () => {
    const scan = (options: string): string[] => {
      const found: string[] = [];
      let cursor = '0';
      do {
        const [next, page] = run(`HSCAN h ${cursor} ${options}`);
        found.push(...page);
        cursor = next;
      } while (cursor !== '0');
      return found.toSorted();
    };
    expect(scan('COUNT 50')).toEqual(pairs(count).toSorted());
    expect(scan('MATCH f3 NOVALUES')).toEqual(['f3']);
  });

  it('returns random fields', () => {
    expect(new Set(run('HRANDFIELD h 4')).size).toBe(4);
    expect(run('HRANDFIELD h -7 WITHVALUES')).toEqual(
      Array.from({ length: 7 }, () => [expect.stringMatching(/^f/), 'v']).flat(),
    );
    expect([run('HRANDFIELD none'), run('HRANDFIELD none 3')]).toEqual([null, []]);
    expect(bench.run('HRANDFIELD h -9223372036854775807')).toMatch(/^-ERR value is out of range/);
  });

  it('is served by the generic commands', () => {
    expect([run('TYPE h'), run('SCAN 0 TYPE hash'), run('MGET h')]).toEqual(['hash', ['0', ['h']], [null]]);
    for (const line of ['HC.GET h', 'SET h v GET', 'APPEND h v', 'GETDEL h'])
      expect(bench.run(line)).toMatch(/^-WRONGTYPE/);
    for (const line of ['EXPIRE h 100', 'COPY h copy', 'RENAME copy renamed', 'HSET renamed more v']) bench.run(line);
    expect([run('HLEN h'), run('HLEN renamed'), run('TTL renamed')]).toEqual([count, count + 1, 100]);
    expect([run('SET renamed v'), run('GET renamed'), run('TTL renamed')]).toEqual(['OK', 'v', -1]);
  });
});
