// Backups to a pipe, which stall while clients write and processes fail.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { startStandalone } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import { eventually } from '../support/until.js';
import { addressOf, BackupRig, MAIN, metricOf, TIME_LIMIT_MS, timed } from './backup-rig.js';

fileNeeds('nats-server');

const rig = new BackupRig();
beforeAll(() => rig.start(), TIME_LIMIT_MS);
afterAll(() => rig.stop());

/** Starts a backup to standard output, and returns once it has taken its cut. It stalls until `finish` reads on. */
async function stalledBackup(gateways: string) {
  const child = spawn(process.execPath, [MAIN, 'backup', '-', '--gateways', gateways]);
  const closed = once(child, 'close');
  let messages = '';
  child.stderr.on('data', (text) => (messages += text));
  await once(child.stdout, 'readable');
  const finish = async () => {
    const bytes = child.stdout.destroyed ? Buffer.alloc(0) : Buffer.concat(await child.stdout.toArray());
    return { code: (await closed)[0], bytes, messages };
  };
  return { child, finish };
}

async function restoreFromPipe(bytes: Buffer) {
  const args = [MAIN, 'restore', '-', '--overwrite', '--gateways', addressOf(rig.target.service)];
  const child = spawn(process.execPath, args, { env: { ...process.env, TMPDIR: rig.folder } });
  child.stdin.end(bytes);
  const [[code], errors] = await Promise.all([once(child, 'close'), child.stderr.toArray(), child.stdout.toArray()]);
  return { code, errors: errors.join('') };
}

timed('a standalone server is backed up to a pipe, and only a whole backup is restored from one', async () => {
  const source = await startStandalone();
  let writers: ReturnType<typeof rig.startWriters> | undefined;
  try {
    await rig.prepare(source.service);
    writers = rig.startWriters([source.service]);
    await writers.progress();
    const { links } = writers.state;
    const backup = await stalledBackup(addressOf(source.service));
    await writers.progress();
    const { code, bytes, messages } = await backup.finish();
    expect([code, messages]).toEqual([0, expect.stringMatching(/Backed up .* to standard output/)]);
    expect(await restoreFromPipe(bytes)).toMatchObject({ code: 0 });
    expect(await restoreFromPipe(bytes.subarray(0, -1))).toEqual({
      code: 1,
      errors: expect.stringMatching(/standard input: at offset \d+: the file ends .* Nothing was changed/),
    });
    await rig.expectOneMoment(links);
    expect([
      readdirSync(rig.folder).filter((name) => name.startsWith('hypercache-')),
      existsSync(join(rig.folder, '-')),
    ]).toEqual([[], false]);

    const unread = await stalledBackup(addressOf(source.service));
    unread.child.stdout.destroy();
    expect(await unread.finish()).toMatchObject({
      code: 1,
      messages: expect.stringContaining('output is incomplete'),
    });
    const interrupted = await stalledBackup(addressOf(source.service));
    interrupted.child.kill('SIGTERM');
    await eventually('the cut has ended', async () =>
      expect(await metricOf(source.service, 'hypercache_backup_cuts')).toBe(0),
    );
    expect(await interrupted.finish()).toMatchObject({ code: 1, messages: expect.stringContaining('by SIGTERM') });

    await writers.stop();
    await source.service.terminate();
    await source.service.start();
    expect(await metricOf(source.service, 'hypercache_backup_age_seconds')).toBeGreaterThanOrEqual(0);
  } finally {
    await writers?.stop();
    await source.stop();
  }
});

timed('a backup outlasts its gateway, and reports a storage node that fails', async () => {
  const [first, second] = rig.cluster.gateways;
  const writers = rig.startWriters([second]);
  try {
    await writers.progress();
    const { links } = writers.state;
    const moved = await stalledBackup(`${addressOf(first)},${addressOf(second)}`);
    await first.kill();
    await writers.progress();
    const { code, bytes } = await moved.finish();
    expect([code, (await restoreFromPipe(bytes)).code]).toEqual([0, 0]);
    await rig.expectOneMoment(links);

    const broken = await stalledBackup(addressOf(second));
    await rig.cluster.storageNodes[1].kill();
    const failed = await broken.finish();
    expect(failed).toMatchObject({ code: 1, messages: expect.stringContaining('the cut is lost') });
    expect(await restoreFromPipe(failed.bytes)).toMatchObject({ code: 1 });

    await writers.progress();
    const linksAfterFailover = writers.state.links;
    const repeated = await (await stalledBackup(addressOf(second))).finish();
    expect([repeated.code, (await restoreFromPipe(repeated.bytes)).code]).toEqual([0, 0]);
    await rig.expectOneMoment(linksAfterFailover);
  } finally {
    await writers.stop();
  }
});
