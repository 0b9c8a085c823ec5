import { UsageError } from '../lib/flags.js';
import { respDemands } from './resp-goals.js';
import { parseRespOptions } from './resp-options.js';
import { fixedRequestsAt } from './throughput.js';

const parse = (line) => parseRespOptions(line.split(' ').filter(Boolean));

describe('the flags of resp', () => {
  it('have presets, and smaller ones for a quick run that is not stored', () => {
    expect(parse('')).toMatchObject({
      parts: ['throughput', 'start'],
      subjects: ['redis', 'standalone', 'cluster-nats'],
      pipelines: [1, 16, 64],
      fixedLoad: { requests: 200_000, connections: 50, valueBytes: 100, keys: 100_000 },
      rounds: 3,
      save: true,
      check: false,
    });
    expect(parse('--quick')).toMatchObject({ fixedLoad: { requests: 20_000, keys: 20_000 }, rounds: 1, save: false });
  });

  it('override the presets', () => {
    const load = '--requests 500 --clients 3 --size 7 --keys 9';
    expect(parse(`--quick --save --check --pipelines 1,4 --targets cluster,redis --rounds 2 ${load}`)).toMatchObject({
      subjects: ['redis', 'cluster-nats'],
      pipelines: [1, 4],
      fixedLoad: { requests: 500, connections: 3, valueBytes: 7, keys: 9 },
      rounds: 2,
      check: true,
      save: true,
    });
    expect(parse('--no-save').save).toBe(false);
  });

  it('are refused if they are invalid', () => {
    expect(() => parse('--targets memcached')).toThrow(UsageError);
    expect(() => parse('--rounds 0')).toThrow(UsageError);
    expect(() => parse('--unknown')).toThrow('--unknown');
    expect(() => parse('extra')).toThrow('extra');
  });

  it('let deeper pipelines send more, within limits', () => {
    expect([1, 4, 64].map((pipeline) => fixedRequestsAt(1_000, pipeline))).toEqual([1_000, 4_000, 8_000]);
  });
});

describe('the goals of resp', () => {
  const rowsOf = (subject, pipeline, set, get) => [
    { subject, pipeline, command: 'SET', opsPerSecond: set },
    { subject, pipeline, command: 'GET', opsPerSecond: get },
  ];
  const redis = [...rowsOf('redis', 1, 100, 200), ...rowsOf('redis', 16, 1_000, 1_000), ...rowsOf('redis', 64, 9, 9)];

  it('concern the geometric mean of the ratios to Redis at the same depth', () => {
    const standalone = [...rowsOf('standalone', 1, 50, 400), ...rowsOf('standalone', 64, 1, 1)];
    expect(respDemands([...redis, ...standalone, ...rowsOf('cluster-nats', 16, 900, 100)])).toEqual([
      { what: 'standalone, pipeline 1', measured: '1.000×', demanded: '≥ 0.900×', isMet: true },
      { what: 'cluster-nats, pipeline 16', measured: '0.300×', demanded: '≥ 0.400×', isMet: false },
    ]);
  });

  it('are omitted without Redis, or without one of the commands', () => {
    expect(respDemands(rowsOf('cluster-nats', 1, 1, 1))).toEqual([]);
    expect(respDemands([...redis, rowsOf('cluster-nats', 1, 1, 1)[0]])).toEqual([]);
  });
});
