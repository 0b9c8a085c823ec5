// Time series through a gateway: their replies, labels, rules, and what they share with other types.
import { MODULE_FORMATS } from '#libs/commands';
import { decodeReply } from '#libs/protocol/resp';
import { encodePayload, fetchKeys } from '#libs/protocol/rdb';
import { changesOf, commandsOf, FEED } from './change-feed/read-model.support.spec.js';
import { costRig } from './cost-rig.support.spec.js';
import { pipelineRig } from './pipeline-rig.support.spec.js';
import { formed } from './whole-stack.support.spec.js';

type Rig = ReturnType<typeof pipelineRig>;
const range = <T>(count: number, make: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));
const field = (info: unknown[], name: string) => info[info.indexOf(name) + 1];
/** Adds a regular, slowly changing gauge. */
const gauge = (key: string, from: number, count: number): string[] => [
  'TS.MADD',
  ...range(count, (i) => [
    key,
    `${1.7e12 + 1000 * (from + i)}`,
    (20 + 3 * Math.sin((from + i) / 90)).toFixed(2),
  ]).flat(),
];
const TOO_MANY_EMPTY = /^-ERR TSDB: the reply would have more than 1048576 values of empty buckets/;
const RULE = ['TS.CREATE a', 'TS.CREATE b LABELS kind total', 'TS.CREATERULE a b AGGREGATION sum 10'];

