import fc from 'fast-check';
import { SentFrames } from './sent-frames.js';

describe('SentFrames', () => {
  it('behaves like a Map by sequence number', () => {
    fc.assert(
      fc.property(fc.array(fc.option(fc.nat(12), { freq: 2 }), { size: 'medium' }), (deletions) => {
        const frames = new SentFrames();
        const model = new Map();
        const all = [];
        for (const sequence of deletions) {
          if (sequence === null) {
            const frame = { sequence: all.length };
            all.push(frame);
            frames.add(frame);
            model.set(frame.sequence, frame);
          } else {
            frames.delete(all[sequence] ?? { sequence });
            model.delete(sequence);
          }
          expect(frames.toArray().map((frame) => frame.sequence)).toEqual([...model.keys()]);
          expect(frames.size).toBe(model.size);
          expect(all.every((frame) => frames.get(frame.sequence) === model.get(frame.sequence))).toBe(true);
        }
      }),
    );
  });
});
