import fs, { mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { DiskReserve } from '#libs/durability/disk-reserve';
import { ManualTime } from '#libs/testing/test-ports';
import { FolderVolume } from './folder-volume.js';

const MIB = 1024 * 1024;
const root = mkdtempSync(join(tmpdir(), 'hc-ballast-'));
afterAll(() => rmSync(root, { recursive: true }));

describe('the size of a volume', () => {
  afterEach(() => {
    mock.restoreAll();
    syncBuiltinESMExports();
  });

  it.each([
    ['frsize', { bsize: MIB, frsize: 4096 }],
    ['bsize if Node reports no frsize', { bsize: 4096 }],
  ])('is counted in %s', (_unit, sizes) => {
    mock.method(fs, 'statfsSync', () => ({ bavail: 256, blocks: 512, ...sizes }));
    syncBuiltinESMExports();
    expect(new FolderVolume(root).measure()).toEqual({ freeBytes: MIB, capacityBytes: 2 * MIB });
  });
});

describe('the ballast of a data folder', () => {
  it('grows and shrinks, and the next process finds it', () => {
    new FolderVolume(root).resizeBallast(MIB);
    expect(statSync(join(root, 'ballast')).size).toBe(MIB);
    new FolderVolume(root).resizeBallast(1000);
    expect(new FolderVolume(root).ballastBytes).toBe(1000);
  });

  it('is created once the disk accepts it', () => {
    const time = new ManualTime();
    const folder = join(root, 'later');
    const volume = new FolderVolume(folder);
    volume.resizeBallast(MIB);
    new DiskReserve(volume).start(time);
    expect([volume.measure(), volume.ballastBytes]).toEqual([undefined, 0]);
    mkdirSync(folder);
    time.advance(1_000);
    expect(volume.ballastBytes).toBeGreaterThanOrEqual(MIB);
  });
});
