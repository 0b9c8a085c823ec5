// Exports from a source in memory. Each one that stops has verified all keys. The round trips are in test/migration/way-back.long.e2e.spec.ts.
import fc from 'fast-check';
import { oneServer, recordCutover } from '#libs/tools/import';
import { explorationSize } from '../../../../../test/support/long-run.js';
import { describeBesideRedis, RealRedis } from '../../../../../test/support/real-redis.js';
import { until } from '../../../../../test/support/until.js';
import { Rig } from '../../../../../test/migration/rig.js';
import { optionsFor, serverOn, startExport } from '../../../../../test/migration/export-rig.js';
import { runReleaseTarget } from './run-export-follow.js';

const LATER_MS = 4_000_000_000_000;
const TIMEOUT_MS = 120_000;
const range = (count: number, item = (i: number) => `element-${i}`) =>
  Array.from({ length: count }, (_, i) => item(i)).join(' ');

/** `@` is a key's number, `#` a small number, and `~` a stream id. */
const ELEMENT_WRITES = [
  'RPUSH l@ e# e# e#',
  'LPUSH l@ e# e#',
  'LPOP l@ 2',
  'RPOP l@',
  'LREM l@ 3 e#',
  'LREM l@ -3 e#',
  'LINSERT l@ AFTER e# e#',
  'LINSERT l@ BEFORE e# e#',
  'LSET l@ # e#',
  'LTRIM l@ 1 -2',
  'LMOVE l@ l@ LEFT RIGHT',
  'LMOVE l@ l@ RIGHT LEFT',
  'LMOVE l@ l@ LEFT LEFT',
  `PEXPIREAT l@ ${LATER_MS}`,
  'PERSIST l@',
  'HSET h@ f# # f# #',
  'HDEL h@ f#',
  'HINCRBYFLOAT h@ f# 0.1',
  'SADD s@ # #',
  'SPOP s@',
  'SMOVE s@ s@ #',
  'ZADD z@ # m# -inf m#',
  'ZINCRBY z@ 0.1 m#',
  'ZPOPMAX z@',
  'ZREM z@ m#',
  'ZREMRANGEBYSCORE z@ # #',
  'SETBIT b@ ### 1',
  'XADD x@ 1-* f #',
  'XADD x@ 1-* f # g #',
  'XADD x@ MAXLEN ## 1-* f #',
  'XDEL x@ ~ ~',
  'XTRIM x@ MINID 1-#',
  'XGROUP CREATE x@ g@ 0 MKSTREAM',
  'XGROUP CREATE x@ g@ ~',
  'XGROUP SETID x@ g@ ~',
  'XGROUP DESTROY x@ g#',
  'XREADGROUP GROUP g@ c@ COUNT 3 STREAMS x@ >',
  'XREADGROUP GROUP g@ c@ STREAMS x@ 0',
  'XACK x@ g@ ~ ~',
  'XAUTOCLAIM x@ g@ c@ 0 0 COUNT 2',
  'XCLAIM x@ g@ c@ 0 ~ FORCE',
  'XGROUP DELCONSUMER x@ g@ c#',
  'XACKDEL x@ g@ DELREF IDS 1 ~',
  'XNACK x@ g@ FAIL IDS 1 ~',
  'XADD i@ IDMP p # * f #',
];
const KEY_WRITES = [
  'RENAME l@ l@',
  'COPY l@ l@ REPLACE',
  'MOVE h@ 1',
  'RENAME x@ x@',
  'SUNIONSTORE s@ s@ s@',
  'ZUNIONSTORE z@ 2 z@ z@',
  'XTRIM x@ MAXLEN # ACKED',
  'XADD x@ MAXLEN 0 1-* f #',
  `RPUSH l@ ${range(500)}`,
  `HSET h@ ${range(400)}`,
  'SETRANGE b@ 50000# #',
  'SWAPDB 0 1',
];

