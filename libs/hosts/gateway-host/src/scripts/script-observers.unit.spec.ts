/** What a script sees of the server, and what MONITOR and HOTKEYS see of a script. */
import { mock } from 'node:test';
import { ALL_COMMANDS } from '#libs/commands';
import { GatewayDiagnostics } from '../diagnostics/gateway-diagnostics.js';
import { parsed } from '../diagnostics.support.spec.js';
import { bulk, clientOf, deployment, MODES } from './script-rig.support.spec.js';

const linesOf = (text: string) => text.split('\r\n').flatMap((line) => /\[(\d+) lua\] .*/.exec(line)?.[0] ?? []);

describe.each(MODES)('a script (%s)', (mode) => {
  let cluster: ReturnType<typeof deployment>;
  let client: ReturnType<typeof clientOf>;
  beforeAll(() => void (cluster = deployment(mode)));
  beforeEach(() => {
    client = clientOf(cluster);
    client.call('FLUSHALL', 'CONFIG RESETSTAT');
    cluster.advance(2000);
  });

  function monitored(run: () => void): string[] {
    const watcher = clientOf(cluster, mode === 'cluster' ? 'g2' : 'g1');
    watcher.call('MONITOR');
    run();
    cluster.advance(10);
    return linesOf(watcher.call('RESET'));
  }

  it('gets the same reports as a client', () => {
    const listeners = [...cluster.gateways.keys()].map((gatewayId) => clientOf(cluster, gatewayId));
    for (const listener of listeners) listener.call('SUBSCRIBE news', 'PSUBSCRIBE n*');
    cluster.advance(1000);
    const helps = ALL_COMMANDS.filter(({ name }) => name.endsWith('|help')).map(({ name }) => name.replace('|', ' '));
    for (const command of [
      ...['channels', 'numsub news none', 'numpat', 'shardchannels', 'shardnumsub a'].map((rest) => `pubsub ${rest}`),
      ...['count', 'list', 'info get', 'docs get', 'getkeys get k'].map((rest) => `command ${rest}`),
      ...['keyslot k', 'myid', 'slots', 'shards', 'info', 'nodes'].map((rest) => `cluster ${rest}`),
      ...['lastsave', 'info cluster', ...helps],
    ]) {
      const inScript = client.lua('return redis.pcall(unpack(ARGV))', '0', ...command.split(' '));
      expect([command, inScript]).toEqual([command, client.call(command)]);
    }
    for (const listener of listeners) listener.call('RESET');
  });

  it('stays atomic and in order when it calls INFO', () => {
    const script = "redis.call('INCR', KEYS[1]) redis.call('INFO') return redis.call('INCR', KEYS[1])";
    expect(client.call(['EVAL', script, '1', 'n'], 'INCR n')).toBe(':2\r\n:3\r\n');
  });

  it('can store a report that changes with time', () => {
    const script = `local stats = redis.call('INFO', 'everything')
      for i = 1, 5 do redis.call('SET', 'k' .. i, stats) end return redis.call('GET', 'k1') == stats`;
    expect(client.lua(script, '0')).toBe(':1\r\n');
  });

  it('needs the right to call INFO', () => {
    client.call('ACL SETUSER ann on >p ~* +@all -info', 'AUTH ann p');
    expect(client.lua("return redis.call('INFO')", '0')).toContain("can't run this command");
  });

  it.each([
    ['one partition', '{k}a', '{k}b'],
    ['several partitions', 'a', 'b'],
  ])('shows each command once in MONITOR and HOTKEYS, with keys in %s', (_, first, second) => {
    const script = `redis.call('SET', KEYS[1], 'x\\255') redis.call('MGET', KEYS[1], ARGV[1])
      redis.call('SELECT', 2) redis.call('PUBLISH', 'c', string.rep('m', 1030)) return redis.call('INCR', ARGV[1])`;
    const lines = monitored(() => {
      expect(client.lua(script, '1', first, second)).toBe(':1\r\n');
      client.call('MULTI', ['EVAL', "redis.call('GET', KEYS[1])", '1', first], 'EXEC');
    });
    expect(lines).toEqual([
      `[0 lua] "SET" "${first}" "x\\xff"`,
      `[0 lua] "MGET" "${first}" "${second}"`,
      '[0 lua] "SELECT" "2"',
      `[2 lua] "PUBLISH" "c" "${'m'.repeat(1024)}... (6 more bytes)"`,
      `[2 lua] "INCR" "${second}"`,
      `[0 lua] "GET" "${first}"`,
    ]);
    const hot = parsed(client.call('HOTKEYS')).map((flat) =>
      ['key', 'database', 'requests'].map((name) => flat[flat.indexOf(name) + 1]).join(' '),
    );
    expect(hot.toSorted()).toEqual([`${first} 0 3`, `${second} 0 1`, `${second} 2 1`]);
  });

  it('counts the commands that are too many for MONITOR', () => {
    const script = "for i = 1, 400 do redis.call('SET', KEYS[1], string.rep('x', 1000)) end return 'done'";
    const lines = monitored(() => expect(client.lua(script, '1', 'k')).toBe(bulk('done')));
    expect(lines.length).toBeGreaterThan(200);
    expect(lines.at(-1)).toBe(`[0 lua] "(dropped)" "${400 - (lines.length - 1)}"`);
  });

  it('is sampled for HOTKEYS under load', () => {
    const calls = Array.from({ length: 1000 }, () => [
      'EVAL',
      "redis.call('GET', KEYS[1]) redis.call('GET', KEYS[1])",
      '1',
      'k',
    ]);
    const reported = mock.method(GatewayDiagnostics.prototype, 'observeScriptCall');
    client.call(...calls);
    reported.mock.restore();
    // A burst after idle time is thinned out within its first second.
    expect(reported.mock.calls.filter(({ arguments: [, , weight] }) => weight > 0).length).toBeLessThan(1500);
    cluster.advance(1000);
    const [flat] = parsed(client.call('HOTKEYS'));
    expect(Math.abs(flat[flat.indexOf('requests') + 1] - 2000)).toBeLessThan(300);
  });
});
