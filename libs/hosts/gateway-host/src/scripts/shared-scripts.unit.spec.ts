/** Scripts and functions as several gateways see them. */
import { GATEWAY_DEFAULTS } from '../context/options.js';
import { bulk, clientOf, deployment, libraryOf, NO_SCRIPT, shaOf } from './script-rig.support.spec.js';

const OK = '+OK\r\n';
const NO_FUNCTION = '-ERR Function not found\r\n';
const INCR = "return redis.call('INCR', KEYS[1])";
const byHash = (source: string, ...rest: string[]) => ['EVALSHA', shaOf(source), ...(rest.length > 0 ? rest : ['0'])];
const cachedCount = (client: ReturnType<typeof clientOf>) =>
  Number(/number_of_cached_scripts:(\d+)/.exec(client.call('INFO memory'))?.[1]);

function twoGateways(gatewayOptions = {}, clusterOptions = {}) {
  const cluster = deployment('cluster', gatewayOptions, clusterOptions);
  const laterClient = () => {
    cluster.addGateway('g3', gatewayOptions);
    cluster.advance(1000);
    return clientOf(cluster, 'g3');
  };
  return { cluster, one: clientOf(cluster, 'g1'), two: clientOf(cluster, 'g2'), laterClient };
}

describe('a script', () => {
  it('that ran at one gateway runs at the others, in the order of its connection', () => {
    const { one, two, laterClient } = twoGateways();
    expect(one.lua(INCR, '1', 'n')).toBe(':1\r\n');
    expect(cachedCount(two)).toBe(0);
    expect(two.call(['SCRIPT', 'EXISTS', shaOf('other'), shaOf(INCR), 'x'], 'PING')).toBe(
      '*3\r\n:0\r\n:1\r\n:0\r\n+PONG\r\n',
    );
    expect(two.call('SET n 10', byHash(INCR, '1', 'n'), 'APPEND n 0', byHash('other'), 'GET n')).toBe(
      `${OK}:11\r\n:3\r\n${NO_SCRIPT}${bulk('110')}`,
    );
    expect(laterClient().call(byHash(INCR, '1', 'n'))).toBe(':111\r\n');
  });

  it('is fetched for EXEC, and can be loaded in the same transaction', () => {
    const { one, two } = twoGateways();
    one.lua(INCR, '1', 'n');
    const load = ['SCRIPT', 'LOAD', 'return 7'];
    expect(two.call('MULTI', byHash(INCR, '1', 'n'), load, byHash('return 7'), byHash('other'), 'EXEC')).toBe(
      `${OK}${'+QUEUED\r\n'.repeat(4)}*4\r\n:2\r\n${bulk(shaOf('return 7'))}:7\r\n${NO_SCRIPT}`,
    );
  });

  it('is fetched for each of more calls in one EXEC than a gateway fetches at once', () => {
    const { one, two } = twoGateways();
    const sources = Array.from({ length: 200 }, (_, i) => `return ${i % 100}`);
    one.call(...sources.map((source) => ['EVAL', source, '0']));
    two.call('MULTI', ...sources.map((source) => byHash(source)));
    expect(two.call('EXEC')).toBe(`*200\r\n${sources.map((_, i) => `:${i % 100}\r\n`).join('')}`);
  });

  it('counts with its source towards the size of a transaction, whether it is cached or fetched', () => {
    const { one, two } = twoGateways({ transactions: { ...GATEWAY_DEFAULTS.transactions, maxBytes: 10_000 } });
    const sources = [4000, 4001, 4002].map((length) => INCR.padEnd(length));
    for (const source of sources) one.lua(source, '1', 'n');
    for (const client of [one, two]) {
      client.call('MULTI', ...sources.map((source) => byHash(source, '1', 'n')));
      expect(client.call('EXEC', 'GET n')).toMatch(/^-EXECABORT .* exceed transactions.max_bytes\r\n\$1\r\n3\r\n$/);
    }
    one.call('MULTI', ...sources.map(() => byHash(sources[0], '1', 'n')));
    expect(one.call('EXEC')).toBe('*3\r\n:4\r\n:5\r\n:6\r\n');
  });

  it('outlives the gateway that loaded it, and is cached after one fetch', () => {
    const { cluster, one, two } = twoGateways();
    one.call(['SCRIPT', 'LOAD', 'return 1']);
    one.lua('return 2', '0');
    two.call(byHash('return 2'));
    cluster.cutOff('g1', true);
    expect(two.call(byHash('return 1'), byHash('return 2'))).toBe(':1\r\n:2\r\n');
  });

  it('is fetched in pieces if it exceeds a bus message', () => {
    const { one, two } = twoGateways({}, { maxPayloadBytes: 128 * 1024 });
    const source = `return #'${'\xfe'.repeat(300_000)}'`;
    one.call(['SCRIPT', 'LOAD', source]);
    expect(two.call(byHash(source))).toBe(':300000\r\n');
  });

  it('is gone at every gateway once SCRIPT FLUSH has replied', () => {
    const { one, two } = twoGateways();
    one.call(['SCRIPT', 'LOAD', 'return 1']);
    expect(two.call('SCRIPT FLUSH', byHash('return 1'))).toBe(OK + NO_SCRIPT);
    expect(one.call(byHash('return 1'), ['SCRIPT', 'EXISTS', shaOf('return 1')])).toBe(`${NO_SCRIPT}*1\r\n:0\r\n`);
    one.lua('return 1', '0');
    expect(two.call(byHash('return 1'))).toBe(':1\r\n');
  });

  it('does not return with a gateway that missed SCRIPT FLUSH', () => {
    const { cluster, one, two } = twoGateways();
    two.lua('return 1', '0');
    cluster.cutOff('g2', true);
    one.post('SCRIPT FLUSH');
    cluster.advance(6000);
    expect(one.socket.take()).toBe(OK);
    cluster.cutOff('g2', false);
    cluster.advance(3000);
    expect([one.call(byHash('return 1')), two.call(byHash('return 1'))]).toEqual([NO_SCRIPT, NO_SCRIPT]);
  });

  it('that was loaded survives endless distinct EVAL bodies, which change no table', () => {
    const { cluster, one, two } = twoGateways({ scripts: { maxCachedScripts: 16, maxCachedBytes: 1 << 20 } });
    const version = () => cluster.gateways.get('g1')?.routing?.tableVersion;
    const before = version();
    one.call(['SCRIPT', 'LOAD', 'return 0']);
    for (let i = 1; i <= 100; i++) expect(one.lua(`return ${i}`, '0')).toBe(`:${i}\r\n`);
    expect([cachedCount(one), version()]).toEqual([16, before]);
    expect(one.call('INFO stats')).toContain('evicted_scripts:85\r\n');
    cluster.cutOff('g2', true);
    expect(one.call(byHash('return 0'), byHash('return 100'))).toBe(':0\r\n:100\r\n');
    cluster.cutOff('g2', false);
    expect(two.call(byHash('return 1'))).toBe(NO_SCRIPT);
  });

  it('that exceeds the cache runs by EVAL, but cannot be loaded', () => {
    const { one } = twoGateways({ scripts: { maxCachedScripts: 16, maxCachedBytes: 1000 } });
    const source = `return #'${'x'.repeat(1000)}'`;
    expect(one.call(['EVAL', source, '0'], byHash(source), ['SCRIPT', 'LOAD', source])).toBe(
      `:1000\r\n${NO_SCRIPT}-ERR the script is larger than scripts.max_cached_bytes\r\n`,
    );
  });
});

