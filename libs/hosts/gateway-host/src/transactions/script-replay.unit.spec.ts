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
    const clients = Array.from({ length: 12 }, (_, i) => rig.cluster.client(`g${1 + (i % 2)}`));
    for (const client of clients) client.post(...Array.from({ length: 3 }, () => evaluate(source, a, b)));
    const replies: string[] = [];
    rig.until(() => replies.push(...clients.flatMap(({ socket }) => socket.take().match(/.+/g) ?? [])) === 36);
    expect(new Set(replies)).toEqual(new Set(Array.from({ length: 36 }, (_, i) => `:${i + 1}`)));
  });
});

describe('ScriptReplay', () => {
  const GET = new CommandTable(ALL_COMMANDS).byName('get') as StorageCommand;
  const ITEM = { kind: 'script', database: 0, isResp3: false, call: new Uint8Array(0) } as const;

  /** Replays a script that reads the keys which `keysOf` returns for each run, and takes `runMs` per run. */
  function replay(keysOf: (run: number) => Iterable<string>, runMs = 0) {
    const scanner = new RequestScanner();
    const scanned = new Map<string, Uint8Array>();
    let [runs, nowMs, calls] = [0, 0, 0];
    const run = (_item, environment) => {
      nowMs += runMs;
      for (const key of keysOf(runs++)) {
        const bytes = scanned.get(key) ?? scanned.set(key, encodeCommand(['GET', key])).get(key)!;
        scanner.scan(bytes, 0, bytes.length);
        if (environment.call(GET, scanner, 0, 2) === undefined)
          return { outcome: 'abandoned', reply: ITEM.call } as const;
      }
      return { outcome: 'returned', reply: Buffer.from('+OK\r\n') } as const;
    };
    const clock = { wallMs: () => 0, monotonicMs: () => nowMs };
    const scripts = new ScriptReplay({
      runner: { run },
      clock,
      limits: GATEWAY_DEFAULTS.transactions,
      hold: () => undefined,
    });
    const steps = scripts.run(ITEM, function* () {
      calls++;
      return (yield [])[0];
    });
    for (;;) {
      const next = steps.next([Buffer.from(bulk(null))]);
      if (next.done === true) return [next.value.isStopped, Buffer.from(next.value.reply).toString(), calls];
    }
  }

  it('sends each call once', () => {
    expect(replay(() => ['a', 'b', 'a'])).toEqual([false, '+OK\r\n', 3]);
  });

  it.each([
    ['another call', (run: number) => [`key${run}`]],
    ['fewer calls', (run: number) => (run === 0 ? ['a'] : [])],
  ])('stops a script that makes %s when it is repeated', (_, keysOf) => {
    expect(replay(keysOf)).toEqual([true, expect.stringContaining('different calls'), 1]);
  });

  it('stops a script that makes too many calls', () => {
    const keys = Array.from({ length: MAX_SCRIPT_CALLS + 1 }, () => 'a');
    expect(replay(() => keys)).toEqual([true, expect.stringContaining('at most'), MAX_SCRIPT_CALLS]);
  });

  it.each([
    [501, 0],
    [100, 50],
  ])('stops a script whose runs take %i ms each after %i calls', (runMs, calls) => {
    const keys = Array.from({ length: 100 }, () => 'a');
    expect(replay(() => keys, runMs)).toEqual([true, expect.stringContaining('max_run_ms'), calls]);
  });
});
