// Every run begins with the memory of its image, whatever earlier runs did.
import fc from 'fast-check';
import { latin1Bytes } from '#libs/foundation/kernel';
import { scriptResult } from '#libs/testing/ports-contract';
import { RespOutput } from '../api/resp-output.js';
import { LuaInterpreter } from '../lua-interpreter.js';
import { LUA_DEFAULTS } from '../lua-options.js';

const MAX_STEPS = 5e7;

const output = new RespOutput(1 << 20);
const interpreter = new LuaInterpreter({ ...LUA_DEFAULTS, maxMemoryBytes: 16 << 20 }, output);
const { machine } = interpreter;

/** Each statement changes another kind of object. `state` is a table and `count` a number. */
const STATEMENTS = {
  nothing: '',
  upvalue: 'count = count + 1',
  table: 'state[#state + 1] = ARGV[1] state.field = {}',
  words: 'KEYS[5] = 1 ARGV.name = 2 setmetatable(KEYS, {__index = state})',
  iterator: 'state.words()',
  coroutine: 'state.thread()',
  environment: 'pcall(function() setfenv(state.closure, {}) end)',
  json: 'cjson.encode_max_depth(7) cjson.encode_number_precision(3) cjson.encode({1.23456, state.text})',
  metamethodCache: 'local _ = setmetatable({}, math).missing',
  readOnly: 'pcall(rawset, math, "pi", 3) pcall(table.insert, string, 1) pcall(setmetatable, _G, {})',
  collection: 'collectgarbage()',
  collectionStep: 'collectgarbage("step", 1)',
  garbage: 'for i = 1, 40 do string.rep(i, 30000) end',
  strings: 'local all = {} for i = 1, 3000 do all[i] = "s" .. i end',
  deepCalls: 'local function f(n) return n > 0 and 1 + f(n - 1) or 0 end f(500)',
  compiling: 'loadstring("return {1, 2}")()',
  command: 'redis.call("x", count)',
  abandoned: 'redis.call("abandon")',
  error: 'error("failed")',
  endless: 'while true do end',
};

const PRELUDE = `local count, state = 0, {text = "a constant of the script", closure = function() end}`;
const STATEFUL = `state.words = string.gmatch("a b c", "%a") state.thread = coroutine.wrap(function() while true do coroutine.yield() end end)`;
/** The clock counts steps, and an address shows the state of the allocator. */
const EPILOGUE = 'return {count, #state, os.clock() * 1e9, tostring({})}';

function compile(kind: 'script' | 'function', statements: readonly string[]) {
  const body = `${statements.join(' do end ')} do end ${EPILOGUE}`;
  // A library cannot use the standard functions while it loads, so each run creates the iterators.
  const code =
    kind === 'script'
      ? interpreter.compileScript(latin1Bytes(`${PRELUDE} ${STATEFUL} ${body}`))
      : interpreter.compileLibrary(
          latin1Bytes(
            `#!lua name=l\n${PRELUDE} redis.register_function("f", function(KEYS, ARGV) ${STATEFUL} ${body} end)`,
          ),
        );
  if (typeof code === 'string') throw new Error(code);
  return code;
}

function run(code, args = ['value']): string {
  let result = '';
  const scripts = {
    run(call, host) {
      output.reset();
      try {
        result = interpreter.run(code, call, host) ?? Buffer.from(output.buffer).toString('latin1', 0, output.length);
      } catch (exception) {
        if (machine.reasonOf(exception) === undefined) throw exception;
        result = machine.reasonOf(exception);
      }
    },
  };
  const answer = (command: string) => (command.includes('abandon') ? undefined : '+OK\r\n');
  scriptResult(scripts, '', { keys: ['key'], args, functionName: code.library && 'f', answer, maxSteps: MAX_STEPS });
  return result;
}

function expectRestored(code): void {
  machine.steps.begin(MAX_STEPS);
  machine.restore(code.image);
  const contentsOf = ({ parts }) => parts.map((part) => [part.address, Buffer.from(part.contents).toString('base64')]);
  expect(contentsOf(machine.capture())).toEqual(contentsOf(code.image));
}

/** Overwrites a string constant, as a memory error in Lua could. */
function damageConstant(code): void {
  const memory = Buffer.from(machine.bytes.buffer);
  // Memory that the compiler has freed can hold further copies of the text.
  const addresses = code.image.parts.flatMap(({ address, contents }) =>
    Array.from(
      Buffer.from(contents)
        .toString('latin1')
        .matchAll(/middle/g),
      ({ index }) => address + index,
    ),
  );
  expect(addresses).not.toEqual([]);
  for (const address of addresses) memory.write('M', address);
}

describe.each(['script', 'function'] as const)('repeated runs of a %s', (kind) => {
  it.each(Object.entries(STATEMENTS))('leave nothing behind: %s', (_, statement) => {
    const code = compile(kind, [statement]);
    const results = Array.from({ length: 5 }, () => run(code));
    expect(results).toEqual(results.map(() => results[0]));
    expectRestored(code);
  });

  it('do not see a constant that an earlier run has damaged', () => {
    const constant = `${'-'.repeat(64)}middle${'-'.repeat(64)}`;
    const code = compile(kind, [`do return "${constant}" end`]);
    for (let i = 0; i < 5; i++) {
      expect(run(code)).toContain(constant);
      damageConstant(code);
    }
  });
});

it('restores each image in any order of runs and compilations', () => {
  const statements = fc.array(
    fc.constantFrom(...Object.values(STATEMENTS).filter((each) => each !== STATEMENTS.endless)),
    { maxLength: 3 },
  );
  const program = fc.tuple(fc.constantFrom('script' as const, 'function' as const), statements);
  const step = fc.record({
    pick: fc.nat(2),
    runs: fc.nat(4),
    words: fc.constantFrom(1, 1, 1, 2_000),
    compiles: fc.boolean(),
  });
  fc.assert(
    fc.property(
      fc.array(program, { minLength: 1, maxLength: 3 }),
      fc.array(step, { maxLength: 8 }),
      (programs, steps) => {
        const codes = programs.map(([kind, body]) => compile(kind, body));
        for (const { pick, runs, words, compiles } of steps) {
          const code = codes[pick % codes.length];
          if (compiles) compile('script', []);
          const args = Array.from({ length: words }, (_, i) => `word ${i}`);
          for (let i = 0; i < runs; i++) run(code, args);
          expectRestored(code);
        }
      },
    ),
    { numRuns: 60 },
  );
});
