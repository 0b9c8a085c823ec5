import { FreedMemory } from './freed-memory.js';

const MIB = 1024 * 1024;

describe('FreedMemory', () => {
  it('gives memory back in steps of some MiB', () => {
    const freed = new FreedMemory();
    const buffers = Array.from({ length: 6 }, () => new ArrayBuffer(2 * MIB));
    for (const buffer of buffers) freed.add(buffer);
    const left = (): number => buffers.filter(({ byteLength }) => byteLength > 0).length;
    expect([freed.step(), left()]).toEqual([true, 4]);
    expect([freed.step(), left()]).toEqual([true, 2]);
    expect([freed.step(), left()]).toEqual([false, 0]);
    expect(freed.step()).toBe(false);
  });

  it('gives many small buffers back in several steps', () => {
    const freed = new FreedMemory();
    const buffers = Array.from({ length: 100 }, () => new ArrayBuffer(64));
    for (const buffer of buffers) freed.add(buffer);
    expect(freed.step()).toBe(true);
    expect(freed.step()).toBe(false);
    expect(buffers.every((buffer) => buffer.detached)).toBe(true);
  });
});
