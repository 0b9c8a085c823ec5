import { scoresOf, workloadsReport } from './workloads-report.js';

const rowsOf = (workload, rates) =>
  Object.entries(rates).map(([subject, opsPerSecond]) => ({ workload, subject, opsPerSecond }));

const ROWS = [
  ...rowsOf('get', { standalone: 200_000, 'cluster-nats': 10_000, 'valkey-aof': 100_000 }),
  ...rowsOf('queue', { standalone: 25_000, 'cluster-nats': 45_000, 'valkey-aof': 50_000 }),
];

describe('the workloads part', () => {
  it("scores each subject by its ratios to Valkey's rate in the same workload", () => {
    expect(scoresOf(ROWS)).toEqual([
      {
        subject: 'standalone',
        ratios: { get: 2, queue: 0.5 },
        geometricMean: expect.closeTo(1, 9),
        worst: { workload: 'queue', ratio: 0.5 },
      },
      {
        subject: 'cluster-nats',
        ratios: { get: 0.1, queue: 0.9 },
        geometricMean: expect.closeTo(0.3, 9),
        worst: { workload: 'get', ratio: 0.1 },
      },
    ]);
  });

  it('reports the rates, the ratios, their geometric mean and the worst', () => {
    const load = { connections: 50, pipeline: 16, seconds: 1, rounds: 3 };
    const [, table] = workloadsReport(ROWS, load, { valkey: '9.1.0' });
    expect(table.replaceAll(/ +/g, ' ').split('\n').toSpliced(1, 1)).toEqual([
      '| Workload | Valkey 9.1, AOF | Standalone | Ratio | Cluster, NATS | Ratio |',
      '| get | 100 | 200 | 2.00× | 10 | 0.10× |',
      '| queue | 50 | 25 | 0.50× | 45 | 0.90× |',
      '| Geometric mean | | | 1.00× | | 0.30× |',
      '| Worst | | | 0.50× (queue) | | 0.10× (get) |',
    ]);
  });
});
