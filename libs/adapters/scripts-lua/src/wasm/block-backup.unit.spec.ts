import fc from 'fast-check';
import { BlockBackup, blocksOf, COPY_UNITS } from './block-backup.js';
import { PAGE_BYTES, WASM } from './web-assembly.js';

const BLOCK_BYTES = 32;
const AREA_BYTES = 1_024;

const ranges = fc
  .uniqueArray(fc.nat(AREA_BYTES), { minLength: 2, maxLength: 20 })
  .map((bounds) => bounds.toSorted((a, b) => a - b))
  .map((bounds) => bounds.flatMap((end, i) => (i % 2 === 1 ? [{ start: bounds[i - 1], end }] : [])));

it.each(COPY_UNITS)('restores exactly the blocks that overlap the ranges, $bytes bytes at a time', (unit) => {
  const memory = new WASM.Memory({ initial: 2 });
  const area = new Uint8Array(memory.buffer, 0, AREA_BYTES);
  const backup = new BlockBackup(memory, PAGE_BYTES, [unit]);
  fc.assert(
    fc.property(ranges, fc.nat(200), (saved, first) => {
      const original = area.map((_, i) => 1 + ((first + i) % 251));
      area.set(original);
      backup.save(blocksOf(saved));
      area.fill(0);
      backup.restore();
      const isSaved = (block: number) => saved.some(({ start, end }) => start < block + BLOCK_BYTES && end > block);
      expect(area).toEqual(original.map((byte, i) => (isSaved(i - (i % BLOCK_BYTES)) ? byte : 0)));
    }),
  );
});

it('refuses more blocks than a backup holds', () => {
  expect(blocksOf([{ start: 0, end: 128 << 10 }])).toHaveLength(4_096);
  expect(blocksOf([{ start: 1, end: (128 << 10) + 1 }])).toBeUndefined();
});