describe.each(['standalone', 'cluster'] as const)('on a %s server', (mode) => {
  let rig: Rig;
  const last = (...commands) => rig.run(...commands).at(-1);
  beforeAll(() => void (rig = pipelineRig(mode, 'history')));
  beforeEach(() => void rig.run('HELLO 2', 'FLUSHALL'));

  function addRooms(): void {
    rig.run(
      'TS.ADD a 10 1 LABELS kind heat room hall',
      'TS.ADD b 10 2.5 LABELS kind heat room hall floor 1',
      'TS.ADD c 20 4 LABELS kind heat room attic',
      'TS.CREATE d LABELS kind damp',
    );
  }

  it.each([
    ['TS.CREATE s', 'ERR TSDB: key already exists'],
    ['TS.ALTER none RETENTION 1', 'ERR TSDB: the key does not exist'],
    ['TS.RANGE text - +', 'ERR WRONGTYPE'],
    ['TS.ADD text 1 1', 'ERR TSDB: the key is not a TSDB key'],
    ['TS.ADD s 100 2', 'ERR TSDB: Error at upsert'],
    ['TS.ADD s 10 2', 'ERR TSDB: Timestamp is older than retention'],
    ['TS.ADD n -1 2', 'ERR TSDB: invalid timestamp, must be a nonnegative integer'],
    ['TS.ADD n 9007199254740991 2', 'ERR TSDB: invalid timestamp'],
    ['TS.ADD n 1 x', 'ERR TSDB: invalid value'],
    ['TS.ADD n 1 1 CHUNK_SIZE 50', 'ERR TSDB: CHUNK_SIZE value must be a multiple of 8'],
    ['TS.CREATE n LABELS a (b)', "ERR TSDB: Couldn't parse LABELS"],
    ['TS.MADD s 1 1 n', "ERR wrong number of arguments for 'ts.madd'"],
    ['TS.INCRBY s 1 TIMESTAMP 99', 'TSDB: timestamp must be equal to or higher'],
    ['TS.RANGE s - + ALIGN - AGGREGATION avg 5', 'ERR TSDB: start alignment can only be used with explicit start'],
    ['TS.RANGE s - + AGGREGATION mean 5', 'ERR TSDB: Unknown aggregation type'],
    ['TS.MRANGE - + FILTER a!=b', 'ERR TSDB: please provide at least one matcher'],
    ['TS.CREATERULE s s AGGREGATION avg 5', 'ERR TSDB: the source key and destination key should be different'],
    ['TS.CREATERULE s n AGGREGATION avg 5', 'ERR TSDB: the key does not exist'],
    ['HC.TSLOAD s 1 junk', 'ERR Bad data format'],
  ])('refuses %s and changes nothing', (line, error) => {
    const [, , reply, ...rest] = rig.run('SET text v', 'TS.ADD s 100 1 RETENTION 50', line, 'DBSIZE', 'TS.RANGE s - +');
    expect([reply.slice(1, 1 + error.length), ...rest]).toEqual([error, 2, [[100, '1']]]);
  });

  it('refuses more empty buckets than a reply can hold', () => {
    rig.run('TS.ADD s 1 1', 'TS.ADD s 1700000000000 1');
    expect(last('TS.RANGE s - + AGGREGATION sum 1 EMPTY')).toMatch(TOO_MANY_EMPTY);
    expect(last('TS.RANGE s - + COUNT 2 AGGREGATION sum 1 EMPTY').join(' ')).toBe('1,1 2,0');
  });

  it('bounds the empty buckets of all series and aggregators of a command together', () => {
    rig.run(...range(12, (i) => [`TS.ADD j${i} 0 1 LABELS jj 1`, `TS.ADD j${i} 100000 1`]).flat());
    const all = 'AGGREGATION avg 1 EMPTY FILTER jj=1';
    const replies = rig.run(
      `TS.MRANGE - + ${all} GROUPBY jj REDUCE sum`,
      `TS.MREVRANGE - + LATEST ${all}`,
      'TS.RANGE j1 - + AGGREGATION avg,sum,min,max,range,count,first,last,std.p,std.s,twa 1 EMPTY',
    );
    replies.push(last('MULTI', `TS.MRANGE - + ${all}`, 'EXEC')[0]);
    expect(replies).toEqual(range(4, () => expect.stringMatching(TOO_MANY_EMPTY)));
    const [[, , rows]] = last('TS.MREVRANGE - + COUNT 3 AGGREGATION last 1 EMPTY FILTER jj=1 GROUPBY jj REDUCE sum');
    expect(rows.join(' ')).toBe('100000,12 99999,12 99998,12');
  });

  it.each([
    ['a longer retention', 'TS.ALTER s RETENTION 1000', '95,3 100,4'],
    ['no retention', 'TS.ALTER s RETENTION 0', '95,3 100,4'],
    ['the removal of the newest sample', 'TS.DEL s 100 100', '95,3'],
  ])('shows no expired sample after %s, and accepts a late one', (_, change, kept) => {
    rig.run('TS.CREATE s RETENTION 10', 'TS.MADD s 1 1 s 88 2 s 95 3 s 100 4', change);
    expect(last('TS.RANGE s - +').join(' ')).toBe(kept);
    expect(field(last('TS.INFO s'), 'firstTimestamp')).toBe(95);
    expect(last('TS.ADD s 88 7', 'TS.RANGE s - +').join(' ')).toBe(`88,7 ${kept}`);
  });

  it('keeps expired samples in their bucket, and hidden, after a longer retention', () => {
    rig.run(...RULE, 'TS.ALTER a RETENTION 2', 'TS.MADD a 1 1 a 2 2 a 8 4', 'TS.ALTER a RETENTION 0');
    rig.run(['RESTORE', 'copy', '0', Buffer.from(last('DUMP a'), 'latin1')]);
    expect(rig.run('TS.RANGE a - +', 'TS.RANGE copy - +').join(' ')).toBe('8,4 8,4');
    expect(last('TS.ADD a 5 1')).toBe('-ERR TSDB: Timestamp is older than retention');
    expect(last('TS.ADD a 10 1', 'TS.RANGE b - +')).toEqual([[0, '7']]);
    rig.run('TS.DELETERULE a b', 'TS.ALTER a RETENTION 0', 'TS.ADD a 5 1');
    expect(last('TS.RANGE a - +').join(' ')).toBe('5,1 8,4 10,1');
  });

  it('shows no expired bucket after a removal has reopened the newest one', () => {
    rig.run(...RULE, 'TS.ALTER b RETENTION 10', 'TS.MADD a 1 1 a 11 2 a 21 3 a 31 4', 'TS.DEL a 31 31');
    expect(last('TS.RANGE b - +')).toEqual([[10, '2']]);
  });

  it('counts, ignores and filters samples', () => {
    rig.run('TS.INCRBY n 5 TIMESTAMP 1', 'TS.DECRBY n 2 TIMESTAMP 1', 'TS.INCRBY n 0.5 TIMESTAMP 2', 'TS.ADD n 3 nan');
    expect(last('TS.RANGE n - +').join(' ')).toBe('1,3 2,3.5 3,NaN');
    expect(last('TS.RANGE n - + FILTER_BY_TS 1 2 FILTER_BY_VALUE 3.1 9')).toEqual([[2, '3.5']]);
    expect(last('TS.RANGE n - + AGGREGATION min,max,countAll 10')).toEqual([[0, '3', '3.5', '3']]);
    rig.run('TS.ADD i 10 1 DUPLICATE_POLICY last LABELS a b IGNORE 5 0.5');
    expect(last('TS.MADD i 15 1.5 none 1 1 i 16 1.5 i 17 3')).toEqual([10, expect.stringMatching(/^-ERR/), 16, 17]);
    expect(field(last('TS.INFO i'), 'labels')).toEqual([['a', 'b']]);
  });

  it('selects series by their labels, and follows every change of a key', () => {
    addRooms();
    const keys = (filter: string) => last(`TS.QUERYINDEX ${filter}`).join('');
    const filters = ['', ' floor=', ' floor!=', ' room!=hall', ' room!=(hall,attic)'].map((more) => `kind=heat${more}`);
    expect([...filters, 'kind=(damp,heat) room='].map(keys)).toEqual(['abc', 'ac', 'b', 'c', '', 'd']);
    rig.run('TS.ALTER a LABELS kind damp', 'RENAME b e', 'COPY c f', 'SET c text', 'COPY f g', 'PEXPIRE g 5');
    rig.run('COPY f h', 'MOVE h 1');
    rig.cluster.advance(10);
    expect(['kind=heat', 'kind=damp'].map(keys)).toEqual(['ef', 'ad']);
    expect(rig.run('SELECT 1', 'TS.QUERYINDEX kind=heat', 'SELECT 0')[1]).toEqual(['h']);
  });

  it('reads several series in both protocols, in a transaction and in a script', () => {
    addRooms();
    const grouped = 'TS.MRANGE - + WITHLABELS FILTER kind=heat GROUPBY room REDUCE avg';
    const labels = (room: string, sources: string) => [
      ['room', room],
      ['__reducer__', 'avg'],
      ['__source__', sources],
    ];
    const groups = [
      ['room=attic', labels('attic', 'c'), [[20, '4']]],
      ['room=hall', labels('hall', 'a,b'), [[10, '1.75']]],
    ];
    expect(last(grouped)).toEqual(groups);
    expect(last('MULTI', grouped, 'EXEC')).toEqual([groups]);
    expect(last(['EVAL', 'return redis.call(unpack(ARGV))', '0', ...grouped.split(' ')])).toEqual(groups);
    expect(last('TS.MGET SELECTED_LABELS room FILTER kind=damp')).toEqual([['d', [['room', null]], []]]);
    expect(last('MULTI', 'TS.ADD e 1 1 LABELS kind damp', 'TS.QUERYINDEX kind=damp', 'EXEC')).toEqual([1, ['d', 'e']]);
    rig.run('HELLO 3');
    expect(last('TS.MREVRANGE - + AGGREGATION max 7 FILTER room=attic')).toEqual([
      ['c', [[], [['aggregators', ['max']]], [[14, 4]]]],
    ]);
    expect(last('TS.MRANGE - + FILTER room=hall GROUPBY kind REDUCE count')).toEqual([
      ['kind=heat', [[], [['reducers', ['count']]], [['sources', ['a', 'b']]], [[10, 2]]]],
    ]);
  });

  it("respects the user's key patterns", () => {
    addRooms();
    rig.run('ACL SETUSER some on nopass ~a ~c +@all');
    rig.cluster.advance(500);
    const { run } = rig.connectClient();
    expect(run('AUTH some x', 'TS.QUERYINDEX kind=heat', 'TS.MGET FILTER room=attic').slice(1)).toEqual([
      ['a', 'c'],
      [['c', [], [20, '4']]],
    ]);
    for (const line of ['TS.MGET LATEST FILTER room=hall', 'TS.MRANGE - + FILTER kind=heat GROUPBY kind REDUCE sum']) {
      const script = ['EVAL', 'return redis.pcall(unpack(ARGV))', '0', ...line.split(' ')];
      const replies = [run(line)[0], run('MULTI', line, 'EXEC')[2][0], run(script)[0]];
      expect(replies).toEqual(range(3, () => expect.stringMatching(/^-NOPERM/)));
    }
  });

  it('shows a closed bucket to the next command, and the open one with LATEST', () => {
    rig.run(...RULE);
    expect(last('TS.MADD a 1 1 a 2 2 a 11 4', 'TS.RANGE b - +')).toEqual([[0, '3']]);
    expect(last('MULTI', 'TS.ADD a 21 8', 'TS.GET b', 'TS.GET b LATEST', 'EXEC')).toEqual([21, [10, '4'], [20, '8']]);
    expect(last('TS.MRANGE 10 + LATEST FILTER kind=total')).toEqual([
      [
        'b',
        [],
        [
          [10, '4'],
          [20, '8'],
        ],
      ],
    ]);
    const [source, destination] = rig.run('TS.INFO a', 'TS.INFO b DEBUG');
    expect([field(source, 'rules'), field(destination, 'sourceKey')]).toEqual([[['b', 10, 'SUM', 0]], 'a']);
  });

  it('counts the samples before a rule only once one of them changes', () => {
    rig.run('TS.ADD a 1 1', ...RULE, 'TS.ADD a 2 2', 'TS.ADD a 10 0');
    expect([last('TS.GET b'), last('TS.ADD a 0 4', 'TS.GET b')]).toEqual([
      [0, '2'],
      [0, '7'],
    ]);
  });

  it.each([
    ['a late sample in its closed bucket', ['TS.ADD a 25 1', 'TS.ADD a 17 1'], '3'],
    ['a late sample in its open bucket', ['TS.ADD a 18 1', 'TS.ADD a 17 1', 'TS.ADD a 25 1'], '4'],
    ['a removal from its bucket', ['TS.ADD a 17 1', 'TS.ADD a 25 1', 'TS.DEL a 17 17'], '2'],
  ])('counts a sample before a rule after %s', (_, changes, total) => {
    rig.run('TS.CREATE a', 'TS.MADD a 1 1 a 2 2 a 15 1', ...RULE.slice(1), 'TS.ADD a 3 4', 'TS.ADD a 16 1');
    expect(last(...changes, 'TS.RANGE b - +').join(' ')).toBe(`0,7 10,${total}`);
  });

  it('keeps a rule through renames, and ends it with either key', () => {
    rig.run(...RULE, 'TS.ADD a 1 1', 'RENAME a x', 'RENAMENX b {x}y', 'COPY x copy', 'TS.ADD copy 2 50');
    expect(last('TS.ADD x 10 2', 'TS.ADD copy 10 1', 'TS.RANGE {x}y - +')).toEqual([[0, '1']]);
    rig.run('RENAME {x}y b');
    expect(last('MULTI', 'RENAME x {x}z', 'EXEC')).toEqual(['OK']);
    expect(last('MULTI', 'RENAME {x}z a', 'TS.ADD a 20 3', 'TS.GET b', 'EXEC')[2]).toEqual([10, '2']);
    expect(field(last('DEL b', 'TS.CREATE b', 'TS.INFO a'), 'rules')).toEqual([]);
    expect(last('TS.ADD a 30 1', 'TS.GET b')).toEqual([]);
    expect(
      rig.run(RULE[2], RULE[2], 'DEL a', 'TS.CREATE a', RULE[2], 'TS.DELETERULE a b', 'TS.DELETERULE a b'),
    ).toEqual([
      ...['OK', '-ERR TSDB: the destination key already has a src rule', 1, 'OK', 'OK', 'OK'],
      '-ERR TSDB: compaction rule does not exist',
    ]);
  });

  it.each([
    ['a', 'b'],
    ['b', 'a'],
  ])('lets only a user with rights on both keys restore %s with its link to %s', (own, other) => {
    rig.run(...RULE, 'TS.CREATE plain', `ACL SETUSER one reset on nopass ~${own} ~spare %R~${other} +@all`);
    rig.run('ACL SETUSER both reset on nopass ~a ~b +@all');
    rig.cluster.advance(500);
    const [payload, plain, [, piece]] = rig.run(`DUMP ${own}`, 'DUMP plain', `HC.TSDUMP ${own} 0`);
    const restore = ['RESTORE', own, '0', Buffer.from(payload, 'latin1')];
    const { run } = rig.connectClient();
    run('AUTH one x', `DEL ${own}`);
    const refused = run(
      restore,
      ['RESTORE-ASKING', 'spare', ...restore.slice(2)],
      ['EVAL', 'return redis.pcall(unpack(ARGV))', '0', ...restore],
      ['HC.TSLOAD', own, '1', Buffer.from(piece, 'latin1')],
      `HC.TSWRITE ${own} relink x ${other}`,
    );
    expect(refused).toEqual(range(5, () => expect.stringMatching(/^-(NOPERM|ERR The user executing the script)/)));
    expect(run(['RESTORE', 'spare', '0', Buffer.from(plain, 'latin1')], 'AUTH both x', restore)).toEqual([
      'OK',
      'OK',
      'OK',
    ]);
    expect(run('TS.MADD a 1 5 a 11 1', 'TS.GET b', 'TS.DELETERULE a b').slice(1)).toEqual([[0, '5'], 'OK']);
  });

  it.each([
    ['a copy', ['COPY @ bak', 'COPY bak @ REPLACE']],
    ['a renamed copy', ['COPY @ {@}bak', 'RENAME {@}bak @']],
    ['a copy from another database', ['COPY @ @ DB 1', 'SELECT 1', 'COPY @ @ DB 0 REPLACE', 'SELECT 0']],
    ['a move away and back', ['MOVE @ 1', 'SELECT 1', 'MOVE @ 0', 'SELECT 0']],
  ])('ends a rule when either key is replaced by %s', (_, lines) => {
    for (const key of ['a', 'b']) {
      rig.run('FLUSHALL', ...RULE, 'TS.ADD a 1 1');
      const replies = rig.run(...lines.map((line) => line.replaceAll('@', key)));
      expect(replies.filter((reply) => reply !== 1 && reply !== 'OK')).toEqual([]);
      expect(rig.run('TS.GET b LATEST', 'TS.ADD a 11 1', 'TS.GET b')).toEqual([[], 11, []]);
      expect(rig.run('TS.RANGE a 0 1', 'TS.QUERYINDEX kind=total')).toEqual([
        [[1, '1']],
        expect.arrayContaining(['b']),
      ]);
    }
  });

  /** Returns a time between the earlier and the later commands. */
  function pause(): number {
    rig.cluster.advance(2_000);
    const time = Math.floor(rig.cluster.network.time.wallMs());
    rig.cluster.advance(2_000);
    return time;
  }

  /** Returns a client that has no rights on the other end of the rule from a to b. */
  function ownerOf(key: string): Rig['run'] {
    rig.run(`ACL SETUSER owner reset on nopass ~${key} ~*old +@all`);
    rig.cluster.advance(500);
    const { run } = rig.connectClient();
    run('AUTH owner x');
    return run;
  }

  /** Whether a sample of a reaches b, in the open and in the closed bucket. */
  const reachesB = (): boolean[] =>
    rig
      .run('TS.ADD a 100 7', 'TS.RANGE b 100 + LATEST', 'TS.ADD a 110 1', 'TS.RANGE b 100 +')
      .filter((_, i) => i % 2 === 1)
      .map((rows) => rows.length > 0);

  describe.each([
    ['a', 'b'],
    ['b', 'a'],
  ])('a user with rights on %s but not on %s', (own, other) => {
    it.each([
      ['RENAME', 'old', ['RENAME @ #']],
      ['RENAME in one partition', `{${own}}old`, ['RENAME @ #']],
      ['RENAMENX', 'old', ['DEL #', 'RENAMENX @ #']],
      ['RENAME in a transaction', 'old', ['MULTI', 'RENAME @ #', 'EXEC']],
      ['RENAME in a script', 'old', ["EVAL return(redis.call('RENAME',KEYS[1],KEYS[2])) 2 @ #"]],
      ['COPY', 'old', ['COPY @ # REPLACE']],
      ['MOVE', 'old', ['DEL #', 'MOVE @ 1', 'SELECT 1', 'RENAME @ #', 'MOVE # 0']],
    ])('joins no rule by %s of a series that was linked to an earlier key of that name', (_, old, lines) => {
      const [source, destination] = own === 'a' ? [old, other] : [other, old];
      rig.run(`TS.CREATE ${old}`, `TS.CREATE ${other}`, `TS.CREATERULE ${source} ${destination} AGGREGATION sum 10`);
      expect(last(`DEL ${other}`, ...RULE)).toBe('OK');
      const replies = ownerOf(own)(...lines.map((line) => line.replace('@', old).replace('#', own)));
      expect([replies.join(), last(`EXISTS ${old}`)]).toEqual([
        expect.not.stringContaining('-'),
        Number(lines[0].startsWith('COPY')),
      ]);
      expect(reachesB()).toEqual([false, false]);
    });

    it.each([
      ['both keys exist', []],
      ['its key is removed', [`DEL ${own}`]],
    ])('undoes no TS.DELETERULE that ran while %s', (_, before) => {
      rig.run(...RULE);
      const time = pause();
      expect(last(...before, 'TS.DELETERULE a b')).toBe('OK');
      const run = ownerOf(own);
      expect(run(`UNDO FROM ${time} MATCH *`)[0]).toMatch(/^-NOPERM/);
      run(`UNDO FROM ${time} MATCH ${own} FORCE`, `UNDO FROM ${time} MATCH ${own} KEY-BY-KEY FORCE`);
      expect([last(`EXISTS ${own}`), ...reachesB()]).toEqual([1, false, false]);
    });

    it('gets its removed key back with the rule that the other key still has', () => {
      rig.run(...RULE, 'TS.ADD a 1 1');
      const time = pause();
      rig.run(`DEL ${own}`, 'TS.MADD a 11 1 a 21 1');
      ownerOf(own)(`UNDO FROM ${time} MATCH ${own}`);
      expect(reachesB()).toEqual([true, true]);
    });
  });

  it.each(['secret', '{a}secret'])('renames no source to %s for a user that may only write there', (secret) => {
    rig.run(...RULE, 'ACL SETUSER owner reset on nopass ~a ~b %W~*secret +@all');
    rig.cluster.advance(500);
    const { run } = rig.connectClient();
    expect(run('AUTH owner x', `RENAME a ${secret}`)[1]).toContain('may not read the new name');
    expect([last(`EXISTS ${secret}`), ...reachesB()]).toEqual([0, true, true]);
    expect(run('TS.DELETERULE a b', `RENAME a ${secret}`)).toEqual(['OK', 'OK']);
  });

  it('renames a source while a user may write all keys and read none', () => {
    rig.run(...RULE, 'ACL SETUSER owner reset on nopass %W~* +@all');
    rig.cluster.advance(500);
    expect([...rig.run('RENAME a x', 'RENAME x a'), ...reachesB()]).toEqual(['OK', 'OK', true, true]);
  });

  it.each([
    ['a script', ["EVAL redis.call('RENAME','b','x');redis.call('RENAME','x','b') 2 b x"]],
    ['a transaction', ['MULTI', 'RENAME a x', 'RENAME b y', 'EXEC', 'RENAME x a', 'RENAME y b']],
    ['a chain', ['MULTI', 'RENAME a {a}x', 'RENAME {a}x {a}z', 'RENAME b y', 'EXEC', 'RENAME {a}z a', 'RENAME y b']],
    ['a pipeline', ['MSET x 1 y 1 z 1', 'RENAME a x', 'RENAME b y', 'RENAME x a', 'RENAME y b']],
  ])('keeps a rule through the renames of %s', (_, lines) => {
    rig.run(...RULE, ...lines);
    expect(reachesB()).toEqual([true, true]);
  });

  if (mode === 'standalone') {
    it('joins no rule by SWAPDB, which moves both ends', () => {
      rig.run(...RULE, 'DEL a', 'SELECT 1', ...RULE, 'DEL b', 'SELECT 0');
      expect(rig.run('SWAPDB 0 1', 'EXISTS a', 'EXISTS b', 'TS.CREATE b')).toEqual(['OK', 1, 0, 'OK']);
      expect(reachesB()).toEqual([false, false]);
    });
  }

  it('undoes a sample together with its bucket', () => {
    rig.run(...RULE, 'TS.ADD a 1 1');
    const time = pause();
    rig.run('TS.ADD a 10 2');
    rig.cluster.advance(500);
    rig.run(`UNDO FROM ${time} MATCH *`);
    expect(rig.run('TS.RANGE a - +', 'TS.RANGE b - +', 'TS.QUERYINDEX kind=total')).toEqual([[[1, '1']], [], ['b']]);
    expect(last('TS.ADD a 2 5', 'TS.ADD a 10 0', 'TS.GET b')).toEqual([0, '6']);
  });

  it('shows its changes in a feed and as keyspace events', () => {
    const listener = rig.cluster.client();
    for (const { host, buses } of rig.cluster.storage.values()) host.notifyKeyspaceEvents('Ed', buses[1]);
    rig.run('STORE ALTER default CHANGES values');
    listener.call('PSUBSCRIBE __keyevent@0__:*');
    rig.cluster.advance(500);
    rig.run('TS.ADD a 1 1 LABELS k v', ...RULE.slice(1), 'TS.INCRBY a 1 TIMESTAMP 2', 'TS.ADD a 10 5', 'TS.DEL a 0 1');
    rig.cluster.advance(500);
    const changes = changesOf(last(`XRANGE ${FEED} - +`));
    const lines = (key: string) =>
      changes.flatMap((change) => (change.key === key ? commandsOf(change).map((words) => words.join(' ')) : []));
    expect(lines('a')).toEqual([
      ...['DEL a', 'TS.CREATE a RETENTION 0 CHUNK_SIZE 4096 DUPLICATE_POLICY block LABELS k v', 'TS.ADD a 1 1'],
      ...['TS.ADD a 2 2 ON_DUPLICATE LAST', 'TS.ADD a 10 5 ON_DUPLICATE LAST', 'TS.DEL a 1 1'],
    ]);
    expect(lines('b').at(-1)).toBe('TS.ADD b 0 2 ON_DUPLICATE LAST');
    expect([...new Set(listener.socket.take().match(/ts\.[\w:]+/g))].sort().join(' ')).toBe(
      'ts.add ts.add:dest ts.create ts.createrule:dest ts.createrule:src ts.del ts.incrby',
    );
  });
});

