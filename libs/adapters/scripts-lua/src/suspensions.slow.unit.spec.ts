// Runs that are abandoned at a call and continue later, and runs that are polled.
import { runScript, scriptResult } from '#libs/testing/ports-contract';
import { LuaScripts } from './lua-scripts.js';

const scripts = new LuaScripts({ maxMemoryBytes: 8 << 20 });
const replyTo = (command: string): string => (command.includes('bad') ? '-NO way\r\n' : `:${command.length}\r\n`);

/** Suspends at every call. Returns the outcome, the reply and the commands. */
function runWithPauses(source: string, keepsFrom: boolean, between = (_from): unknown => undefined) {
  const commands: string[] = [];
  for (let from; ;) {
    let mayAnswer = from !== undefined;
    const answer = (command: string, version: number) => {
      if (!mayAnswer) return undefined;
      mayAnswer = false;
      commands.push(`${version} ${command}`);
      return replyTo(command);
    };
    const { outcome, reply, suspension } = scriptResult(scripts, source, {
      answer,
      resumption: { from, keepsFrom, suspends: true },
    });
    if (suspension === undefined)
      return [outcome, Buffer.from(reply.buffer).toString('latin1', 0, reply.length), commands];
    between((from = suspension));
  }
}

describe.each([
  'local t = {} for i = 1, 20 do t[i] = redis.call("x", string.rep("a", i)) end return t',
  'local function f(n, ...) if n == 0 then return redis.call("x", ...) end return f(n - 1, n, ...) end return {f(3), f(30)}',
  'local function f(n) if n == 0 then return 0 end return redis.call("x", n) + f(n - 1) end return f(300)',
  'redis.setresp(3) redis.call("x", math.random(1e6)) return {redis.call("x", math.random(1e6)), math.random(1e6)}',
  'local a = redis.pcall("bad") return {a.err, redis.call("x")}',
  'redis.call("x")\nredis.call("bad")',
  'redis.call("x")\nlocal t\nreturn t.field',
  'return {pcall(redis.call, "x")}',
  'return {select(2, pcall(redis.call, "bad")), select(2, pcall(pcall, redis.call, "x"))}',
  'local n = 0 local ok, e = pcall(function() n = redis.call("x") pcall(function() redis.call("bad") end) redis.call("x", n) error("late") end) redis.call("x", e) return {n, e}',
  'pcall(function() redis.call("x") end)\nerror("outside")',
  'local t = {} for i = 1, 200 do t[i % 7] = string.rep(redis.call("x", i), 9000) end return #t[1]',
  'redis.call("x") coroutine.yield()',
  'redis.call("x") local f = coroutine.wrap(function() coroutine.yield(5) end) redis.call("x") return f()',
])('%s', (source) => {
  const direct = () => {
    const commands: string[] = [];
    const answer = (command: string, version: number) => (commands.push(`${version} ${command}`), replyTo(command));
    return [...runScript(scripts, source, { answer }), commands];
  };

  it('continues in place', () => expect(runWithPauses(source, false)).toEqual(direct()));

  it('continues after other scripts have run', () => {
    expect(runWithPauses(source, false, () => runScript(scripts, 'return {math.random()}'))).toEqual(direct());
  });

  it('continues after a run from the same suspension with other replies', () => {
    const runAhead = (from): unknown =>
      runScript(scripts, source, { answer: () => ':1\r\n', resumption: { from, keepsFrom: true, suspends: false } });
    expect(runWithPauses(source, false, runAhead)).toEqual(direct());
  });
});

it.each([
  'xpcall(function() redis.call("x") end, error)',
  'coroutine.wrap(function() redis.call("x") end)()',
  'for _ in function() redis.call("x") end do end',
  'return setmetatable({}, {__index = function() redis.call("x") end}).field',
  'table.sort({1, 2}, function() redis.call("x") end)',
])('has no suspension in %s', (source) => {
  expect(runWithPauses(source, false)).toEqual(['abandoned', '', []]);
});

it('continues after another script has made the runtime replace its interpreter', () => {
  const exhaust = () => expect(runScript(scripts, 'return string.rep("x", 2^24)')[0]).toBe('stopped');
  expect(runWithPauses('return redis.call("x") + redis.call("x")', false, exhaust).slice(0, 2)).toEqual([
    'returned',
    ':22\r\n',
  ]);
});

it('counts the steps of a run across its suspensions', () => {
  const source = 'while true do redis.call("x") for i = 1, 1e6 do end end';
  expect(runWithPauses(source, false).slice(0, 2)).toEqual(['stopped', expect.stringContaining('30000000 steps')]);
});

it.each([
  'while true do pcall(function() while true do end end) end',
  'string.find(string.rep("a", 5000), ".-.-.-.-b")',
])('polls the host during %s, beyond the default limit on steps', (source) => {
  let polls = 0;
  const host = { mayContinue: () => ++polls < 130 };
  expect([...runScript(scripts, source, { host, maxSteps: Infinity }), polls]).toEqual(['abandoned', '', 130]);
});
