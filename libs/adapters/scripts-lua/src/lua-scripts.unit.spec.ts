// The limits, the sandbox and the cache of the Lua runtime. lua-scripts.int.spec.ts compares its API with Redis.

import { runScript, type ScriptCall, scriptCode, scriptsContract } from '#libs/testing/ports-contract';
import { LuaScripts } from './lua-scripts.js';

const scripts = new LuaScripts({ maxSteps: 3_000_000, maxMemoryBytes: 4 << 20 });
const run = (script: string, call?: ScriptCall) => runScript(scripts, script, call);

scriptsContract('Lua in WebAssembly', scripts);

describe('limits', () => {
  const STEPS = 'it exceeded the limit of 3000000 steps (scripts.max_steps)';
  const MEMORY = 'it exceeded the limit of 4194304 bytes (scripts.max_memory)';
  const STACK = 'stack overflow';
  const TREE = 'local t = {1} for i = 1, 15 do t = {t, t, t, t} end';
  const MEBIBYTE = 'local s = "x" for i = 1, 20 do s = s .. s end';

  it.each([
    ['while true do end', STEPS],
    ['while true do pcall(error) end', STEPS],
    ['while true do redis.call("ping") end', STEPS],
    ['while true do redis.log(0, "") end', STEPS],
    ['coroutine.resume(coroutine.create(function() while true do end end))', STEPS],
    ['string.find(string.rep("a", 5000), ".-.-.-.-b")', STEPS],
    ['string.match(string.rep("a", 5000), "a*a*a*a*b")', STEPS],
    ['string.gsub(string.rep("a", 5000), "a-a-a-b", "")', STEPS],
    ['string.gmatch(string.rep("a", 5000), "a-a-a-b")()', STEPS],
    ['string.rep("", 2^31 - 1)', STEPS],
    ['local t = {} for i = 1, 5e4 do t[i] = -i end table.sort(t)', STEPS],
    [`${TREE} cjson.encode(t)`, STEPS],
    [`${TREE} cmsgpack.pack(t)`, STEPS],
    ['local t = {} for i = 1, 1e9 do t[i] = coroutine.create(function() end) end', MEMORY],
    [`${MEBIBYTE} local t = s .. s .. s .. s .. s .. s .. s .. s`, MEMORY],
    [`${MEBIBYTE} table.concat({s, s, s, s, s, s, s, s, s})`, /limit of/],
    [`${MEBIBYTE} redis.call("x", s, s, s, s, s, s, s, s, s)`, MEMORY],
    [`${MEBIBYTE} struct.pack("sssssssss", s, s, s, s, s, s, s, s, s)`, /limit of/],
    ['local function f() return 1 + f() end f()', STACK],
    ['local function f() string.gsub("a", "a", f) end f()', STACK],
    ['local function f() pcall(f) end f()', STACK],
    ['local function f() coroutine.wrap(f)() end f()', STACK],
    ['string.find(string.rep("a", 1e5), string.rep("a?", 1e5))', STACK],
  ])('stops %s, and pcall cannot catch that', (statements, reason) => {
    const [outcome, reply] = run(`pcall(function() ${statements} end) return 1`);
    expect(outcome).toBe('stopped');
    if (typeof reason === 'string') expect(reply).toBe(`-ERR Script stopped: ${reason}\r\n`);
    else expect(reply).toMatch(reason);
    expect(run('return cjson.encode({redis.call("x").ok})')).toEqual(['returned', '$6\r\n["OK"]\r\n']);
  });

  it.each([
    ['local t = {} t[1] = t return t', /nested more than 60 levels/],
    ['local t = {} t.map = {[t] = t} return t', /nested more than 60 levels/],
    [`${TREE} return t`, /scripts.max_steps/],
  ])('stops %s', (script, error) => {
    expect(run(script)).toEqual(['stopped', expect.stringMatching(error)]);
  });

  it.each([
    ['local t = {} t[1] = t return cjson.encode(t)', /excessive nesting/],
    ['return cjson.decode(string.rep("[", 2000))', /too many nested/],
    ['return cmsgpack.unpack(string.rep("\\145", 2e4))', /stack overflow/],
  ])('raises an ordinary error for %s, as Redis does', (script, error) => {
    expect(run(script)).toEqual(['raised', expect.stringMatching(error)]);
  });

  it("ends a cyclic cjson.encode without a depth limit at Lua's stack limit or at Node's", () => {
    const [outcome, reply] = run('cjson.encode_max_depth(1e9) local t = {} t[1] = t return cjson.encode(t)');
    expect(`${outcome} ${reply}`).toMatch(/^(raised .*excessive nesting|stopped .*stack overflow)/);
  });

  it('stops at the same point in every run', () => {
    const callsBeforeStop = (): number => {
      let calls = 0;
      run('local t = {} while true do t[#t + 1] = {redis.call("x")} end', { answer: () => `:${calls++}\r\n` });
      return calls;
    };
    const first = callsBeforeStop();
    run(`${MEBIBYTE} while true do s = s .. s end`);
    expect(first).toBeGreaterThan(1000);
    expect(callsBeforeStop()).toBe(first);
  });

  it('collects garbage, so a script may allocate more than the limit in total', () => {
    const script = 'for i = 1, 300 do local t = {unpack({}, 1, 4000)} end return 1';
    const patient = new LuaScripts({ maxMemoryBytes: 2 << 20 });
    expect(runScript(patient, script)).toEqual(['returned', ':1\r\n']);
  });

  it('stops a script whose argument or command reply does not fit', () => {
    const small = new LuaScripts({ maxMemoryBytes: 1 << 20 });
    const large = 'x'.repeat(1 << 20);
    const stopped = ['stopped', expect.stringContaining('scripts.max_memory')];
    expect(runScript(small, 'return 1', { args: [large] })).toEqual(stopped);
    expect(runScript(small, 'redis.pcall("x")', { answer: () => `$${large.length}\r\n${large}\r\n` })).toEqual(stopped);
  });

  it('limits the loading of a library and the compilation of a script', () => {
    expect(scripts.loadLibrary(scriptCode('#!lua name=a\nwhile true do end'))).toBe(`ERR Script stopped: ${STEPS}`);
    expect(scripts.check(scriptCode(`return ${'x+'.repeat(200_000)}1`))).toBe(`ERR Script stopped: ${STEPS}`);
    expect(scripts.check(scriptCode(`return ${'('.repeat(1000)}`))).toMatch(/too many syntax levels/);
  });
});

