// Covers the cases that the comparisons with Redis cannot: times, generated ids, limits, a full store and routing.
import { ALL_COMMANDS } from '../all-commands.js';
import { keyIndexes } from '../table/command-keys.js';
import { CommandTable } from '../table/command-table.js';
import { decoded, type Plain } from '../testing/decoded.js';
import { requestOf } from '../testing/request-text.js';
import { StorageBench } from '../testing/storage-bench.support.spec.js';

let bench: StorageBench;
const run = (line: string): Plain => decoded(bench.run(line));
const field = (map: Plain, name: string): Plain => (map as Plain[])[(map as Plain[]).indexOf(name) + 1];
const groupInfo = (name: string): Plain => field((run('XINFO GROUPS s') as Plain[])[0], name);
const entry = (id: string): Plain => [id, ['f', 'v']];

function fill(key: string, count: number): void {
  run(`XGROUP CREATE ${key} g 0 MKSTREAM`);
  for (let i = 1; i <= count; i++) bench.runWords(['XADD', key, `${i}`, 'f', 'v']);
}

beforeEach(() => {
  bench = new StorageBench(4 * 1024 * 1024);
});

describe('XADD', () => {
  it('generates ids from the clock, and keeps them growing when the last id is ahead of it', () => {
    const { nowMs } = bench;
    expect([run('XADD s * f v'), run('XADD s * f v')]).toEqual([`${nowMs}-0`, `${nowMs}-1`]);
    bench.nowMs += 5;
    expect(run('XADD s * f v')).toBe(`${nowMs + 5}-0`);
    run('XSETID s 9007199254740991-18446744073709551615');
    expect(run('XADD s * f v')).toBe('9007199254740992-0');
  });

  it('records the entry and the trim as one event, and keeps the expiry of an emptied stream', () => {
    fill('s', 200);
    run('EXPIRE s 100');
    bench.events.length = 0;
    run('XADD s MAXLEN 150 * f v');
    expect(bench.events).toEqual(['elements s']);
    run('XADD s MAXLEN 0 * f v');
    expect([run('XLEN s'), run('TYPE s'), run('TTL s')]).toEqual([0, 'stream', 100]);
  });

  it('rejects an entry that exceeds the limit for a value', () => {
    bench.maxValueBytes = 10;
    expect(bench.run('XADD s * field value1')).toMatch(/^-ERR string exceeds/);
    expect(run('EXISTS s')).toBe(0);
  });
});

describe('approximate trimming', () => {
  it('removes the same entries whether or not the size of the first node is remembered', () => {
    const both = (command: string, rest: string): void => {
      // A renamed collection has no hint.
      expect([run('RENAME {s}b {s}c'), run('RENAME {s}c {s}b')]).toEqual(['OK', 'OK']);
      expect(run(`${command} {s}a ${rest}`)).toEqual(run(`${command} {s}b ${rest}`));
      expect(run('XLEN {s}a')).toBe(run('XLEN {s}b'));
    };
    for (const key of ['{s}a', '{s}b']) fill(key, 300);
    for (let id = 301; id < 1500; id++) {
      const trim = id % 7 === 0 ? `MINID ~ ${id - 260}` : 'MAXLEN ~ 250';
      both('XADD', `${trim} ${id} f ${'v'.repeat(1 + (id % 400))}`);
      if (id % 50 === 0) both('XDEL', `${id - 250} ${id - 251}`);
      if (id % 170 === 0) both('XTRIM', 'MAXLEN 252');
      if (id % 30 === 0) both('XGROUP CREATECONSUMER', `g c${id}`);
    }
    expect(run('XLEN {s}a')).toBeLessThan(350);
  });

  it.each([
    ['MAXLEN ~ 300', 0],
    ['MAXLEN ~ 100', 200],
    ['MAXLEN ~ 0', 350],
    ['MAXLEN ~ 0 LIMIT 199', 100],
    ['MAXLEN ~ 1 LIMIT 0', 300],
    ['MINID ~ 202', 200],
  ])('XTRIM %s removes %i of 350 entries', (options, removed) => {
    fill('s', 350);
    expect(run(`XTRIM s ${options}`)).toBe(removed);
    expect(run('XRANGE s - + COUNT 1')).toEqual(removed < 350 ? [entry(`${removed + 1}-0`)] : []);
  });
});

