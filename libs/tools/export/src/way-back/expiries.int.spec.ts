// The clock of a source in memory is years behind that of a real Redis, so a short TTL has passed there, as after a long lag.
import { describeBesideRedis, RealRedis } from '../../../../../test/support/real-redis.js';
import { until } from '../../../../../test/support/until.js';
import { optionsFor, serverOn, startExport } from '../../../../../test/migration/export-rig.js';
import { Rig } from '../../../../../test/migration/rig.js';
import { startManagedProxy } from './managed-proxy.support.spec.js';
import { SOLE_MARKER } from './markers.js';
import { runReleaseTarget } from './run-export-follow.js';

const LATER_MS = 4_000_000_000_000;
const TIMEOUT_MS = 60_000;
/** As release 0.8.0 holds an expiry. */
const held = (timeMs: number) => timeMs + 2 ** 46 - 2 ** 44;
const range = (count: number, item = (i: number) => `element-${i}`) =>
  Array.from({ length: count }, (_, i) => item(i)).join(' ');

describeBesideRedis('keys that expire at the target before their next change', () => {
  it.each(['one server', 'shards'])(
    'are read again for %s',
    async (kind) => {
      const redis = await RealRedis.start();
      const proxy = kind === 'shards' ? await startManagedProxy('sharded', redis.port) : undefined;
      const run = (...commands: string[]) => redis.run(commands.map((words) => words.split(' ')));
      try {
        const source = new Rig();
        const lists = ['extended', 'kept', 'moved', 'gone'];
        source.call(...lists.map((key) => `RPUSH ${key} ${range(2_000)}`), 'SET text a');
        source.call(...Array.from({ length: 5 }, () => ['XADD', 'stream', '*', 'f', 'x'.repeat(200_000)]));
        source.call(...[...lists, 'text', 'stream'].map((key) => `EXPIRE ${key} 1000`));
        const follower = startExport(source, serverOn(proxy?.port ?? redis.port));
        await follower.prints('Following');
        expect(await run(`EXISTS ${lists.join(' ')} text stream`)).toEqual([':0\r\n']);
        source.call('LSET extended 1 b', `PEXPIREAT extended ${LATER_MS}`, 'RPUSH extended c', 'RPUSH gone b');
        source.call('PERSIST kept', 'PERSIST text', 'PERSIST stream', 'RENAME moved {moved}1', 'PERSIST {moved}1');
        await until('the changes have arrived', async () => (await run('EXISTS text'))[0] === ':1\r\n', 30_000);
        expect(await run('EXISTS gone')).toEqual([':0\r\n']);
        source.call('DEL gone');
        await follower.stop();
        expect(source.output).not.toMatch(/again|The key/);
        expect(
          await run('LLEN extended', 'PEXPIRETIME extended', 'LLEN kept', 'LLEN {moved}1', 'XLEN stream', 'DBSIZE'),
        ).toEqual([2_001, LATER_MS, 2_000, 2_000, 5, 5].map((count) => `:${count}\r\n`));
      } finally {
        await proxy?.stop();
        await redis.stop();
      }
    },
    TIMEOUT_MS,
  );
});

