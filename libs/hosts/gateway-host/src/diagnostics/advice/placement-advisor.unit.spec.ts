import { mock } from 'node:test';
import { togetherCommand } from '#libs/control/cluster';
import { waitFor } from '#libs/foundation/kernel';
import { parsed } from '../../diagnostics.support.spec.js';
import { deployment } from '../../scripts/script-rig.support.spec.js';
import { CrossingSamples } from './crossing-samples.js';
import { PlacementAdvisor } from './placement-advisor.js';
import { candidatesOf, fitsOneNode, MIN_TRANSACTIONS, sharedPrefix } from './prefix-choice.js';

const bytesOf = (keys: string) => keys.split(' ').map((key) => Buffer.from(key, 'latin1'));
const nodes = (usedBytes = 0) => Array(3).fill({ usedBytes, limitBytes: 1000, stores: [] });

describe('STORE ADVICE', () => {
  afterEach(() => mock.restoreAll());

  it('adds up two gateways, sees undeclared keys, keeps other prefixes and follows the ACL', () => {
    const weight = 30;
    mock.method(CrossingSamples.prototype, 'draw', () => weight);
    const cluster = deployment('cluster');
    const [one, two] = [cluster.client('g1'), cluster.client('g2')];
    one.call('STORE CREATE s REPLICAS 3 TOGETHER bull:');
    cluster.advance(500);
    const call = (client: typeof one, ...commands: (string | string[])[]) => {
      const early = client.call(...commands);
      for (let ms = 0; client.session.awaitedReplies > 0 && ms < 5000; ms++) cluster.advance(1);
      return early + client.socket.take();
    };
    const work = (client: typeof one) => {
      call(client, 'SELECT s');
      for (let i = 0; i < MIN_TRANSACTIONS / 2 / weight; i++) {
        call(client, 'MULTI', 'SADD queues default', `LPUSH queue:default ${i}`, 'EXEC');
        call(client, ['EVAL', "for _, k in ipairs{'k:1', 'tags', 't:all'} do redis.call('INCR', 'zc:' .. k) end", '0']);
        call(client, [
          'EVAL',
          "redis.call('INCR', KEYS[1]) redis.call('EXISTS', unpack(KEYS))",
          '3',
          'shop:mail:id',
          'shop:mail:wait',
          'shop:mail:meta',
        ]);
      }
    };
    const ask = (client: typeof one) => parsed(call(client, 'STORE ADVICE'));
    work(one);
    expect(ask(two)).toEqual([]);
    work(two);
    const advice = {
      store: 's',
      prefixes: ['queue', 'zc:', 'shop:mail:'],
      transactions: 900,
      crossing_transactions: 900,
      keys: 6,
      bytes: expect.any(Number),
      command: 'STORE ALTER s TOGETHER bull: TOGETHER queue TOGETHER shop:mail: TOGETHER zc:',
      not_automatic: 'cluster.gather_queues is off',
    };
    for (const client of [one, two]) expect(ask(client)).toEqual([Object.entries(advice).flat()]);
    one.call('ACL SETUSER narrow on >pw ~zc:* +@all');
    expect([one.call('AUTH narrow pw'), ask(one)]).toEqual(['+OK\r\n', []]);
  });
});

