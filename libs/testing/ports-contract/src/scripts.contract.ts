// The contract suite for the Scripts port, and helpers that run scripts given as Latin-1 text.

import { latin1Bytes, latin1Text, sha1Hex } from '#libs/foundation/kernel';
import type {
  ScriptCode,
  ScriptHost,
  ScriptOutcome,
  ScriptResult,
  ScriptResumption,
  Scripts,
  ScriptWords,
} from '#libs/foundation/ports';

export interface ScriptCall {
  readonly keys?: readonly string[];
  readonly args?: readonly string[];
  readonly functionName?: string | undefined;
  readonly version?: 2 | 3;
  readonly seed?: number;
  /** Returns the reply to a command in RESP, or undefined to abandon the run. By default, every reply is OK. */
  readonly answer?: (command: string, version: 2 | 3) => string | undefined;
  readonly host?: Partial<ScriptHost>;
  readonly maxSteps?: number;
  readonly resumption?: ScriptResumption;
}

const textOf = (bytes: Uint8Array): string => latin1Text(bytes, 0, bytes.length);

function respOf({ buffer, count, offsets, lengths }: ScriptWords): string {
  const bulk = (i: number): string => `$${lengths[i]}\r\n${latin1Text(buffer, offsets[i], lengths[i])}\r\n`;
  return `*${count}\r\n${Array.from({ length: count }, (_, i) => bulk(i)).join('')}`;
}

export function scriptCode(text: string): ScriptCode {
  const source = latin1Bytes(text);
  return { sha: sha1Hex(source), source };
}

export function runScript(scripts: Scripts, code: string | ScriptCode, call: ScriptCall = {}): [ScriptOutcome, string] {
  const { outcome, reply } = scriptResult(scripts, code, call);
  return [outcome, latin1Text(reply.buffer, reply.offset, reply.length)];
}

export function scriptResult(scripts: Scripts, code: string | ScriptCode, call: ScriptCall): ScriptResult {
  const { keys = [], args = [], functionName, version = 2, seed = 0, answer = () => '+OK\r\n' } = call;
  const all = ['EVAL', ...keys, ...args];
  const lengths = Int32Array.from(all, (word) => word.length);
  let end = 0;
  const offsets = lengths.map((length) => (end += length) - length);
  const words = { buffer: latin1Bytes(all.join('')), count: all.length, offsets, lengths };
  const host: ScriptHost = {
    call: (command, replyVersion) => {
      const reply = answer(respOf(command), replyVersion);
      return reply === undefined ? undefined : { buffer: latin1Bytes(`:1${reply}`), offset: 2, length: reply.length };
    },
    checkAccess: () => 'allowed',
    log: () => undefined,
    ...call.host,
  };
  const run = { functionName, words, firstKey: 1, keyCount: keys.length, version, seed, maxSteps: call.maxSteps };
  return scripts.run({ ...run, code: typeof code === 'string' ? scriptCode(code) : code }, host, call.resumption);
}

