// Following a real Redis, with a target in memory. The cutovers under load are in test/migration.
import { once } from 'node:events';
import { connect } from 'node:net';
import { Duplex } from 'node:stream';
import { mock } from 'node:test';
import { Connection, tcpServer, ToolError } from '#libs/tools/client';
import { held, type Job } from '#libs/tools/keys';
import { describeBesideRedis, RealRedis } from '../../../../../test/support/real-redis.js';
import { until } from '../../../../../test/support/until.js';
import { useWindowsFiles } from '../../../../../test/support/windows-files.js';
import { Rig } from '../../../../../test/migration/rig.js';
import { runRestoreExpiries } from '../replay/replay-target.js';
import { type FollowOptions, runFollow } from './run-follow.js';
import { verifyCopy } from './verify-copy.js';

const LATER_MS = 4_000_000_000_000;

describeBesideRedis('import --follow', () => {
  let redis: RealRedis;
  let options: FollowOptions;
  const run = (...commands: string[]) => redis.run(commands.map((words) => words.split(' ')));

  beforeEach(async () => {
    redis = await RealRedis.start();
    const gateways = [{ host: '127.0.0.1', port: redis.port }];
    const source = tcpServer({ gateways, user: undefined, password: undefined, tls: undefined });
    options = { store: 'default', source, serverAt: () => source };
    await run('CONFIG SET repl-diskless-sync-delay 0', `SET early 1 PXAT ${LATER_MS}`);
  });
  afterEach(() => {
    mock.restoreAll();
    return redis.stop();
  });

  function follow(target: Rig, changes: Partial<FollowOptions> = {}, job: Partial<Job> = {}) {
    const interruption = new AbortController();
    const result = runFollow({ ...target.job, signal: interruption.signal, ...job }, { ...options, ...changes }).catch(
      (error: Error) => error.message,
    );
    return {
      result,
      prints: (text: string) => until(text, () => target.output.includes(text)),
      stop() {
        interruption.abort(new ToolError('interrupted by SIGINT'));
        return result;
      },
    };
  }

  it.each(['yes', 'no'])('resumes, starts again and verifies, with repl-diskless-sync %s', async (isDiskless) => {
    await run(`CONFIG SET repl-diskless-sync ${isDiskless}`);
    const target = new Rig();
    const follower = follow(target);
    await follower.prints('Loaded 1 key from');
    await run('INCR count', 'WAIT 1 0', 'CLIENT KILL TYPE replica', 'INCR count');
    await follower.prints('resumed after offset');
    await run('WAIT 1 0');
    expect(target.call('GET count')).toBe('$1\r\n2\r\n');

    // In one transaction, so that the follower cannot reconnect before the backlog has overflowed.
    await run('CONFIG SET repl-backlog-size 1', 'MULTI', 'CLIENT KILL TYPE replica', 'DEL count');
    await run('SETRANGE wide 99999 x', 'SETRANGE wide 0 y', `SET filler ${'x'.repeat(100_000)}`, 'DEL filler', 'EXEC');
    await follower.prints('Starting again from a new snapshot');
    await follower.prints('Loaded 2 keys from');
    await run('XGROUP CREATE stream readers 0 MKSTREAM', 'XREADGROUP GROUP readers idle STREAMS stream >');
    await run('PFADD visitors a', 'PFCOUNT visitors');
    expect(await follower.stop()).toBe(options.source);
    expect([target.call('EXISTS count'), target.call('PEXPIRETIME early')]).toEqual([':0\r\n', `:${LATER_MS}\r\n`]);

    const job = { ...target.job, signal: new AbortController().signal };
    await verifyCopy(job, options);
    target.call('SET extra 1', 'SET early 2 KEEPTTL');
    await expect(verifyCopy(job, options)).rejects.toThrow('verification failed for 2 of 5 keys');
  });

  it('follows every database into the store of a confined user', async () => {
    const target = new Rig();
    target.call('STORE CREATE jobs POLICY noeviction', 'ACL SETUSER team on >secret store=jobs ~* &* +@all -@admin');
    const server = { ...target.server, user: 'team', password: 'secret' };
    const follower = follow(target, { store: 'jobs', isOwnStore: true, verify: true }, { server });
    await follower.prints('Loaded 1 key from');
    await run('SELECT 9', `SET late 1 PXAT ${LATER_MS}`, 'WAIT 1 0');
    expect(await follower.stop()).toBe(options.source);
    expect(target.call('SELECT jobs 9', 'PEXPIRETIME late')).toBe(`:${LATER_MS}\r\n`);
    expect(target.call('HC.DBSIZES')).toBe('*0\r\n');
  });

  it('names the search indexes that it leaves out', async () => {
    const { reply } = Connection.prototype;
    mock.method(Connection.prototype, 'reply', async function (words, place) {
      return words[0] === 'FT._LIST' ? ['people', 'places'] : reply.call(this, words, place);
    });
    const target = new Rig();
    const follower = follow(target);
    await follower.prints('Loaded 1 key from');
    await follower.stop();
    expect(target.output).toContain('search indexes are left out; create them with FT.CREATE: people, places');
  });

  it('refuses to evict what the source keeps, and to replace a library', async () => {
    const target = new Rig();
    const library = (result: number) => `#!lua name=l\nredis.register_function('f', function() return ${result} end)`;
    target.call('STORE ALTER default POLICY lru', ['FUNCTION', 'LOAD', library(2)]);
    expect(await follow(target).result).toContain(
      'has the policy noeviction; run STORE ALTER default POLICY noeviction',
    );
    await redis.run([
      ['CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru'],
      ['FUNCTION', 'LOAD', library(1)],
    ]);
    expect(await follow(target).result).toContain('the function library l has other code');
    expect([target.call('DBSIZE'), target.call('FCALL f 0')]).toEqual([':0\r\n', ':2\r\n']);
  });

  describe('under the rules of Windows', () => {
    useWindowsFiles();

    it('loads the snapshot', async () => {
      const following = follow(new Rig());
      expect(await Promise.race([following.result, following.prints('Loaded 1 ')])).toBeUndefined();
      await following.stop();
    });
  });

  it('refuses a FAILOVER on a port that serves nothing else, and closes that port at the end', async () => {
    const target = new Rig();
    const follower = follow(target);
    await follower.prints('Loaded 1 key from');
    const announced = async () => Number(/,port=(\d+)/.exec((await run('INFO replication'))[0])![1]);
    const port = await announced();
    expect(port).toBeGreaterThan(0);
    for (const request of ['*1\r\n$4\r\nINFO\r\n', 'text\r\n', '\x16\x03', `*1\r\n$999999\r\n${'x'.repeat(99_999)}`]) {
      const socket = connect(port, '127.0.0.1').on('error', () => undefined);
      socket.resume().write(request);
      await until('the connection is closed', () => socket.closed);
      expect(socket.bytesRead).toBe(0);
    }
    await run('CONFIG SET masterauth secret', 'INCR count', 'WAIT 1 0', 'FAILOVER');
    await follower.prints('Refused a FAILOVER to this import');
    await follower.prints('resumed after offset');
    expect([await run('INCR count', 'WAIT 1 0'), await announced()]).toEqual([[':2\r\n', ':1\r\n'], port]);
    expect([await follower.stop(), target.call('GET count')]).toEqual([options.source, '$1\r\n2\r\n']);
    await expect(once(connect(port, '127.0.0.1'), 'connect')).rejects.toThrow('ECONNREFUSED');
  });

  it('applies JSON.DEL by the rule of the module, and starts again if that rule changes', async () => {
    let module = '';
    // This Redis has no JSON module. Its stream gets JSON commands in place of others of the same length.
    const disguised = (text: string): string =>
      text
        .replace('$11\r\n# Modules\r\n', () => `$${module.length}\r\n${module}`)
        .replace('SETRANGE\r\n$1\r\nk\r\n$1\r\n0', () => 'JSON.SET\r\n$1\r\nk\r\n$1\r\n$')
        .replace('RENAMENX', 'JSON.DEL');
    const connectDisguised = async (): Promise<Duplex> => {
      const socket = await options.source.connect();
      const outer = new Duplex({ read: () => undefined, write: (chunk, _, done) => void socket.write(chunk, done) });
      socket.on('data', (chunk: Buffer) => outer.push(disguised(chunk.toString('latin1')), 'latin1'));
      socket.on('error', () => undefined).on('close', () => outer.destroy());
      return outer.on('close', () => socket.destroy());
    };
    const target = new Rig();
    const source = { ...options.source, connect: connectDisguised };
    const follower = follow(target, { source });
    const rules = [
      ['ReJSON,ver=20803', 1],
      ['ReJSON,ver=80800', 0],
      ['json,ver=999999', 1],
    ] as const;
    for (const [name, keys] of rules) {
      module = `module:name=${name},api=1\r\n`;
      if (name !== rules[0][0]) await run('CLIENT KILL TYPE replica');
      await follower.prints('Loaded 1 key from');
      await run('SETRANGE k 0 {"a":1}', 'RENAMENX k a', 'DEL a', 'WAIT 1 0');
      expect(target.call('EXISTS k')).toBe(`:${keys}\r\n`);
      target.output = '';
    }
    expect(await follower.stop()).toBe(source);
  });

  it('verifies the distances that both sides have computed', async () => {
    const target = new Rig();
    const follower = follow(target);
    await follower.prints('Loaded 1 key from');
    const places = Array.from(
      { length: 2_000 },
      (_, i) => `${((i * 7.31) % 360) - 180} ${((i * 3.17) % 160) - 80} p${i}`,
    );
    await run(
      `GEOADD places ${places.join(' ')}`,
      'GEOSEARCHSTORE near places FROMLONLAT 13 38 BYRADIUS 70000000 ft STOREDIST',
    );
    await follower.stop();
    await verifyCopy({ ...target.job, signal: new AbortController().signal }, options);
    expect(target.output).toContain('Verified 3 keys');
  });

  const expiryOf = (target: Rig, key: string, database = 0) =>
    Number(target.call(`SELECT ${database}`, `PEXPIRETIME ${key}`).slice(1));
  const realNow = Date.now;
  const skip = (ms: number) => mock.method(Date, 'now', () => realNow() + ms);

  it('touches only changed keys and near expiries after the stop signal', async () => {
    const soonMs = Date.now() + 200_000;
    await run(`SET soon 1 PXAT ${soonMs}`, `SET old 1 PXAT ${soonMs}`);
    const target = new Rig();
    const follower = follow(target, { verify: true });
    await follower.prints('ready for the cutover');
    expect([expiryOf(target, 'early'), expiryOf(target, 'soon')]).toEqual([LATER_MS, held(soonMs)]);
    let requests = '';
    target.fault = (request, replies) => ((requests += request), replies);
    await run(
      'RENAME old new',
      'COPY new copy DB 2',
      `SET moved 1 PXAT ${soonMs}`,
      'MOVE moved 3',
      `SET far 1 PXAT ${LATER_MS}`,
    );
    expect(await follower.stop()).toBe(options.source);
    expect(target.output).toContain('Verified 6 keys');
    expect(requests).not.toMatch(/SCAN|early/);
    const times = [
      expiryOf(target, 'soon'),
      expiryOf(target, 'new'),
      expiryOf(target, 'copy', 2),
      expiryOf(target, 'moved', 3),
    ];
    expect([...times, expiryOf(target, 'far')]).toEqual([soonMs, soonMs, soonMs, soonMs, LATER_MS]);
  });

  it('names a difference before the pause, and fails for it at the end', async () => {
    const target = new Rig();
    const follower = follow(target, { verify: true });
    await follower.prints('ready for the cutover');
    target.call('INCR early');
    await run('INCR early');
    await follower.prints('The key "early" in database 0 has another value');
    expect(await follower.stop()).toBe('verification failed for 1 of 1 key');
  });

  it.each([
    ['SET stray 1', 'is not in the source'],
    ['DEL early', 'is missing'],
  ])('notices %s at the target after the keys were compared', async (command, text) => {
    const target = new Rig();
    const follower = follow(target, { verify: true });
    await follower.prints('ready for the cutover');
    target.call(command);
    expect(await follower.stop()).toMatch(/^verification failed for 1 of/);
    expect(target.output).toContain(text);
  });

  it('holds an expiry once it is near, and starts again if one may have passed', async () => {
    const [firstMs, secondMs] = [Date.now() + 1_000_000, Date.now() + 2_000_000];
    await run(`SET first 1 PXAT ${firstMs}`, `SET second 1 PXAT ${secondMs}`);
    const target = new Rig();
    const follower = follow(target);
    await follower.prints('ready for the cutover');
    expect(expiryOf(target, 'first')).toBe(firstMs);
    skip(880_000);
    await until('the expiry is held', () => expiryOf(target, 'first') === held(firstMs));
    expect([expiryOf(target, 'second'), target.output.includes('Starting again')]).toEqual([secondMs, false]);
    target.output = '';
    mock.restoreAll();
    skip(2_000_000);
    await follower.prints('Starting again from new snapshots, because keys may have expired');
    await follower.prints('Loaded 3 keys');
    expect(await follower.stop()).toBe(options.source);
    expect([expiryOf(target, 'first'), expiryOf(target, 'second')]).toEqual([firstMs, secondMs]);
  });

  /** Returns a target that an import has lost just after it had applied an INCR in database 2. */
  async function abandonedTarget(foreignCommands = ['PING']): Promise<Rig> {
    const target = new Rig();
    let isLost = false;
    const server = {
      ...target.server,
      connect: () => (isLost ? Promise.reject(new Error('lost')) : target.server.connect()),
    };
    const follower = follow(target, {}, { server, retryMs: 0 });
    await follower.prints('Loaded 1 key');
    target.call(...foreignCommands);
    target.fault = (request, replies) => {
      isLost ||= request.includes('INCR');
      return isLost ? undefined : replies;
    };
    await run('SELECT 2', 'INCR count');
    expect(await follower.result).toContain('The copy is incomplete');
    target.fault = (_, replies) => replies;
    target.output = '';
    return target;
  }

  it('resumes from the position in the target, in the database that was selected', async () => {
    const target = await abandonedTarget();
    await run('SELECT 2', 'INCR count');
    const follower = follow(target, { verify: true });
    await follower.prints('Resumed the copy');
    expect(await follow(target).result).toContain('another import is connected');
    expect(await follower.stop()).toBe(options.source);
    expect([target.call('SELECT 2', 'GET count'), expiryOf(target, 'early')]).toEqual(['$1\r\n2\r\n', LATER_MS]);
    expect(target.output).not.toContain('Loaded');
  });

  it('does not resume behind a command that failed when the earlier run lost its target', async () => {
    const target = await abandonedTarget(['SELECT 2', 'RPUSH count foreign']);
    const follower = follow(target);
    await follower.prints('Resumed the copy');
    expect(await follower.stop()).toContain('cannot apply INCR to the key "count" in database 2: WRONGTYPE');
  });

  it('deletes a copy that it cannot resume only with --overwrite', async () => {
    const target = await abandonedTarget();
    expect(await follow(target, { database: 15 }).result).toContain('it copied other databases');
    skip(LATER_MS);
    expect(await follow(target).result).toContain('keys may have expired');
    mock.restoreAll();
    await run('CONFIG SET repl-backlog-size 1', ...Array(3).fill(`SET filler ${'x'.repeat(100_000)}`));
    expect(await follow(target).result).toMatch(/cannot continue after offset \d+; --overwrite deletes/);
    expect(target.call('EXISTS early')).toBe(':1\r\n');
    const follower = follow(target, { resume: true, overwrite: true });
    await follower.prints('Loaded 3 keys');
    expect(await follower.stop()).toBe(options.source);
  });

  it('does not resume a copy whose expiries were restored', async () => {
    const target = await abandonedTarget();
    await runRestoreExpiries(target.job, options);
    expect(await follow(target).result).toContain('commands need an empty target');
  });

  it('stops, and deletes no key, if the gateway has restored the expiries while it was frozen', async () => {
    const soonMs = Date.now() + 200_000;
    await run(`SET soon 1 PXAT ${soonMs}`);
    const target = new Rig();
    const follower = follow(target, { verify: true });
    await follower.prints('ready for the cutover');
    target.advance(70_000);
    expect(expiryOf(target, 'soon')).toBe(soonMs);
    target.call('SET theirs 1');
    await run('INCR soon');
    expect(await follower.result).toMatch(/has restored the held expiries.*--overwrite/);
    expect([target.call('EXISTS soon theirs'), expiryOf(target, 'soon')]).toEqual([':2\r\n', soonMs]);
  });

  it('reports a stop before the snapshot, and writes nothing', async () => {
    await run('CONFIG SET repl-diskless-sync-delay 60');
    const target = new Rig();
    const follower = follow(target);
    await follower.prints('Receiving the snapshot');
    expect(await follower.stop()).toBe('interrupted by SIGINT before the snapshot was loaded. No keys were imported.');
  });

  it('leaves the target alone once another import has taken over', async () => {
    const soonMs = Date.now() + 200_000;
    await run(`PEXPIREAT early ${soonMs}`);
    const target = new Rig();
    const follower = follow(target);
    await follower.prints('Loaded 1 key from');
    target.call('SELECT 15', 'SET hypercache:import:0 other');
    await run('SET late 1');
    expect(await follower.result).toBe('gateway:6379: another import has taken over');
    expect(target.call('EXISTS late')).toBe(':0\r\n');
    expect(target.call('PEXPIRETIME early')).not.toBe(`:${soonMs}\r\n`);
  });
});
