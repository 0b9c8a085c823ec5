import { MAX_EXPIRES_AT_MS } from '#libs/foundation/kernel';
import { StorageBench } from '../testing/storage-bench.support.spec.js';

const REDIS_OOM = "-OOM command not allowed when used memory > 'maxmemory'.";
const OOM = `${REDIS_OOM} The store default does not evict: delete keys or raise its memory limit.\r\n`;
const EXPIRY_OOM = `${REDIS_OOM} What the store keeps for expiries is used up too.\r\n`;
const TOO_LONG = '-ERR string exceeds maximum allowed size (proto-max-bulk-len)\r\n';
const WRONG_TYPE = '-WRONGTYPE Operation against a key holding the wrong kind of value\r\n';

let bench: StorageBench;
beforeEach(() => {
  bench = new StorageBench();
});

describe('SET and its family', () => {
  it('sets an expiry, which the next plain SET removes', () => {
    expect(bench.run('SET k v EX 10')).toBe('+OK\r\n');
    expect(bench.run('PTTL k')).toBe(':10000\r\n');
    bench.nowMs += 9_600;
    expect(bench.run('TTL k')).toBe(':0\r\n');
    bench.nowMs += 400;
    expect(bench.run('GET k')).toBe('$-1\r\n');
    expect(bench.events).toEqual(['set k', 'expired k']);
    bench.run('SET k v PX 500');
    bench.run('SET k w KEEPTTL');
    expect(bench.run('PTTL k')).toBe(':500\r\n');
    bench.run('SET k w');
    expect(bench.run('TTL k')).toBe(':-1\r\n');
  });

  it('removes any existing key if the time is in the past, and stores nothing', () => {
    bench.run('SET k v');
    expect(bench.run('SET k w EXAT 1')).toBe('+OK\r\n');
    expect(bench.run('SET other w PXAT 1')).toBe('+OK\r\n');
    expect(bench.run('DBSIZE')).toBe(':0\r\n');
    expect(bench.run('EXISTS k other')).toBe(':0\r\n');
    expect(bench.events).toEqual(['set k', 'deleted k']);
  });

  it('clamps a time that exceeds 48 bits', () => {
    bench.run('SET k v PX 9007199254740000');
    expect(bench.run('PEXPIRETIME k')).toBe(`:${MAX_EXPIRES_AT_MS}\r\n`);
    bench.run('SET k v PXAT 9223372036854775807');
    expect(bench.run('PEXPIRETIME k')).toBe(`:${MAX_EXPIRES_AT_MS}\r\n`);
  });

  it('returns only the error if GET is given and the store is full', () => {
    bench.run('SET k old');
    bench.fillStoreAndExpiryReserve();
    // A full store still accepts a value that fits in place of the old one.
    const longer = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWX';
    for (const line of [`SET k ${longer} GET`, 'SET none new GET', `GETSET k ${longer}`]) {
      expect(bench.run(line)).toBe(OOM);
    }
    expect(bench.run('GETEX k EX 5')).toBe(EXPIRY_OOM);
    for (const line of [
      `SET k ${longer}`,
      'SETNX n v',
      `SETEX k 5 ${longer}`,
      'MSET a 1 b 2',
      'MSETNX a 1',
      `APPEND k ${longer}`,
      'APPEND n x',
    ]) {
      expect(bench.run(line)).toBe(OOM);
    }
    for (const line of [`SETRANGE k 1 ${longer}`, 'INCR n', 'INCRBY n 9223372036854775807', 'INCRBYFLOAT n 1.5']) {
      expect(bench.run(line)).toBe(OOM);
    }
    expect(bench.run('GET k')).toBe('$3\r\nold\r\n');
  });

  it('refuses values beyond the limit', () => {
    bench.maxValueBytes = 4;
    expect(bench.run('SET k 12345')).toBe(TOO_LONG);
    expect(bench.run('SET k 1234')).toBe('+OK\r\n');
    expect(bench.run('SET k 12345 GET')).toBe(TOO_LONG);
    expect(bench.run('APPEND k 5')).toBe(TOO_LONG);
    expect(bench.run('SETRANGE k 4 5')).toBe(TOO_LONG);
    expect(bench.run('SETRANGE k 9223372036854775807 5')).toBe(TOO_LONG);
    expect(bench.run('MSET a 1 b 12345')).toBe(TOO_LONG);
    expect(bench.run('GET k')).toBe('$4\r\n1234\r\n');
  });

  it('returns nil and old values in their RESP3 form', () => {
    bench.protocol = 3;
    expect(bench.run('SET k v GET')).toBe('_\r\n');
    expect(bench.run('SET k w NX')).toBe('_\r\n');
    expect(bench.run('SET k w XX GET')).toBe('$1\r\nv\r\n');
    expect(bench.run('MGET k none')).toBe('*2\r\n$1\r\nw\r\n_\r\n');
  });
});

