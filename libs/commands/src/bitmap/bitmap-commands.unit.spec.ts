import { latin1Bytes } from '#libs/foundation/kernel';
import { requestOfWords } from '../arguments/request.js';
import { StorageBench } from '../testing/storage-bench.support.spec.js';
import { parseOperations } from './field-operations.js';

const TOO_LONG = '-ERR string exceeds maximum allowed size (proto-max-bulk-len)\r\n';
const MIB = 1024 * 1024;

let bench: StorageBench;
beforeEach(() => {
  bench = new StorageBench();
});

describe('bitmap commands', () => {
  it('set, read, count and find bits', () => {
    expect(bench.run('SETBIT k 100 1')).toBe(':0\r\n');
    expect(bench.run('SETBIT k 100 1')).toBe(':1\r\n');
    expect(bench.events).toEqual(['set k']);
    expect(bench.run('GETBIT k 100')).toBe(':1\r\n');
    expect(bench.run('BITCOUNT k')).toBe(':1\r\n');
    expect(bench.run('BITCOUNT k 0 99 BIT')).toBe(':0\r\n');
    expect(bench.run('BITPOS k 1')).toBe(':100\r\n');
    expect(bench.run('BITOP NOT inverse k')).toBe(':13\r\n');
    expect(bench.run('BITPOS inverse 0')).toBe(':100\r\n');
  });

  it('keep the expiry, except for the destination of BITOP', () => {
    bench.run('SET k a EX 10');
    bench.run('SETBIT k 20 1');
    bench.run('BITFIELD k INCRBY u8 #5 1');
    expect(bench.run('TTL k')).toBe(':10\r\n');
    bench.run('BITOP OR k k');
    expect(bench.run('TTL k')).toBe(':-1\r\n');
  });

  it('check a range even if the key is missing', () => {
    expect(bench.run('BITCOUNT missing 0')).toBe('-ERR syntax error\r\n');
    expect(bench.run('BITPOS missing 0 x')).toMatch(/^-ERR value is not an integer/);
  });

  it('reject other types, but let BITOP replace one', () => {
    bench.putList('l');
    const lines = [
      'SETBIT l 0 1',
      'GETBIT l 0',
      'BITCOUNT l',
      'BITPOS l 1',
      'BITOP OR k l',
      'BITFIELD l',
      'BITFIELD_RO l',
    ];
    for (const line of lines) expect(bench.run(line)).toMatch(/^-WRONGTYPE/);
    bench.run('SET k a');
    expect(bench.run('BITOP OR l k')).toBe(':1\r\n');
    expect(bench.run('GET l')).toBe('$1\r\na\r\n');
  });

  it('read at the highest offset, and refuse to write beyond the limits', () => {
    expect(bench.run('GETBIT k 4294967295')).toBe(':0\r\n');
    expect(bench.run('BITFIELD k GET i64 4294967295')).toBe('*1\r\n:0\r\n');
    expect(bench.run('SETBIT k 4294967295 1')).toBe(TOO_LONG);
    expect(bench.run('BITFIELD k SET u8 0 1 SET u8 4294967295 1')).toBe(TOO_LONG);
    expect(bench.run(`BITFIELD k SET u8 0 1 SET u8 #${MIB - 1} 1`)).toMatch(/^-[^\r]+\r\n$/);
    expect(bench.events).toEqual([]);
    bench.maxValueBytes = 512 * MIB;
    // Only the size of the bench's store is in the way.
    expect(bench.run('SETBIT k 4294967295 1')).toMatch(/^-OOM the entry is too large for its store/);
    expect(bench.events).toEqual([]);
  });

  it('bound the work of one command', () => {
    bench.run('SETBIT k 400000 1');
    expect(bench.run(`BITOP OR out${' k'.repeat(22_000)}`)).toMatch(/^-ERR BITOP sources exceed/);
    const words = `BITFIELD k${' GET u8 0'.repeat(262_145)}`.split(' ').map((word) => latin1Bytes(word));
    expect(parseOperations(requestOfWords(words))).toMatch(/^ERR BITFIELD accepts at most/);
  });

  it('saturate at the ends of the 64-bit range', () => {
    const min = '-9223372036854775808';
    expect(bench.run(`BITFIELD k OVERFLOW SAT SET i64 3 ${min} INCRBY i64 3 -1`)).toBe(`*2\r\n:0\r\n:${min}\r\n`);
    expect(bench.run('BITFIELD k INCRBY i64 3 -1')).toBe('*1\r\n:9223372036854775807\r\n');
    expect(bench.run(`BITFIELD n OVERFLOW SAT SET i8 0 ${min} GET i8 0`)).toBe('*2\r\n:0\r\n:-128\r\n');
  });
});
