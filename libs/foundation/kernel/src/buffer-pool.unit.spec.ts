import fc from 'fast-check';
import { BufferPool } from './buffer-pool.js';

const { MAX_BYTES } = BufferPool;

describe('BufferPool', () => {
  it('returns buffers that are large enough, waste less than half, and have one user at a time', () => {
    const step = fc.record({ bytes: fc.integer({ min: 0, max: 2 * MAX_BYTES }), returns: fc.boolean() });
    fc.assert(
      fc.property(fc.array(step), (steps) => {
        const pool = new BufferPool();
        const inUse = [];
        for (const { bytes, returns } of steps) {
          const buffer = pool.take(bytes);
          expect(buffer.length).toBe(BufferPool.capacityFor(bytes));
          expect(buffer.length).toBeGreaterThanOrEqual(bytes);
          expect(buffer.length).toBeLessThanOrEqual(Math.max(BufferPool.capacityFor(0), 2 * bytes));
          expect(inUse.includes(buffer)).toBe(false);
          inUse.push(buffer);
          if (returns) pool.giveBack(inUse.shift());
        }
      }),
    );
  });

  function keptBytes(pool, bytes) {
    const takeMany = () =>
      Array.from({ length: Math.ceil(20e6 / BufferPool.capacityFor(bytes)) }, () => pool.take(bytes));
    const first = new Set(takeMany());
    for (const buffer of first) pool.giveBack(buffer);
    const reused = takeMany().filter((buffer) => first.has(buffer));
    for (const buffer of reused) pool.giveBack(buffer);
    return reused.length * reused[0].length;
  }

  it.each([0, 20_000, 65_536 + 100, MAX_BYTES])(
    'keeps 4.25 MiB of the buffers for %i bytes once another size has 16 MiB',
    (bytes) => {
      const pool = new BufferPool();
      expect(keptBytes(pool, 16_384) / 2 ** 20).toBeCloseTo(16, 1);
      expect(keptBytes(pool, bytes)).toBe(4.25 * 2 ** 20);
    },
  );

  it.each([0, 512, 20_000, 2 * MAX_BYTES])('drops a buffer of %i bytes', (bytes) => {
    const pool = new BufferPool();
    const buffer = new Uint8Array(bytes);
    pool.giveBack(buffer);
    expect(pool.take(bytes) === buffer).toBe(false);
  });
});
