// `import --check` with real servers and the files that they write.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { RdbFileWriter } from '#libs/protocol/rdb';
import { encodeCommand } from '#libs/protocol/resp';
import { Rig } from '../../../../test/migration/rig.js';
import { describeWith, findProgram } from '../../../../test/support/prerequisites.js';
import { RealRedis } from '../../../../test/support/real-redis.js';
import { checkWith, expectMemoryEstimate } from './check.support.spec.js';
import { startImport } from './start-job.js';

const folder = mkdtempSync(join(tmpdir(), 'hc-check-'));
afterAll(() => rmSync(folder, { recursive: true }));

const LONG_KEY = 'k'.repeat(70_000);
const LONG_KEY_PROBLEM = /Problem: a key may have at most 65,536 bytes: 1 key, such as "k{60}"\.\.\. in database 2\n/;

/** Runs the command without a target. */
async function check(source: string, flags = {}): Promise<{ code: number; output: string }> {
  let output = '';
  const writes = [process.stdout, process.stderr].map((stream) =>
    mock.method(stream, 'write', (text: string) => Boolean((output += text))),
  );
  try {
    const all = { check: true, consistency: 'quorum', retrySeconds: '5', stateFile: join(folder, 'state'), ...flags };
    const code = await startImport([source], all);
    return { code, output };
  } finally {
    for (const write of writes) write.mock.restore();
  }
}

describe.each(['redis-server', 'redis-server-8', 'valkey-server'])('%s', (program) => {
  describeWith([program], 'as the source', () => {
    let server: RealRedis;
    let url: string;
    const run = (...lines: string[]) => server.run(lines.map((line) => line.split(' ')));
    const info = async (pattern: RegExp) => pattern.exec((await run('INFO everything'))[0])![1];
    const saved = async () => join((await run('SAVE', 'CONFIG GET dir'))[1].split('\r\n')[4], 'dump.rdb');
    beforeEach(async () => {
      server = await RealRedis.start(findProgram(program).path);
      url = `redis://127.0.0.1:${server.port}`;
      await run(
        'SET a 1 EX 5000',
        'HSET b f v',
        'XADD c * f v',
        'CLIENT LIST',
        'ACL SETUSER ann on >secret ~a* +@read',
      );
    });
    afterEach(() => server.stop());

    it('passes with ordinary data and settings, and is not changed', async () => {
      const file = await saved();
      for (const source of [url, url, file]) {
        expect(await check(source)).toEqual({ code: 0, output: expect.stringContaining('3 keys can be imported') });
      }
      expect(await info(/rdb_changes_since_last_save:(\d+)/)).toBe('0');
    });

    it('has all its problems listed at once', async () => {
      await run('SELECT 2', `SET ${LONG_KEY} 1`, `XGROUP CREATE s ${'g'.repeat(2_000)} 0 MKSTREAM`, 'PFSELFTEST');
      await run(`ACL SETUSER many on >secret ~${'x'.repeat(5_000)}`, 'CONFIG SET min-replicas-to-write 1');
      const { code, output } = await check(url);
      expect(code).toBe(1);
      expect(output).toMatch(LONG_KEY_PROBLEM);
      expect(output).toContain('may have at most 1,024 bytes: 1 key, such as "s" in database 2');
      expect(output).toMatch(/Problem: min-(replicas|slaves)-to-write: it cannot be ignored safely/);
      expect(output).toMatch(/Problem: .*\(user many\)/);
      expect(output).toContain('the check has found 4 problems');
      expect(output).not.toContain('secret');
      const file = await saved();
      expect(await check(file)).toEqual({ code: 1, output: expect.stringMatching(LONG_KEY_PROBLEM) });
      expect((await check(file, { database: '0' })).code).toBe(0);
    });

    it('says what a restricted user cannot check', async () => {
      await run('ACL SETUSER mover on >pw ~* +@read +@connection +info +function|list');
      const { code, output } = await check(url.replace('//', '//mover:pw@'));
      expect([code, output]).toEqual([0, expect.stringMatching(/CONFIG GET \* was not checked: NOPERM.*\n.*ACL LIST/)]);
    });

    if (program !== 'redis-server-8') return;
    it('would lose the function libraries that its user may not list', async () => {
      await run('ACL SETUSER mover on >pw ~* +@read +@connection +info');
      const restricted = url.replace('//', '//mover:pw@');
      expect((await check(restricted)).code).toBe(0);
      await server.run([['FUNCTION', 'LOAD', "#!lua name=a\nredis.register_function('f', function() end)"]]);
      expect(await check(restricted)).toEqual({
        code: 1,
        output: expect.stringContaining('Problem: 1 function library would be left out'),
      });
      expect((await check(restricted, { skipFunctions: true })).code).toBe(0);
    });

    it('has its unsupported types and commands counted, also in its files', async () => {
      await run('CONFIG SET appendonly yes appendfsync always');
      while ((await info(/aof_rewrite_in_progress:(\d)/)) !== '0');
      await run(...[1, 2, 3, 4].map((n) => `ARSET array${n} 0 x`));
      const types = /RDB type 28 \(array\) is not supported: 4 keys, such as ("array\d"(, |\n)){3}/;
      const { code, output } = await check(url);
      expect([code, output]).toEqual([1, expect.stringMatching(types)]);
      expect(output).toContain('Problem: HyperCache lacks the command ARSET: 4 calls\n');
      const file = await saved();
      expect(await check(file)).toEqual({ code: 1, output: expect.stringMatching(types) });
      expect(await check(join(file, '../appendonlydir'))).toEqual({
        code: 1,
        output: expect.stringMatching(
          /ARSET cannot be replayed: 4 calls, such as "array1"[^]*3 keys .* 4 later commands/,
        ),
      });
    });
  });
});