describe('sandbox', () => {
  it('offers only these globals', () => {
    const script =
      'local t = {} for name in pairs(_G) do t[#t + 1] = name end table.sort(t) return table.concat(t, " ")';
    expect(run(script)[1].split('\r\n')[1]).toBe(
      'ARGV KEYS _G _VERSION assert bit cjson cmsgpack collectgarbage coroutine error gcinfo getmetatable ' +
        'ipairs load loadstring math next os pairs pcall rawequal rawget rawset redis select server ' +
        'setmetatable string struct table tonumber tostring type unpack xpcall',
    );
    expect(run('return {next(os), (next(os, "clock"))}')[1]).toBe('*1\r\n$5\r\nclock\r\n');
  });

  it('makes every table that is reachable from the globals read-only', () => {
    const walk = `
      local seen, writable = {}, {}
      local function visit(path, value)
        if type(value) ~= 'table' or seen[value] then return end
        seen[value] = true
        if pcall(rawset, value, 'probe', 1) then writable[#writable + 1] = path end
        for key, field in pairs(value) do visit(key, field) end
        visit(path .. ' metatable', getmetatable(value))
      end
      visit('globals', _G) visit('strings', getmetatable(''))
      table.sort(writable)
      return table.concat(writable, ' ')`;
    expect(run(walk)[1]).toBe('$9\r\nARGV KEYS\r\n');
    const library = `#!lua name=a\nredis.register_function('f', function() ${walk} end)`;
    expect(run(library, { functionName: 'f' })[1]).toBe('$0\r\n\r\n');
  });

  it('does not load bytecode', () => {
    expect(run('return type(loadstring(string.dump(function() end)))')[1]).toBe('$3\r\nnil\r\n');
    expect(scripts.check(scriptCode('\x1bLuaQ\0\x01\x04\x04\x04\x08\0'))).toMatch(/unexpected symbol/);
  });

  it('forgets the settings of cjson', () => {
    const script = 'local before = cjson.encode(1/3) cjson.encode_number_precision(2) return before';
    for (let i = 0; i < 2; i++) expect(run(script)[1]).toBe('$16\r\n0.33333333333333\r\n');
  });

  it('reports an error table without a text', () => {
    expect(run('error({})')).toEqual(['raised', expect.stringMatching(/^-ERR unknown error script: /)]);
  });

  it('refuses a call from its own host', () => {
    expect(() => run('redis.call("x")', { answer: () => run('return 1')[1] })).toThrow(/must not call/);
    expect(run('return 1')[0]).toBe('returned');
  });
});

