import fc from 'fast-check';
import { StorageBench } from '../testing/storage-bench.support.spec.js';

const CORRUPT = '-INVALIDOBJ Corrupted HLL object detected\r\n';
const SPARSE_HEADER = `${'HYLL\x01'.padEnd(15, '\0')}\x80`;
const DENSE_HEADER = `${'HYLL'.padEnd(15, '\0')}\x80`;
const numbers = (count: number): string[] => Array.from({ length: count }, (_, i) => String(i));

let bench: StorageBench;
beforeEach(() => {
  bench = new StorageBench();
});

describe('HyperLogLog commands', () => {
  it.each([10, 5_000])('count %i elements, keep the expiry and record only changes', (count) => {
    bench.run('PFADD k');
    bench.run('EXPIRE k 10');
    expect(bench.runWords(['PFADD', 'k', ...numbers(count - 5)])).toBe(':1\r\n');
    expect(bench.runWords(['PFADD', 'k', ...numbers(count)])).toBe(':1\r\n');
    expect(bench.run('PFMERGE k missing')).toBe('+OK\r\n');
    bench.events.length = 0;
    expect(bench.run('PFADD k 1 2')).toBe(':0\r\n');
    expect(Math.abs(Number(bench.run('PFCOUNT k').slice(1)) - count)).toBeLessThan(count * 0.02);
    expect(bench.run('TTL k')).toBe(':10\r\n');
    expect(bench.events).toEqual([]);
  });

  it.each([
    ['no runs', ''],
    ['too few registers', '\x7f\xfe'],
    ['too many registers', '\x7f\xff\x00'],
    ['a rank past the last register', '\x7f\xfe\x83'],
    ['half a run', '\x7f'],
    ['many long runs', '\x7f\xff'.repeat(20_000)],
  ])('reject a sparse value with %s', (_, runs) => {
    bench.runWords(['SET', 'bad', SPARSE_HEADER + runs]);
    for (const line of ['PFADD bad x', 'PFCOUNT bad', 'PFCOUNT k bad', 'PFMERGE k bad', 'PFMERGE bad']) {
      expect(bench.run(line)).toBe(CORRUPT);
    }
    expect(bench.events).toEqual(['set bad']);
  });

  it('reply to any bytes after a valid header', () => {
    const bytes = fc.uint8Array({ minLength: 1, maxLength: 24 }).map((array) => Buffer.from(array).toString('latin1'));
    const property = fc.property(bytes, fc.boolean(), (pattern, isDense) => {
      bench.runWords(['SET', 'k', isDense ? DENSE_HEADER + ''.padEnd(12_288, pattern) : SPARSE_HEADER + pattern]);
      for (const line of ['PFCOUNT k', 'PFADD k x', 'PFMERGE k']) {
        expect(bench.run(line)).toMatch(isDense ? /^(:\d+|\+OK)\r\n$/ : /^(:\d+|\+OK|-INVALIDOBJ .*)\r\n$/);
      }
    });
    fc.assert(property, { numRuns: 50 });
  });

  it('reject other types, values over the size limit and too much input', () => {
    bench.putList('list');
    for (const line of ['PFADD list x', 'PFCOUNT list', 'PFMERGE k list'])
      expect(bench.run(line)).toMatch(/^-WRONGTYPE Operation/);
    bench.runWords(['PFADD', 'k', ...numbers(3_000)]);
    expect(bench.run(`PFCOUNT${' k'.repeat(11_000)}`)).toMatch(/^-ERR the HyperLogLogs exceed/);
    bench.maxValueBytes = 100;
    expect(bench.run('PFMERGE other k')).toMatch(/^-ERR string exceeds/);
  });
});