describe('the advisor', () => {
  function rig(sizes: Record<string, number> = {}) {
    const store = { id: 0, name: 's', together: [] as string[], replicas: 1, memoryLimitBytes: 0, maxDiskBytes: 0 };
    const lines: string[] = [];
    const parts = {
      clock: { monotonicMs: () => 0 },
      logger: { log: (_level, _component, line) => lines.push(line) },
      turn: { open: () => undefined },
      stores: () => [store],
      routing: () => undefined,
      observe: (_, words, done) =>
        done(
          Object.entries({ keys: 1, bytes: sizes[`${Buffer.from(words[3])}`] ?? 1, disk_bytes: 0 }).map(
            ([name, value]) => [Buffer.from(name), value],
          ),
        ),
    };
    const advisor = new PlacementAdvisor({
      ...parts,
      queries: { define: (_, rows) => (_none, done) => done(rows()) },
    } as never);
    advisor.fetchNodes = (done) => done(nodes());
    advisor.explain = () => waitFor((done) => done(''));
    const add = (keys: string, count = MIN_TRANSACTIONS) =>
      advisor.samples.add(store as never, { uses: bytesOf(keys).map((key) => ({ key })), commands: 2 }, count);
    const review = () => {
      advisor.review(() => undefined);
      return advisor.current().flatMap(({ prefixes }) => prefixes);
    };
    return { store, lines, advisor, add, review };
  }

  it('logs once without being asked, and forgets a workload that has ended', () => {
    const { advisor, lines, add, review } = rig();
    add('a:1 a:2');
    advisor.tick(60_000);
    expect(lines).toEqual([expect.stringContaining('STORE ALTER s TOGETHER a:')]);
    expect(review()).toEqual(['a:']);
    advisor.tick(120_000);
    expect([advisor.current(), lines.length]).toEqual([[], 1]);
  });

  it('withdraws its advice as soon as the prefixes change', () => {
    const { store, advisor, add, review } = rig();
    add('a:1 a:2');
    expect(review()).toEqual(['a:']);
    store.together = ['a:'];
    expect([advisor.current(), review()]).toEqual([[], []]);
  });

  it('leaves out prefixes that are too large or invalid', () => {
    const { add, review } = rig({ '': 900, 'a:': 800, 'a:big:': 700 });
    add('x y', 9000);
    for (const keys of ['a:big:1 a:big:2', 'a:q:1 a:q:2', '\xff:1 \xff:2', '\n:1 \n:2', '{t:1} {t:2}']) add(keys);
    expect(review()).toEqual(['a:q:']);
  });

  it('reaches a prefix behind six that are too large', () => {
    const large = [...'abcdef'].map((name) => `${name}:`);
    const { add, review } = rig(Object.fromEntries(large.map((prefix) => [prefix, 900])));
    for (const prefix of large) add(`${prefix}1 ${prefix}2`, 900);
    add('g:1 g:2');
    expect([review(), review()]).toEqual([[], ['g:']]);
  });

  it('advises nothing where plain commands dominate', () => {
    const { advisor, add, review } = rig();
    add('cache:a cache:b', 340);
    advisor.samples.addCommand(0, Buffer.from('cache:page:17'), 1, 'others', 5_000);
    expect(review()).toEqual([]);
  });

  it('keeps the token of a busy login out of its advice and its log', () => {
    const { lines, add, review } = rig();
    add('sess:kq3Zx9LmTT0w:data sess:kq3Zx9LmTT0w:lock');
    expect([review(), lines]).toEqual([['sess:'], [expect.not.stringContaining('kq3')]]);
  });

  it('estimates a load with many different prefixes', () => {
    const { advisor, add, review } = rig();
    for (let i = 0; i < 20_000; i++) {
      const weight = advisor.samples.draw();
      if (weight > 0) add(`user:${i}:a user:${i}:b`, weight);
    }
    expect(review()).toEqual(['user:']);
    expect(advisor.current()[0].transactions / 20_000).toBeCloseTo(1, 1);
  });
});

describe('the choice of prefixes', () => {
  it.each([
    ['user:101 user:102', 'user:'],
    ['stat:failed schedule', ''],
    ['a:{job:1} job:2', 'job:'],
    ...['queue', 'unacked', 'shop:q17:', 'app-v2:sendMail:', '@upstash/ratelimit:', 'k8s:', ':'].map((name) => [
      `${name} ${name}_x`,
      name,
    ]),
    ...[
      ['user:', 'alice:'],
      ['user', '42:'],
      ['cart:', '1017:'],
      ['rl:', '10.0.0.7:'],
      ['rl:', '2001:db8::1:'],
      ['mail:', 'ann@example.org:'],
      ['app:', 'x9Kq-3ZpLm_aB7cd:'],
      ['app:', 'qwhdkslamcnvbxzqpoiuyt:'],
      ['app:', 'aBcDeFgHiJkL:'],
      ['job:', 'cafe1234-ab12-4cde-9f00-0123456789ab:'],
      ['celery-task-meta-', 'deadbeef-ab12-4cde-9f00-0123456789ab.'],
      ['', '9f86d081884c7d659a2f:'],
    ].map(([name, id]) => [`${name}${id}a ${name}${id}b`, name]),
  ])('finds what %s share', (keys, prefix) => expect(sharedPrefix(bytesOf(keys)).prefix).toBe(prefix));

  it.each([
    [{ '': 400, 'a:': 900 }, ['a:']],
    [{ '': 900, 'a:': 400 }, ['', 'a:']],
    [{ 'a:x:': 200, 'a:y:': 200, 'b:': 200 }, ['a:']],
  ])('ranks %j', (counts, prefixes) => {
    const crossings = Object.entries(counts).map(([prefix, count]) => ({ prefix, count, hasTags: false }));
    expect(candidatesOf(crossings).map(({ prefix }) => prefix)).toEqual(prefixes);
  });

  it.each([
    [300, 100, {}, true],
    [300, 800, {}, false],
    [3, 900, {}, true],
    [300, 100, { memoryLimitBytes: 400 }, false],
    [800, 800, { replicas: 3 }, true],
    [2 ** 33, 0, { replicas: 3 }, false],
  ])('decides whether %i bytes fit beside %i with %j', (bytes, usedBytes, fields, fits) => {
    const store = { name: 's', replicas: 1, memoryLimitBytes: 0, maxDiskBytes: 0, ...fields };
    expect(fitsOneNode({ keys: 1, bytes, diskBytes: 0 }, store, nodes(usedBytes))).toBe(fits);
  });

  it.each([
    ['', '""'],
    ['é $(x);', "'é $(x);'"],
    ["a'$\\", '"a\\x27\\x24\\x5c"'],
  ])('quotes %j', (prefix, word) => expect(togetherCommand('s', [prefix])).toBe(`STORE ALTER s TOGETHER ${word}`));
});
