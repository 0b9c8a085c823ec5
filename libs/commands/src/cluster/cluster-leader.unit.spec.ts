import type { ClusterNodeView } from '../context/cluster-view.js';
import { GatewayBench, gatewayNode } from '../testing/gateway-bench.js';

describe('the leader among the coordinators', () => {
  it('is named with its term, in every mode', () => {
    const bench = new GatewayBench();
    bench.leader = { nodeId: 'c2', host: '10.0.0.2', raftId: 4294967295, term: 7 };
    expect(bench.run('CLUSTER LEADER')).toBe(
      '*8\r\n$2\r\nid\r\n$2\r\nc2\r\n$4\r\nhost\r\n$8\r\n10.0.0.2\r\n$7\r\nraft-id\r\n:4294967295\r\n$4\r\nterm\r\n:7\r\n',
    );
    expect(bench.run('CLUSTER EPOCH')).toMatch(
      /\$4\r\nterm\r\n:7\r\n.*table-version\r\n:4\r\n.*partition-epoch\r\n:9\r\n$/s,
    );
  });

  it('is reported as missing since a given time, while data is still served', () => {
    const bench = new GatewayBench();
    const since = '$19\r\nleaderless-since-ms\r\n:1600000000000\r\n';
    expect(bench.run('CLUSTER LEADER')).toBe(`*4\r\n${since}$9\r\nlast-term\r\n:6\r\n`);
    expect(bench.run('CLUSTER EPOCH')).toMatch(/^\*8\r\n\$4\r\nterm\r\n:6\r\n/);
    expect(bench.run('CLUSTER EPOCH').endsWith(since)).toBe(true);
    bench.mode = 'cluster';
    expect(bench.run('CLUSTER INFO')).toMatch(
      /cluster_state:ok\r\n.*hypercache_coordinators:no-quorum\r\nhypercache_leaderless_since_ms:1600000000000/s,
    );
    bench.leader = { nodeId: 'c2', host: '10.0.0.2', raftId: 4, term: 7 };
    expect(bench.run('CLUSTER INFO')).toContain('hypercache_coordinators:ok\r\n');
  });

  it('reports a degraded group while another coordinator is down', () => {
    const bench = new GatewayBench();
    bench.mode = 'cluster';
    bench.leader = { nodeId: 'c1', host: '10.0.0.1', raftId: 4, term: 7 };
    const group = (...states: readonly ClusterNodeView['state'][]): string => {
      const coordinators = states.map((state, at) => gatewayNode(`c${at + 1}`, { role: 'coordinator', state }));
      bench.nodes = [gatewayNode('a', { isSelf: true }), gatewayNode('b', { state: 'down' }), ...coordinators];
      return /hypercache_coordinators:(.*)\r/.exec(bench.run('CLUSTER INFO'))?.[1] ?? '';
    };
    expect(group('up', 'up', 'up')).toBe('ok');
    expect(group('up', 'suspect', 'up')).toBe('ok');
    expect(group('up', 'up', 'down')).toBe('degraded');
    bench.leader = undefined;
    expect(group('up', 'down', 'down')).toBe('no-quorum');
  });
});
