/** Covers the cases that the comparison with Redis cannot: random replies, scans, bounds and a full store. */
import { decoded } from '../testing/decoded.js';
import { StorageBench } from '../testing/storage-bench.support.spec.js';

const membersOf = (count: number) => Array.from({ length: count }, (_, i) => `m${i}`);

describe.each([20, 1000])('a collection of %i members', (size) => {
  const members = membersOf(size);
  let bench: StorageBench;
  const run = (line: string) => decoded(bench.run(line)) as string[];
  beforeEach(() => {
    bench = new StorageBench(16 * 1024 * 1024);
    bench.runWords(['SADD', 's', ...members]);
    bench.runWords(['ZADD', 'z', ...members.flatMap((member, i) => [String(i), member])]);
  });

  it.each(['SRANDMEMBER s', 'ZRANDMEMBER z'])('%s samples without and with repetitions', (command) => {
    for (const count of [1, 4, 15, size, size + 5]) {
      const sample = run(`${command} ${count}`);
      expect(new Set(sample).size).toBe(Math.min(count, size));
      expect(members).toEqual(expect.arrayContaining(sample));
    }
    const repeated = run(`${command} -${20 * size}`);
    expect(repeated).toHaveLength(20 * size);
    expect(new Set(repeated)).toEqual(new Set(members));
    expect(members).toContain(run(command));
    expect(bench.run(`${command} -1048577`)).toMatch(/^-ERR value is out of range, must be at least -1048576/);
    expect(bench.run(`${command} -9223372036854775807`)).toBe('-ERR value is out of range\r\n');
  });

  it('ZRANDMEMBER pairs each member with its score', () => {
    bench.protocol = 3;
    for (const [member, score] of run('ZRANDMEMBER z -5 WITHSCORES')) expect(member).toBe(`m${score}`);
  });

  it('SPOP returns each member once, and removes the key with the last', () => {
    const popped = [run('SPOP s'), ...run('SPOP s 3'), ...run('SPOP s 12'), ...run(`SPOP s ${size}`)];
    expect(popped.toSorted()).toEqual(members.toSorted());
    expect([bench.run('EXISTS s'), bench.run('SPOP s'), bench.run('SRANDMEMBER s')]).toEqual([
      ':0\r\n',
      '$-1\r\n',
      '$-1\r\n',
    ]);
  });

  it('SSCAN and ZSCAN return every member that matches', () => {
    const scan = (command: string) => {
      const found: string[] = [];
      let cursor = '0';
      do {
        const [next, page] = run(`${command} ${cursor} MATCH m1* COUNT 30`);
        found.push(...page);
        cursor = next;
      } while (cursor !== '0');
      return found.toSorted();
    };
    const matching = members.filter((member) => member.startsWith('m1'));
    expect(scan('SSCAN s')).toEqual(matching.toSorted());
    expect(scan('ZSCAN z')).toEqual(matching.flatMap((member) => [member, member.slice(1)]).toSorted());
  });
});

it('rotating a list of one element keeps its expiry', () => {
  const bench = new StorageBench();
  for (const line of ['RPUSH l a', 'EXPIRE l 100', 'LMOVE l l LEFT RIGHT', 'RPOPLPUSH l l']) bench.run(line);
  expect(bench.run('TTL l')).toBe(':100\r\n');
});

it('ZRANK returns the score on request', () => {
  const bench = new StorageBench();
  bench.run('ZADD z 0.1 a 1e-7 b');
  expect(decoded(bench.run('ZRANK z a WITHSCORE'))).toEqual([1, '0.1']);
  expect(decoded(bench.run('ZREVRANK z b WITHSCORE'))).toEqual([1, '1e-7']);
  expect(bench.run('ZRANK z c WITHSCORE')).toBe('*-1\r\n');
});

it('a full store refuses whole commands, and still pops', () => {
  const bench = new StorageBench();
  const large = membersOf(3000);
  for (const line of ['RPUSH l a b', 'SADD s a', 'ZADD z 1 a']) bench.run(line);
  bench.fillStoreAndExpiryReserve();
  for (const command of [
    ['RPUSH', 'l', ...large],
    ['SADD', 's', ...large],
    ['ZADD', 'z', ...large.flatMap((member) => ['1', member])],
    ['LMOVE', 'l', 'x'.repeat(3000), 'LEFT', 'LEFT'],
  ]) {
    expect(bench.runWords(command)).toMatch(/^-OOM [^\r]*\r\n$/);
  }
  expect(['LPOP l 5', 'SPOP s 5', 'ZPOPMIN z 5'].map((line) => decoded(bench.run(line)))).toEqual([
    ['a', 'b'],
    ['a'],
    ['a', '1'],
  ]);
});

describe('a command that repeats a large operand', () => {
  const bench = new StorageBench(64 * 1024 * 1024);
  const large = 'x'.repeat(1_000_000);

  it.each(['ZUNION', 'ZINTER', 'ZINTERCARD', 'SINTERCARD'])('%s is refused when it has done too much work', (name) => {
    bench.runWords(['SADD', 's', large]);
    expect(bench.runWords([name, '200', ...Array(200).fill('s')])).toMatch(/^-ERR the command would examine/);
    expect(bench.runWords([name, '2', 's', 's'])).not.toMatch(/^-/);
  });

  it('is refused if it names too many keys', () => {
    expect(bench.runWords(['SUNION', ...Array(40_000).fill('none')])).toMatch(/^-ERR at most 32768 keys/);
  });
});

describe('GEOSEARCH BYPOLYGON', () => {
  it.each([
    ['-179 -1 179 -1 179 1 -179 1', ['middle']],
    ['-180 80 0 80 180 80 180 85 0 85 -180 85', ['north']],
    ['-9 -9 9 -9 9 9 1 -1 -1 -1 -9 9', []],
  ])('finds the members within %s', (text, members) => {
    const bench = new StorageBench();
    const search = `GEOSEARCH g BYPOLYGON ${text.split(' ').length / 2} ${text}`;
    bench.run('GEOADD g 0 0 middle 90 84 north');
    expect(decoded(bench.run(search))).toEqual(members);
  });
});
