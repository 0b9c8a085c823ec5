import type { DiskFile, Volume } from '#libs/foundation/ports';
import { MemoryDisk } from '#libs/testing/disk-memory';
import { ManualTime } from '#libs/testing/test-ports';
import { DiskReserve } from './disk-reserve.js';
import { reserveSizesOf } from './reserve-sizes.js';
import { ReservedDisk } from './reserved-disk.js';
import { priorityOf, type WritePriority } from './write-priority.js';

const KIB = 1024;
const MIB = 1024 * KIB;

/** A process on a volume of 64 MiB, with a reserve of 4 MiB and a ballast of 1 MiB. */
function processOn(size = { freeBytes: 32 * MIB, capacityBytes: 64 * MIB }) {
  const volume = {
    ballastBytes: 0,
    measure: () => size,
    resizeBallast(bytes: number) {
      const growth = Math.min(bytes - this.ballastBytes, size.freeBytes);
      this.ballastBytes += growth;
      size.freeBytes -= growth;
    },
  } satisfies Volume;
  const time = new ManualTime();
  const reserve = new DiskReserve(volume);
  reserve.start(time);
  const write = (priority: WritePriority, bytes: number): boolean => {
    const fits = reserve.grant(priority, bytes) && bytes <= size.freeBytes;
    if (fits) size.freeBytes -= bytes;
    return fits;
  };
  const writeAll = (priority: WritePriority): number => {
    let bytes = 0;
    while (write(priority, KIB)) bytes += KIB;
    return bytes;
  };
  const leave = (bytes: number): void => {
    size.freeBytes = bytes;
    time.advance(2_000);
  };
  return { size, volume, time, reserve, write, writeAll, leave };
}

describe('the disk reserve', () => {
  it('is bounded on a large volume', () => {
    expect(reserveSizesOf(2 ** 40)).toMatchObject({ reserveBytes: 128 * MIB, ballastBytes: 8 * MIB });
  });

  it('notices without a timer that its own writes have filled the disk, and does not flap', () => {
    const { size, reserve, write, leave } = processOn();
    while (!reserve.isFull) write('log', KIB);
    expect(size.freeBytes).toBe(4 * MIB - KIB);
    leave(4.5 * MIB);
    expect(reserve.isFull).toBe(true);
    leave(5 * MIB);
    expect(reserve).toMatchObject({ isFull: false, isScarce: true });
  });

  it('keeps half of the ballast from the log, and restores it when there is space', () => {
    const { volume, writeAll, leave } = processOn();
    leave(0);
    expect(writeAll('periodic')).toBe(0);
    expect(writeAll('log')).toBeGreaterThan(0.4 * MIB);
    expect(writeAll('vital')).toBeGreaterThanOrEqual(0.5 * MIB);
    leave(10 * MIB);
    expect(volume.ballastBytes).toBe(MIB);
  });

  it('does not lose its ballast to the log of another process on the volume', () => {
    const one = processOn();
    const other = processOn(one.size);
    for (let i = 0; i < 500; i++) {
      other.writeAll('log');
      expect(one.write('vital', 8 * KIB)).toBe(true);
      // The replaced file is freed.
      one.size.freeBytes += 8 * KIB;
    }
    expect(one.volume.ballastBytes).toBe(MIB);
  });

  it('lasts for many writes beside a program that takes every free byte', () => {
    const { write, leave } = processOn();
    for (let i = 0; i < 40; i++) {
      leave(0);
      expect(write('vital', 8 * KIB)).toBe(true);
    }
  });

  it('stops a checkpoint before it makes the disk full, but lets one try on a full disk', () => {
    const { reserve, writeAll, leave } = processOn();
    writeAll('bulk');
    expect(reserve.isFull).toBe(false);
    leave(3 * MIB);
    expect(writeAll('bulk')).toBe(MIB);
  });

  it('counts as full until a large write of the log fits', () => {
    const { reserve, write, leave } = processOn();
    expect(write('log', 40 * MIB)).toBe(false);
    leave(30 * MIB);
    expect(reserve.isFull).toBe(true);
    leave(50 * MIB);
    expect(reserve.isFull).toBe(false);
  });

  it('refuses nothing on a file system of unknown size', () => {
    const { reserve } = processOn({ freeBytes: 0, capacityBytes: 0 });
    expect([reserve.grant('log', MIB), reserve.isFull, reserve.isScarce]).toEqual([true, false, false]);
  });

  it.each([
    ['events/checkpoint/01.ckp', 'bulk'],
    ['events/log/01.log', 'log'],
    ['time.txt', 'periodic'],
    ['damaged.log.txt', 'vital'],
    ['coordinator/raft/01.seg', 'vital'],
  ])('treats %s as %s', (path, priority) => expect(priorityOf(path)).toBe(priority));
});

it('a reserved disk leaves no gap in a file, and reports appends in order', async () => {
  const { reserve, leave } = processOn();
  leave(0);
  const memory = new MemoryDisk();
  const disk = new ReservedDisk(memory, reserve);
  const file = await new Promise<DiskFile>((resolve) =>
    disk.open('1.log', { create: true }, (_, opened) => resolve(opened)),
  );
  const codes: unknown[] = [];
  for (const bytes of [KIB, MIB, KIB]) file.append(new Uint8Array(bytes), (error) => codes.push(error?.code));
  await new Promise((resolve) => file.close(resolve));
  expect(codes).toEqual([undefined, 'no-space', 'no-space']);
  expect(memory.usedBytes).toBe(KIB);
});