describe('a long series', () => {
  const COUNT = 20_000;
  let rig: Rig;
  beforeAll(() => {
    rig = pipelineRig('standalone', 'plain');
    rig.run('TS.CREATE s LABELS a b', ...range(COUNT / 1000, (i) => gauge('s', 1000 * i, 1000)));
  });

  it('takes less than two bytes for each sample of a gauge', () => {
    expect(rig.run('MEMORY USAGE s')[0]).toBeLessThan(2 * COUNT);
  });

  it('sums small and large changes exactly as their samples add up in order', () => {
    const values = range(1_500, (i) =>
      i % 301 === 300 ? Number.NaN : (2_000 + ((i * i) % 61) + (i % 23 === 0 ? 50 : 0)) / 100,
    );
    const times = values.map((_, i) => 1.7e12 + 1000 * i + (i > 700 ? 1 : 0));
    rig.run('TS.CREATE w', ['TS.MADD', ...values.flatMap((value, i) => ['w', `${times[i]}`, `${value}`])]);
    const [samples, sums] = rig.run('TS.RANGE w - +', 'TS.RANGE w - + AGGREGATION sum 250000');
    expect(samples).toEqual(values.map((value, i) => [times[i], `${value}`]));
    const sumOf = (nth: number) =>
      values.slice(250 * nth, 250 * nth + 250).reduce((sum, value) => sum + (value || 0), 0);
    expect(sums).toEqual(range(6, (nth) => [1.7e12 + 250_000 * nth, `${sumOf(nth)}`]));
  });

  it('is transferred in pieces', () => {
    let pieces = 0;
    for (
      let [cursor, piece] = rig.run('HC.TSDUMP s 0')[0];
      cursor !== 0;
      [[cursor, piece]] = rig.run(`HC.TSDUMP s ${cursor}`)
    )
      expect(rig.run(['HC.TSLOAD', 'copy', `${++pieces}`, Buffer.from(piece, 'latin1')])).toEqual(['OK']);
    expect([pieces, rig.run('DUMP copy')]).toEqual([3, rig.run('DUMP s')]);
  });

  it.each([2, 3])("is read over RESP%i from a server that dumps it in Redis's form, with its rules", (version) => {
    rig.run('DEL b', 'TS.CREATE b', 'TS.CREATERULE s b AGGREGATION count 100000000', `HELLO ${version}`);
    const client = rig.cluster.client();
    client.call(`HELLO ${version}`);
    const format = MODULE_FORMATS.find(({ typeName }) => typeName === 'TSDB-TYPE');
    const foreign = encodePayload({ type: 'module', format: { ...format, name: 'TSDB-TYPE' }, strings: { count: 0 } });
    const ask = (words) => {
      client.post(words);
      rig.cluster.advance(20);
      return words[0] === 'DUMP' ? foreign : decodeReply(Buffer.from(client.socket.take(), 'latin1'));
    };
    const keys = ['s', 'b'].map((key) => Buffer.from(key));
    const fetch = fetchKeys({ keys, isLarge: false }, { hasExpireTime: true, modules: MODULE_FORMATS });
    let next = fetch.next();
    while (!next.done) next = fetch.next(next.value.map((words) => (client.socket.take(), ask(words))));
    const [samples] = rig.run('TS.RANGE s - +');
    rig.run('SELECT 1', 'FLUSHDB', ...next.value.map(({ key, value }) => ['RESTORE', key, '0', encodePayload(value)]));
    expect(rig.run('TS.RANGE s - +', 'TS.QUERYINDEX a=b')).toEqual([samples, ['s']]);
    expect(Number(rig.run('TS.ADD s 1800000000000 0', 'TS.GET b', 'SELECT 0', 'HELLO 2')[1][1])).toBe(COUNT);
  });
});