describe('XREAD', () => {
  it('returns the last existing entry for +', () => {
    fill('s', 3);
    run('XDEL s 3');
    expect(run('XREAD STREAMS s missing + +')).toEqual([['s', [entry('2-0')]]]);
    run('XTRIM s MAXLEN 0');
    expect(run('XREAD STREAMS s +')).toBeNull();
  });

  it('names the expected word when keys and ids do not pair up', () => {
    expect(bench.run('XREAD STREAMS a b 0')).toMatch(/^-ERR Unbalanced 'xread' .* or '\$' must/);
    expect(bench.run('XREADGROUP GROUP g c STREAMS a b >')).toMatch(/^-ERR Unbalanced 'xreadgroup' .* or '>' must/);
  });
});

describe('consumer groups', () => {
  it('tracks when a consumer last tried to read and when it last got an entry', () => {
    fill('s', 1);
    const times = (): Plain =>
      (run('XINFO CONSUMERS s g') as Plain[]).map((map) => [field(map, 'idle'), field(map, 'inactive')]);
    run('XREADGROUP GROUP g a STREAMS s >');
    bench.nowMs += 100;
    for (const name of ['a', 'b']) expect(run(`XREADGROUP GROUP g ${name} STREAMS s >`)).toBeNull();
    bench.nowMs += 20;
    expect(times()).toEqual([
      [20, 120],
      [20, -1],
    ]);
  });

  it('lets an entry be claimed once it has been idle long enough', () => {
    fill('s', 1);
    run('XREADGROUP GROUP g a STREAMS s >');
    bench.nowMs += 99;
    expect([run('XCLAIM s g b 100 1'), run('XAUTOCLAIM s g b 100 0')]).toEqual([[], ['0-0', [], []]]);
    bench.nowMs += 1;
    expect(run('XPENDING s g IDLE 100 - + 1')).toEqual([['1-0', 'a', 100, 1]]);
    expect(run('XCLAIM s g b 100 1 1')).toEqual([entry('1-0')]);
    expect(run('XPENDING s g - + 1')).toEqual([['1-0', 'b', 0, 2]]);
  });

  it('reports the lag, or nil while an unread entry in the middle is deleted', () => {
    fill('s', 6);
    const progress = (): Plain => [groupInfo('entries-read'), groupInfo('lag')];
    expect(progress()).toEqual([null, 6]);
    run('XREADGROUP GROUP g a COUNT 1 STREAMS s >');
    expect(progress()).toEqual([1, 5]);
    run('XTRIM s MAXLEN 4');
    expect(progress()).toEqual([1, 4]);
    run('XREADGROUP GROUP g a COUNT 1 STREAMS s >');
    expect(progress()).toEqual([3, 3]);
    run('XDEL s 5');
    expect(progress()).toEqual([3, null]);
    run('XREADGROUP GROUP g a STREAMS s >');
    expect(progress()).toEqual([6, 0]);
  });

  it.each([
    'XGROUP CREATE s NAME 0',
    'XGROUP CREATECONSUMER s g NAME',
    'XREADGROUP GROUP g NAME STREAMS s >',
    'XCLAIM s g NAME 0 1',
    'XAUTOCLAIM s g NAME 0 0',
  ])('%s rejects a name that is too long', (line) => {
    fill('s', 1);
    bench.events.length = 0;
    expect(bench.run(line.replace('NAME', 'n'.repeat(1025)))).toMatch(/^-ERR the name .* exceeds 1024 bytes/);
    expect(bench.events).toEqual([]);
    expect(bench.run(line.replace('NAME', 'n'.repeat(1024)))).not.toMatch(/^-/);
  });
});