describe('the expiries at the target of an export', () => {
  let source: Rig;
  let target: Rig;
  const write = (...commands: string[]) => source.call('SELECT jobs', ...commands);
  const follow = (options = {}) => startExport(source, target.server, { store: 'jobs', ...options });
  const numberOf = (command: string) => Number(/:(-?\d+)/.exec(target.call(command))![1]);
  const timesOf = (key: string) => [`PEXPIRETIME ${key}`, `HPEXPIRETIME ${key} FIELDS 1 f`].map(numberOf);
  const writeHash = (key: string, atMs: number) =>
    write(`HSET ${key} f 1 g 1`, `PEXPIREAT ${key} ${atMs + 1}`, `HPEXPIREAT ${key} ${atMs} FIELDS 1 f`);

  beforeEach(() => {
    [source, target] = [new Rig(), new Rig()];
    source.call('STORE CREATE jobs');
  });

  it('are real when the export ends without a cutover', async () => {
    const soonMs = Date.now() + 200_000;
    writeHash('copied', soonMs);
    const follower = follow();
    await follower.prints('Following');
    writeHash('followed', soonMs);
    write(`SET text 1 PXAT ${soonMs}`);
    await until('the writes have arrived', () => numberOf('EXISTS text') === 1, 30_000);
    await follower.fail();
    expect([timesOf('copied'), timesOf('followed'), numberOf('PEXPIRETIME text')]).toEqual([
      [soonMs + 1, soonMs],
      [soonMs + 1, soonMs],
      soonMs,
    ]);
  });

  it(
    'are real after each commit of a large key',
    async () => {
      const fields = range(6_000);
      write(`HSET large ${fields.replaceAll(' ', ' 1 ')} 1`, `HPEXPIREAT large ${LATER_MS} FIELDS 6000 ${fields}`);
      write(`PEXPIREAT large ${LATER_MS}`);
      const lengths = new Set<number>();
      const times = new Set<string>();
      target.fault = (request, replies) => {
        if (!request.includes('HPEXPIREAT')) return replies;
        lengths.add(numberOf('HLEN large'));
        const all = target.call('PEXPIRETIME large') + target.call(`HPEXPIRETIME large FIELDS 6000 ${fields}`);
        for (const [time] of all.matchAll(/:(?!-2)\S+/g)) times.add(time);
        return replies;
      };
      const follower = follow();
      await follower.prints('Following');
      await follower.stop();
      expect(lengths.size).toBeGreaterThan(1);
      expect([...times]).toEqual([`:${LATER_MS}`]);
    },
    TIMEOUT_MS,
  );

  it('lose no key or field that was extended while the export was down, and cost no read of an expired key', async () => {
    const soonMs = source.nowMs + 5_000;
    for (const key of ['whole', 'over']) writeHash(key, soonMs);
    write('HSET fields f 1 g 2', `HPEXPIREAT fields ${soonMs} FIELDS 2 f g`, `PEXPIREAT fields ${LATER_MS}`);
    const first = follow();
    await first.prints('Following');
    await first.fail();
    write('HPERSIST whole FIELDS 1 f', 'PERSIST whole', `HPEXPIREAT fields ${LATER_MS} FIELDS 1 f`);
    write('HSET over h 1', `PEXPIREAT over ${soonMs + 1_000}`);
    for (const rig of [source, target]) rig.advance(10_000);
    expect(numberOf('EXISTS whole over fields')).toBe(0);
    let requests = '';
    source.fault = (request, replies) => ((requests += request), replies);
    const second = follow();
    await second.prints('Continuing');
    await second.stop();
    expect([timesOf('whole'), timesOf('fields'), timesOf('over')]).toEqual([
      [-1, -1],
      [LATER_MS, LATER_MS],
      [-2, -2],
    ]);
    expect(['whole', 'over'].map((key) => requests.includes(Buffer.from(key).toString('hex')))).toEqual([true, false]);
  });

  it('cost no read of a key that is left out', async () => {
    write('BF.ADD seen a', 'BF.ADD replaced a');
    const follower = follow({ skipUnsupported: true });
    await follower.prints('Following');
    let requests = '';
    source.fault = (request, replies) => ((requests += request), replies);
    write(`PEXPIREAT seen ${LATER_MS}`, 'SET replaced 1', `PEXPIREAT replaced ${LATER_MS}`);
    await follower.stop();
    expect([requests.includes('\r\nFIX\r\n'), numberOf('PEXPIRETIME replaced')]).toEqual([false, LATER_MS]);
  });

  it.each(['resuming', '--restore-expiries'])('are restored by %s if release 0.8.0 has held them', async (way) => {
    writeHash('hash', LATER_MS);
    const first = follow();
    await first.prints('Following');
    await first.fail();
    const state = JSON.parse(target.call(`HGET ${SOLE_MARKER} state`).split('\r\n')[1]);
    target.call(
      `HSET ${SOLE_MARKER} state ${JSON.stringify({ ...state, safeUntilMs: null, repairsUntilMs: 0, hasFields: true })}`,
      `PEXPIREAT hash ${held(LATER_MS + 1)}`,
      `HPEXPIREAT hash ${held(LATER_MS)} FIELDS 1 f`,
    );
    if (way === 'resuming') {
      // The first scan fails after the markers have been written again.
      target.fault = (request, replies) => {
        if (!request.includes('\r\nSCAN\r\n')) return replies;
        target.fault = (_, later) => later;
        return '-ERR lost\r\n';
      };
      const second = follow({ verify: false });
      await second.prints('Retrying');
      await second.prints('Following');
      await second.fail();
    } else await runReleaseTarget(source.job, { ...optionsFor(target.server), store: 'jobs' });
    expect(timesOf('hash')).toEqual([LATER_MS + 1, LATER_MS]);
  });
});