describe('costs', () => {
  let rig: ReturnType<typeof costRig>;
  beforeAll(() => void (rig = costRig(16)));

  it('an append logs no chunk, and only a closed bucket needs a second round trip', () => {
    rig.run('TS.CREATE a', 'TS.CREATE b', 'TS.CREATERULE a b AGGREGATION avg 100000000', gauge('a', 0, 400));
    const [inside, closing, set] = ['TS.ADD a 1700000400000 1', 'TS.ADD a 1800000000000 1', 'SET k v'].map((line) =>
      rig.measure(line),
    );
    expect(inside.logBytes - set.logBytes).toBeLessThan(3 * 150);
    expect([inside.roundTrips, closing.roundTrips > set.roundTrips]).toEqual([set.roundTrips, true]);
  });

  it('a store without a history stops paying for a removed destination', () => {
    rig.run('FLUSHALL', ...RULE, 'DEL b', 'TS.ADD a 1 1', 'TS.ADD a 11 1');
    expect(rig.measure('TS.ADD a 21 1').roundTrips).toBe(rig.measure('SET k v').roundTrips);
  });

  it('a query by labels visits only the matching series', () => {
    const visits = [50, 800].map((count) => {
      rig.run('FLUSHALL', ...range(count, (i) => `TS.ADD s${i} 1 1 LABELS all yes few ${i < 10 ? 'yes' : 'no'}`));
      rig.run('TS.QUERYINDEX few=yes');
      const { replies, visits } = rig.measure('TS.MRANGE - + FILTER all=yes few=yes');
      expect(replies[0]).toHaveLength(10);
      return visits;
    });
    expect(visits[1]).toBeLessThan(2 * visits[0]);
  });
});