describe('string commands on other types', () => {
  it('refuse them, but MGET returns nil and SET replaces them', () => {
    const lines = ['GET k', 'SET k v GET', 'GETEX k', 'GETDEL k', 'GETSET k v', 'APPEND k v', 'STRLEN k', 'INCR k'];
    lines.push('GETRANGE k 0 1', 'SETRANGE k 0 v', 'INCRBY k 9223372036854775807', 'INCRBYFLOAT k 1', 'HC.GET k');
    bench.putList('k');
    for (const line of lines) expect(bench.run(line)).toBe(WRONG_TYPE);
    expect(bench.run('MGET k')).toBe('*1\r\n$-1\r\n');
    expect(bench.run('TYPE k')).toBe('+list\r\n');
    expect(bench.run('SET k v')).toBe('+OK\r\n');
    expect(bench.run('TYPE k')).toBe('+string\r\n');
  });
});

describe('numbers', () => {
  it('passes 2^53 without losing precision', () => {
    bench.run('SET n 9007199254740991');
    expect(bench.run('INCR n')).toBe(':9007199254740992\r\n');
    expect(bench.run('INCR n')).toBe(':9007199254740993\r\n');
    expect(bench.run('DECRBY n 9007199254740993')).toBe(':0\r\n');
    expect(bench.run('GET n')).toBe('$1\r\n0\r\n');
  });

  it('keeps the expiry', () => {
    bench.run('SET n 1 PX 777');
    bench.run('INCR n');
    bench.run('INCRBYFLOAT n 0.5');
    bench.run('APPEND n 0');
    bench.run('SETRANGE n 0 9');
    expect(bench.run('GET n')).toBe('$4\r\n9.50\r\n');
    expect(bench.run('PTTL n')).toBe(':777\r\n');
  });

  it('refuses floats that are malformed or too long', () => {
    bench.run(`SET n ${'1'.repeat(6000)}`);
    expect(bench.run('INCRBYFLOAT n 1')).toBe('-ERR value is not a valid float\r\n');
    expect(bench.run(`INCRBYFLOAT m ${'1'.repeat(6000)}`)).toBe('-ERR value is not a valid float\r\n');
    bench.run('SET n 1e4932');
    expect(bench.run('INCRBYFLOAT n 1e4932')).toBe('-ERR increment would produce NaN or Infinity\r\n');
  });
});

it('GET counts hits and misses, writes count none', () => {
  bench.run('SET k v');
  bench.run('INCR n');
  expect([bench.hits, bench.misses]).toEqual([0, 0]);
  bench.run('GET k');
  bench.run('GET none');
  bench.run('MGET k none none');
  expect([bench.hits, bench.misses]).toEqual([2, 3]);
});