describe('a full store', () => {
  beforeEach(() => {
    bench = new StorageBench(512 * 1024);
  });

  it('rejects new entries, but lets consumers drain the stream', () => {
    fill('s', 500);
    bench.fillStore();
    expect(bench.run('XADD s * f v')).toMatch(/^-OOM/);
    expect(run('XREADGROUP GROUP g a COUNT 1 STREAMS s >')).toEqual([['s', [entry('1-0')]]]);
    expect([run('XACK s g 1'), run('XDEL s 1'), run('XTRIM s MAXLEN 9'), run('XLEN s')]).toEqual([1, 1, 490, 9]);
  });

  it('stops delivering to a group with many pending entries, and loses no delivery from another stream', () => {
    fill('s', 1200);
    fill('t', 1);
    bench.run('XREADGROUP GROUP g a COUNT 1100 STREAMS s >');
    bench.fillStoreAndExpiryReserve();
    expect(bench.run('XREADGROUP GROUP g a STREAMS s t > >')).toMatch(/^-OOM/);
    expect(run('XREADGROUP GROUP g a STREAMS t s > >')).toEqual([['t', [entry('1-0')]]]);
    expect(groupInfo('last-delivered-id')).toBe('1100-0');
  });
});

describe('routing', () => {
  const table = new CommandTable(ALL_COMMANDS);

  it.each([
    ['XRANGE __changes__:default - +', 'gateway'],
    ['XRANGE __changes__ - +', 'key'],
    ['XGROUP CREATE __changes__:default g 0', 'gateway'],
    ['XGROUP CREATE s __changes__:default 0', 'key'],
    ['XREAD STREAMS s __changes__:default 0 0', 'gateway'],
    ['XREADGROUP GROUP __changes__:default c STREAMS s >', 'key'],
    ['XRANGE', 'key'],
  ])('gives %s the route %s', (line, route) => {
    expect(table.lookup(requestOf(...line.split(' ')))?.route).toBe(route);
  });

  it('does not mistake a consumer named STREAMS for the keyword', () => {
    const request = requestOf(...'XREADGROUP COUNT 1 GROUP g streams STREAMS s >'.split(' '));
    const keys = new Int32Array(4);
    expect([...keys.subarray(0, keyIndexes(table.lookup(request)!, request, keys))]).toEqual([7]);
  });
});

describe('XREADGROUP CLAIM', () => {
  const claim = (options: string) => run(`XREADGROUP GROUP g d ${options} STREAMS s >`)?.[0][1];
  const claimed = (id: string, idleMs: number, deliveries: number): Plain => [id, ['f', 'v'], idleMs, deliveries];

  it('takes released entries first, then idle ones by their delivery time, then new ones', () => {
    fill('s', 6);
    run('XREADGROUP GROUP g c COUNT 5 STREAMS s >');
    bench.nowMs += 10;
    run('XCLAIM s g c 0 1');
    run('XNACK s g SILENT IDS 2 5 4');
    bench.nowMs += 90;
    expect(run('XPENDING s g 4 4 1')).toEqual([['4-0', '', -1, 0]]);
    expect(claim('CLAIM 101 COUNT 1')).toEqual([claimed('5-0', bench.nowMs, 0)]);
    expect(claim('CLAIM 90')).toEqual([
      claimed('4-0', bench.nowMs, 0),
      claimed('2-0', 100, 1),
      claimed('3-0', 100, 1),
      claimed('1-0', 90, 2),
      claimed('6-0', 0, 0),
    ]);
    expect(claim('CLAIM 1')).toBeUndefined();
  });

  it('follows a group through DUMP and RESTORE', () => {
    fill('s', 3);
    claim('CLAIM 10');
    run('XNACK s g FAIL IDS 1 3');
    run('XACK s g 2');
    expect(bench.runWords(['RESTORE', 's', '0', run('DUMP s'), 'REPLACE'])).toBe('+OK\r\n');
    bench.nowMs += 10;
    expect(claim('CLAIM 10')).toEqual([claimed('3-0', bench.nowMs, 1), claimed('1-0', 10, 1)]);
  });

  it('lets consumers drain a full store', () => {
    bench = new StorageBench();
    fill('s', 3);
    run('XREADGROUP GROUP g c STREAMS s >');
    bench.fillStore();
    expect(run('XNACK s g FAIL IDS 1 2')).toBe(1);
    expect(claim('CLAIM 0')).toHaveLength(3);
    expect([run('XACKDEL s g ACKED IDS 1 1'), run('XDELEX s DELREF IDS 1 2')]).toEqual([[1], [1]]);
    expect(run('XTRIM s MAXLEN 0 DELREF')).toBe(1);
  });
});

