import { decoded } from '../testing/decoded.js';
import { StorageBench } from '../testing/storage-bench.support.spec.js';

const REDIS_OOM = "-OOM command not allowed when used memory > 'maxmemory'.";
const OOM = `${REDIS_OOM} The store default does not evict: delete keys or raise its memory limit.\r\n`;
const EXPIRY_OOM = `${REDIS_OOM} What the store keeps for expiries is used up too.\r\n`;

let bench: StorageBench;
beforeEach(() => {
  bench = new StorageBench();
});

describe('expiry', () => {
  it('a time in the past deletes the key, with an event that records the cause', () => {
    bench.run('SET k v');
    expect(bench.run('EXPIRE k -1')).toBe(':1\r\n');
    bench.run('SET k v');
    expect(bench.run('PEXPIREAT k 1')).toBe(':1\r\n');
    bench.run('SET k v');
    expect(bench.run('GETEX k PXAT 1')).toBe('$1\r\nv\r\n');
    expect(bench.events).toEqual(['set k', 'deleted k', 'set k', 'deleted k', 'set k', 'deleted k']);
  });

  it('GT and LT treat no expiry as the latest time', () => {
    bench.run('SET k v');
    expect(bench.run('PEXPIRE k 5000 GT')).toBe(':0\r\n');
    expect(bench.run('PEXPIRE k 5000 LT')).toBe(':1\r\n');
    expect(bench.run('PEXPIRE k 5000 LT')).toBe(':0\r\n');
    expect(bench.run('PEXPIRE k 5001 gt')).toBe(':1\r\n');
    expect(bench.run('PEXPIRE k 5001 XX GT')).toBe(':0\r\n');
    expect(bench.run('PEXPIRE k 9 NX')).toBe(':0\r\n');
    expect(bench.run('PERSIST k')).toBe(':1\r\n');
    expect(bench.run('PERSIST k')).toBe(':0\r\n');
  });

  it('rounds to the nearest second', () => {
    bench.run('SET k v PX 1499');
    expect(bench.run('TTL k')).toBe(':1\r\n');
    bench.run('PEXPIRE k 1500');
    expect(bench.run('TTL k')).toBe(':2\r\n');
    expect(bench.run('EXPIRETIME k')).toBe(`:${Math.floor((bench.nowMs + 2000) / 1000)}\r\n`);
    expect(bench.run('TTL none')).toBe(':-2\r\n');
  });

  it('changes nothing without free memory', () => {
    bench.run('SET k v');
    bench.fillStoreAndExpiryReserve();
    expect(bench.run('EXPIRE k 5')).toBe(EXPIRY_OOM);
    expect(bench.run('RENAME k k2')).toBe(OOM);
    expect(bench.run('RENAMENX k k2')).toBe(OOM);
    expect(bench.run('COPY k k2')).toBe(OOM);
    expect(bench.run('MGET k k2')).toBe('*2\r\n$1\r\nv\r\n$-1\r\n');
  });
});

describe('RENAME and COPY', () => {
  it('move value, type and expiry', () => {
    bench.putList('l', bench.nowMs + 60_000);
    expect(bench.run('RENAME l m')).toBe('+OK\r\n');
    expect(bench.run('TYPE m')).toBe('+list\r\n');
    expect(bench.run('PTTL m')).toBe(':60000\r\n');
    expect(bench.run('EXISTS l')).toBe(':0\r\n');
    expect(bench.events).toEqual(['set m', 'deleted l']);
  });

  it('copies over an expired destination and to another database', () => {
    bench.run('SET b old PX 5');
    bench.run('SET a new');
    bench.nowMs += 10;
    expect(bench.run('COPY a b')).toBe(':1\r\n');
    expect(bench.run('COPY a b')).toBe(':0\r\n');
    expect(bench.run('COPY a a DB 3')).toBe(':1\r\n');
    expect(bench.run('COPY a a DB 3')).toBe(':0\r\n');
    expect(bench.run('COPY a a REPLACE db 3')).toBe(':1\r\n');
    bench.database = 3;
    expect(bench.run('GET a')).toBe('$3\r\nnew\r\n');
    expect(bench.run('DBSIZE')).toBe(':1\r\n');
  });
});

