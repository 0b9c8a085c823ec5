import fc from 'fast-check';
import { BufferPool } from '#libs/foundation/kernel';
import { EarlyReplies } from './early-replies.js';

const lengths = fc.oneof({ weight: 20, arbitrary: fc.nat(40) }, fc.constantFrom(1_500, 20_000, 200_000, 300_000));
const replies = fc.array(fc.record({ length: lengths, arrival: fc.nat(1_000), isLate: fc.nat(15) }), {
  maxLength: 300,
  size: 'max',
});

it('returns replies in the order of their positions, whatever their sizes and their order of arrival', () => {
  const early = new EarlyReplies(new BufferPool());
  fc.assert(
    fc.property(replies, fc.constantFrom(0, 2 ** 31 - 5, 2 ** 32 - 70), (all, first) => {
      const written = [];
      const output = { append: (buffer, offset, length) => written.push(buffer.slice(offset, offset + length)) };
      let head = first;
      for (const index of [...all.keys()].toSorted((a, b) => all[a].arrival - all[b].arrival)) {
        const { length, isLate } = all[index];
        const bytes = new Uint8Array(length + 1).fill(index % 100);
        const position = (first + index) >>> 0;
        if (isLate === 0) early.addOther(position, { length: 7, execute: () => bytes.subarray(1) });
        else early.add(head, position, bytes, 1, length);
        if (isLate !== 0) bytes.fill(255);
        for (let moved; (moved = early.moveTo(output, head)) > 0;) head = (head + moved) >>> 0;
      }
      const expected = Buffer.concat(all.map(({ length }, index) => Buffer.alloc(length, index % 100)));
      expect([Buffer.concat(written).equals(expected), head]).toEqual([true, (first + all.length) >>> 0]);
      expect([early.count, early.bytes]).toEqual([0, 0]);
    }),
    { numRuns: 40 },
  );
});
