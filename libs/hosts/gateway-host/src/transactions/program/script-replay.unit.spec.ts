// Scripts whose keys are in several partitions, which the gateway runs.
import { bulk, coordinatorRig, execReply, multi } from '../coordinator-rig.support.spec.js';

describe('a script across partitions', () => {
  let rig: ReturnType<typeof coordinatorRig>;
  let a: string;
  let b: string;
  const evaluate = (source: string, ...keys: string[]): string[] => ['EVAL', source, String(keys.length), ...keys];
  const run = (source: string): string => rig.cluster.client().call(evaluate(source, a, b));

  beforeAll(() => {
    rig = coordinatorRig();
    [a, b] = rig.keys;
  });
  beforeEach(() => {
    rig.cluster.client().call('FLUSHALL');
    rig.seen.length = 0;
  });
  afterEach(() => expect(rig.leftovers()).toEqual([]));

  it('sees its own writes, also to keys that it has not declared', () => {
    const source = `redis.call('SET', KEYS[1], '${rig.keys[2]}')
      redis.call('INCRBY', redis.call('GET', KEYS[1]), 5)
      redis.call('RENAME', '${rig.keys[2]}', KEYS[2])
      return redis.call('INCR', KEYS[2])`;
    expect([run(source), rig.valuesOf(b, rig.keys[2])]).toEqual([':6\r\n', ['6', null]]);
  });

  it('ends a loop at the reply that differs from the earlier ones', () => {
    rig.cluster.client().call(`RPUSH ${a} ${'x '.repeat(20)}y`);
    const source = `local i = 0 while redis.call('LPOP', KEYS[1]) == 'x' do i = i + 1 redis.call('SET', 'k' .. i, 1) end`;
    expect([run(source), rig.cluster.client().call('DBSIZE')]).toEqual([bulk(null), ':20\r\n']);
  });

  it('locks its declared keys before its first call', () => {
    run('return 1');
    expect(rig.requests()).toEqual(['run@one', 'run@one', 'release@store', 'release@store']);
  });

  it('keeps its changes if it raises an error', () => {
    const reply = run(`redis.call('INCR', KEYS[1]) redis.call('INCR', KEYS[2]) redis.call('LPOP', KEYS[1])`);
    expect([reply, rig.valuesOf(a, b)]).toEqual([expect.stringMatching(/^-WRONGTYPE/), ['1', '1']]);
  });

  it('aborts its whole transaction if a limit stops it', () => {
    const script = evaluate(`redis.call('INCR', KEYS[1]) return string.rep('x', 2^30)`, b);
    const reply = execReply(rig.cluster.client().call(...multi(`INCR ${a}`, script)));
    expect([reply, rig.valuesOf(a, b)]).toEqual([expect.stringMatching(/^-/), [null, null]]);
  });

  it('publishes and logs once, and keeps its random numbers', () => {
    const listener = rig.cluster.client('g2');
    listener.call('SUBSCRIBE news');
    const reply = run(`local n = math.random(1000000)
      redis.call('PUBLISH', 'news', 'hello') redis.log(redis.LOG_WARNING, 'only once')
      redis.call('SET', KEYS[1], n) redis.call('SET', KEYS[2], n) return tostring(n)`);
    expect(rig.valuesOf(a, b).map(bulk)).toEqual([reply, reply]);
    expect(listener.socket.take().match(/hello/g)).toHaveLength(1);
    expect(JSON.stringify(rig.cluster.logger).match(/only once/g)).toHaveLength(1);
  });

  it.each(['g1', 'g2'])('is stopped by SCRIPT KILL at %s, after its writes', (gateway) => {
    const client = rig.cluster.client();
    const killer = rig.cluster.client(gateway);
    rig.intercept(({ kind, request }) => (kind === 'run' && request.step === 8 ? 'keep' : 'deliver'));
    client.post(evaluate(`redis.call('SET', KEYS[2], 1) while true do redis.call('INCR', KEYS[1]) end`, a, b));
    expect(killer.call('SCRIPT KILL')).toMatch(/^-NOTBUSY/);
    rig.cluster.advance(200);
    expect([killer.call('FUNCTION KILL'), killer.call('SCRIPT KILL')]).toEqual([
      expect.stringMatching(/^-NOTBUSY/),
      '+OK\r\n',
    ]);
    rig.release();
    rig.until(() => rig.leftovers().length === 0);
    expect([client.socket.take(), rig.valuesOf(a, b)]).toEqual([
      expect.stringMatching(/^-ERR Script killed/),
      [null, null],
    ]);
  });

  it('runs for many competing clients without an error or a lost update', () => {
    const source = `local n = tonumber(redis.call('GET', KEYS[1]) or 0) + 1
      redis.call('RPUSH', '${rig.keys[2]}', n) redis.call('SET', KEYS[2], n) redis.call('SET', KEYS[1], n) return n`;
    const clients = Array.from({ length: 6 }, (_, i) => rig.cluster.client(`g${1 + (i % 2)}`));
    for (const client of clients) client.post(...Array.from({ length: 3 }, () => evaluate(source, a, b)));
    const replies: string[] = [];
    rig.until(() => replies.push(...clients.flatMap(({ socket }) => socket.take().match(/.+/g) ?? [])) === 18);
    expect(new Set(replies)).toEqual(new Set(Array.from({ length: 18 }, (_, i) => `:${i + 1}`)));
  });
});
