import { twoGateways } from '../diagnostics.support.spec.js';

function delayed() {
  const rig = twoGateways();
  const { cluster, keyOn } = rig;
  const get = (client: typeof rig.one, nodeId: string, ms: number) => {
    cluster.network.rule = ({ subject }) => (subject === `hc.t.v1.op.${nodeId}` ? 'keep' : 'deliver');
    client.call(`get ${keyOn(nodeId)}`);
    cluster.advance(ms);
    cluster.network.release();
    client.socket.take();
    cluster.advance(25);
  };
  return { ...rig, get };
}

describe('LATENCY', () => {
  it('merges the events of all gateways, names the slow node, and resets them', () => {
    const { cluster, one, two, get } = delayed();
    expect(one.ask('latency latest')).toEqual([]);
    expect(one.ask('latency doctor')).toContain('No delay');
    get(one, 's1', 50);
    get(one, 's2', 400);
    cluster.advance(2000);
    get(two, 's2', 150);
    const second = Math.floor(cluster.network.time.wallMs() / 1000);
    expect(one.ask('latency latest')).toEqual([
      ['command', second, 150, 400],
      ['node:s2', second, 150, 400],
    ]);
    expect(two.ask('latency history node:s2')).toEqual([
      [expect.any(Number), 400],
      [second, 150],
    ]);
    expect(two.ask('latency history other')).toEqual([]);
    expect(two.ask('latency doctor')).toContain('node:s2: 2 latency spikes (average 275ms, worst 400ms)');
    const graph = two.ask('latency graph command').split('\n');
    expect(graph[0]).toBe('command - high 400 ms, low 150 ms (all time high 400 ms)');
    expect(graph.slice(2, 6)).toEqual(['# ', '# ', '##', '##']);
    expect(two.ask('latency graph x')).toBe("-ERR No samples available for event 'x'");
    expect(one.ask('latency reset other command')).toBe(1);
    expect(two.ask('latency reset')).toBe(1);
    expect(one.ask('latency latest')).toEqual([]);
  });

  it('records events while the slow log is off, and none at a threshold of 0', () => {
    const { hosts, one, two, get } = delayed();
    hosts[0].tune({ slowLogMicros: -1 });
    hosts[1].tune({ latencyEventMs: 0 });
    get(one, 's1', 200);
    get(two, 's2', 300);
    expect(one.ask('latency latest').map(([name]: string[]) => name)).toEqual(['command', 'node:s1']);
    expect(one.ask('slowlog len')).toBe(1);
  });

  it('gives pipelined commands the time of INFO commandstats, while the metric keeps their latency', () => {
    const { cluster, hosts, one, two, keyOn } = twoGateways();
    cluster.network.rule = ({ subject }) => (subject === 'hc.t.v1.op.s1' ? 'keep' : 'deliver');
    one.call(...new Array<string>(500).fill(`get ${keyOn('s1')}`));
    cluster.advance(200);
    cluster.network.release();
    one.socket.take();
    expect(two.ask('latency histogram get')).toEqual(['get', ['calls', 500, 'histogram_usec', [512, 500]]]);
    const info = one.ask('info commandstats latencystats');
    const [mean, p50] = [/_get:.*usec_per_call=([\d.]+)/, /_get:p50=([\d.]+)/].map((field) => field.exec(info)![1]);
    expect(Math.abs(Number(p50) / Number(mean) - 1)).toBeLessThan(0.2);
    expect(hosts[0].statistics.latencySumSeconds.reduce((sum, seconds) => sum + seconds)).toBeCloseTo(500 * 0.2);
  });

  it('sums the histograms of all gateways, until CONFIG RESETSTAT', () => {
    const { one, two, get } = delayed();
    for (const client of [one, two, two]) get(client, 's1', 1);
    get(two, 's1', 100);
    two.call('client id');
    expect(one.ask('latency histogram GET nosuch')).toEqual([
      'get',
      ['calls', 4, 'histogram_usec', [1024, 3, 131_072, 4]],
    ]);
    expect(one.ask('latency histogram client')[0]).toBe('client|id');
    expect(one.ask('info latencystats')).toContain(
      'latency_percentiles_usec_get:p50=1024.000,p99=106496.000,p99.9=106496.000\r\n',
    );
    expect(one.ask('info')).not.toContain('Latencystats');
    one.call('config resetstat');
    expect(two.ask('latency histogram get')).toEqual([]);
  });
});
