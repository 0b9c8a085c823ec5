import { FreedMemory } from './freed-memory.js';

const MIB = 1024 * 1024;

describe('FreedMemory', () => {
  it('gives memory back in steps of some MiB', () => {
    const freed = new FreedMemory();
    const buffers = Array.from({ length: 6 }, () => new ArrayBuffer(2 * MIB));
    for (const buffer of buffers) freed.add(buffer);
    const left = (): number => buffers.filter(({ byteLength }) => byteLength > 0).length;
    expect([freed.step(0), left()]).toEqual([true, 4]);
    expect([freed.step(0), left()]).toEqual([true, 2]);
    expect([freed.step(0), left()]).toEqual([false, 0]);
    expect(freed.step(0)).toBe(false);
  });

  it.each([
    [160 * MIB, 10],
    [4096 * MIB, 64],
  ])('with a limit of %d bytes, leaves up to %d MiB to garbage collection', (limitBytes, count) => {
    const freed = new FreedMemory();
    const buffers = Array.from({ length: count + 1 }, () => new ArrayBuffer(MIB));
    for (const buffer of buffers.slice(1)) freed.add(buffer);
    expect(freed.step(limitBytes)).toBe(false);
    expect(buffers.some((buffer) => buffer.detached)).toBe(false);
    freed.add(buffers[0]);
    while (freed.step(limitBytes));
    expect(buffers.every((buffer) => buffer.detached)).toBe(true);
  });

  it('gives many small buffers back in several steps', () => {
    const freed = new FreedMemory();
    const buffers = Array.from({ length: 100 }, () => new ArrayBuffer(64));
    for (const buffer of buffers) freed.add(buffer);
    expect(freed.step(0)).toBe(true);
    expect(freed.step(0)).toBe(false);
    expect(buffers.every((buffer) => buffer.detached)).toBe(true);
  });
});