it.each(['s1', 's2', 's3'])('no sample is missing from its bucket or counted twice when %s fails', (node) => {
  const rig = pipelineRig('cluster', 'plain', true);
  rig.run('STORE ALTER default CONSISTENCY quorum', ...RULE, 'TS.ALTER a DUPLICATE_POLICY sum');
  rig.post(...range(60, (i) => `TS.ADD a ${3 * i} 1`));
  rig.cluster.advance(90);
  rig.cluster.cutOff(node, true);
  const acknowledged = rig.finish().filter((reply) => typeof reply === 'number');
  rig.cluster.advance(10_000);
  const [, samples, totals, buckets, keys] = rig.run(
    ...['TS.ADD a 1000 0', 'TS.RANGE a 0 999', 'TS.RANGE a 0 999 AGGREGATION sum 10', 'TS.RANGE b - +'],
    'TS.QUERYINDEX kind=total',
  );
  expect(acknowledged.length).toBeGreaterThan(50);
  expect(samples).toEqual(expect.arrayContaining(acknowledged.map((time) => [time, '1'])));
  expect([buckets, keys]).toEqual([totals, ['b']]);
});

it('a tiered store finds its series, also after a restart', () => {
  const rig = pipelineRig('standalone', 'tiered');
  rig.run(...RULE, 'TS.MADD a 1 1 a 10 2 a 11 3');
  rig.fill();
  rig.cluster.advance(2_000);
  rig.cluster.stopStorage('s1');
  rig.cluster.addStorage('s1');
  rig.cluster.advance(5_000);
  expect(rig.run('TS.ADD a 20 0', 'TS.MRANGE - + FILTER kind=total')[1]).toEqual([
    [
      'b',
      [],
      [
        [0, '1'],
        [10, '5'],
      ],
    ],
  ]);
});

