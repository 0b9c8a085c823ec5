// What a feed of values shows of each kind of write, and from when.
import { subjectsOf } from '#libs/protocol/wire';
import { type Cluster, formed } from '../whole-stack.support.spec.js';
import {
  type Change,
  changesOf,
  type Command,
  commandsOf,
  connect,
  contentsOf,
  FEED,
  ReadModel,
  standalone,
} from './read-model.support.spec.js';

const elements = (count: number, bytes = 20): string[] =>
  Array.from({ length: count }, (_, i) => `e${i}`.padEnd(bytes, '.'));

function withFeed(cluster = standalone()) {
  const run = connect(cluster);
  expect(run('STORE ALTER default CHANGES values')).toBe('OK');
  let last = '0';
  /** Returns the changes that the commands have caused. */
  const changesBy = (...commands: Command[]): Change[] => {
    for (const command of commands) expect(String(run(command))).not.toMatch(/^-[A-Z]/);
    cluster.advance(20);
    const changes = changesOf(run(`XRANGE ${FEED} (${last} +`));
    last = changes.at(-1)?.id ?? last;
    return changes;
  };
  return { cluster, run, changesBy };
}

describe('a change of a collection', () => {
  const document = (count: number): string => JSON.stringify({ 'a b': [1], pad: elements(count) });

  it.each([3, 8_000])('shows only what has changed among %i elements', (count) => {
    const { changesBy } = withFeed();
    const many = elements(count);
    changesBy(
      ['HSET', 'h', ...many.flatMap((each) => [each, '1'])],
      ['ZADD', 'z', ...many.flatMap((each) => ['1', each])],
      ['RPUSH', 'l', ...many],
      ['JSON.SET', 'j', '$', document(count)],
    );
    for (const [command, type, expected] of [
      ['HSET h name Ada', 'hash', 'HSET h name Ada'],
      ['HINCRBY h visits 2', 'hash', 'HSET h visits 2'],
      ['ZINCRBY z 2.5 ada', 'zset', 'ZADD z 2.5 ada'],
      ['LPUSH l job', 'list', 'LPUSH l job'],
      ['RPOP l', 'list', `LTRIM l 0 ${count - 1}`],
      ['JSON.SET j .name "Ada"', 'ReJSON-RL', 'JSON.SET j $.name "Ada"'],
      ['JSON.NUMINCRBY j $.*[?(@==1)] 2', 'ReJSON-RL', 'JSON.SET j $["a b"][0] 3'],
      ['JSON.DEL j $.pad', 'ReJSON-RL', 'JSON.DEL j $.pad'],
    ]) {
      const changes = changesBy(command);
      expect(changes.map((each) => [each.type, commandsOf(each)!.map((words) => words.join(' '))])).toEqual([
        [type, [expected]],
      ]);
      expect(changes[0]).not.toHaveProperty('values_left_out');
    }
    const [removal] = changesBy('DEL h');
    expect([removal.cause, removal.type, removal.values_left_out]).toEqual(['deleted', 'hash', undefined]);
  });

  it('is left out only for a Bloom filter and above the size limit, and the key can be read in its place', () => {
    const { run, changesBy } = withFeed();
    const model = new ReadModel(run);
    const leftOut = (...commands: Command[]): unknown[] => changesBy(...commands).map((each) => each.values_left_out);
    expect(leftOut(['RPUSH', 'l', ...elements(120, 1_000)], 'COPY l small')).toEqual([undefined, undefined]);
    expect(leftOut(['RPUSH', 'l', ...elements(140, 1_000)], 'COPY l large')).toEqual(['1', '1']);
    expect(leftOut(['SET', 'v', 'x'.repeat(200_000)], 'BF.ADD b x')).toEqual(['1', '1']);
    model.catchUp();
    expect(changesBy('APPEND v y').map(commandsOf)).toEqual([[['SETRANGE', 'v', '200000', 'y']]]);
    expect(changesBy('RENAME l {l}2').map(commandsOf)).toEqual([[['RENAME', 'l', '{l}2']], undefined]);
    expect(leftOut('MOVE {l}2 1')).toEqual([undefined, undefined]);
    model.catchUp();
    expect(model.leftOut).toHaveLength(4);
    expect(contentsOf(model.copy)).toEqual(contentsOf(run));
  });

  it('covers a trim between pending entries, an emptied document, a swap of databases and a restore', () => {
    const { cluster, run, changesBy } = withFeed(standalone({ isKept: true }));
    const model = new ReadModel(run);
    changesBy('STORE ALTER default HISTORY 1h', ...elements(6, 3_000).map((each, i) => `XADD x 1-${i + 1} f ${each}`));
    changesBy('XGROUP CREATE x g 0', 'XREADGROUP GROUP g c STREAMS x >', 'XACK x g 1-2 1-3', 'XTRIM x MAXLEN 0 ACKED');
    changesBy('XDEL x 1-4', 'COPY x y', 'JSON.SET j $ {"a":1}', 'JSON.MERGE j $ {"a":null}', [
      'SADD',
      's',
      ...elements(5_000, 8),
    ]);
    cluster.advance(1_000);
    const beforeMs = Math.floor(cluster.network.time.wallMs());
    cluster.advance(1_000);
    changesBy('SPOP s 10', `RESTORE-TO ${beforeMs} MATCH s`, 'SWAPDB 0 1');
    model.catchUp();
    expect(model.leftOut).toEqual([]);
    expect(contentsOf(model.copy)).toEqual(contentsOf(run));
    expect(model.copy('SELECT 1', 'SCARD s')).toBe(5_000);
  });

  it('is the same on the bus, with words that are not text in base64', () => {
    const cluster = formed({ storage: { changes: { publish: true } } });
    const lines: Record<string, unknown>[] = [];
    const bus = cluster.network.bus();
    bus.subscribe(subjectsOf('t').allChanges, ({ payload }) => lines.push(JSON.parse(Buffer.from(payload).toString())));
    const changes = withFeed(cluster).changesBy('SADD s \xc3\xa9', 'SADD s \xff', 'SADD s \xef\xbb\xbfa');
    expect(changes.map(commandsOf)).toEqual([
      [
        ['DEL', 's'],
        ['SADD', 's', '\xc3\xa9'],
      ],
      [['SADD', 's', '\xff']],
      [['SADD', 's', '\xef\xbb\xbfa']],
    ]);
    expect(lines).toMatchObject([
      {
        type: 'set',
        commands: [
          ['DEL', 's'],
          ['SADD', 's', 'é'],
        ],
      },
      ...changes.slice(1).map((each) => ({ id: each.id, commands_base64: JSON.parse(each.commands_base64) })),
    ]);
  });
});

