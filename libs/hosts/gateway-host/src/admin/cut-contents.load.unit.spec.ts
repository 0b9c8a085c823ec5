/** A cut has what DUMP returned at its moment, whatever changes the store while it is read. */
import { SeededRng } from '#libs/testing/test-ports';
import { explorationSize } from '../../../../../test/support/long-run.js';
import { formed, manyKeys } from '../whole-stack.support.spec.js';
import { element, expectCutOutlasts, fill, standalone } from './cut-contents.support.spec.js';
import { beginCut, connect, contentOf, heldBy, NOTHING_HELD } from './cuts-rig.support.spec.js';

/** Commands that reach every way in which a primary changes an entry. Some of them fail, which does no harm. */
function drawChange(rng: SeededRng): (string | string[])[] {
  const pick = <T>(choices: readonly T[]): T => choices[rng.nextU32() % choices.length];
  const [i, j] = [pick([0, 1, 2, 3]), pick([0, 1, 2, 3])];
  const [key, other] = [pick(manyKeys(230)), pick(manyKeys(230))];
  const any = pick(['list', 'set', 'hash', 'zset', 'stream', 'string', 'filter']) + i;
  const loop = "for i = 1, 12 do redis.call('RPUSH', KEYS[1], i) redis.call('INCR', KEYS[2]) end";
  const plain = pick([
    `SET ${key} 2`,
    `INCR ${key}`,
    `DEL ${key}`,
    `MSET ${key} 3 ${other} 4`,
    `APPEND string${i} more`,
    `SETBIT string${i} 6 0`,
    `SETRANGE {same}long${i} 5 changed`,
    `PEXPIRE ${pick([key, any])} ${pick([1, 900_000])}`,
    `PERSIST ${any}`,
    `LPOP list${i}`,
    `LSET list${i} 1 changed`,
    `LMOVE list${i} list${j} LEFT RIGHT`,
    `BF.ADD filter${i} ${key}`,
    `SPOP set${i}`,
    `SUNIONSTORE set${i} set${j} set0`,
    `HSET hash${i} f2 changed`,
    `HPEXPIRE hash${i} 1 FIELDS 1 f0`,
    `ZINCRBY zset${i} 1 ${element(1)}`,
    `XADD stream${i} * field new`,
    `XREADGROUP GROUP readers second COUNT 1 STREAMS stream${i} >`,
    `RENAME ${any} ${pick([key, `{${any}}renamed`])}`,
    `COPY ${any} ${key} REPLACE`,
    `MOVE ${pick([key, any])} 1`,
    `UNLINK ${any}`,
  ]);
  const script = ['EVAL', loop, '2', `list${i}`, key];
  return pick([[plain], [plain], [plain], ['MULTI', plain, `INCR ${other}`, 'EXEC'], [script]]);
}

const SERVERS = [
  ['a standalone server', standalone, 'SWAPDB 0 1'],
  ['a cluster', () => formed({ partitionCount: 16 }), 'FLUSHALL'],
];

describe.each(SERVERS)('on %s', (_, start, bulkChange) => {
  it.each(explorationSize({ short: [1], long: [1, 2, 3] }))(
    'two cuts keep their moments under random writes, with seed %i',
    (seed) => {
      const cluster = start();
      const rng = new SeededRng(seed);
      const { ask } = connect(cluster);
      const write = (count: number): void => {
        for (let i = 0; i < count; i++) ask(...drawChange(rng));
        cluster.advance(200);
      };
      fill(cluster);
      const moments = [1, 2].map(() => {
        const moment = { expected: contentOf(cluster), cut: beginCut(cluster) };
        write(40);
        return { ...moment, reading: moment.cut.reading() };
      });
      while (moments.map(({ reading }) => reading.step()).includes(true)) write(8);
      for (const { expected, reading, cut } of moments) {
        expect(reading.finish().content).toEqual(expected);
        expect(contentOf(cluster)).not.toEqual(expected);
        ask(`HC.BACKUP END ${cut.id}`);
      }
      expect(heldBy(cluster)).toEqual(NOTHING_HELD);
    },
  );

  it(`a cut outlasts ${bulkChange}`, () => expectCutOutlasts(start(), bulkChange));
});

