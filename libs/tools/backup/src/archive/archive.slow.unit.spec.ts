import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ToolError } from '#libs/tools/client';
import { until } from '../../../../../test/support/until.js';
import { runRestore } from '../restore/run-restore.js';
import { Rig } from '../../../../../test/migration/rig.js';
import { FolderObjects } from '../objects/folder-objects.js';
import { ArchiveRig, mset } from './archive-rig.support.spec.js';
import { Archive } from './archive.js';
import { baseOf, timeText } from './point.js';
import { resolveKeys } from './resolve-keys.js';
import { runArchiver } from './run-archiver.js';

describe('an archiver', () => {
  it('sends only what has changed, also after a restart, and names large keys', async () => {
    const rig = new ArchiveRig();
    await rig.point(mset(100, 'a'), 'SELECT 1', mset(100, 'b'));
    rig.archiver = rig.newArchiver();
    await rig.point('DEL key:1', `SET large ${'x'.repeat(300_000)}`, 'SELECT 1', 'FLUSHDB', 'SET key:2 c');
    expect(rig.output).toMatch(
      /a full backup: 200 keys.*\nPoint 2 at \S+: 3 keys, [\d,]+ bytes.*key "large" in database 0 \(300,0/,
    );
    const [names, { restorableMs }] = [rig.names(), rig.archiver];
    expect([await rig.point('GET key:2'), rig.names()]).toEqual([undefined, names]);
    expect(rig.archiver.restorableMs).toBeGreaterThan(restorableMs);
    expect((await rig.point('ACL SETUSER new on'))?.definitions.users).toHaveLength(2);
    expect(await rig.archived()).toEqual(await rig.live());
  });

  it('follows every database of a named store', async () => {
    const rig = new ArchiveRig(undefined, undefined, { databases: 250 });
    await rig.point('STORE CREATE jobs', 'SELECT jobs 249', 'SET a 1', 'SELECT jobs 40', 'SET b 1');
    await rig.point('SELECT jobs 40', 'FLUSHDB', 'SELECT jobs 249', 'SET c 1');
    expect((await rig.archived()).map((line) => line.slice(0, 10))).toEqual(['jobs 249 a', 'jobs 249 c']);
  });

  it('reads a partition whole if its changed keys are too many for one request', async () => {
    const rig = new ArchiveRig();
    await rig.point('SET {a}old 1');
    const wholeAfter = async (count: number) =>
      (await rig.point(mset(count, 'v', `{a}${'k'.repeat(1_000)}`)))!.stores[0].wholeAt.toSorted();
    expect([await wholeAfter(510), await wholeAfter(530)]).toEqual([
      [1, 1, 1, 1],
      [1, 1, 1, 3],
    ]);
    expect(await rig.archived()).toEqual(await rig.live());
  });

  it('loses a point across a change of prefixes, and then reads the store whole', async () => {
    const rig = new ArchiveRig();
    await rig.point(mset(20, 'a'));
    let hasChanged = false;
    rig.fault = (request, replies) => {
      hasChanged ||= request.includes('LOGS');
      return hasChanged ? replies.replace('together\r\n*0', 'together\r\n*1\r\n$4\r\nkey:') : replies;
    };
    await expect(rig.point('SET key:1 b')).rejects.toThrow('the prefixes of the store default have changed');
    expect(rig.names()).toHaveLength(2);
    expect(baseOf((await rig.point())!)).toBe(2);
  });

  it('repeats a point with a flush on both sides of its cut, but not forever', async () => {
    const rig = new ArchiveRig();
    await rig.point(mset(20, 'a'));
    rig.fault = (request, replies) => {
      if (request.includes('BEGIN')) rig.call('SET late 1', 'FLUSHALL');
      if (request.includes('CHANGES')) rig.advance(1);
      return replies;
    };
    await rig.point('SET last 1');
    expect(await rig.archived()).toHaveLength(21);
    for (const number of [3, 4]) {
      const names = rig.names();
      for (let i = 0; i < 2; i++) await expect(rig.point()).rejects.toThrow('default was flushed during the cut');
      expect([rig.names(), (await rig.point())?.number]).toEqual([names, number]);
    }
  });

  it('removes old chains and orphans, but no foreign object and not the newest chain', async () => {
    const rig = new ArchiveRig(undefined, { everyMs: 60_000, keepMs: 500 });
    const first = await rig.point('SET a 1');
    const [id] = rig.names()[0].split('/');
    const foreign = [`${id}/pieces/000000000001-notes.gz`, `${id}/points/000000000001.point.copy`, 'notes'];
    const unfinished = `${id}/pieces/000000000004-0123456789abcdef-0.gz`;
    for (const name of [...foreign, unfinished, unfinished.replace('4-0123', '3-0123')])
      await rig.objects.create(name, Buffer.of());
    rig.advance(1_000);
    await rig.point('SET a 2');
    const full = await rig.point('SET a 3');
    await rig.archiver.cleanUp();
    expect(rig.names(/point$/)).toHaveLength(3);
    rig.advance(2_000);
    await rig.point();
    await rig.archiver.cleanUp();
    const newest = [`${id}/points/000000000003.point`, `${id}/pieces/${full!.stores[0].pieces[0].name}`];
    expect(rig.names()).toEqual([...foreign, unfinished, ...newest].toSorted());
    await expect(rig.archived(first!.atMs)).rejects.toThrow('has no point up to');
  });

  it.each(['missing', 'damaged'])(
    'removes nothing, and takes a full backup, if a needed piece is %s',
    async (fault) => {
      const rig = new ArchiveRig(undefined, { everyMs: 60_000, keepMs: 1 });
      for (const name of 'abcd') await rig.point(`SET ${name} 1`);
      const [piece] = rig.names(/pieces\/0+3-/);
      await rig.objects.remove(piece);
      if (fault === 'damaged') await rig.objects.create(piece, Buffer.of(1));
      const names = rig.names();
      await rig.archiver.cleanUp();
      expect([rig.names(), baseOf((await rig.point())!)]).toEqual([names, 5]);
      expect(await rig.archived()).toEqual(await rig.live());
    },
  );

  it('lets one of two writers add the next point', async () => {
    const rig = new ArchiveRig();
    await rig.point('SET a 1');
    const outcomes = await Promise.allSettled([rig.point('SET a 2'), rig.newArchiver().addPoint()]);
    expect([outcomes.filter(({ value }) => value?.number === 2).length, rig.names().length]).toEqual([1, 4]);
    expect(await rig.archived()).toEqual(await rig.live());
  });

  it('of a replacement with the same cluster id neither ages the archive nor becomes its latest', async () => {
    const lost = new ArchiveRig();
    const point = await lost.point('SET a 1');
    const names = lost.names();
    const replacement = new ArchiveRig(lost.objects, { everyMs: 60_000, keepMs: 1 });
    expect(replacement.call('CLUSTER INFO')).toContain(names[0].slice(0, 32));
    replacement.advance(1_000);
    await replacement.point();
    expect([lost.names(), await lost.archived()]).toEqual([names, await lost.live()]);
    for (const name of 'bcde') await replacement.point(`SET ${name} 1`);
    await replacement.archiver.cleanUp();
    await expect(lost.archived()).rejects.toThrow('choose one with --cluster-id');
    expect(await lost.archived(undefined, names[0].split('/')[0])).toEqual(await lost.live());
    expect(await lost.archived(point!.atMs)).toEqual(await lost.live());
  });
});

describe('a restore from an archive', () => {
  it('finds any damaged or missing object, and names the last good point', async () => {
    const rig = new ArchiveRig();
    const points = [await rig.point('SET a 1'), await rig.point('SET b 1'), await rig.point('SET c 1')];
    for (const name of rig.names()) {
      const bytes = rig.objects.all.get(name)!;
      const good = points[Number(/s\/(\d+)/.exec(name)![1]) - 2];
      const text = new RegExp(
        `${name} is (damaged|missing). ${good ? `The last good point is ${good.number}; .* --to ${timeText(good.atMs)}` : 'No earlier'}`,
      );
      for (const isMissing of name.endsWith('3.point') ? [false] : [false, true]) {
        if (isMissing) rig.objects.all.delete(name);
        else rig.objects.all.set(name, bytes.subarray(0, -1));
        await expect(rig.archived()).rejects.toThrow(text);
        await expect(rig.check()).rejects.toThrow(text);
        if (good) expect(await rig.archived(good.atMs)).toHaveLength(good.number);
      }
      rig.objects.all.set(name, bytes);
    }
    await rig.objects.remove(rig.names().at(-1)!);
    expect([(await rig.archived()).length, rig.output]).toEqual([
      2,
      expect.stringContaining('pieces of a later point'),
    ]);
  });

  it('yields each key once, in any number of passes', async () => {
    const rig = new ArchiveRig();
    await rig.point(mset(2_000, 'a'));
    const point = (await rig.point(mset(1_800, 'b'), 'DEL key:0'))!;
    const [{ archive }] = await Archive.allIn(rig.objects);
    for (const maxPassKeys of [Infinity, 700, 1]) {
      const counts = { a: 0, b: 0 };
      for await (const entries of resolveKeys(archive, await archive.chain(point), point.stores[0], maxPassKeys)) {
        for (const { decode } of entries) counts[Buffer.from(decode!().value.bytes).toString()]++;
      }
      expect(counts).toEqual({ a: 200, b: 1_799 });
    }
  });
});

describe('the commands', () => {
  it('follow into a folder through an outage, report to the cluster, and restore', async () => {
    const [source, target, folder] = [new Rig('standalone'), new Rig(), mkdtempSync(join(tmpdir(), 'hc-archive-'))];
    const restore = (options: object) =>
      runRestore(target.job, folder, { stores: [], replicas: new Map(), ...options });
    const prints = (text: string) => until(text, () => source.output.includes(text));
    const objects = new FolderObjects(folder);
    // The rig's clock is years behind, so this key expires between the point and the restore.
    source.call('SET a 1', 'SET brief 1 EX 3600');
    const running = runArchiver(source.job, objects, { everyMs: 20, keepMs: 60_000 });
    try {
      await until('the first point is reported', () => /restorable_ms\r\n:17/.test(source.call('HC.BACKUP ARCHIVE')));
      objects.create = () => Promise.reject(new ToolError('the disk is full'));
      source.call('SET a 2');
      await prints('will be repeated: the disk is full');
      delete objects.create;
      await prints('Point 2');
      await restore({ check: true });
      await restore({ verify: true });
      expect(target.output).toMatch(
        /has 2 points from [^]*is intact[^]*Using point 2[^]*Restored 1 key.*Left out 1 expired key/,
      );
      await expect(restore({ toMs: 5, overwrite: true })).rejects.toThrow(/no point up to.*Nothing was changed/);
      expect(target.call('GET a')).toBe('$1\r\n2\r\n');
    } finally {
      source.interruption.abort(new ToolError('interrupted'));
      await running;
      rmSync(folder, { recursive: true });
    }
    expect(source.call('HC.BACKUP ARCHIVE OFF', 'HC.BACKUP ARCHIVE')).toBe('*-1\r\n');
  });

  it('ask for a pause of the rebalance from a point that a move has ended until the next', async () => {
    const rig = new ArchiveRig();
    const reports = (pause: number) =>
      until(`the report has ${pause}`, () => rig.call('HC.BACKUP ARCHIVE').includes(`asks_for_pause\r\n:${pause}`));
    await rig.point('SET a 1');
    rig.call('SET a 2');
    let isMoving = true;
    rig.fault = (request, replies) =>
      isMoving && request.includes('LOGS') ? '-ERR the cut is lost: partition 1 has moved or failed over\r\n' : replies;
    const running = runArchiver(rig.job, rig.objects, { everyMs: 20, keepMs: 60_000 });
    try {
      await reports(1);
      isMoving = false;
      await reports(0);
      expect(await rig.archived()).toEqual(await rig.live());
    } finally {
      rig.interruption.abort(new ToolError('interrupted'));
      await running;
    }
  });

  it('refuse a malformed selection or report', () => {
    const rig = new Rig();
    for (const keys of [Buffer.of(0), Buffer.of(250, 0, 0, 0, 0), Buffer.of(0, 2, 0, 0, 0, 1)]) {
      expect(rig.call(['HC.CUTKEYS', '0', 'id', '0', keys])).toBe('-ERR syntax error\r\n');
    }
    const named = [
      '1 1 TO a',
      '1 1 TO a x 0',
      '1 1 TO a 0 -2',
      `1 1 TO ${'a'.repeat(161)} 0 0`,
      '1 1 TO \n 0 0',
      'OFF a',
    ];
    for (const words of ['1', 'x 1', '1 0', '1 1 x', '1 1 PAUSE x', ...named])
      expect(rig.call(`HC.BACKUP ARCHIVE ${words}`)).toMatch(/^-ERR/);
  });
});