describe('the whole keyspace', () => {
  it('follows each key with its type if SCAN has WITHTYPE', () => {
    bench.run('MSET a 1 withtype 2');
    expect(decoded(bench.run('SCAN 0 WITHTYPE MATCH a'))).toEqual(['0', ['a', 'string']]);
    expect(decoded(bench.run('SCAN 0 MATCH a TYPE string WITHTYPE'))).toEqual(['0', ['a', 'string']]);
    expect(decoded(bench.run('SCAN 0 MATCH withtype'))).toEqual(['0', ['withtype']]);
    expect(bench.run('SCAN 0 WITHTYPE COUNT')).toBe('-ERR syntax error\r\n');
  });

  it('scans in steps until the cursor is 0', () => {
    bench.run('MSET a1 1 a2 2 b1 3');
    // The keys come in hash order, which the bench's fixed seed makes repeatable.
    const [cursor, keys] = decoded(bench.run('SCAN 0 COUNT 2 MATCH a*')) as [string, string[]];
    expect(cursor).not.toBe('0');
    expect(keys).toEqual(['a1', 'a2']);
    expect(decoded(bench.run(`SCAN ${cursor} COUNT 2`))).toEqual(['0', ['b1']]);
    expect(bench.run('SCAN 0 COUNT 99999999999999999 TYPE list')).toBe('*2\r\n$1\r\n0\r\n*0\r\n');
    expect(bench.run('SCAN 9007199254740992')).toBe('-ERR invalid cursor\r\n');
    expect(bench.run('SCAN -1')).toBe('-ERR invalid cursor\r\n');
  });

  it('refuses patterns that no key could need', () => {
    const long = '*'.repeat(65 * 1024);
    expect(bench.run(`KEYS ${long}`)).toBe('-ERR pattern exceeds 65536 bytes\r\n');
    expect(bench.run(`SCAN 0 MATCH ${long}`)).toBe('-ERR pattern exceeds 65536 bytes\r\n');
  });

  it('limits the length of a pattern from its first wildcard', () => {
    const key = 'a'.repeat(60_000);
    bench.run(`SET ${key} v`);
    const refused = '-ERR pattern exceeds 1024 bytes from its first * or [\r\n';
    expect(bench.run(`KEYS *${'a'.repeat(20_000)}b`)).toBe(refused);
    expect(bench.run(`SCAN 0 MATCH [${'a'.repeat(1023)}]`)).toBe(refused);
    expect(bench.run(`KEYS *${'a'.repeat(1022)}b`)).toBe('*0\r\n');
    expect(bench.run(`KEYS ${'a'.repeat(20_000)}*`)).toContain(key);
  });

  it('lists, counts, picks and clears', () => {
    expect(bench.run('RANDOMKEY')).toBe('$-1\r\n');
    bench.run('MSET a 1 "" 2');
    expect(bench.run('KEYS *')).toBe('*2\r\n$1\r\na\r\n$0\r\n\r\n');
    expect(bench.run('KEYS a')).toBe('*1\r\n$1\r\na\r\n');
    expect(new Set(Array.from({ length: 50 }, () => decoded(bench.run('RANDOMKEY'))))).toEqual(new Set(['a', '']));
    expect(bench.run('DBSIZE')).toBe(':2\r\n');
    bench.database = 1;
    bench.run('SET c 3');
    expect(bench.run('FLUSHDB ASYNC')).toBe('+OK\r\n');
    expect(bench.run('DBSIZE')).toBe(':0\r\n');
    bench.database = 0;
    expect(bench.run('DBSIZE')).toBe(':2\r\n');
    expect(bench.run('FLUSHALL')).toBe('+OK\r\n');
    expect(bench.run('DBSIZE')).toBe(':0\r\n');
  });

  it('counts a key as often as it is named, and removes it once', () => {
    bench.run('MSET a 1 b 2');
    expect(bench.run('EXISTS a a none')).toBe(':2\r\n');
    expect(bench.run('TOUCH a b')).toBe(':2\r\n');
    expect(bench.run('DEL a a none')).toBe(':1\r\n');
    expect(bench.run('UNLINK b')).toBe(':1\r\n');
  });
});

describe('SWAPDB', () => {
  it('works in a full store', () => {
    bench.fillStoreAndExpiryReserve();
    const size = bench.run('DBSIZE');
    expect(bench.run('SWAPDB 0 1')).toBe('+OK\r\n');
    expect(bench.run('DBSIZE')).toBe(':0\r\n');
    bench.database = 1;
    expect(bench.run('DBSIZE')).toBe(size);
  });
});

describe('MOVE', () => {
  it('moves a key with its expiry, unless the other database has the key', () => {
    bench.run('SET k v EX 10');
    expect(bench.run('MOVE k 1')).toBe(':1\r\n');
    expect(bench.run('MOVE k 1')).toBe(':0\r\n');
    bench.run('SET k other');
    expect(bench.run('MOVE k 1')).toBe(':0\r\n');
    expect(bench.run('GET k')).toBe('$5\r\nother\r\n');
    bench.database = 1;
    expect(bench.run('GET k')).toBe('$1\r\nv\r\n');
    expect(bench.run('TTL k')).toBe(':10\r\n');
  });

  it('replaces an expired key, and moves a collection', () => {
    bench.run('SET k v PX 5');
    bench.nowMs += 5;
    bench.database = 1;
    bench.putList('k');
    expect(bench.run('MOVE k 0')).toBe(':1\r\n');
    bench.database = 0;
    expect(bench.run('TYPE k')).toBe('+list\r\n');
  });

  it('keeps the key if memory is short', () => {
    bench.run('SETRANGE k 20000 x');
    bench.fillStoreAndExpiryReserve();
    expect(bench.run('MOVE k 1')).toMatch(/^-OOM/);
    expect(bench.run('STRLEN k')).toBe(':20001\r\n');
  });
});
