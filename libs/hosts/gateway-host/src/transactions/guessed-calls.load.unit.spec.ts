// Scripts with many calls across partitions. The same script in one partition gives the expected result.
import { SHARED_SCRIPTS } from '../../../../../test/support/shared-scripts.js';
import { GATEWAY_DEFAULTS } from '../context/options.js';
import { bulk, coordinatorRig } from './coordinator-rig.support.spec.js';

describe('the calls of a script across partitions', () => {
  let rig: ReturnType<typeof coordinatorRig>;
  /** The calls that the runtime has made, including repeated and guessed ones. */
  let calls = 0;
  const runs = (): number => rig.seen.filter(({ kind }) => kind === 'run').length;

  beforeAll(() => {
    rig = coordinatorRig();
    const run = SHARED_SCRIPTS.run.bind(SHARED_SCRIPTS);
    SHARED_SCRIPTS.run = (script, host, resumption) =>
      run(
        script,
        Object.assign(Object.create(host), {
          call: (...args) => (calls++, host.call(...args)),
          mayContinue: () => host.mayContinue(),
        }),
        resumption,
      );
  });
  afterAll(() => Reflect.deleteProperty(SHARED_SCRIPTS, 'run'));

  /** `a` and `b` are keys, and `key(i)` names further ones. With `tag`, all of them are in one partition. */
  function evaluate(source: string, { tag = '', setUp = '', on = rig } = {}) {
    const client = on.cluster.client();
    const keys = on.keys.slice(0, 2).map((key) => tag + key);
    const call = (body: string): string => {
      let reply = '';
      const head = `local a, b, call = KEYS[1], KEYS[2], redis.call local function key(i) return '${tag}k' .. i end `;
      client.post(['EVAL', head + body, '2', ...keys]);
      on.until(() => (reply += client.socket.take()) !== '' && on.leftovers().length === 0);
      return reply;
    };
    client.call('FLUSHALL');
    call(setUp);
    on.seen.length = calls = 0;
    const reply = call(source);
    const cost = { runs: runs(), calls };
    const state = call(
      `local t = {call('DUMP', a), call('DUMP', b)} for i = 1, 400 do t[i + 2] = call('GET', key(i)) end return t`,
    );
    return { result: [reply, state], ...cost };
  }

  const FILL = `for i = 1, 400 do call('SET', key(i), i * 7 % 401) call('RPUSH', a, i) end`;

  it.each([
    ['writes', `for i = 1, 400 do call('ZADD', b, i, i) call('RPUSH', a, i) end`, 40],
    ['reads with different replies', `local n = 0 for i = 1, 400 do n = n + call('GET', key(i)) end return n`, 40],
    [
      'calls with several keys',
      `local n = 0 for i = 1, 400, 2 do n = n + call('DEL', key(i), key(i + 1)) end return n`,
      40,
    ],
    ['writes that depend on reads', `for i = 1, 400 do call('SET', key(i), call('GET', key(i)) + 1) end`, 120],
    [
      'a loop that ends by a reply',
      `while true do local x = call('LPOP', a) if not x then break end call('RPUSH', b, x) end`,
      80,
    ],
    [
      'calls that depend on a branch',
      `for i = 1, 400 do if call('GET', key(i)) % 3 == 0 then call('DEL', key(i)) end end`,
      200,
    ],
    ['calls inside pcall', `return pcall(function() for i = 1, 400 do call('INCR', key(i)) end end)`, 40],
    ['calls inside xpcall', `return xpcall(function() for i = 1, 400 do call('INCR', key(i)) end end, error)`, 40],
  ])('are sent in batches for %s', (_, source, maxRuns) => {
    const across = evaluate(source, { setUp: FILL });
    expect(across.result).toEqual(evaluate(source, { setUp: FILL, tag: '{t}' }).result);
    expect(across.runs).toBeLessThan(maxRuns);
  });

  it.each([
    [
      'each depends on the last',
      `local at = 1 for i = 1, 400 do at = (call('INCR', key(at)) * i) % 400 + 1 end return at`,
    ],
    ['they need several steps', `for i = 1, 100 do call('RPOPLPUSH', a, b) call('INCR', key(1)) end`],
    [
      'only some can be paused',
      `for i = 1, 200 do local n = call('INCR', key(1)) xpcall(function() call('SET', key(n), i) end, error) end`,
    ],
  ])('take linear work if %s', (_, source) => {
    const across = evaluate(source, { setUp: FILL });
    expect(across.result).toEqual(evaluate(source, { setUp: FILL, tag: '{t}' }).result);
    expect(across.calls).toBeLessThan(4_000);
  });

  it.each([
    ['further writes', `while call('INCR', a) < 50 do call('INCR', b) end`],
    [
      'a write to a partition that is only read otherwise',
      `for i = 1, 20 do if call('INCR', a) < i then call('SET', b, 1) end end`,
    ],
    ['an endless loop', `for i = 1, 20 do local n = call('INCR', a) while n < i do end end`],
    ['an error', `for i = 1, 20 do assert(call('INCR', a) == i) end`],
    ['a script that exhausts its memory', `for i = 1, 20 do if call('INCR', a) < i then string.rep('x', 2^30) end end`],
    ['another database', `for i = 1, 20 do if call('INCR', a) < i then call('SELECT', 1) end end`],
  ])('are not affected by a wrong guess that leads to %s', (_, source) => {
    expect(evaluate(source).result).toEqual(evaluate(source, { tag: '{t}' }).result);
  });

  it('exceed the size limit only by what the script really writes', () => {
    const storage = { transactions: { ...GATEWAY_DEFAULTS.transactions, maxBytes: 20_000 } };
    const on = coordinatorRig({ storage });
    const guessed = `for i = 1, 20 do call('SETRANGE', b, call('INCR', a) < i and 50000 or 0, 'x') end return call('STRLEN', b)`;
    expect(evaluate(guessed, { on }).result[0]).toBe(':1\r\n');
    const [reply, state] = evaluate(`for i = 1, 900 do call('RPUSH', a, string.rep('x', 100)) end`, { on }).result;
    expect([reply, state]).toEqual([expect.stringContaining('max_bytes'), evaluate('', { on }).result[1]]);
  });

  it('publish and log only what the script really does', () => {
    const listener = rig.cluster.client('g2');
    listener.call('SUBSCRIBE counts');
    evaluate(
      `for i = 1, 30 do local n = call('INCR', a) call('PUBLISH', 'counts', '<' .. n) redis.log(3, 'count=' .. n) end`,
    );
    const numbers = Array.from({ length: 30 }, (_, i) => String(i + 1));
    expect(listener.socket.take().match(/(?<=<)\d+/g)).toEqual(numbers);
    expect(JSON.stringify(rig.cluster.logger).match(/(?<=count=)\d+/g)).toEqual(numbers);
  });

  it('are shown once each by MONITOR', () => {
    const monitor = rig.cluster.client();
    monitor.call('MONITOR');
    evaluate(`while call('INCR', a) < 30 do end`);
    expect(monitor.socket.take().match(/lua\] "INCR"/gi)).toHaveLength(30);
    monitor.call('RESET');
  });

  it('may be many', () => {
    expect(evaluate(`for i = 1, 12000 do call('INCR', b) end return call('GET', b)`).result[0]).toBe(bulk(12_000));
  });

  it.each([
    [`call('SCAN', 0, 'MATCH', 'k*', 'COUNT', 5)`, 400],
    [`call('HSCAN', b, 0)`, 800],
    [`call('HSCAN', b, 0, 'NOVALUES', 'COUNT', 5)`, 400],
  ])('get a large page from %s', (scan, length) => {
    const setUp = `for i = 1, 400 do call('SET', key(i), 1) call('HSET', b, i, string.rep('x', 100)) end`;
    const source = `local n = 0 for _, name in ipairs(${scan}[2]) do if name ~= b then n = n + 1 end end return n`;
    expect(evaluate(source, { setUp }).result[0]).toBe(`:${length}\r\n`);
  });

  it('get a shorter page of long values', () => {
    const setUp = `local value = string.rep('x', 50000) for i = 1, 60 do call('HSET', b, i, value) end`;
    const [fields] = evaluate(`return #call('HSCAN', b, 0, 'COUNT', 5)[2] / 2`, { setUp }).result;
    expect(Number(fields.slice(1))).toBeGreaterThanOrEqual(5);
    expect(Number(fields.slice(1))).toBeLessThan(50);
  });
});
