import { FreedMemory } from './freed-memory.js';

const MIB = 1024 * 1024;
const FULL = { limitBytes: 0, reservedBytes: 0 };

describe('FreedMemory', () => {
  it('gives memory back in steps of some MiB', () => {
    const freed = new FreedMemory();
    const buffers = Array.from({ length: 6 }, () => new ArrayBuffer(2 * MIB));
    for (const buffer of buffers) freed.add(buffer);
    const left = (): number => buffers.filter(({ byteLength }) => byteLength > 0).length;
    expect([freed.step(FULL), left()]).toEqual([true, 4]);
    expect([freed.step(FULL), left()]).toEqual([true, 2]);
    expect([freed.step(FULL), left()]).toEqual([false, 0]);
    expect(freed.step(FULL)).toBe(false);
  });

  it.each([
    [160, 160, 10],
    [4096, 4096, 64],
    [160, 60, 100],
    [Infinity, 4096, 256],
  ])('with a limit of %d MiB and %d in use, leaves up to %d to garbage collection', (limit, reserved, count) => {
    const budget = { limitBytes: limit * MIB, reservedBytes: reserved * MIB };
    const freed = new FreedMemory();
    const buffers = Array.from({ length: count + 1 }, () => new ArrayBuffer(MIB));
    for (const buffer of buffers.slice(1)) freed.add(buffer);
    expect(freed.step(budget)).toBe(false);
    expect(buffers.some((buffer) => buffer.detached)).toBe(false);
    freed.add(buffers[0]);
    while (freed.step(budget));
    expect(buffers.every((buffer) => buffer.detached)).toBe(true);
  });

  it('hands out a buffer of the right length once, after the operation that freed it', () => {
    const freed = new FreedMemory();
    const buffer = new ArrayBuffer(MIB);
    freed.add(buffer);
    expect(freed.reuse(MIB)).toBeUndefined();
    freed.step({ limitBytes: Infinity, reservedBytes: 0 });
    expect([2 * MIB, MIB, MIB].map((bytes) => freed.reuse(bytes) === buffer)).toEqual([false, true, false]);
    freed.step(FULL);
    expect(buffer.byteLength).toBe(MIB);
  });

  it('gives many small buffers back in several steps', () => {
    const freed = new FreedMemory();
    const buffers = Array.from({ length: 100 }, () => new ArrayBuffer(64));
    for (const buffer of buffers) freed.add(buffer);
    expect(freed.step(FULL)).toBe(true);
    expect(freed.step(FULL)).toBe(false);
    expect(buffers.every((buffer) => buffer.detached)).toBe(true);
  });
});
