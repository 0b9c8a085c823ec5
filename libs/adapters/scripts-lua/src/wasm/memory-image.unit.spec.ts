// Restoring only the writable part of an image must leave the same memory as restoring all of it.

import { latin1Bytes } from '#libs/foundation/kernel';
import { scriptCode } from '#libs/testing/ports-contract';
import { RespOutput } from '../api/resp-output.js';
import { type CompiledCode, LuaInterpreter } from '../lua-interpreter.js';
import { LUA_DEFAULTS } from '../lua-options.js';

const output = new RespOutput(1 << 20);
const interpreter = new LuaInterpreter({ ...LUA_DEFAULTS, maxSteps: 3_000_000 }, output);
const { machine } = interpreter;
const reply = latin1Bytes('*2\r\n$1\r\na\r\n+OK\r\n');
const host = {
  call: ({ count }) => (count > 1 ? undefined : { buffer: reply, offset: 0, length: reply.length }),
  checkAccess: () => 'allowed',
  log: () => undefined,
};

const EVERY_TABLE =
  'for _, t in pairs({_G, redis, string, math, table, cjson, cmsgpack, bit, struct, os, getmetatable("")}) do';
const STATEMENTS = [
  'return {redis.call("x"), KEYS and KEYS[1], redis.sha1hex("a"), math.random(5)}',
  'redis.call("abandon", "here")',
  'error({err = "failed"})',
  'while true do end',
  'local function f() return 1 + f() end f()',
  'local function f(n) return n > 0 and 1 + f(n - 1) or 0 end f(200)',
  'local t = {} for i = 1, 50 do t[i] = "s" .. i end',
  'local t = {} for i = 1, 3000 do t[i] = "s" .. i end',
  'for i = 1, 200 do local t = {unpack({}, 1, 500)} end',
  'collectgarbage() collectgarbage()',
  'collectgarbage("step", 1)',
  'collectgarbage("setpause", 0) collectgarbage("restart") local t = {{}, {}}',
  'cjson.encode_max_depth(5) cjson.encode({string.rep("x", 3000)}) cjson.encode_keep_buffer(false) cjson.decode("[1]")',
  'cmsgpack.unpack(cmsgpack.pack({a = 1})) struct.pack("i", 1) string.format("%5.2f", 1)',
  'loadstring("local function nonsense() return redis, while_ end")()',
  'coroutine.wrap(function() for _ in pairs(math) do coroutine.yield() end end)()',
  `${EVERY_TABLE} local u = setmetatable({}, t) u.a = u.b local same = u == setmetatable({}, t) end`,
  `${EVERY_TABLE} pcall(rawset, t, next(t), 1) pcall(table.insert, t, 1) pcall(setmetatable, t, {}) pcall(function() t.a = 1 end) end`,
  'local json = cjson.new() json.encode_number_precision(3) json.decode(json.encode({"a"}))',
  'count = count + 1 state[1] = {} state.name = "x" .. count state.other = words()',
];
const LOCALS = 'local count, state, words = 0, {1, name = "n"}, ("a b c"):gmatch("%a")';

function expectWholeRestore(code: CompiledCode, functionName?: string): void {
  const words = {
    buffer: latin1Bytes('keyargument'),
    count: 2,
    offsets: Int32Array.of(0, 3),
    lengths: Int32Array.of(3, 8),
  };
  const run = { code: scriptCode(''), functionName, words, firstKey: 0, keyCount: 1, version: 2, seed: 1 };
  for (let round = 0; round < 3; round++) {
    output.reset();
    try {
      interpreter.run(code, run, host);
    } catch (exception) {
      expect(machine.reasonOf(exception)).toMatch(/abandoned|steps|stack/);
    }
  }
  const contents = () => {
    const heap = machine.bytes.subarray(machine.heapStart, machine.heapStart + machine.heapBytes);
    return Buffer.concat([machine.bytes.subarray(0, 1 << 16), heap]);
  };
  machine.steps.begin(Infinity);
  machine.restore(code.image);
  const restored = contents();
  code.image.restore(machine);
  expect(contents().findIndex((byte, at) => byte !== restored[at])).toBe(-1);
}

it.each(STATEMENTS)('undoes %s', (statements) => {
  expectWholeRestore(interpreter.compileScript(latin1Bytes(`${LOCALS} ${statements}`)));
  const library = `#!lua name=a\n${LOCALS} redis.register_function('f', function() ${statements} end)`;
  expectWholeRestore(interpreter.compileLibrary(latin1Bytes(library)), 'f');
});

it('does not copy the constants again for consecutive runs of a script', () => {
  const { image } = interpreter.compileScript(latin1Bytes('return "a constant"'));
  machine.restore(image);
  machine.restore(image);
  const at = Buffer.from(machine.bytes.buffer).indexOf('a constant', machine.heapStart);
  machine.bytes[at] = 0;
  machine.restore(image);
  expect(machine.bytes[at]).toBe(0);
});
