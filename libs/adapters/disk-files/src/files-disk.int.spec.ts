import fs from 'node:fs';
import { mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DiskCallback, DiskError, DiskFile } from '#libs/foundation/ports';
import { diskContract, type DiskHarness } from '#libs/testing/ports-contract';
import { FilesDisk, type FileSystemCalls } from './index.js';
import { describeWith } from '../../../../test/support/prerequisites.js';
import { useWindowsFiles } from '../../../../test/support/windows-files.js';

type FsyncCall = FileSystemCalls['fsync'];

/**
 * Wraps node:fs with an fsync that can be made to wait, or to fail once like a disk error after which the kernel drops
 * the pages.
 */
function breakableCalls(): {
  calls: FileSystemCalls;
  failNextSync(): void;
  holdNextSync(): () => void;
  syncs(): number;
} {
  let broken = false;
  let syncs = 0;
  let isHolding = false;
  let held: (() => void) | undefined;
  const holdNextSync = (): (() => void) => {
    isHolding = true;
    return () => held?.();
  };
  const fsync = ((fd: number, done: fs.NoParamCallback) => {
    syncs++;
    // Hold only file syncs, not the folder sync that follows the creation of a file.
    if (isHolding && fs.fstatSync(fd).isFile()) {
      isHolding = false;
      held = () => fs.fsync(fd, done);
      return;
    }
    if (!broken) return fs.fsync(fd, done);
    broken = false;
    setImmediate(() => done(Object.assign(new Error('i/o error'), { code: 'EIO', syscall: 'fsync' })));
  }) as FsyncCall;
  return { calls: { ...fs, fsync }, failNextSync: () => (broken = true), holdNextSync, syncs: () => syncs };
}

const folders: string[] = [];
async function temporaryFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'hc-disk-'));
  folders.push(folder);
  return folder;
}

afterAll(() => Promise.all(folders.map((folder) => rm(folder, { recursive: true, force: true }))));

async function makeHarness(): Promise<DiskHarness> {
  const folder = join(await temporaryFolder(), 'root');
  const { calls, failNextSync, holdNextSync } = breakableCalls();
  return {
    disk: new FilesDisk(folder, { calls }),
    reopen: () => new FilesDisk(folder),
    failNextSync,
    holdNextSync,
    close: () => rm(folder, { recursive: true, force: true }),
  };
}

diskContract('files', makeHarness);