describe('LCS', () => {
  it('returns the subsequence, its length or its positions', () => {
    bench.run('MSET a kitten b sitting');
    expect(bench.run('LCS a b')).toBe('$4\r\nittn\r\n');
    expect(bench.run('LCS a missing LEN')).toBe(':0\r\n');
    expect(bench.run('LCS a b IDX MINMATCHLEN 2 WITHMATCHLEN').split('\r\n').join(' ')).toBe(
      '*4 $7 matches *1 *3 *2 :1 :3 *2 :1 :3 :3 $3 len :4 ',
    );
    bench.putList('list');
    expect(bench.run('LCS a list')).toBe('-ERR The specified keys must contain string values\r\n');
  });

  it('serves the largest table and refuses a larger one', () => {
    bench.run('SETRANGE a 11583 x');
    expect(bench.run('LCS a a LEN')).toBe(':11584\r\n');
    bench.run('APPEND a x');
    expect(bench.run('LCS a a LEN')).toMatch(/^-ERR Insufficient memory/);
  });
});

describe('conditional writes', () => {
  it('compare the digest that DIGEST returns', () => {
    bench.run('SET k v');
    expect(bench.run('DIGEST k')).toBe('$16\r\nf7042be43fb80714\r\n');
    expect(bench.run('SET k w IFDNE f7042be43fb80714')).toBe('$-1\r\n');
    expect(bench.run('SET k w IFDEQ f704 GET')).toBe('-ERR must be exactly 16 hexadecimal characters\r\n');
    expect(bench.run('DELEX k IFDEQ F7042BE43FB80714')).toBe(':1\r\n');
  });

  it('let only the owner renew or release a lock', () => {
    bench.run('SET lock me PX 100');
    expect([bench.run('SET lock you IFEQ you PX 500'), bench.run('DELIFEQ lock you')]).toEqual(['$-1\r\n', ':0\r\n']);
    expect([bench.run('SET lock me IFEQ me PX 500'), bench.run('PTTL lock')]).toEqual(['+OK\r\n', ':500\r\n']);
    bench.nowMs += 500;
    expect(bench.run('DELEX lock IFEQ me')).toBe(':0\r\n');
  });
});

describe('MSETEX', () => {
  it('sets all keys or none', () => {
    expect(bench.run('MSETEX 2 a 1 b 2 NX PX 50')).toBe(':1\r\n');
    expect(bench.run('MSETEX 2 b 3 c 4 XX')).toBe(':0\r\n');
    bench.maxValueBytes = 3;
    expect(bench.run('MSETEX 2 a 5 b 1234 KEEPTTL')).toBe(TOO_LONG);
    expect([bench.run('PTTL b'), ...bench.events]).toEqual([':50\r\n', 'set a', 'set b']);
  });

  it('changes nothing in a full store that lacks the memory for the expiries', () => {
    bench.fillStore();
    bench.events.length = 0;
    const pairs = Array.from({ length: 30 }, (_, i) => [`fill${i}`, 'y'.repeat(2_000)]).flat();
    expect(bench.runWords(['MSETEX', '30', ...pairs, 'EX', '10'])).toMatch(/^-OOM/);
    expect(bench.events).toEqual([]);
  });
});

describe('INCREX', () => {
  it('limits a rate within a window that starts at the first request', () => {
    const request = () => bench.run('INCREX k UBOUND 2 PX 100 ENX');
    expect(request()).toBe('*2\r\n:1\r\n:1\r\n');
    bench.nowMs += 99;
    expect([request(), request()]).toEqual(['*2\r\n:2\r\n:1\r\n', '*2\r\n:2\r\n:0\r\n']);
    bench.nowMs++;
    expect(request()).toBe('*2\r\n:1\r\n:1\r\n');
  });

  it('reports ENX with PERSIST before a later invalid increment', () => {
    expect(bench.run('INCREX k ENX PERSIST BYINT x')).toBe('-ERR syntax error\r\n');
    expect(bench.run('INCREX k ENX BYINT x PERSIST')).toMatch(/^-ERR Increment is not/);
  });

  it('saturates integers and floats', () => {
    expect(bench.run('INCREX k BYINT -9 LBOUND -3 SATURATE')).toBe('*2\r\n:-3\r\n:-3\r\n');
    expect(bench.run('INCREX k BYFLOAT 9 UBOUND 0.5 SATURATE')).toBe('*2\r\n$3\r\n0.5\r\n$3\r\n3.5\r\n');
  });
});
