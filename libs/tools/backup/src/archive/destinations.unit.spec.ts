import { ToolError } from '#libs/tools/client';
import { until } from '../../../../../test/support/until.js';
import { MemoryObjects } from '../objects/object-store.support.spec.js';
import { ArchiveRig, mset } from './archive-rig.support.spec.js';
import { Archiver } from './archiver.js';
import { runArchiver } from './run-archiver.js';

class SmallDisk extends MemoryObjects {
  maxObjects = Infinity;

  override async create(name: string, bytes: Uint8Array): Promise<boolean> {
    if (this.all.size < this.maxObjects) return super.create(name, bytes);
    throw Object.assign(new Error('ENOSPC: no space left on device'), { syscall: 'write' });
  }
}

describe('an archiver on a full disk', () => {
  async function follow(rig: ArchiveRig, keepMs: number, text: string): Promise<void> {
    const stop = new AbortController();
    const running = runArchiver({ ...rig.job, signal: stop.signal }, rig.objects, { everyMs: 20, keepMs });
    await until(text, () => rig.output.includes(text)).finally(() => {
      stop.abort(new ToolError('interrupted'));
      return running;
    });
  }

  /** Points 1 and 3 are full backups. */
  async function filled(): Promise<ArchiveRig> {
    const rig = new ArchiveRig(new SmallDisk(), { everyMs: 60_000, keepMs: 50_000 });
    for (const [i, ms] of [60_000, 0, 30_000, 0].entries()) {
      await rig.point(`SET a ${i}`);
      rig.advance(ms);
    }
    rig.objects.maxObjects = rig.names().length;
    rig.call('SET a last');
    return rig;
  }

  it('first removes what a shorter retention makes due', async () => {
    const rig = await filled();
    await follow(rig, 20_000, 'Point 5');
    expect(rig.output).toContain('Removed 4 objects');
    expect(await rig.archived()).toHaveLength(1);
  });

  it('keeps the last complete chain if the newest is not', async () => {
    const rig = await filled();
    await rig.objects.remove(rig.names(/pieces\/0+4-/)[0]);
    rig.objects.maxObjects--;
    await follow(rig, 20_000, 'Point 5');
    expect(rig.names(/point$/)[0]).toMatch(/03.point$/);
  });

  it('says that nothing is due, and leaves no pieces of its attempts', async () => {
    const rig = await filled();
    const names = rig.names();
    rig.objects.maxObjects++;
    await follow(rig, 50_000, 'Nothing is due for removal');
    expect(rig.names()).toEqual(names);
  });
});

describe('the reports', () => {
  it('cover each destination, and one can be retired while the others keep their folders', async () => {
    const rig = new ArchiveRig();
    rig.call('HC.BACKUP ARCHIVE 1 1000');
    const [id] = /[0-9a-f]{32}-\d+/.exec(rig.call('HC.BACKUP ARCHIVE'))!;
    await rig.point('SET a 1');
    await rig.report();
    const other = new Archiver(rig.job, new MemoryObjects(), rig.schedule, `s3://b/ü ${'x'.repeat(200)}`);
    const report = await rig.report(other);
    expect(report).toContain('destinations\r\n*2');
    expect(report.match(/(?<=restorable_ms\r\n:)\d/g)!.toSorted()).toEqual(['0', '0', '1']);
    expect(rig.call(['HC.BACKUP', 'ARCHIVE', 'OFF', /s3:\S+/.exec(report)![0]])).toBe('+OK\r\n');
    await rig.point('SET a 2');
    expect([await rig.objects.list(''), await rig.report()]).toEqual([
      [id],
      expect.stringContaining('destinations\r\n*1'),
    ]);
  });

  it('count the cleanups that fail in a row', async () => {
    const rig = new ArchiveRig(undefined, { everyMs: 60_000, keepMs: 1 });
    for (const name of 'abcd') await rig.point(mset(1, name));
    rig.objects.remove = () => Promise.reject(new ToolError('AccessDenied'));
    for (let i = 0; i < 3; i++) await expect(rig.archiver.cleanUp()).rejects.toThrow('AccessDenied');
    expect(await rig.report()).toContain('cleanup_failures\r\n:3');
    delete rig.objects.remove;
    await rig.archiver.cleanUp();
    expect(await rig.report()).toContain('cleanup_failures\r\n:0');
  });

  it('are bounded, and can all be removed at once', () => {
    const rig = new ArchiveRig();
    const replies = Array.from({ length: 17 }, (_, i) => rig.call(`HC.BACKUP ARCHIVE 1 1 TO d${i} 0 0`));
    expect(replies.slice(15)).toEqual(['+OK\r\n', expect.stringContaining('there are 16 destinations')]);
    expect(rig.call('HC.BACKUP ARCHIVE OFF', 'HC.BACKUP ARCHIVE')).toBe('*-1\r\n');
  });
});