it('an evicted series leaves the index and frees its memory', () => {
  const rig = pipelineRig('standalone', 'full');
  const replies = rig.run(...range(3_000, (i) => `TS.ADD s${i} 1 1 LABELS kind any`));
  rig.cluster.advance(500);
  const [keys, count] = rig.run('TS.QUERYINDEX kind=any', 'DBSIZE');
  expect([new Set(replies), keys.length, count > 200 && count < 3_000]).toEqual([new Set([1]), count, true]);
});

it('a full store refuses single samples of TS.MADD, and stores each other one once', () => {
  const rig = pipelineRig('standalone', 'full');
  rig.run('STORE ALTER default POLICY noeviction', 'TS.CREATE s DUPLICATE_POLICY sum');
  const batchOf = (nth: number) => range(3_000, (i) => ['s', `${3_000 * nth + i}`, `${Math.sqrt(i + 0.5)}`]).flat();
  const results = [];
  for (let nth = 0; typeof results.at(-1) !== 'string'; nth++)
    results.push(...rig.run(['TS.MADD', ...batchOf(nth)]).flat());
  const stored = results.filter((result) => typeof result === 'number');
  const [[, count, max]] = rig.run('TS.RANGE s - + AGGREGATION count,max 1000000000')[0];
  expect([results.at(-1).slice(0, 4), Number(count), Number(max)]).toEqual(['-OOM', stored.length, Math.sqrt(2_999.5)]);
});

it('needs feature level 10', () => {
  const client = formed({ coordinator: { featureLevel: 9 } }).client();
  for (const line of [
    'TS.ADD a 1 1',
    'TS.MGET FILTER a=b',
    'TS.CREATERULE a b AGGREGATION sum 1',
    'TS.MADD a 1 1 b 1 1',
  ])
    expect(client.call(line)).toContain('needs feature level 10');
  expect(client.call('DBSIZE')).toBe(':0\r\n');
});
