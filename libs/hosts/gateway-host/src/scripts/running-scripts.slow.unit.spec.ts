/** The permissions of scripts, and the state that remains when one is stopped. */
import { BOUNDS } from '#libs/foundation/kernel';
import { STORAGE_DEFAULTS } from '#libs/hosts/storage-host';
import { bulk, clientOf, deployment, libraryOf, MODES, shaOf } from './script-rig.support.spec.js';

const RUNAWAYS = {
  'an endless loop': ['while true do end', /scripts.max_steps/],
  'an endless loop that catches errors': [
    'while true do pcall(function() while true do end end) end',
    /scripts.max_steps/,
  ],
  'a memory bomb': ["local s = 'x' while true do s = s .. s end", /scripts.max_memory/],
  'deep recursion': ['local function f() return 1 + f() end return f()', /Script stopped: stack overflow/],
  'an exploding pattern': ["return string.find(string.rep('a', 60), string.rep('a-', 30) .. 'b')", /scripts.max_steps/],
} as const;

describe.each(MODES)('a script (%s)', (mode) => {
  let cluster: ReturnType<typeof deployment>;
  let client: ReturnType<typeof clientOf>;
  beforeAll(() => void (cluster = deployment(mode)));
  beforeEach(() => {
    client = clientOf(cluster);
    client.call('FLUSHALL');
  });

  describe.each([['one partition', '{k}a', '{k}b'], ...(mode === 'cluster' ? [['several partitions', 'a', 'b']] : [])])(
    'with keys in %s',
    (_, first, second) => {
      it.each(Object.entries(RUNAWAYS))('leaves no write, message or lock after %s', (_name, [code, error]) => {
        const listener = clientOf(cluster);
        listener.call('SUBSCRIBE news');
        client.call(['SET', first, 'old']);
        const writes =
          "redis.call('SET', KEYS[1], 'new') redis.call('RPUSH', KEYS[2], 1) redis.call('PUBLISH', 'news', 1)";
        const reply = client.lua(`${writes} ${code}`, '2', first, second);
        expect(reply).toMatch(/^-[A-Z]+ [^\r]*\r\n$/);
        expect(reply).toMatch(error);
        expect(client.call(['GET', first], ['LLEN', second], ['INCR', second])).toBe(`${bulk('old')}:0\r\n:1\r\n`);
        expect(listener.call('UNSUBSCRIBE')).not.toContain('message');
      });
    },
  );

  it('publishes after its writes, to all gateways', () => {
    const listener = clientOf(cluster, mode === 'cluster' ? 'g2' : 'g1');
    listener.call('SUBSCRIBE news');
    client.lua("redis.call('PUBLISH', 'news', 'm') redis.call('SET', 'a', 1) redis.call('SET', 'b', 1)", '0');
    expect(listener.call('UNSUBSCRIBE')).toContain(`*3\r\n${bulk('message')}${bulk('news')}${bulk('m')}`);
  });

  it.each([
    ["'XRANGE', '__changes__:default', '-', '+'", 'A change feed cannot be used from a script'],
    ["'XREAD', 'STREAMS', '__changes__:default', '0'", 'A change feed cannot be used from a script'],
    ["'SLOWLOG', 'LEN'", 'This Redis command is not allowed from script'],
    ["'HISTORY', 'a'", 'This Redis command is not allowed from script'],
    ["'HC.TX'", 'Unknown Redis command called from script'],
    ["'CONSISTENCY', 'ONE', 'GET', 'a'", 'This Redis command is not allowed from script'],
    ["'SELECT', 'sessions'", 'A script cannot select another store'],
    [`'GET', string.rep('k', ${BOUNDS.maxKeyBytes + 1})`, 'key exceeds'],
    [`'MSET', 'a', 1, string.rep('k', ${BOUNDS.maxKeyBytes + 1}), 1`, 'key exceeds'],
  ])('cannot call %s', (words, error) => {
    expect(client.lua(`return redis.call(${words})`, '0')).toMatch(new RegExp(`^-ERR ${error}`));
  });

  it('does not block', () => {
    const calls = "{redis.call('BLPOP', 'a', 0), redis.call('XREAD', 'BLOCK', 0, 'STREAMS', 'b', '$')}";
    expect(client.lua(`return ${calls}`, '0')).toBe('*2\r\n$-1\r\n$-1\r\n');
  });

  it('gets 0 from WAIT and WAITAOF at once, and commits its writes', () => {
    const writes = "redis.call('SET', 'a', 1) redis.call('SET', 'b', 2)";
    const waits = "{redis.call('WAIT', 1, 0), redis.call('WAITAOF', 1, 1, 0)}";
    expect(client.lua(`${writes} return ${waits}`, '0')).toBe('*2\r\n:0\r\n*2\r\n:0\r\n:0\r\n');
    expect(client.call('MGET a b')).toBe(`*2\r\n${bulk('1')}${bulk('2')}`);
  });

  it('uses the store of its connection, and no other', () => {
    client.call('STORE CREATE named', 'SELECT named');
    expect(client.lua("return redis.call('SET', 'a', 'named')", '0')).toBe('+OK\r\n');
    expect(client.lua("return redis.call('SELECT', 0)", '0')).toMatch(/^-ERR A script cannot select another store/);
    expect(client.call('GET a', 'SELECT 0', 'GET a')).toBe(`${bulk('named')}+OK\r\n$-1\r\n`);
  });

  describe('of a restricted user', () => {
    const loginWith = (rules: string) => {
      client.call('ACL LOG RESET', `ACL SETUSER ann reset on >p ${rules}`);
      const ann = clientOf(cluster);
      ann.call('AUTH ann p');
      return ann;
    };

    it('does not learn of hidden keys', () => {
      client.call('MSET ann:1 x secret:1 x secret:2 x');
      const ann = loginWith('~ann:* +@all');
      const scan = `local cursor, found = '0', {}
        repeat
          local page = redis.call('SCAN', cursor)
          cursor = page[1]
          for _, key in ipairs(page[2]) do table.insert(found, key) end
        until cursor == '0'
        return found`;
      for (const code of ["return redis.call('KEYS', '*')", scan])
        expect(ann.lua(code, '0')).toBe(`*1\r\n${bulk('ann:1')}`);
      for (const words of ["'RANDOMKEY'", "'SORT', 'ann:list', 'GET', 'secret:*'"]) {
        expect(ann.lua(`return redis.call(${words})`, '0')).toMatch(/^-ERR The user executing the script can't access/);
      }
    });

    it('is refused a store that the rules do not allow', () => {
      const ann = loginWith('~* +@all resetstores store=other*');
      expect(ann.lua("return redis.call('GET', 'a')", '0')).toMatch(/^-NOPERM .* the 'default' store/);
    });

    it('follows a change of the rules', () => {
      const ann = loginWith('~* +@all');
      const set = () => ann.lua("return redis.call('SET', 'a', 1)", '0');
      expect(set()).toBe('+OK\r\n');
      client.call('ACL SETUSER ann -set');
      expect(set()).toMatch(/can't run this command/);
    });

    it('enters ACL LOG even if it catches the error, and publishes nothing', () => {
      const listener = clientOf(cluster);
      listener.call('PSUBSCRIBE *');
      const ann = loginWith('~ann:* +@all');
      expect(ann.lua("redis.pcall('GET', 'secret') redis.pcall('GET', 'secret') return 1", '0')).toBe(':1\r\n');
      const fields = ['reason', 'key', 'context', 'lua', 'object', 'secret', 'username', 'ann'].map(bulk).join('');
      expect(client.call('ACL LOG')).toContain(`*1\r\n*20\r\n${bulk('count')}:2\r\n${fields}`);
      expect(listener.call('PUNSUBSCRIBE')).not.toContain('secret');
    });
  });
});

describe.each(MODES)('a script in a full store (%s)', (mode) => {
  it('may read, and may write only with allow-oom', () => {
    const client = clientOf(deployment(mode));
    expect(client.call('STORE CREATE full MAXMEMORY 1mb POLICY noeviction', 'SELECT full')).toBe('+OK\r\n+OK\r\n');
    let count = 0;
    const set = (shebang: string) =>
      client.lua(`${shebang}return redis.call('SET', KEYS[1], ARGV[1])`, '1', `{k}${count++}`, 'x'.repeat(20_000));
    const replies = Array.from({ length: 60 }, () => set(''));
    expect([replies[0], replies[59]]).toEqual(['+OK\r\n', expect.stringMatching(/^-OOM/)]);
    expect(client.lua("return redis.call('STRLEN', KEYS[1])", '1', '{k}0')).toBe(':20000\r\n');
    expect(set('#!lua\n')).toMatch(/^-OOM/);
    expect(set('#!lua flags=allow-oom\n')).toBe('+OK\r\n');
  });

  it('follows the same rules with keys in several partitions', () => {
    const client = clientOf(deployment(mode));
    client.call('STORE CREATE full MAXMEMORY 1mb POLICY noeviction', 'SELECT full', 'RPUSH jobs 1 2');
    const keys = ['{a}', '{b}', '{c}', '{d}'];
    const value = 'x'.repeat(20_000);
    const lua = (source: string) => client.lua(source, '4', ...keys, value);
    const fill = `for i = 1, 60 do for _, key in ipairs(KEYS) do redis.call('SET', key .. i, ARGV[1]) end end return 1`;
    expect(lua(`#!lua flags=allow-oom\n${fill}`)).toBe(':1\r\n');
    const setAll = `for _, key in ipairs(KEYS) do redis.call('SET', key, ARGV[1]) end return 1`;
    expect([lua(setAll), client.call(['EXISTS', ...keys])]).toEqual([expect.stringMatching(/^-OOM/), ':0\r\n']);
    expect(lua(`return redis.pcall('SET', KEYS[1], ARGV[1]).err:sub(1, 3)`)).toBe(bulk('OOM'));
    expect(lua(`#!lua flags=allow-oom\n${setAll}`)).toBe(':1\r\n');
    expect(lua(`redis.call('LPOP', 'jobs') ${setAll}`)).toBe(':1\r\n');
    const setAtOnce = `return redis.call('MSET', KEYS[1], 1, KEYS[2], 1, KEYS[3], 1, KEYS[4], 1)`;
    expect([lua(setAtOnce), lua(`#!lua flags=allow-oom\n${setAtOnce}`)]).toEqual([
      expect.stringMatching(/^-OOM/),
      '+OK\r\n',
    ]);
  });

  describe('that Redis lets go on', () => {
    const KEYS = ['{a}', '{b}', '{c}', '{d}'];
    let client: ReturnType<typeof clientOf>;
    const lua = (source: string) => client.lua(source, '4', ...KEYS);
    beforeAll(() => {
      client = clientOf(deployment(mode));
      client.call('STORE CREATE full MAXMEMORY 1mb POLICY noeviction', 'SELECT full', 'RPUSH jobs 1 2', 'SADD tags x');
      const fill = `for i = 1, 200 do redis.call('SET', 'fill' .. i, string.rep('x', 20000)) end return 1`;
      expect(lua(`#!lua flags=allow-oom\n${fill}`)).toBe(':1\r\n');
    });
    beforeEach(() => void client.call(['DEL', ...KEYS]));

    it.each([
      ['found nothing', "redis.call('ZREMRANGEBYSCORE', KEYS[1], 0, 1)"],
      ['found nothing in several partitions', "redis.call('DEL', unpack(KEYS))"],
      ['found nothing in a loop', "for i = 1, 20 do redis.call(i < 20 and 'TTL' or 'PERSIST', KEYS[2]) end"],
      ['failed', "redis.pcall('LPOP', 'tags')"],
    ])('may write after a write that %s', (_, first) => {
      expect(client.lua(`${first} return redis.call('ZADD', KEYS[1], 5, 'now')`, '2', '{a}', '{a}2')).toBe(':1\r\n');
      expect(lua(`${first} return redis.call('MSET', KEYS[3], 1, KEYS[4], 1)`)).toBe('+OK\r\n');
    });

    it.each([
      ['a read', "redis.call('GET', KEYS[2])"],
      ['a message', "redis.call('PUBLISH', 'news', 1)"],
      ['a refused write', "redis.pcall('SET', KEYS[2], 1)"],
      ['a refused write to several partitions', "redis.pcall('MSET', KEYS[2], 1, KEYS[3], 1)"],
      ['a call with too few arguments', "redis.pcall('LPOP')"],
      ['an empty removal, if it has a shebang', "#!lua\nredis.call('DEL', KEYS[2])"],
    ])('may not write after %s', (_, first) => {
      expect(lua(`${first} return redis.call('SET', KEYS[1], 1)`)).toMatch(/^-OOM/);
      expect(client.call(['EXISTS', ...KEYS])).toBe(':0\r\n');
    });

    it.each([
      "'MSET', KEYS[1], 1, KEYS[2], 1, KEYS[3], 1",
      "'MSETNX', KEYS[1], 1, KEYS[2], 1, KEYS[3], 1",
      "'LMOVE', 'jobs', KEYS[1], 'LEFT', 'LEFT'",
      "'SUNIONSTORE', KEYS[1], 'tags', KEYS[2]",
      "'COPY', 'tags', KEYS[1]",
      "'SORT', 'jobs', 'STORE', KEYS[1]",
    ])('catches the OOM of %s, which changes nothing', (call) => {
      expect(lua(`return 'caught ' .. redis.pcall(${call}).err:sub(1, 3)`)).toBe(bulk('caught OOM'));
      expect(client.call(['EXISTS', ...KEYS], 'LLEN jobs')).toBe(':0\r\n:2\r\n');
    });
  });

  it('serves the new callers of a rate limiter only within the overdraft', () => {
    const transactions = { ...STORAGE_DEFAULTS.transactions, maxBytes: 1024 * 1024 };
    const client = clientOf(deployment(mode, {}, { storage: { transactions } }));
    client.call('STORE CREATE full MAXMEMORY 1mb POLICY noeviction', 'SELECT full');
    const limiter = `redis.call('ZREMRANGEBYSCORE', KEYS[1], 0, 1) redis.call('ZADD', KEYS[1], 5, string.rep('x', 50000)) return 1`;
    let served = 0;
    while (client.call(['SET', `{k}fill${served++}`, 'x'.repeat(50_000)]) === '+OK\r\n');
    served = 0;
    while (served < 200 && client.lua(limiter, '1', `{k}${served}`) === ':1\r\n') served++;
    expect(client.lua(limiter, '1', '{k}next')).toMatch(/^-OOM/);
    expect(served).toBeGreaterThan(2);
    expect(served).toBeLessThan(25);
  });
});

describe('the diagnostics', () => {
  const SET = "redis.log(redis.LOG_WARNING, 'a\\nb') return redis.call('SET', KEYS[1], 1)";

  it('show a script as one call of its command', () => {
    const cluster = deployment('standalone', { slowLogMicros: 0 });
    const [client, monitor] = [clientOf(cluster), clientOf(cluster)];
    monitor.call('MONITOR');
    client.call(['EVAL', SET, '1', 'a'], ['EVALSHA', shaOf(SET), '1', 'b'], ['EVALSHA', shaOf('other'), '0']);
    expect(monitor.socket.take()).toContain(`"EVALSHA" "${shaOf(SET)}" "1" "b"`);
    expect(client.call('SLOWLOG GET')).toContain(['EVALSHA', shaOf(SET), '1', 'b'].map(bulk).join(''));
    const stats = client.call('INFO commandstats');
    expect(stats).toMatch(/cmdstat_eval:calls=1,.*failed_calls=0/);
    expect(stats).toMatch(/cmdstat_evalsha:calls=2,.*failed_calls=1/);
    const logged = cluster.logger.lines.filter(({ message }) => message === 'a script logged a message');
    expect(logged.map(({ level, fields }) => [level, fields?.details])).toEqual(
      Array.from({ length: 2 }, () => ['WARN', { script: shaOf(SET), text: 'a\nb' }]),
    );
  });

  it('have no Lua debugger', () => {
    expect(clientOf(deployment('standalone')).call('SCRIPT DEBUG no', 'SCRIPT DEBUG sync', 'SCRIPT DEBUG x')).toBe(
      '+OK\r\n-ERR The Lua debugger is not supported\r\n-ERR Use SCRIPT DEBUG YES/SYNC/NO\r\n',
    );
  });

  it('list the changes of libraries as cluster events', () => {
    const client = clientOf(deployment('standalone'));
    client.call(['FUNCTION', 'LOAD', libraryOf('f', 'return 1')], 'FUNCTION DELETE f', 'SCRIPT FLUSH');
    const names = client.call('CLUSTER EVENTS TYPE script').match(/Library\w+|Scripts\w+/g);
    expect(names?.toSorted()).toEqual(['LibraryDeleted', 'LibraryLoaded', 'ScriptsFlushed']);
  });
});
