import fc from 'fast-check';
import { FreeSlots } from './free-slots.js';

describe('FreeSlots', () => {
  it('hands out the lowest released slot, and retired ones last and in order', () => {
    const step = fc.tuple(fc.constantFrom('take', 'release', 'retire'), fc.nat());
    fc.assert(
      fc.property(fc.constantFrom(1, 3, 32, 33, 1_024, 2_100), fc.array(step, { minLength: 60 }), (capacity, steps) => {
        const slots = new FreeSlots(capacity);
        const used = Array.from({ length: capacity }, () => slots.take());
        expect(used).toEqual([...used.keys()]);
        const free = { release: [], retire: [] };
        for (const [action, pick] of steps) {
          if (action !== 'take') {
            for (const slot of used.splice(pick % used.length, 1)) {
              slots[action](slot);
              free[action].push(slot);
            }
            free.release.sort((a, b) => a - b);
          } else if (used.length === capacity) expect(() => slots.take()).toThrow('no room');
          else {
            used.push(free.release.shift() ?? free.retire.shift());
            expect(slots.take()).toBe(used.at(-1));
          }
        }
      }),
    );
  });
});