describe('FilesDisk', () => {
  const errorOf = <T>(call: (done: DiskCallback<T>) => void): Promise<DiskError | undefined> =>
    new Promise((resolve) => call((error) => resolve(error)));
  const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

  /** Replaces a file while every sync of a file, or of a folder, fails with `code`. */
  async function writeWithFailingSync(kind: 'isFile' | 'isDirectory', code: string): Promise<DiskError | undefined> {
    const error = Object.assign(new Error(code), { code, syscall: 'fsync' });
    const fsync = ((fd: number, done: fs.NoParamCallback) =>
      fs.fstatSync(fd)[kind]() ? setImmediate(done, error) : fs.fsync(fd, done)) as FsyncCall;
    const disk = new FilesDisk(await temporaryFolder(), { calls: { ...fs, fsync } });
    return errorOf<void>((done) => disk.writeFileAtomic('f', bytes('x'), done));
  }

  describe('under the rules of Windows', () => {
    useWindowsFiles();
    diskContract('files', async () => ({ ...(await makeHarness()), protectsOpenFiles: true }));

    it.each(['EPERM', 'EIO'])('reports %s from the sync of a file', async (code) => {
      expect((await writeWithFailingSync('isFile', code))?.message).toContain(`f.hc-tmp failed: ${code}`);
    });

    it('never truncates another file that has taken the name of an open one', async () => {
      const folder = await temporaryFolder();
      const disk = new FilesDisk(folder);
      const file = await new Promise<DiskFile>((resolve) => disk.open('f', { create: true }, (_, one) => resolve(one)));
      await rm(join(folder, 'f'));
      expect((await errorOf<void>((done) => file.truncate(0, done)))?.code).toBe('not-found');
      await writeFile(join(folder, 'f'), 'other');
      expect((await errorOf<void>((done) => file.truncate(0, done)))?.code).toBe('io');
      expect(await readFile(join(folder, 'f'), 'utf8')).toBe('other');
      await errorOf<void>((done) => file.close(done));
    });
  });

  it.each(['EPERM', 'EIO'])('reports %s from the sync of a file or a folder', async (code) => {
    expect((await writeWithFailingSync('isFile', code))?.message).toContain(code);
    expect((await writeWithFailingSync('isDirectory', code))?.message).toContain(code);
  });

  it('keeps a sync failure when the file is reopened, until the file is removed', async () => {
    const { calls, failNextSync } = breakableCalls();
    const disk = new FilesDisk(await temporaryFolder(), { calls });
    const openAndSync = (): Promise<DiskError | undefined> =>
      errorOf<void>((done) =>
        disk.open('f', { create: true }, (_, file) => file.sync((e) => file.close(() => done(e)))),
      );
    expect(await openAndSync()).toBeUndefined();
    await new Promise<void>((resolve) =>
      disk.open('f', { create: true }, (_, file) => {
        failNextSync();
        file.sync(() => file.close(() => resolve()));
      }),
    );
    expect((await openAndSync())?.code).toBe('io');
    expect(await errorOf<void>((done) => disk.remove('f', done))).toBeUndefined();
    expect(await openAndSync()).toBeUndefined();
  });

  it('accepts new changes in a folder whose sync has failed, but keeps failing for the affected name', async () => {
    const { calls, failNextSync } = breakableCalls();
    const disk = new FilesDisk(await temporaryFolder(), { calls });
    const create = (path: string): Promise<DiskError | undefined> =>
      errorOf<void>((done) => disk.open(path, { create: true }, (e, file) => (e ? done(e) : file.close(done))));
    failNextSync();
    expect((await create('f'))?.code).toBe('io');
    expect(await create('g')).toBeUndefined();
    expect(await errorOf<void>((done) => disk.writeFileAtomic('g', bytes('x'), done))).toBeUndefined();
    expect(await errorOf<void>((done) => disk.rename('g', 'h', done))).toBeUndefined();
    expect(await errorOf<void>((done) => disk.remove('h', done))).toBeUndefined();
    expect((await create('f'))?.code).toBe('io');
  });

  it("fails a change if its folder's sync for another change has failed meanwhile", async () => {
    const { calls, failNextSync } = breakableCalls();
    const rename = ((from: string, to: string, done: fs.NoParamCallback) => {
      fs.renameSync(from, to);
      failNextSync();
      disk.open('other', { create: true }, () => done(null));
    }) as FileSystemCalls['rename'];
    const disk: FilesDisk = new FilesDisk(await temporaryFolder(), { calls: { ...calls, rename } });
    expect((await errorOf<void>((done) => disk.writeFileAtomic('f', bytes('x'), done)))?.code).toBe('io');
  });

  it('keeps the old content and no temporary file when a replacement cannot be synced', async () => {
    const folder = await temporaryFolder();
    const { calls, failNextSync } = breakableCalls();
    const disk = new FilesDisk(folder, { calls });
    await errorOf<void>((done) => disk.writeFileAtomic('f', bytes('old'), done));
    failNextSync();
    expect((await errorOf<void>((done) => disk.writeFileAtomic('f', bytes('new'), done)))?.code).toBe('io');
    expect(await readFile(join(folder, 'f'), 'utf8')).toBe('old');
    expect(await readdir(folder)).toEqual(['f']);
    expect(await errorOf<void>((done) => disk.writeFileAtomic('f', bytes('new'), done))).toBeUndefined();
  });

  it('syncs the file and its folder before it calls back, and new folders up to the root', async () => {
    const { calls, syncs } = breakableCalls();
    const disk = new FilesDisk(await temporaryFolder(), { calls });
    await errorOf<void>((done) => disk.writeFileAtomic('a/b/f', bytes('x'), done));
    expect(syncs()).toBe(4);
    await errorOf<void>((done) => disk.writeFileAtomic('a/b/f', bytes('y'), done));
    expect(syncs()).toBe(6);
  });

  it('overwrites and hides the temporary file that a crash left', async () => {
    const folder = await temporaryFolder();
    await writeFile(join(folder, 'f.hc-tmp'), 'a torn replacement, longer than the next one');
    const disk = new FilesDisk(folder);
    expect(await new Promise((resolve) => disk.list('', (_, names) => resolve(names)))).toEqual([]);
    await errorOf<void>((done) => disk.writeFileAtomic('f', bytes('x'), done));
    expect(await readFile(join(folder, 'f'), 'utf8')).toBe('x');
    expect(await readdir(folder)).toEqual(['f']);
  });

  describeWith([{ name: '/dev/full', isPresent: fs.existsSync('/dev/full') }], 'on a full device', () => {
    it('reports no-space', async () => {
      const folder = await temporaryFolder();
      await symlink('/dev/full', join(folder, 'full'));
      const disk = new FilesDisk(folder);
      const error = await errorOf<void>((done) =>
        disk.open('full', { create: false }, (_, file) => file.append(bytes('x'), (e) => file.close(() => done(e)))),
      );
      expect(error?.code).toBe('no-space');
      expect(error?.path).toBe('full');
    });
  });

  it('reports the error of an inline append', async () => {
    const writeSync = (): number => {
      throw Object.assign(new Error('disk full'), { code: 'ENOSPC', syscall: 'write' });
    };
    const nothing = (() => 0) as FileSystemCalls['writeSync'];
    for (const [call, code] of [
      [writeSync as FileSystemCalls['writeSync'], 'no-space'],
      [nothing, 'io'],
    ] as const) {
      const disk = new FilesDisk(await temporaryFolder(), { calls: { ...fs, writeSync: call } });
      const error = await errorOf<void>((done) =>
        disk.open('f', { create: true, appends: 'inline' }, (_, file) => file.append(bytes('x'), done)),
      );
      expect(error?.code).toBe(code);
    }
  });

  it('appends inline when idle, and in the background during a sync or for a large append', async () => {
    const { calls, holdNextSync } = breakableCalls();
    let inline = 0;
    const writeSync = ((fd: number, data: Uint8Array, from: number, length: number) => {
      inline++;
      return fs.writeSync(fd, data, from, length);
    }) as FileSystemCalls['writeSync'];
    const folder = await temporaryFolder();
    const disk = new FilesDisk(folder, { calls: { ...calls, writeSync } });
    const file = await new Promise<DiskFile>((resolve) =>
      disk.open('f', { create: true, appends: 'inline' }, (_, opened) => resolve(opened)),
    );
    const append = (content: Uint8Array): Promise<unknown> => errorOf<void>((done) => file.append(content, done));
    await append(bytes('a'));
    expect(inline).toBe(1);
    const release = holdNextSync();
    const synced = errorOf<void>((done) => file.sync(done));
    await append(bytes('b'));
    expect(inline).toBe(1);
    release();
    await synced;
    await append(new Uint8Array(1024 * 1024));
    expect(inline).toBe(1);
    await append(bytes('c'));
    expect(inline).toBe(2);
    const content = await readFile(join(folder, 'f'));
    expect([content.length, content[0], content[1], content.at(-1)]).toEqual([1024 * 1024 + 3, 97, 98, 99]);
    await errorOf<void>((done) => file.close(done));
  });

  it('keeps a sync failure across a rename', async () => {
    const { calls, failNextSync } = breakableCalls();
    const disk = new FilesDisk(await temporaryFolder(), { calls });
    const syncOf = (path: string): Promise<DiskError | undefined> =>
      errorOf<void>((done) =>
        disk.open(path, { create: true }, (_, file) => file.sync((e) => file.close(() => done(e)))),
      );
    await syncOf('a');
    await new Promise<void>((resolve) =>
      disk.open('a', { create: true }, (_, file) => {
        failNextSync();
        file.sync(() => file.close(() => resolve()));
      }),
    );
    await errorOf<void>((done) => disk.rename('a', 'b', done));
    expect((await syncOf('b'))?.code).toBe('io');
    expect(await syncOf('a')).toBeUndefined();
    await errorOf<void>((done) => disk.rename('a', 'b', done));
    expect(await syncOf('b')).toBeUndefined();
  });

  it('continues after partial reads and writes', async () => {
    const write = ((fd: number, data: Uint8Array, from: number, length: number, position: null, done: never) =>
      fs.write(fd, data, from, Math.min(length, 3), position, done)) as unknown as FileSystemCalls['write'];
    const read = ((fd: number, data: Uint8Array, from: number, length: number, position: number, done: never) =>
      fs.read(fd, data, from, Math.min(length, 2), position, done)) as unknown as FileSystemCalls['read'];
    const disk = new FilesDisk(await temporaryFolder(), { calls: { ...fs, write, read } });
    const content = await new Promise<Uint8Array>((resolve) =>
      disk.open('f', { create: true }, (_, file) => {
        file.append(bytes('0123456789'), () => undefined);
        file.read(1, 8, (__, value) => file.close(() => resolve(value)));
      }),
    );
    expect(new TextDecoder().decode(content)).toBe('12345678');
  });

  it('refuses more operations than its bound', async () => {
    const disk = new FilesDisk(await temporaryFolder(), { maxQueuedOperations: 2 });
    const codes = await new Promise<(string | undefined)[]>((resolve) =>
      disk.open('f', { create: true }, async (_, file) => {
        const appends = [1, 2, 3, 4, 5].map((n) => errorOf<void>((done) => file.append(bytes(`${n}`), done)));
        const errors = await Promise.all(appends);
        file.close(() => resolve(errors.map((error) => error?.code)));
      }),
    );
    expect(codes).toEqual([undefined, undefined, undefined, 'io', 'io']);
    const writes = [1, 2, 3, 4].map((n) => errorOf<void>((done) => disk.writeFileAtomic('g', bytes(`${n}`), done)));
    expect((await Promise.all(writes)).map((error) => error?.code)).toEqual([undefined, undefined, undefined, 'io']);
  });
});