describe.each([
  ['a standalone server', (): Cluster => standalone({ isKept: true })],
  ['a cluster', (): Cluster => formed({ isKept: true })],
])('the feed of %s', (_, start) => {
  const shown = (run: ReturnType<typeof connect>): unknown[] =>
    changesOf(run(`XRANGE ${FEED} - +`)).map(({ key, value }) => [key, value]);

  it('begins when it is turned on, also for the second time', () => {
    const run = connect(start());
    const [, , , exported] = run('HC.BACKUP POSITION default');
    run('SET secret 1', 'FLUSHALL', 'STORE ALTER default CHANGES values', 'SET a 1');
    expect(shown(run)).toEqual([['a', '1']]);
    expect(run(`HC.BACKUP CHANGES default ${exported}`)[2]).toContain('secret');
    const [[id]] = run(`XRANGE ${FEED} - +`);
    run('STORE ALTER default CHANGES off', 'SET secret 2', 'STORE ALTER default CHANGES values');
    expect(run(`XREAD STREAMS ${FEED} $`)).toBeNull();
    run('SET b 1', 'STORE ALTER default TTL 1h');
    expect(shown(run)).toEqual([['b', '1']]);
    expect(run(`XREAD STREAMS ${FEED} ${id}`)).toMatch(/^-TRIMMED first=/);
  });

  it('has no values from when it had only keys', () => {
    const cluster = start();
    const run = connect(cluster);
    run(
      'STORE ALTER default CHANGES keys',
      'SET a secret',
      'HSET a{a} f secret',
      'STORE ALTER default CHANGES values',
      'SET a 1',
    );
    cluster.advance(2_000);
    // A restarted node reads its log.
    cluster.cutOff('s1', true);
    cluster.addStorage('s1');
    cluster.advance(10_000);
    expect(shown(run)).toEqual([
      ['a', undefined],
      ['a{a}', undefined],
      ['a', '1'],
    ]);
    expect(JSON.stringify(run(`XRANGE ${FEED} - ${run(`XRANGE ${FEED} - +`)[1][0]}`))).not.toContain('secret');
  });
});

it('reports a flush in the partitions that keys have left through a change of prefixes', () => {
  const { cluster, run, changesBy } = withFeed(formed());
  const before = changesBy(...elements(8, 0).map((name) => `SET q:${name} v`)).map(({ partition }) => partition);
  expect(new Set(before).size).toBeGreaterThan(1);
  expect(String(run('STORE ALTER default TOGETHER q:'))).not.toMatch(/^-/);
  // The former partitions remove their copies in the background.
  cluster.advance(3_000);
  const cleared = changesBy('FLUSHALL').filter(({ cause }) => cause === 'cleared');
  expect(cleared.map(({ partition }) => partition)).toEqual(expect.arrayContaining(before));
});
