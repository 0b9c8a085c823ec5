import { storeFromPreset } from '#libs/control/cluster';
import { formed, manyKeys } from '../whole-stack.support.spec.js';
import { parsed, twoGateways } from '../diagnostics.support.spec.js';

const sum = (numbers: Float64Array) => numbers.reduce((total, each) => total + each, 0);

/** Runs a SCAN that matches no key. `delayOf` gives the time that each step takes. */
function scanned(delayOf: (step: number) => number, partitionCount = 16) {
  const cluster = formed({ nodes: 2, partitionCount });
  const client = cluster.client();
  const host = cluster.gateways.get('g1')!;
  client.call(['mset', ...manyKeys(8_000).flatMap((key) => [key, 'v'])], 'config resetstat');
  const nodes: string[] = [];
  cluster.network.rule = ({ subject, payload }) => {
    if (!subject.startsWith('hc.t.v1.op.') || !Buffer.from(payload).includes('scan')) return 'deliver';
    nodes.push(subject.slice('hc.t.v1.op.'.length));
    return 'keep';
  };
  let reply = client.call('scan 0 match none*');
  let totalMs = 0;
  for (let step = 0; reply === ''; step++) {
    const { rule } = cluster.network;
    cluster.advance(delayOf(step));
    totalMs += delayOf(step);
    cluster.network.release((kept) => {
      cluster.network.rule = (message) => (kept.includes(message) ? 'deliver' : rule(message));
      return kept;
    });
    reply = client.socket.take();
  }
  return { host, nodes, totalMs, reply: parsed(reply), ask: (command: string) => parsed(client.call(command)) };
}

describe('a SCAN of many steps', () => {
  it('is one slow request, as the client sent it, and blames no node', () => {
    const { host, nodes, totalMs, ask } = scanned(() => 40);
    expect(nodes.length).toBeGreaterThan(3);
    expect(ask('slowlog get 10 withdetails').map((entry: unknown[]) => [entry[2], entry[3], entry[5]])).toEqual([
      [totalMs * 1000, ['scan', '0', 'match', 'none*'], 'gateway=g1 store=default'],
    ]);
    expect(ask('latency latest')).toEqual([['command', expect.any(Number), totalMs, totalMs]]);
    expect(ask('latency histogram scan')[1].slice(0, 2)).toEqual(['calls', 1]);
    expect(ask('info commandstats')).toContain(`cmdstat_scan:calls=1,usec=${totalMs * 1000},`);
    expect(sum(host.statistics.latencyCounts)).toBe(nodes.length);
    for (const traffic of host.nodeTraffic().values()) expect(traffic.latencySumSeconds).toBeLessThan(totalMs / 1000);
  });

  it('names the node that took most of the time, with the time of its own step', () => {
    const { nodes, totalMs, ask } = scanned((step) => (step === 1 ? 300 : 5));
    expect(ask('slowlog get 10 withdetails').map((entry: unknown[]) => entry[5])).toEqual([
      `gateway=g1 node=${nodes[1]} store=default`,
    ]);
    expect(ask('latency latest').map((event: unknown[]) => [event[0], event[3]])).toEqual([
      ['command', totalMs],
      [`node:${nodes[1]}`, 300],
    ]);
  });

  it('returns its cursor when it takes long, instead of timing out on a healthy node', () => {
    const { host, reply } = scanned(() => 90, 128);
    expect(reply).toEqual([expect.stringMatching(/^[1-9]/), []]);
    expect(host.statistics.timeouts).toBe(0);
    for (const traffic of host.nodeTraffic().values()) expect(traffic.errors).toBe(0);
  });

  it('is logged with its error, and not counted, if it times out', () => {
    const { nodes, ask } = scanned(() => 2100);
    expect(ask('slowlog get 10 withdetails')[0][5]).toBe(`gateway=g1 node=${nodes[0]} store=default error=TIMEOUT`);
    expect(ask('latency histogram scan')).toEqual([]);
  });
});

describe('other commands of several operations', () => {
  it('counts a split command once, while the Prometheus histogram counts each share', () => {
    const { cluster, hosts, one, keyOn } = twoGateways();
    one.call('config resetstat');
    cluster.network.rule = ({ subject }) => (subject.startsWith('hc.t.v1.op.') ? 'keep' : 'deliver');
    one.call(`mget ${keyOn('s1')} ${keyOn('s2')}`);
    cluster.client().call('dbsize');
    cluster.advance(5);
    cluster.network.release();
    one.socket.take();
    expect(sum(hosts[0].statistics.latencyCounts)).toBe(4);
    for (const name of ['mget', 'dbsize']) {
      expect(one.ask(`latency histogram ${name}`)[1].slice(0, 2)).toEqual(['calls', 1]);
      // The two commands share the 5 ms.
      expect(one.ask('info commandstats')).toContain(`cmdstat_${name}:calls=1,usec=2500,`);
    }
  });

  it('logs a command once, however many operations carry it', () => {
    const cluster = formed({
      partitionCount: 16,
      stores: [storeFromPreset('general', { name: 'default', replicas: 3 })],
    });
    const client = cluster.client();
    cluster.gateways.get('g1')!.tune({ slowLogMicros: 0 });
    const keys = ['k'.repeat(300), ...manyKeys(49)];
    const logged = (command: string[]) => {
      client.call('slowlog reset', command);
      return parsed(client.call('slowlog get 100'))
        .slice(0, -1)
        .map((entry: unknown[]) => entry[3]);
    };
    expect(logged(['del', ...keys])).toEqual([
      ['del', `${'k'.repeat(128)}... (172 more bytes)`, ...keys.slice(1, 30), '... (20 more arguments)'],
    ]);
    client.call(...keys.map((key) => ['set', key, 'v']));
    for (const words of [
      ['mget', 'a', 'b', 'c'],
      ['dbsize'],
      ['memory', 'prefixes'],
      ['unlink-match', '*'],
      ['flushdb'],
    ])
      expect(logged(words)).toEqual([words]);
  });

  it('counts a blocking command once', () => {
    const { cluster, one, two } = twoGateways();
    one.call('blpop list 0');
    cluster.advance(12_000);
    two.call('rpush list x');
    expect(one.socket.take()).toContain('x');
    expect(one.ask('latency histogram blpop')[1].slice(0, 2)).toEqual(['calls', 1]);
  });

  it('does not blame a node for the time before a request was sent again', () => {
    const { cluster, one, keyOn } = twoGateways();
    cluster.network.rule = ({ subject }) => (subject === 'hc.t.v1.op.s1' ? 'no-responders' : 'deliver');
    one.call(`get ${keyOn('s1')}`);
    cluster.advance(300);
    cluster.network.rule = () => 'deliver';
    cluster.advance(200);
    expect(one.socket.take()).toBe('$-1\r\n');
    expect(one.ask('latency latest').map(([name]: string[]) => name)).toEqual(['command']);
  });
});
