import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../../../../../test/support/source-tree.js';
import { FolderObjects } from '../objects/folder-objects.js';
import { ArchiveRig } from './archive-rig.support.spec.js';
import { Archive } from './archive.js';

const folder = mkdtempSync(join(tmpdir(), 'hc-released-'));
afterAll(() => rmSync(folder, { recursive: true }));

it('restores and continues an archive of release 0.6.0', async () => {
  execFileSync('tar', ['-xzf', join(ROOT, 'test/release/fixtures/0.6.0/archive.tar.gz')], { cwd: folder });
  const objects = new FolderObjects(join(folder, 'archive'));
  const rig = new ArchiveRig(objects);
  // The rig takes the place of the archived cluster, whose archiver named no destination.
  const [id] = /[0-9a-f]{32}-\d+/.exec(rig.call('HC.BACKUP ARCHIVE 1 1000', 'HC.BACKUP ARCHIVE'))!;
  renameSync(join(objects.name, readdirSync(objects.name)[0]), join(objects.name, id));
  const [{ atMs }, lines] = [await new Archive(objects, id).point(3), await rig.archived()];
  expect(lines.length).toBeGreaterThan(10);
  await rig.report();
  await rig.point('SET a 1');
  await rig.point('SET b 1');
  await rig.check();
  expect(rig.output).toMatch(/has 5 points from[^]*points-flushed was flushed\.[^]*has 2 keys[^]*is intact/);
  expect([await rig.archived(atMs), await rig.archived()]).toEqual([lines, await rig.live()]);
});
