import { formed } from '../whole-stack.support.spec.js';

function withGateways(count: number) {
  const cluster = formed();
  for (let i = 2; i <= count; i++) cluster.addGateway(`g${i}`);
  cluster.advance(2_000);
  const controlOf = (id: string) => cluster.storage.get(id)?.buses[0] ?? cluster.controlBusOf(id);
  const delay = (ms: number, ...ids: string[]) => {
    for (const id of ids) Object.assign(controlOf(id), { linkDelayMs: ms, slowServer: ms > 0 ? 'n1:4222' : undefined });
  };
  /** Returns the gateways that were not ready, for each second. */
  const unready = (seconds: number): string[] =>
    Array.from({ length: seconds }, () => {
      cluster.advance(1_000);
      return [...cluster.gateways].flatMap(([id, gateway]) => (gateway.ready ? [] : id)).join();
    });
  return { cluster, g1: cluster.gateways.get('g1'), delay, unready };
}

describe('a gateway with a slow link to NATS', () => {
  it('is not ready until the link has been well for a while, and serves meanwhile', () => {
    const { cluster, g1, delay, unready } = withGateways(2);
    delay(200, 'g1');
    expect(unready(5).at(-1)).toBe('g1');
    expect(g1.ownFaults()).toEqual([expect.stringMatching(/link to NATS is slow or loses packets.* 200 ms/)]);
    expect(cluster.client().call('SET a 1')).toBe('+OK\r\n');
    for (const ms of [0, 200, 0]) {
      delay(ms, 'g1');
      expect(new Set(unready(ms === 0 ? 7 : 2))).toEqual(new Set(['g1']));
    }
    expect(unready(5).at(-1)).toBe('');
    expect(g1.notices()).toEqual([]);
  });

  it.each([
    ['it is the only gateway', 1, ['g1']],
    ['all gateways have one', 2, ['g1', 'g2']],
    ['most gateways have one', 3, ['g1', 'g2']],
    ['NATS is slow for most members', 2, ['g1', 's1', 's2', 's3']],
  ])('stays ready, but degraded, if %s', (_, count, slow) => {
    const { g1, delay, unready } = withGateways(count);
    delay(200, ...slow);
    expect(new Set(unready(8))).toEqual(new Set(['']));
    expect(g1.notices()).toEqual([expect.stringContaining('link to NATS is slow')]);
  });

  it('is ready again once the other gateway has stopped', () => {
    const { cluster, g1, delay, unready } = withGateways(2);
    delay(200, 'g1');
    expect(unready(5).at(-1)).toBe('g1');
    cluster.gateways.get('g2').stop(() => undefined);
    cluster.advance(1_100);
    expect(g1.ready).toBe(true);
  });

  it('stays ready below half of the configured threshold', () => {
    const { g1, delay, unready } = withGateways(2);
    g1.tune({ slowNodeMs: 500 });
    delay(200, 'g1');
    expect(new Set(unready(8))).toEqual(new Set(['']));
  });
});
