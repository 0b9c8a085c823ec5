import { checkRatios, verdictOf } from './check.js';
import { ratiosOf } from './ratios.js';
import { inTurn, summarize, totalCpuMicros } from './rounds.js';

const VERSIONS = { valkey: '9.1.0', redis: '8.8.0' };

const rowsOf = (command, rates, pipeline = 16) =>
  Object.entries(rates).map(([subject, opsPerSecond]) => ({ subject, command, pipeline, opsPerSecond }));

describe('rounds', () => {
  it('start with each subject in turn', () => {
    expect([0, 1, 2, 3].map((round) => inTurn([...'abc'], round).join(''))).toEqual(['abc', 'bca', 'cab', 'abc']);
  });

  it('give the median throughput and the mean CPU time', () => {
    const run = (opsPerSecond, gateway) => ({ requests: 1_000, opsPerSecond, cpuMs: { gateway, NATS: 1 } });
    const summary = summarize([run(90, 1), run(10, 7), run(100, 1)]);
    expect(summary).toMatchObject({ opsPerSecond: 90, spread: 1, cpuMicros: { gateway: 3, NATS: 1 } });
    expect(totalCpuMicros(summary)).toBe(4);
    expect(totalCpuMicros({ cpuMicros: {} })).toBeUndefined();
  });
});

describe('ratios', () => {
  it('are against the faster peer at each depth', () => {
    const rows = [
      ...rowsOf('GET', { standalone: 90, valkey: 100, redis: 80, 'valkey-aof': 500 }, 1),
      ...rowsOf('GET', { standalone: 90, valkey: 100, redis: 180 }, 16),
    ];
    expect(ratiosOf(rows)).toMatchObject([
      { pipeline: 1, peer: 'valkey', ratio: 0.9, target: 1 },
      { pipeline: 16, peer: 'redis', ratio: 0.5, target: 0.85 },
    ]);
  });

  it('compare SET with and without AOF, and have a target only with it', () => {
    expect(ratiosOf(rowsOf('SET', { standalone: 60, valkey: 120, 'valkey-aof': 40, 'redis-aof': 50 }))).toMatchObject([
      { peer: 'redis-aof', ratio: 1.2, target: 1.1 },
      { peer: 'valkey', ratio: 0.5, target: undefined },
    ]);
  });

  it('need a peer', () => {
    expect(ratiosOf(rowsOf('GET', { standalone: 90, 'cluster-nats': 40 }))).toEqual([]);
  });
});

describe('the regression check', () => {
  const baseline = {
    rows: rowsOf('GET', { standalone: 80, 'cluster-nats': 40, valkey: 100, redis: 90 }),
    versions: VERSIONS,
  };
  const check = (rates, versions = VERSIONS) => {
    const checked = checkRatios(baseline, { rows: rowsOf('GET', rates), versions }, 25);
    return [verdictOf(checked).passed, ...checked.map(({ outcome }) => outcome)];
  };

  it('passes within the tolerance, also on a slower machine', () => {
    expect(check({ standalone: 30.5, 'cluster-nats': 50, valkey: 50 })).toEqual([true, 'ok', 'ok']);
  });

  it('fails if one ratio is below the tolerance', () => {
    expect(check({ standalone: 59, 'cluster-nats': 40, valkey: 100 })).toEqual([false, 'REGRESSED', 'ok']);
  });

  it('reports the ratios that it could not compare', () => {
    expect(check({ standalone: 80, valkey: 100 })).toEqual([true, 'ok', 'not measured']);
  });

  it('fails without the peer of the stored result', () => {
    expect(check({ standalone: 80, redis: 10 })).toEqual([false, 'not measured', 'not measured']);
  });

  it('accepts another patch version of the peer, but not another minor version', () => {
    const rates = { standalone: 80, valkey: 100 };
    expect(check(rates, { valkey: '9.1.4' })[0]).toBe(true);
    expect(check(rates, { valkey: '9.0.0' })).toEqual([false, 'other peer version', 'not measured']);
  });

  it('fails if the stored result has no ratios', () => {
    expect(verdictOf(checkRatios({ rows: [], versions: {} }, baseline, 25)).passed).toBe(false);
  });
});