describe('a function', () => {
  const load = (name: string, body: string, ...options: string[]) => [
    'FUNCTION',
    'LOAD',
    ...options,
    libraryOf(name, body),
  ];

  it('is loaded, replaced and deleted at every gateway', () => {
    const { one, two, laterClient } = twoGateways();
    expect(one.call(load('f', 'return 1'), 'FCALL f 0')).toBe(`${bulk('f')}:1\r\n`);
    expect(two.call('FCALL f 0', load('f', 'return 2', 'REPLACE'))).toBe(`:1\r\n${bulk('f')}`);
    const three = laterClient();
    expect([one.call('FCALL f 0'), three.call('FCALL f 0')]).toEqual([':2\r\n', ':2\r\n']);
    expect(three.call('FUNCTION DELETE f')).toBe(OK);
    expect([one.call('FCALL f 0'), two.call('FCALL f 0')]).toEqual([NO_FUNCTION, NO_FUNCTION]);
  });

  it('is loaded by only one of two concurrent requests', () => {
    const { cluster, one, two } = twoGateways();
    one.post(load('f', 'return 1'));
    two.post(load('f', 'return 2'));
    cluster.advance(100);
    expect([one.socket.take(), two.socket.take()]).toEqual([bulk('f'), "-ERR Library 'f' already exists\r\n"]);
    expect(two.call('FCALL f 0')).toBe(':1\r\n');
  });

  it('is acknowledged only when a gateway that is behind has the change', () => {
    const { cluster, one, two } = twoGateways();
    one.call(load('f', 'return 1'));
    cluster.controlBusOf('g2').setStatus('disconnected');
    one.post('FUNCTION DELETE f');
    cluster.advance(400);
    expect([one.socket.take(), two.call('FCALL f 0')]).toEqual(['', ':1\r\n']);
    cluster.controlBusOf('g2').setStatus('connected');
    for (let waitedMs = 0, reply = ''; reply !== OK; waitedMs++, reply = one.socket.take()) {
      expect(waitedMs).toBeLessThan(3000);
      cluster.advance(1);
    }
    expect(two.call('FCALL f 0')).toBe(NO_FUNCTION);
  });

  it('still runs without a coordinator, which only changes need', () => {
    const { cluster, one } = twoGateways();
    one.call(load('f', 'return 1'));
    cluster.cutOff('c1', true);
    one.post('FUNCTION FLUSH', 'FCALL f 0', ['EVAL', 'return 2', '0']);
    cluster.advance(3000);
    expect(one.socket.take()).toMatch(/^-(CLUSTERDOWN|TIMEOUT) [^\r]*\r\n:1\r\n:2\r\n$/);
  });

  it.each([
    [1024 * 1024, 262_144],
    [128 * 1024, 32_768],
  ])('is refused if the table could exceed a message of %i bytes', (maxPayloadBytes, maxBytes) => {
    const { one, two } = twoGateways({}, { maxPayloadBytes });
    const body = (bytes: number) => `return #'${'x'.repeat(bytes)}'`;
    const refusal = `-ERR All libraries together can have at most ${maxBytes} bytes\r\n`;
    expect(one.call(load('f', body(maxBytes)))).toBe(refusal);
    expect(one.call(load('f', body(maxBytes - 1000)), load('g', body(1000)))).toBe(bulk('f') + refusal);
    expect(two.call('FCALL f 0', 'FCALL g 0')).toBe(`:${maxBytes - 1000}\r\n${NO_FUNCTION}`);
  });

  it('is restored with all libraries of a payload, or with none', () => {
    const { one } = twoGateways();
    const dump = one.call(load('f', 'return 1'), load('g', 'return 1')) && one.call('FUNCTION DUMP');
    const restore = (...policy: string[]) => ['FUNCTION', 'RESTORE', dump.slice(dump.indexOf('\n') + 1, -2), ...policy];
    const results = () => one.call('FCALL f 0', 'FCALL g 0', 'FCALL h 0');
    one.call('FUNCTION FLUSH', load('g', 'return 2'), load('h', 'return 3'));
    expect([one.call(restore()), results()]).toEqual([
      "-ERR Library 'g' already exists\r\n",
      `${NO_FUNCTION}:2\r\n:3\r\n`,
    ]);
    expect([one.call(restore('REPLACE')), results()]).toEqual([OK, ':1\r\n:1\r\n:3\r\n']);
    expect([one.call(restore('FLUSH')), results()]).toEqual([OK, `:1\r\n:1\r\n${NO_FUNCTION}`]);
    expect(one.call('INFO memory')).toContain('number_of_functions:2\r\nnumber_of_libraries:2\r\n');
    expect(one.call('DBSIZE')).toBe(':0\r\n');
  });
});
