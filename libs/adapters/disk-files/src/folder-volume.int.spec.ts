import { mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DiskReserve } from '#libs/durability/disk-reserve';
import { ManualTime } from '#libs/testing/test-ports';
import { FolderVolume } from './folder-volume.js';

const MIB = 1024 * 1024;
const root = mkdtempSync(join(tmpdir(), 'hc-ballast-'));
afterAll(() => rmSync(root, { recursive: true }));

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
