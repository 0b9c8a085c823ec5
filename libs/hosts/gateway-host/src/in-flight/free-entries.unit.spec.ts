import fc from 'fast-check';
import { FreeEntries } from './free-entries.js';

describe('FreeEntries', () => {
  it('hands out the lowest released entry, and retired ones last and in order', () => {
    const step = fc.tuple(fc.constantFrom('take', 'release', 'retire'), fc.nat());
    fc.assert(
      fc.property(fc.constantFrom(1, 3, 32, 33, 1_024, 2_100), fc.array(step, { minLength: 60 }), (capacity, steps) => {
        const entries = new FreeEntries(capacity);
        const used = Array.from({ length: capacity }, () => entries.take());
        expect(used).toEqual([...used.keys()]);
        const free = { release: [], retire: [] };
        for (const [action, pick] of steps) {
          if (action !== 'take') {
            for (const entry of used.splice(pick % used.length, 1)) {
              entries[action](entry);
              free[action].push(entry);
            }
            free.release.sort((a, b) => a - b);
          } else if (used.length === capacity) expect(() => entries.take()).toThrow('no room');
          else {
            used.push(free.release.shift() ?? free.retire.shift());
            expect(entries.take()).toBe(used.at(-1));
          }
        }
      }),
    );
  });
});