describe('files', () => {
  function file(bytes: Uint8Array): string {
    writeFileSync(join(folder, 'file'), bytes);
    return join(folder, 'file');
  }

  it.each([
    [[['SET', LONG_KEY, '1']], 1, 'also in a command: 1 call'],
    [[['RESTORE', 'key', '0', 'damaged']], 1, 'RESTORE: the payload is too short'],
    [[['CLUSTER', 'RESET']], 1, 'CLUSTER cannot be replayed'],
    [
      [
        ['SELECT', '250'],
        ['INCR', 'a'],
      ],
      1,
      'databases allows at most 250',
    ],
    [
      [
        ['SELECT', '16'],
        ['INCR', 'a'],
        ['SCRIPT', 'FLUSH'],
      ],
      0,
      'needs the setting databases 17',
    ],
  ])('have their commands checked (%#)', async (commands, code, text) => {
    const path = file(Buffer.concat(commands.map((words) => encodeCommand(words))));
    expect(await check(path)).toEqual({ code, output: expect.stringContaining(text) });
  });

  it.each([
    ['\x02\x00', 0],
    ['\x02\x01\x05\x04idx\x00', 1],
  ])('lose indexes only if the section of the search module has any (%j)', async (fields, code) => {
    const module = `\xf7\x81${Buffer.from('ft_index0AAA', 'base64url').toString('latin1', 0, 8)}\x02\x01${fields}\x00`;
    const result = await check(file(Buffer.from(`REDIS0012${module}\xff${'\0'.repeat(8)}`, 'latin1')));
    expect([result.code, result.output.includes('search indexes are left out')]).toEqual([code, code === 1]);
  });

  it('fail if they are damaged', async () => {
    const path = file(new RdbFileWriter().finish().subarray(0, -3));
    expect(await check(path)).toEqual({ code: 1, output: expect.stringContaining('the file ends before') });
  });
});

describe('with a target', () => {
  it("lists what the target would refuse, names the source's indexes, and writes nothing", async () => {
    const [source, target] = [new Rig('cluster', { databases: 20 }), new Rig()];
    source.call(
      'FT.CREATE people SCHEMA name TAG',
      'SELECT 19',
      'SETRANGE a 900000 x',
      'COPY a c',
      'SETRANGE b 2000000 x',
    );
    source.advance(2_000);
    target.call('STORE ALTER default POLICY lru MAXMEMORY 1048576', 'SET kept 1');
    target.fault = (request, replies) =>
      request.includes('proto-max') ? '*2\r\n$18\r\nproto-max-bulk-len\r\n$7\r\n1048576\r\n' : replies;
    await expect(checkWith(target, source)).rejects.toThrow('6 problems');
    for (const text of [
      'a string may have at most 1,048,576 bytes (limits.max_value_bytes): 1 key, such as "b" in database 19',
      'FT.CREATE: people',
      'raise the setting databases (cluster.databases) to 20',
      'the store default evicts keys',
      'the store default has 1 key;',
      'has 1 MiB free, but 1 replica would need about 1.8 MiB',
    ])
      expect(target.output).toContain(text);
    expect(target.call('DBSIZE')).toBe(':1\r\n');
    await expect(checkWith(target, source, { store: 'other' })).rejects.toThrow('problems');
    expect(target.output).toContain('has no store other');
  });

  it('estimates the memory of a list within a quarter', () => expectMemoryEstimate("'RPUSH', 'key', text"));
});