function randomWrites(templates: readonly string[], count: number): string[] {
  const digits = fc.noBias(fc.array(fc.nat(9), { minLength: 8, maxLength: 8 }));
  return fc
    .sample(fc.tuple(fc.noBias(fc.constantFrom(...templates)), digits), count)
    .map(([template, numbers]) =>
      template.replaceAll('~', '1-##').replace(/[@#]/g, (sign) => String(numbers.pop()! % (sign === '@' ? 3 : 10))),
    );
}

/** The keys with the number 0 are large. */
function filled(): Rig {
  const source = new Rig();
  source.call(
    `RPUSH l0 ${range(2_500, (i) => `e${i % 10}`)}`,
    `HSET h0 ${range(600)}`,
    `SADD s0 ${range(300)}`,
    'SETBIT b0 99999 1',
  );
  source.call(
    `ZADD z0 ${range(300, (i) => `${i} m${i}`)}`,
    ...Array.from({ length: 90 }, () => `XADD x0 1-* ${range(20)}`),
  );
  return source;
}

function countRereads(source: Rig): { count: number } {
  const reads = { count: 0 };
  source.fault = (request, replies) => {
    if (request.includes('\r\nFIX\r\n')) reads.count++;
    return replies;
  };
  return reads;
}

describeBesideRedis('export --follow to Redis', () => {
  let redis: RealRedis;
  const run = (...commands: string[]) => redis.run(commands.map((words) => words.split(' ')));
  const follow = (source: Rig, options = {}) => startExport(source, serverOn(redis.port), options);
  let serial = 0;
  async function reach(source: Rig): Promise<void> {
    source.call(`SET last ${++serial}`);
    await until(
      'the write has arrived',
      async () => (await run('GET last'))[0].endsWith(`\n${serial}\r\n`),
      30_000,
    ).catch((error) => {
      throw new Error(source.output, { cause: error });
    });
  }

  beforeEach(async () => void (redis = await RealRedis.start()));
  afterEach(() => redis.stop());

  it(
    'repeats changes of elements without reading a key again',
    async () => {
      const source = filled();
      const follower = follow(source);
      await follower.prints('Copied 6 keys');
      const rereads = countRereads(source);
      for (let round = explorationSize({ short: 10, long: 200 }); round > 0; round--) {
        source.call(...randomWrites(ELEMENT_WRITES, 150));
        await reach(source);
      }
      await follower.stop();
      expect(source.output).not.toMatch(/again|The key/);
      expect(rereads.count).toBe(0);
    },
    TIMEOUT_MS,
  );

  it(
    'copies again after a change of prefixes, also one that it has missed',
    async () => {
      const source = new Rig();
      source.call('MSET q:1 a q:2 b q:3 c');
      const first = follow(source);
      await first.prints('Following');
      expect(source.call('STORE ALTER default TOGETHER q:')).toBe('+OK\r\n');
      await first.prints('Copying again, because the TOGETHER prefixes');
      await first.prints('Following');
      await first.fail();
      expect(source.call('DEL q:1', 'STORE ALTER default NOTOGETHER')).toBe('+OK\r\n');
      const second = follow(source);
      await second.prints('Copying again, because the TOGETHER prefixes');
      await second.prints('Copied 2 keys');
      await second.stop();
    },
    TIMEOUT_MS,
  );

  it('sends only the element of a small collection too', async () => {
    const source = new Rig();
    source.call('HSET h a 1', 'RPUSH l a', 'SADD s a', 'ZADD z 1 a', 'XADD x 1-1 a 1');
    const follower = follow(source);
    await follower.prints('Following');
    await run('CONFIG RESETSTAT');
    source.call('HSET h b 1', 'RPUSH l b', 'SADD s b', 'ZADD z 1 b', 'XADD x 1-2 b 1');
    await follower.stop();
    expect((await run('INFO commandstats'))[0]).not.toMatch(/unlink|restore/);
  });

  it('verifies a stream in which XNACK has released a deleted entry', async () => {
    const source = new Rig();
    source.call('XADD x 1 f a', 'XADD x 2 f b', 'XGROUP CREATE x g 0', 'XREADGROUP GROUP g c STREAMS x >');
    const follower = follow(source);
    await follower.prints('Following');
    expect(source.call('XDEL x 1', 'XNACK x g FAIL IDS 2 1 2')).toBe(':2\r\n');
    await follower.stop();
    expect((await run('XPENDING x g'))[0]).toMatch(/^\*4\r\n:1\r\n\$3\r\n2-0\r\n/);
  });

  it(
    'follows whole keys and flushes through its own restarts',
    async () => {
      const source = filled();
      for (let round = 0; round < 4; round++) {
        const follower = follow(source);
        await follower.prints(round === 0 ? 'Copied' : 'Continuing from the position');
        source.call(
          ...randomWrites([...ELEMENT_WRITES, ...KEY_WRITES], 100),
          round === 1 ? 'FLUSHDB' : 'PING',
          'RPUSH once a',
        );
        // Writes fall between a change and the read of its key, and after that read.
        source.fault = (request, replies) => {
          if (request.includes('HC.BACKUP')) source.call(...randomWrites(ELEMENT_WRITES, 10));
          return replies;
        };
        await reach(source);
        await follower.fail();
        source.fault = (_, replies) => replies;
      }
      const follower = follow(source);
      await follower.prints('Continuing');
      await follower.stop();
      expect(source.output).not.toMatch(/again|The key/);
      expect(await run('LLEN once', 'KEYS hypercache:*')).toEqual([':3\r\n', '*0\r\n']);
    },
    TIMEOUT_MS,
  );

  it('starts once from a cutover, and repairs a key that expired at the target meanwhile', async () => {
    const source = new Rig();
    expect(await follow(source, { fromCutover: true }).result).toContain('no import has recorded a cutover');
    source.call('RPUSH list a', 'HSET session a 1', 'EXPIRE session 60');
    await run('RPUSH list a');
    await recordCutover(source.job, { store: 'default' }, oneServer(serverOn(redis.port)));
    source.call('RPUSH list b', 'HSET session b 1', `PEXPIREAT session ${LATER_MS}`);
    expect(await follow(source).result).toContain('has 1 key; --overwrite');
    const follower = follow(source, { fromCutover: true });
    await follower.prints('Continuing from the cutover');
    await follower.stop();
    expect(await run('LLEN list', 'HLEN session', 'PEXPIRETIME session')).toEqual([
      ':2\r\n',
      ':2\r\n',
      `:${LATER_MS}\r\n`,
    ]);
    expect(await follow(source, { fromCutover: true }).result).toContain('no import has recorded a cutover');
  });

  it(
    'misses no change of a node whose clock is behind, and records no cutover then',
    async () => {
      const source = new Rig();
      source.call('RPUSH list a');
      // Another node is 2 s ahead.
      source.fault = (request, replies) => {
        if (!request.includes('POSITION')) return replies;
        return replies.replace(/\r\n(\d+)-/, (_, ms) => `\r\n${Number(ms) + 2_000}-`);
      };
      await recordCutover(source.job, { store: 'default' }, oneServer(serverOn(redis.port)));
      expect(source.output).toMatch(/not recorded.*clocks/);
      const follower = follow(source);
      await until('the copy has arrived', async () => (await run('EXISTS list'))[0] === ':1\r\n', 30_000);
      source.call('RPUSH list b');
      const time = setInterval(() => source.advance(200), 20);
      try {
        await follower.prints('The clocks of the storage nodes differ');
        await follower.prints('Following');
        expect(await run('LLEN list')).toEqual([':2\r\n']);
        const { fault } = source;
        source.fault = (request, replies) => (request.includes('CHANGES') ? '-TRIMMED\r\n' : fault(request, replies));
        await follower.prints('Waiting, because the clocks');
        source.fault = fault;
        await follower.prints('Following');
        await follower.stop();
      } finally {
        clearInterval(time);
      }
      expect(await run('LLEN list')).toEqual([':2\r\n']);
    },
    TIMEOUT_MS,
  );

  it(
    'copies again when the source no longer has the changes',
    async () => {
      const source = new Rig();
      source.call('SET old 1');
      const first = follow(source);
      await first.prints('Following');
      await first.fail();
      source.call('DEL old');
      for (let i = 0; i < 70; i++) source.call(`SET wide ${'x'.repeat(300_000)}`);
      const second = follow(source);
      await second.prints('fallen too far behind');
      await second.prints('Copied 1 key');
      await second.stop();
    },
    TIMEOUT_MS,
  );

  it('hands the target over without the source, and keeps the target from another source', async () => {
    const source = new Rig();
    const soonMs = Date.now() + 100_000;
    source.call(`SET soon 1 PXAT ${soonMs}`, 'STORE CREATE other');
    const follower = follow(source);
    await follower.prints('Following');
    await follower.fail();
    expect(await run('PEXPIRETIME soon')).toEqual([`:${soonMs}\r\n`]);
    expect(await follow(source, { store: 'other' }).result).toContain('had another source');
    await runReleaseTarget(source.job, optionsFor(serverOn(redis.port)));
    expect(await run('PEXPIRETIME soon', 'DBSIZE')).toEqual([`:${soonMs}\r\n`, ':1\r\n']);
  });

  it('copies the other databases of a named store, or refuses before it writes', async () => {
    const [source, target] = [0, 1].map(() => new Rig('cluster', { databases: 250 }));
    for (const rig of [source, target]) rig.call('STORE CREATE jobs POLICY noeviction');
    source.call('SELECT jobs 249', 'SET high 1', 'SELECT jobs 40', 'SET gone 1');
    expect(await follow(source, { store: 'jobs' }).result).toMatch(/--all-databases. No keys were exported/);
    expect(await follow(source, { store: 'jobs', allDatabases: true }).result).toMatch(
      /setting databases.* No keys were/,
    );

    target.call('STORE CREATE copy POLICY noeviction');
    const follower = startExport(source, target.server, { store: 'jobs', place: { store: 'copy', database: 0 } });
    await follower.prints('Copied 2 keys');
    source.call('SELECT jobs 40', 'FLUSHDB', 'SELECT jobs 249', 'INCR high');
    await follower.stop();
    expect([target.call('SELECT copy 249', 'GET high'), target.call('SELECT copy 40', 'DBSIZE')]).toEqual([
      '$1\r\n2\r\n',
      ':0\r\n',
    ]);
    expect(target.call('HC.DBSIZES')).toBe('*0\r\n');
  });

  it('loses no store, no expiry of a field and no key to eviction without a flag', async () => {
    const source = new Rig();
    source.call('HSET h f v', `HPEXPIREAT h ${LATER_MS} FIELDS 1 f`, 'STORE CREATE jobs', 'SELECT jobs', 'SET job 1');
    await run('CONFIG SET maxmemory-policy allkeys-lru');
    expect(await follow(source, { needsOnlyStore: true }).result).toContain('others with keys: jobs');
    expect(await follow(source).result).toContain('set its maxmemory-policy to noeviction, or pass --allow-eviction');
    expect(await follow(source, { allowEviction: true }).result).toContain('--field-expiries none');
    const follower = follow(source, { allowEviction: true, fieldExpiries: 'none', verify: false });
    await follower.prints('Copied 1 key');
    await follower.stop();
    expect(await run('HGET h f')).toEqual(['$1\r\nv\r\n']);
  });

  it('names Bloom filters, refuses JSON that the target lacks, and copies libraries', async () => {
    const source = new Rig();
    source.call('BF.ADD seen a', 'JSON.SET document $ 1', 'SET plain 1');
    expect(await follow(source, { skipUnsupported: true }).result).toContain('--skip-json');
    expect(await follow(source, { skipJson: true }).result).toContain('--skip-unsupported');
    const follower = follow(source, { skipJson: true, skipUnsupported: true });
    await follower.prints('Copied 1 key');
    source.call('BF.ADD later a', [
      'FUNCTION',
      'LOAD',
      "#!lua name=l\nredis.register_function('one', function() return 1 end)",
    ]);
    await follower.stop();
    expect(source.output).toMatch(/"seen" in database 0 is left out[^]*"later" in database 0 is left out/);
    expect(await run('DBSIZE', 'FCALL one 0')).toEqual([':1\r\n', ':1\r\n']);
  });

  it(
    'gives way to a second export, and copies a key again that the target has lost',
    async () => {
      const source = new Rig();
      source.call('RPUSH list a b');
      const first = follow(source);
      await first.prints('Following');
      const second = follow(source);
      expect(await first.result).toContain('another export has taken over');
      await run('DEL list');
      source.call('LSET list 0 c');
      await second.prints('Copying the key again');
      await second.stop();
    },
    TIMEOUT_MS,
  );
});

describe('export --follow to HyperCache', () => {
  it(
    'applies a round once whose reply is lost, with JSON and field expiries in a named store',
    async () => {
      const [source, target] = [new Rig(), new Rig()];
      source.call('STORE CREATE jobs');
      target.call('STORE CREATE standby');
      source.call(
        'SELECT jobs',
        'RPUSH list a',
        `JSON.SET large $ [${range(3_000, String).replaceAll(' ', ',')}]`,
        'HSET hash a 1',
      );
      const follower = startExport(source, target.server, { store: 'jobs', place: { store: 'standby', database: 0 } });
      await follower.prints('Copied 3 keys');
      // The export cannot get past this if it repeats the push.
      const push = 'RPUSH\r\n$4\r\nlist\r\n$1\r\nb\r\n';
      target.fault = (request, replies) => (request.includes(push) ? undefined : replies);
      source.call(
        'SELECT jobs',
        'RPUSH list b',
        'JSON.ARRPOP large',
        'JSON.SET small $ {}',
        `HPEXPIREAT hash ${LATER_MS} FIELDS 1 a`,
      );
      await follower.prints('no change will be applied twice');
      await follower.prints('Continuing');
      await follower.stop();
      const replies = ['LLEN list', 'JSON.ARRLEN large', 'HPEXPIRETIME hash FIELDS 1 a'].map((words) =>
        target.call('SELECT standby', words),
      );
      expect(replies).toEqual([':2\r\n', ':2999\r\n', `*1\r\n:${LATER_MS}\r\n`]);
    },
    TIMEOUT_MS,
  );

  it.each([
    ['its reply is lost', 'LSET'],
    ['the export ends before it has listed the key', 'WATCH'],
  ])(
    'copies the key of a failed command again if %s',
    async (_, lostRequest) => {
      const [source, target] = [new Rig(), new Rig()];
      source.call('STORE CREATE jobs', 'SELECT jobs', 'RPUSH list a b');
      const follower = startExport(source, target.server, { store: 'jobs' });
      await follower.prints('Following');
      target.call('DEL list');
      let hasFailed = false;
      target.fault = (request, replies) => {
        hasFailed ||= request.includes('LSET');
        if (!hasFailed || !request.includes(lostRequest)) return replies;
        target.fault = (__, later) => later;
        return undefined;
      };
      source.call('SELECT jobs', 'LSET list 0 c');
      await follower.prints('Continuing');
      await follower.stop();
      expect(target.call('LRANGE list 0 -1')).toBe('*2\r\n$1\r\nc\r\n$1\r\nb\r\n');
    },
    TIMEOUT_MS,
  );

  it('copies the keys again that got the value of a failed command in the same round', async () => {
    const [source, target] = [new Rig(), new Rig()];
    // The rename of a short list would be logged with its whole value.
    const lists = ['renamed', 'copied'];
    source.call('STORE CREATE jobs', 'SELECT jobs', ...lists.map((key) => `RPUSH ${key} a ${range(2_000)}`));
    const follower = startExport(source, target.server, { store: 'jobs' });
    await follower.prints('Following');
    target.call(...lists.map((key) => `LTRIM ${key} 0 0`));
    const derivations = ['RENAME renamed {renamed}1', 'RENAME {renamed}1 {renamed}2', 'COPY copied {copied}1'];
    source.call('SELECT jobs', ...lists.map((key) => `LSET ${key} 1 b`), ...derivations);
    source.advance(10);
    await follower.prints('Copying the key again');
    await follower.stop();
    for (const key of ['{renamed}2', '{copied}1']) expect(target.call(`LINDEX ${key} 1`)).toBe('$1\r\nb\r\n');
  });

  it('copies to a standalone server', async () => {
    const [source, target] = [new Rig(), new Rig('standalone')];
    source.call('STORE CREATE jobs', 'SELECT jobs', 'SET a 1');
    const follower = startExport(source, target.server, { store: 'jobs' });
    await follower.prints('Copied 1 key');
    await follower.stop();
    expect(target.call('GET a')).toBe('$1\r\n1\r\n');
  });

  it.each(['cluster', 'standalone'] as const)('refuses a %s source as its own target', async (mode) => {
    const source = new Rig(mode);
    expect(await startExport(source, source.server, { overwrite: true }).result).toContain('the source itself');
  });
});

describe('the commands of a follower', () => {
  const requests = ['POSITION default', 'CHANGES default 0', 'FIX default id', 'CUTOVER default'];

  it.each([
    ['%R~* +hc.backup +hc.cutread', false],
    ['%R~* +hc.backup', true],
    ['%R~* +@read', true],
    ['~some:* +@all', true],
  ])('need the rights of an export: %s', (rules, isDenied) => {
    const source = new Rig();
    source.call(`ACL SETUSER reader on >secret ${rules}`);
    const codes = requests.map(
      (request) => /^-(\w+)/.exec(source.call('AUTH reader secret', `HC.BACKUP ${request}`))?.[1],
    );
    expect(codes).toEqual(requests.map(() => (isDenied ? 'NOPERM' : undefined)));
  });

  it.each([
    ['%R~*', 'NOPERM'],
    ['%R~* ~some:*', 'NOPERM'],
    ['~*', undefined],
  ])('need write access to all keys to record a cutover: %s', (keys, code) => {
    const source = new Rig();
    source.call(`ACL SETUSER user on >secret ${keys} +hc.backup +hc.cutread`);
    expect(/^-(\w+)/.exec(source.call('AUTH user secret', 'HC.BACKUP CUTOVER default record'))?.[1]).toBe(code);
    expect(source.call('HC.BACKUP CUTOVER default').includes('record')).toBe(code === undefined);
  });

  it.each([
    'POSITION missing',
    'CHANGES default x',
    'FIX default id 0/250/61',
    'FIX default id 0/0/6',
    'CUTOVER default a b',
  ])('refuse %s', (request) => {
    expect(new Rig().call(`HC.BACKUP ${request}`)).toMatch(/^-ERR/);
  });
});
