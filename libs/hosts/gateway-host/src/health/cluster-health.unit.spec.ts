import { decodeEventNotice } from '#libs/control/cluster';
import { type Cluster, formed, manyKeys } from '../whole-stack.support.spec.js';

const GETS = manyKeys(20).map((key) => `GET ${key}`);

const healthOf = (cluster: Cluster) => cluster.gateways.get('g1')?.view.health();

function eventsOf(cluster: Cluster, names: RegExp) {
  const notices = cluster.network.payloadsOf('hc.t.v1.ev.').map(decodeEventNotice);
  return notices.filter((notice) => names.test(notice?.name ?? ''));
}

function readFor(cluster: Cluster, seconds: number): void {
  for (let second = 0; second < seconds; second++) {
    cluster.client().call(...GETS);
    cluster.advance(1000);
  }
}

/** Limits each subject to one large message per step, and keeps the order of its messages. */
function throttle(network: Cluster['network']): () => void {
  const used = new Set<string>();
  const blocked = new Set<string>();
  network.rule = ({ subject, payload }) => {
    const isLarge = payload.length > 16 * 1024;
    if (isLarge && used.has(subject)) blocked.add(subject);
    if (isLarge) used.add(subject);
    return blocked.has(subject) ? 'keep' : 'deliver';
  };
  return () => {
    used.clear();
    blocked.clear();
    for (const each of network.kept.splice(0)) network.enqueue(each.subject, each.payload, each.replyTo, each.headers);
    network.settle();
  };
}

describe('the health that a gateway reports', () => {
  it('names a node that sends heartbeats but no replies, before any request has timed out', () => {
    const cluster = formed();
    cluster.gateways.get('g1')?.tune({ requestTimeoutMs: 60_000 });
    cluster.network.rule = ({ subject }) => (subject.endsWith('.op.s2') ? 'keep' : 'deliver');
    readFor(cluster, 10);
    expect(cluster.client().call('CLUSTER INFO')).toContain('hypercache_slow_nodes:s2\r\n');
    expect(eventsOf(cluster, /Latency/)).toMatchObject([
      { name: 'HighLatency', fields: { nodeId: 's2', observer: 'g1' } },
    ]);
  });

  it('ignores delays in the first seconds after a node has joined', () => {
    const cluster = formed();
    cluster.network.rule = ({ subject }) => (subject.endsWith('.op.s2') ? 'keep' : 'deliver');
    readFor(cluster, 6);
    expect(healthOf(cluster)?.state).toBe('ok');
  });

  it('accepts delays below the configured threshold', () => {
    const cluster = formed();
    cluster.gateways.get('g1')?.tune({ slowNodeMs: 1500 });
    for (let second = 0; second < 10; second++) {
      cluster.network.rule = ({ subject }) => (subject.endsWith('.op.s2') ? 'keep' : 'deliver');
      readFor(cluster, 1);
      cluster.network.release();
    }
    expect(healthOf(cluster)?.state).toBe('ok');
  });

  it.each(['SET', 'GET'])('ignores a %s of a large value that takes many seconds', (command) => {
    const cluster = formed({ maxPayloadBytes: 64 * 1024 });
    cluster.gateways.get('g1')?.tune({ transferBytesPerSecond: 1024 });
    cluster.advance(4000);
    const { network } = cluster;
    const set = ['SET', 'k', 'v'.repeat(4 * 2 ** 20)];
    const client = cluster.client();
    if (command === 'GET') client.call(set);
    const step = throttle(network);
    let reply = client.call(command === 'SET' ? set : 'GET k');
    let elapsedMs = 0;
    for (; reply === '' && elapsedMs < 30_000; elapsedMs += 150) {
      cluster.advance(150);
      step();
      reply = client.socket.take();
    }
    expect(reply.slice(0, 3)).toBe(command === 'SET' ? '+OK' : '$41');
    expect(elapsedMs).toBeGreaterThan(7000);
    expect(eventsOf(cluster, /Latency|Lag/)).toEqual([]);
  });

  it('publishes memory pressure once while a store stays full, and its end', () => {
    const cluster = formed({ nodes: 1 });
    const client = cluster.client();
    expect(client.call('STORE CREATE small MAXMEMORY 4mb POLICY noeviction', 'SELECT small')).toBe('+OK\r\n+OK\r\n');
    client.call(...manyKeys(1200).map((key) => `SET ${key} ${'v'.repeat(4000)}`));
    cluster.advance(2000);
    expect(eventsOf(cluster, /Memory/)).toMatchObject([
      { name: 'MemoryPressure', fields: { nodeId: 's1', store: 'small' } },
    ]);
    client.call('FLUSHDB');
    cluster.advance(12_000);
    expect(eventsOf(cluster, /Memory/).map((notice) => notice?.name)).toEqual([
      'MemoryPressure',
      'MemoryPressureEnded',
    ]);
  });
});