describe('replies that few commands give', () => {
  it.each([
    ['(12345678901234567890123\r\n', '$23\r\n12345678901234567890123\r\n'],
    ['=8\r\ntxt:a\r\nb\r\n', '$4\r\na\r\nb\r\n'],
    ['#t\r\n', ':1\r\n'],
    ['#f\r\n', ':0\r\n'],
    [',-inf\r\n', '$4\r\n-inf\r\n'],
  ])('converts %j for both versions', (reply, asResp2) => {
    const script = 'redis.setresp(3) return redis.call("x")';
    expect(run(script, { answer: () => reply, version: 3 })[1]).toBe(reply);
    expect(run(script, { answer: () => reply, version: 2 })[1]).toBe(asResp2);
  });

  it('writes a big number that is not a number as a string', () => {
    expect(run('return {big_number = "a\\nb"}', { version: 3 })[1]).toBe('$3\r\na b\r\n');
  });

  it('skips attributes', () => {
    expect(run('return redis.call("x")', { answer: () => '|1\r\n+a\r\n:1\r\n:5\r\n' })[1]).toBe(':5\r\n');
  });
});

it('compiles a script again only after the cache has evicted it, least recently used first', () => {
  const cached = new LuaScripts({ compiledCacheBytes: 80_000 });
  const compiled: number[] = [];
  for (const number of [1, 2, 1, 2, 1, 3, 1, 2]) {
    const { sha, source } = scriptCode(`return ${number}`);
    const code = {
      sha,
      get source() {
        compiled.push(number);
        return source;
      },
    };
    expect(runScript(cached, code)[1]).toBe(`:${number}\r\n`);
  }
  expect(compiled).toEqual([1, 2, 3, 2]);
});

describe('images', () => {
  it.each([0, 100, 3000])('do not depend on what other runs leave in free memory (%i constants)', (count) => {
    // Compiling the constants leaves free chunks in the heap, which the loop then allocates.
    const constants = Array.from({ length: count }, (_, i) => `"c${i}"`).join();
    const script = `local t = {${constants}}
      for i = 1, 300 do t[#t + 1] = string.rep("x", i * 7) end
      collectgarbage()
      return #table.concat(t)`;
    const expected = ['returned', `:${constants.replaceAll(/[",]/g, '').length + (7 * 300 * 301) / 2}\r\n`];
    for (const byte of [255, 0, 3]) {
      expect(run(script)).toEqual(expected);
      expect(run(`local t = {} for i = 1, 900 do t[i] = string.rep("\\${byte}", i) end`)[0]).toBe('returned');
    }
  });
});
