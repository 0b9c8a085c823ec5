// scripts/benchmark.sh against real servers: every part of the peers suite runs and reports its subjects.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ensureBuilt } from '../support/hypercache.js';
import { ROOT } from '../support/source-tree.js';
import { describeWith, fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server', 'redis-server', 'redis-benchmark', 'memcached');

async function benchmark(parts, subjects) {
  ensureBuilt();
  const args = ['--quick', '--parts', parts, '--subjects', subjects];
  return (await promisify(execFile)(join(ROOT, 'scripts/benchmark.sh'), args)).stdout;
}

describe('the peers benchmark', () => {
  it('compares the direct carrier with Redis', async () => {
    const report = await benchmark('throughput', 'cluster-direct,redis');
    expect(report).toMatch(/^\| Cluster, direct carrier: GET +\| +\d+\.\d\d× Redis \d+\.\d+ \|$/m);
    // A quick run is too short for a verdict.
    expect(report).not.toContain('(target');
  }, 300_000);

  it('drives both protocols with its own generator', async () => {
    const report = await benchmark('latency,sizes', 'standalone,memcached');
    for (const subject of ['Standalone', 'Memcached [\\d.]+']) {
      expect(report).toMatch(new RegExp(`^\\| +10,000 \\| ${subject} +\\| +[\\d,]+ \\| +[\\d.]+ / [\\d.]+ / `, 'm'));
      expect(report).toMatch(new RegExp(`^\\| ${subject} +(\\| +[\\d.,]+ / [\\d.,]+ ){2}\\|$`, 'm'));
    }
    expect(report).not.toContain('failed');
  }, 300_000);

  it('measures memory and write amplification', async () => {
    const [memory, writes] = (await benchmark('memory,writes', 'standalone,redis-aof')).split('## Write amplification');
    expect(memory).toMatch(/^\| Standalone +\| +-?[\d.]+ \| +[\d.]+ \|$/m);
    expect(writes).toMatch(/^\| Standalone +\| +1\.\d\d \|/m);
    // RESP frames a SET of 116 bytes in 144.
    expect(writes).toMatch(/^\| Redis [\d.]+, AOF \| +1\.24 \|/m);
  }, 300_000);
});

describe('the resp benchmark', () => {
  it('runs throughput and start with the load of its flags', async () => {
    ensureBuilt();
    const flags = '--quick --targets redis,cluster --pipelines 16 --requests 500 --clients 4 --size 7 --keys 300';
    const args = [join(ROOT, 'scripts/bench.mjs'), 'resp', ...flags.split(' ')];
    const { stdout: report } = await promisify(execFile)(process.execPath, args);
    expect(report).toContain('4 connections, 7-byte values and 300 keys');
    expect(report).toMatch(/^\| Storage node, restart \(median of 2\) +\| +[\d,]+ \|$/m);
    expect(report).toMatch(/^cluster-nats, pipeline 16 +[\d.]+× +≥ 0\.400× +(PASS|FAIL)$/m);
  }, 300_000);
});

describeWith(['valkey-server'], 'the peers benchmark with Valkey', () => {
  it('plays production traffic at two gateways', async () => {
    const report = await benchmark('traffic', 'cluster-3-gateways,valkey-3-aof');
    for (const pipeline of [1, 16]) {
      const row = `^\\| Three replicas, two gateways +\\| +${pipeline} \\| +[\\d.,]+ \\((\\d\\.\\d\\d×)\\) \\| +\\1 \\|$`;
      expect(report).toMatch(new RegExp(row, 'm'));
    }
  }, 300_000);

  it('compares everyday workloads', async () => {
    const report = await benchmark('workloads', 'standalone,valkey-aof');
    for (const workload of ['get', 'multi']) {
      expect(report).toMatch(new RegExp(`^\\| ${workload} +(\\| +[\\d.,]+ ){2}\\| +\\d+\\.\\d\\d× \\|$`, 'm'));
    }
    expect(report).toMatch(/^\| Worst [ |]+\d+\.\d\d× \((get|multi)\) \|$/m);
  }, 300_000);
});
