// Scripts whose keys are in several partitions, which the gateway runs by recording and replaying their calls.
import { ALL_COMMANDS, CommandTable, type StorageCommand } from '#libs/commands';
import { encodeCommand, RequestScanner } from '#libs/protocol/resp';
import { GATEWAY_DEFAULTS } from '../context/options.js';
import { bulk, coordinatorRig, execReply, multi } from './coordinator-rig.support.spec.js';
import { MAX_SCRIPT_CALLS, ScriptReplay } from './script-replay.js';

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

describe('ScriptReplay', () => {
  const GET = new CommandTable(ALL_COMMANDS).byName('get') as StorageCommand;
  const ITEM = { kind: 'script', database: 0, isResp3: false, call: new Uint8Array(0) } as const;
  const range = (count: number): string[] => Array.from({ length: count }, (_, i) => String(i));
  const reading = (keys: string[]) =>
    function* () {
      for (const key of keys) yield key;
    };

  /** Replays a script that yields the keys which it reads, and receives their values. It returns true to be stopped. */
  function replay(
    script: (run: number) => Generator<string, boolean | void, string>,
    { runMs = 0, replyTo = (_key: string) => 'v' } = {},
  ) {
    const scanner = new RequestScanner();
    const sent: string[] = [];
    const logged: number[] = [];
    let [runs, nowMs] = [0, 0];
    const run = (_item, environment) => {
      nowMs += runMs;
      const steps = script(runs++);
      for (let value = '', calls = 0; ; calls++) {
        if (!environment.isReplaying) logged.push(calls);
        const next = steps.next(value);
        if (next.done === true)
          return { outcome: next.value ? 'stopped' : 'returned', reply: Buffer.from('+END') } as const;
        const bytes = encodeCommand(['GET', next.value]);
        scanner.scan(bytes, 0, bytes.length);
        const reply = environment.call(GET, scanner, 0, 2);
        if (reply === undefined) return { outcome: 'abandoned', reply: ITEM.call } as const;
        value = reply.toString();
      }
    };
    const clock = { wallMs: () => 0, monotonicMs: () => nowMs };
    const scripts = new ScriptReplay({
      runner: { run },
      lua: { isSpent: false, measure: (action) => action() },
      clock,
      limits: GATEWAY_DEFAULTS.transactions,
      hold: () => undefined,
    });
    const steps = scripts.run(ITEM, function* ({ command }) {
      sent.push(Buffer.from(command).toString().split('\r\n')[4]);
      yield [];
      return Buffer.from(replyTo(sent.at(-1)!));
    });
    for (;;) {
      const next = steps.next([]);
      if (next.done === true)
        return { ...next.value, text: Buffer.from(next.value.reply).toString(), sent, runs, logged };
    }
  }

  it('needs few runs for a loop whose replies repeat', () => {
    const { text, sent, runs } = replay(reading(range(1_000)));
    expect([text, sent]).toEqual(['+END', range(1_000)]);
    expect(runs).toBeLessThan(15);
  });

  it.each([1, 2, 3, 7, 40])('sends and logs exactly as a direct run if one reply in %i differs', (period) => {
    const replyTo = (key: string): string => (Number.parseInt(key) % period === 0 ? key : 'v');
    function* script() {
      for (let i = 0, last = ''; i < 100; i++) last = yield `${i}:${last.length}`;
    }
    const direct: string[] = [];
    const steps = script();
    for (let next = steps.next(); !next.done; next = steps.next(replyTo(next.value))) direct.push(next.value);
    expect(replay(script, { replyTo })).toMatchObject({
      isStopped: false,
      sent: direct,
      logged: range(101).map(Number),
    });
  });

  it('ignores a limit that a run reaches after a wrong guess', () => {
    function* script() {
      yield* reading(['a', 'a'])();
      return (yield 'b') !== 'b';
    }
    expect(replay(script, { replyTo: (key) => key })).toMatchObject({ isStopped: false, sent: ['a', 'a', 'b'] });
  });

  it.each([
    ['another call', (run: number) => reading([`key${run}`])()],
    ['fewer calls', (run: number) => reading(run === 0 ? ['key0'] : [])()],
  ])('stops a script that makes %s when it is repeated', (_, script) => {
    expect(replay(script)).toMatchObject({
      isStopped: true,
      text: expect.stringContaining('different calls'),
      sent: ['key0'],
    });
  });

  it('stops a script that makes too many calls', () => {
    const { isStopped, text, sent } = replay(reading(range(MAX_SCRIPT_CALLS + 1)));
    expect([isStopped, text, sent.length]).toEqual([true, expect.stringContaining('too many'), MAX_SCRIPT_CALLS]);
  });

  it('finishes a script after one slow run', () => {
    expect(replay(reading(['a']), { runMs: 501 })).toMatchObject({ isStopped: false, sent: ['a'] });
  });

  it.each([
    [501, 1],
    [100, 50],
  ])('stops a script whose runs take %i ms each after %i calls', (runMs, calls) => {
    const { isStopped, text, sent } = replay(reading(range(100)), { runMs, replyTo: (key) => key });
    expect([isStopped, text, sent.length]).toEqual([true, expect.stringContaining('max_run_ms'), calls]);
  });
});