describe('trimming with ACKED', () => {
  it('removes the entries around the pending ones in one event, up to the limit', () => {
    fill('s', 500);
    run('XREADGROUP GROUP g c COUNT 499 NOACK STREAMS s >');
    run('XCLAIM s g c 0 1 200 201 400 FORCE');
    bench.events.length = 0;
    expect([run('XTRIM s MAXLEN ~ 0 LIMIT 250 ACKED'), run('XTRIM s MAXLEN 0 ACKED')]).toEqual([250, 245]);
    expect(bench.events).toHaveLength(2);
    expect(run('XRANGE s - +')).toEqual(['1-0', '200-0', '201-0', '400-0', '500-0'].map(entry));
  });
});

describe('idempotent producers', () => {
  const tracked = () => ['pids-tracked', 'iids-tracked'].map((name) => field(run('XINFO STREAM s'), name));

  it('are remembered for the duration, also through DUMP and RESTORE', () => {
    const first = run('XADD s IDMP p m * f v');
    bench.nowMs += 99_999;
    const automatic = run('XADD s IDMPAUTO q * f v');
    expect(bench.runWords(['RESTORE', 's', '0', run('DUMP s'), 'REPLACE'])).toBe('+OK\r\n');
    expect([run('XADD s IDMP p m * f v'), run('XADD s IDMPAUTO q * f v')]).toEqual([first, automatic]);
    expect(tracked()).toEqual([2, 2]);
    bench.nowMs++;
    expect(tracked()).toEqual([1, 1]);
    expect([run('XADD s IDMP p m * f v'), run('XADD s IDMP p m * f v')]).toEqual(Array(2).fill(`${bench.nowMs}-0`));
    expect(run('XLEN s')).toBe(3);
  });

  it('free their memory when later entries are added', () => {
    run('XADD s MAXLEN 0 IDMP p m * f v');
    const usedAtFirst = run('MEMORY USAGE s');
    for (let i = 0; i < 300; i++) run(`XADD s MAXLEN 0 IDMP producer${i} m * f v`);
    expect(run('MEMORY USAGE s')).toBeGreaterThan(20_000);
    bench.nowMs += 100_000;
    for (let i = 0; i < 10; i++) run('XADD s MAXLEN 0 * f v');
    // The stream stays a tree, which has a larger minimum than a packed value.
    expect(run('MEMORY USAGE s')).toBeLessThan(usedAtFirst + 10_000);
  });

  it('can be recorded afterwards, also for an entry that is gone or that replaces an earlier one', () => {
    const [first, second] = [run('XADD s MAXLEN 0 * f v'), run('XADD s * f v')];
    const record = (id) => bench.run(`XIDMPRECORD s p m ${id}`);
    expect([record(first), record(first), run('XADD s IDMP p m * f v')]).toEqual(['+OK\r\n', '+OK\r\n', first]);
    expect([record(second), run('XADD s IDMP p m * f v'), tracked()]).toEqual(['+OK\r\n', second, [1, 1]]);
    expect(record(first)).toMatch(/^-ERR IID already exists/);
    expect(record(`${bench.nowMs}-2`)).toMatch(/^-ERR No such message/);
    expect(bench.run(`XIDMPRECORD s p ${'m'.repeat(1025)} ${first}`)).toMatch(/exceeds 1024 bytes/);
    bench.nowMs += 100_000;
    expect([record(first), record(second), tracked()]).toEqual(['+OK\r\n', '+OK\r\n', [0, 0]]);
  });

  it('have names of a limited length', () => {
    expect(bench.run(`XADD s IDMP p ${'m'.repeat(1025)} * f v`)).toMatch(/exceeds 1024 bytes/);
    const longest = `XADD s IDMP ${'p'.repeat(1024)} ${'m'.repeat(1024)} * f v`;
    expect(run(longest)).toBe(run(longest));
  });
});