it('fails rather than save a large store that is flushed', () => {
  const cluster = standalone();
  const { ask } = connect(cluster);
  ask(['MSET', ...manyKeys(70_000).flatMap((key) => [key, '1'])]);
  const cut = beginCut(cluster);
  expect(ask('FLUSHALL')).toEqual(['OK']);
  expect(heldBy(cluster)).toEqual(NOTHING_HELD);
  expect(() => cut.reading().finish()).toThrow('the store default was flushed');
});

it('keeps evicted entries without keeping their memory from the store', () => {
  const cluster = standalone();
  const { ask } = connect(cluster);
  const push = (key: string) => ask(['RPUSH', key, ...Array.from({ length: 2_000 }, (_, n) => element(n))])[0];
  ask('STORE CREATE small MAXMEMORY 4mb POLICY lru', 'SELECT small');
  for (const key of manyKeys(10)) push(key);
  const expected = contentOf(cluster, 'small');
  const cut = beginCut(cluster);
  expect(manyKeys(40).map((key) => push(`new:${key}`))).toEqual(Array(40).fill(2_000));
  expect([...ask('EXISTS key:0'), heldBy(cluster).frozen]).toEqual([0, 0]);
  expect(cut.reading('small').finish().content).toEqual(expected);
});

it('reads the values of a tiered store from disk, also if they are overwritten or deleted there', () => {
  const cluster = standalone({ isKept: true, partitionCount: 4 });
  const { ask } = connect(cluster);
  const keys = manyKeys(1_500);
  const write = (some: string[], letter: string) =>
    some.forEach((key) => ask(['SET', key, key + letter.repeat(3_000)]));
  expect(ask('STORE CREATE cold ENGINE tiered MAXMEMORY 2mb', 'SELECT cold')).toEqual(['OK', 'OK']);
  write(keys, 'a');
  const tier = [...cluster.storage.get('s1')!.host.stores.values()].at(-1)!.tier!;
  expect(tier.count).toBeGreaterThan(700);
  const reading = beginCut(cluster).reading('cold');
  write(keys.slice(0, 200), 'b');
  ask(...keys.slice(200, 400).map((key) => `DEL ${key}`));
  for (let at = 400; reading.step(); at += 40) write(keys.slice(at, at + 40), 'c');
  expect(reading.finish().strings).toEqual(Object.fromEntries(keys.map((key) => [key, key + 'a'.repeat(3_000)])));
});

it('reads the large collections of a tiered store from disk', () => {
  const cluster = standalone({ isKept: true, partitionCount: 4 });
  const { ask } = connect(cluster);
  const keys = manyKeys(40);
  const elements = Array.from({ length: 100 }, (_, i) => `${i}`.padEnd(1_000, 'e'));
  ask('STORE CREATE warm', 'STORE CREATE cold ENGINE tiered MAXMEMORY 2mb');
  for (const store of ['warm', 'cold']) {
    ask(`SELECT ${store}`);
    keys.forEach((key, i) => ask([['RPUSH', 'SADD', 'HSET'][i % 3], key, ...elements]));
  }
  expect([...cluster.storage.get('s1')!.host.stores.values()].at(-1)!.tier!.count).toBeGreaterThan(15);
  const cut = beginCut(cluster);
  ask(...keys.slice(0, 8).map((key) => `DEL ${key}`));
  expect(cut.reading('cold').finish().content).toEqual(cut.reading('warm').finish().content);
});

it('is not changed by RESTORE-TO or by a lower maximum TTL', () => {
  const cluster = standalone({ isKept: true, partitionCount: 4 });
  const { ask } = connect(cluster);
  expect(ask('STORE CREATE past HISTORY 600000', 'SELECT past')).toEqual(['OK', 'OK']);
  cluster.advance(1_000);
  ask('SET a old');
  cluster.advance(1_000);
  const earlierMs = Math.floor(cluster.network.time.wallMs());
  cluster.advance(1_000);
  ask('SET a new', 'SET b new');
  const expected = contentOf(cluster, 'past');
  const first = beginCut(cluster);
  ask(`RESTORE-TO ${earlierMs} MATCH *`);
  const restored = contentOf(cluster, 'past');
  expect(Object.keys(restored)).toEqual(['0/a']);
  const second = beginCut(cluster);
  ask('STORE ALTER past MAXTTL 5000');
  cluster.advance(8_000);
  expect(ask('DBSIZE')).toEqual([0]);
  expect([first, second].map((cut) => cut.reading('past').finish().content)).toEqual([expected, restored]);
});
