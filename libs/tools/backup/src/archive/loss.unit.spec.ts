import { ArchiveRig, mset } from './archive-rig.support.spec.js';
import { releaseLosses } from './loss.js';
import { openPoint } from './open-point.js';
import { timeText } from './point.js';

const KEEP_MS = 10_000;
const newRig = (options = {}) => new ArchiveRig(undefined, { everyMs: 60_000, keepMs: KEEP_MS }, options);

/** Takes enough points for all earlier ones to be due. */
async function age(rig: ArchiveRig): Promise<void> {
  for (let i = 0; i < 4; i++) {
    rig.advance(KEEP_MS);
    await rig.point(`SET later ${i}`);
  }
  await rig.archiver.cleanUp();
}

describe('a loss', () => {
  it('stops a restore of the latest point, and is held beyond the retention until it is released', async () => {
    const rig = newRig();
    await rig.point(mset(100, 'a'));
    const good = (await rig.point('SET last 1'))!;
    const lines = await rig.live();
    rig.restart();
    const empty = (await rig.point())!;
    await expect(rig.archived()).rejects.toThrow(
      `4 partitions of the store default with 101 keys; --to ${timeText(good.atMs)} restores that point`,
    );
    expect([await rig.archived(good.atMs), await rig.archived(empty.atMs)]).toEqual([lines, []]);
    rig.archiver = rig.newArchiver();
    expect(await rig.report()).toContain('held_losses\r\n:0');
    await age(rig);
    expect(await rig.report()).toContain('held_losses\r\n:1');
    expect(await rig.report(rig.newArchiver())).toContain('held_losses\r\n:1');
    expect(rig.names(/0[1-3]\.point/)).toHaveLength(2);
    expect([await rig.archived(good.atMs + 1), await rig.archived()]).toEqual([lines, await rig.live()]);
    await expect(rig.archived(empty.atMs)).rejects.toThrow('has no point up to');
    await rig.check();
    expect(rig.output).toMatch(/has 2 points from[^]*has had a loss[^]*is intact/);

    await releaseLosses(rig.job, rig.objects);
    await rig.check();
    expect(await rig.report()).toContain('held_losses\r\n:0');
    await rig.archiver.cleanUp();
    expect(rig.names(/losses|s\/0+[12]\b/)).toEqual([]);
    await rig.check();
  });

  it('is found although the new log is longer and has as many keys', async () => {
    const rig = newRig();
    await rig.point(mset(100, 'a'));
    rig.restart();
    await rig.point(mset(500, 'b', 'new:'));
    await expect(rig.archived()).rejects.toThrow('follows a loss');
    await releaseLosses(rig.job, rig.objects);
    expect(await rig.archived()).toHaveLength(500);
  });

  it('is found although the prefixes have changed since the previous point', async () => {
    const rig = newRig();
    await rig.point(mset(100, 'a'));
    rig.restart();
    rig.call('STORE ALTER default TOGETHER q:');
    rig.advance(2_000);
    expect(rig.call('STORE INFO default')).toContain('together_changes');
    await rig.point();
    await expect(rig.archived()).rejects.toThrow('follows a loss');
  });

  it('is found in a replicated store, and does not stop the restore of another', async () => {
    const rig = newRig();
    expect(rig.call('STORE CREATE replicated REPLICAS 3')).toBe('+OK\r\n');
    rig.advance(2_000);
    await rig.point('SELECT replicated', mset(100, 'a'));
    rig.restart();
    await rig.point('SELECT replicated', mset(500, 'b', 'new:'));
    await expect(rig.archived()).rejects.toThrow('4 partitions of the store replicated with 100 keys');
    expect((await openPoint(rig.job, rig.objects, {}, (store) => store === 'default')).name).toBe('Point 2');
  });

  it('keeps its chain if its record is damaged', async () => {
    const rig = newRig();
    const good = (await rig.point(mset(100, 'a')))!;
    rig.restart();
    await rig.point();
    rig.objects.all.set(rig.names(/\.loss$/)[0], Buffer.of(1));
    await age(rig);
    await expect(rig.archived()).rejects.toThrow(/lost after point 1.*is damaged/);
    expect(await rig.archived(good.atMs)).toHaveLength(100);
  });

  const keys = mset(100, '').filter((word) => word.startsWith('key:'));
  it.each([
    ['a restart with data', true, [], []],
    ['a flush and a restart with data', true, ['FLUSHALL'], []],
    ['a restart with data and deletions', true, [], [['DEL', ...keys]]],
    ['a restart after which the keys are written again', false, [], [mset(100, 'b')]],
  ])('is not %s', async (_, isKept, before, after) => {
    const rig = newRig({ isKept });
    await rig.point(mset(100, 'a'));
    rig.call(...before);
    rig.restart();
    await rig.point(...after);
    expect([rig.names(/losses/), await rig.archived()]).toEqual([[], await rig.live()]);
  });

  it('is not a restart without keys that had expired anyway', async () => {
    const rig = newRig();
    await rig.point(...keys.map((key) => `SET ${key} 1 PX 3000`));
    rig.restart();
    await rig.point();
    expect([rig.names(/losses/), await rig.archived()]).toEqual([[], []]);
  });
});

it('shows a flush in the key counts of a check', async () => {
  const rig = newRig();
  const before = (await rig.point(mset(100, 'a')))!;
  await rig.point('FLUSHALL', 'SET a 1');
  await rig.point('SET b 1');
  await rig.check();
  expect(rig.output).toContain(
    `has 100 keys.\n  After point 1 at ${timeText(before.atMs)}, the store default was flushed, from 100 keys to 1 key.\n  Point 3`,
  );
  expect(await rig.archived()).toHaveLength(2);
});
