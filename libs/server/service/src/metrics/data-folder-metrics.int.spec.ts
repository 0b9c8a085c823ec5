import { execFileSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FolderVolume } from '#libs/adapters/disk-files';
import { MetricsRegistry } from '#libs/adapters/metrics-prom';
import { addDataFolderMetrics } from './data-folder-metrics.js';

async function valuesOf(folder: string): Promise<number[]> {
  const registry = new MetricsRegistry({ node: 'n1', role: 'storage-node', processMetrics: false });
  addDataFolderMetrics(registry, {
    freeBytes: 0,
    capacityBytes: 0,
    isScarce: false,
    isFull: false,
    ...new FolderVolume(folder).measure(),
  });
  return [...(await registry.metrics()).matchAll(/^hypercache_\S+ (\S+)$/gm)].map(([, value]) => Number(value));
}

describe('the data folder metrics', () => {
  it('report the capacity that df reports, and a part of it as available', async () => {
    const [available, capacity] = await valuesOf(tmpdir());
    const [, row] = execFileSync('df', ['-Pk', tmpdir()], { encoding: 'utf8' }).split('\n');
    expect(Math.ceil(capacity / 1_024)).toBe(Number(row.split(/\s+/)[1]));
    expect(available).toBeGreaterThan(0);
    expect(available).toBeLessThanOrEqual(capacity);
  });

  it('are 0 for a missing folder', async () => {
    expect(await valuesOf(join(tmpdir(), 'hc-no-such-folder'))).toEqual([0, 0, 0]);
  });
});