export function scriptsContract(name: string, scripts: Scripts): void {
  const run = (code: string, call?: ScriptCall): [ScriptOutcome, string] => runScript(scripts, code, call);

  describe(`Scripts contract: ${name}`, () => {
    it('passes any bytes to the host and back', () => {
      const bytes = String.fromCharCode(...Array.from({ length: 256 }, (_, byte) => byte));
      for (const value of ['', bytes, bytes.repeat(2000)]) {
        const bulk = `$${value.length}\r\n${value}\r\n`;
        const commands: string[] = [];
        const answer = (command: string): string => (commands.push(command), bulk);
        const result = run('return redis.call("SET", KEYS[1], ARGV[1])', { keys: ['k'], args: [value], answer });
        expect(result).toEqual(['returned', bulk]);
        expect(commands).toEqual([`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${bulk}`]);
      }
    });

    it('passes the host the version chosen with setresp, for one run only', () => {
      const answer = (_: string, version: number): string => `:${version}\r\n`;
      const script = 'local before = redis.call("x") redis.setresp(3) return before * 10 + redis.call("x")';
      for (const version of [2, 3] as const) expect(run(script, { answer, version })).toEqual(['returned', ':23\r\n']);
    });

    it('distinguishes a returned error from a raised one', () => {
      const answer = (): string => '-NO way\r\n';
      expect(run('return redis.pcall("x")', { answer })).toEqual(['returned', '-NO way\r\n']);
      const script = '#!lua flags=no-writes\n\nredis.call("x")';
      const error = `-NO way script: ${scriptCode(script).sha}, on @user_script:3.\r\n`;
      expect(run(script, { answer })).toEqual(['raised', error]);
    });

    it.each([
      'redis.pcall("x")',
      'pcall(redis.call, "x")',
      'xpcall(function() redis.call("x") end, function() redis.call("handler") end)',
      'xpcall(error, function() redis.call("x") end)',
      'coroutine.resume(coroutine.create(function() pcall(redis.call, "x") end))',
      'pcall(table.sort, {3, 2, 1}, function() return redis.call("x") end)',
      'load(function() redis.call("x") end)',
    ])('abandons %s at once, and can run it again', (statement) => {
      const script = `${statement} redis.call("later") return 1`;
      let calls = 0;
      expect(run(script, { answer: () => void calls++ })).toEqual(['abandoned', '']);
      expect(calls).toBe(1);
      expect(run(script)).toEqual(['returned', ':1\r\n']);
    });

    it('passes an exception of the host to the caller, even through pcall', () => {
      const error = new RangeError('Maximum call stack size exceeded');
      const fail = (): never => {
        throw error;
      };
      const host = { call: fail, log: fail, checkAccess: fail };
      for (const call of ['redis.call, "x"', 'redis.log, 0, "x"', 'redis.acl_check_cmd, "x"']) {
        expect(() => run(`pcall(${call})`, { host })).toThrow(error);
      }
      expect(run('return 1')).toEqual(['returned', ':1\r\n']);
    });

    it('repeats a run exactly for the same seed', () => {
      const script = 'return {math.random(1e9), tostring({}), collectgarbage("count"), tostring(os.clock())}';
      const first = run(script, { seed: 7 });
      run('local t = {} for i = 1, 1e4 do t[i] = {} end math.randomseed(1)');
      expect(first[0]).toBe('returned');
      expect(run(script, { seed: 7 })).toEqual(first);
      expect(run(script, { seed: 8 })).not.toEqual(first);
    });

    it('keeps no state between the calls of a function', () => {
      const library =
        '#!lua name=counter\nlocal n = 0 redis.register_function("Next", function() n = n + 1 return n end)';
      for (const functionName of ['Next', 'NEXT'])
        expect(run(library, { functionName })).toEqual(['returned', ':1\r\n']);
      expect(run(library, { functionName: 'other' })).toEqual(['raised', '-ERR Function not found\r\n']);
    });

    it('returns the metadata of a library', () => {
      const lines: string[] = [];
      const library = scriptCode(`#!lua name=lib
        redis.log(redis.LOG_NOTICE, "loading", 1)
        redis.register_function("plain", function() end)
        redis.register_function{function_name = "named", callback = function() end, description = "text",
          flags = {"allow-oom", "no-writes"}}`);
      expect(scripts.loadLibrary(library, (level, message) => lines.push(`${level} ${textOf(message)}`))).toEqual({
        name: 'lib',
        functions: [
          { name: 'plain', description: undefined, flags: [] },
          { name: 'named', description: 'text', flags: ['no-writes', 'allow-oom'] },
        ],
      });
      expect(lines).toEqual(['notice loading 1']);
      expect(scripts.check(library)).toBe('ERR Unknown lua shebang option: name=lib');
    });

    it('checks a script without running it', () => {
      expect(scripts.check(scriptCode('while true do end'))).toBeUndefined();
      expect(scripts.check(scriptCode('\nreturn +'))).toMatch(/^ERR Error compiling script .*user_script:2:/);
    });

    it('asks the host about access', () => {
      const script = 'return {redis.acl_check_cmd("get", "k")}';
      expect(run(script, { host: { checkAccess: () => 'allowed' } })[1]).toBe('*1\r\n:1\r\n');
      expect(run(script, { host: { checkAccess: () => 'denied' } })[1]).toBe('*1\r\n$-1\r\n');
      expect(run(script, { host: { checkAccess: () => 'unknown-command' } })[1]).toMatch(/^-ERR Invalid command/);
      expect(run(script, { host: { checkAccess: () => 'wrong-arity' } })[1]).toMatch(/^-ERR Wrong number of args/);
    });
  });
}
