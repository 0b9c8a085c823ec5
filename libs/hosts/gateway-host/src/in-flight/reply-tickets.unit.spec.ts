import fc from 'fast-check';
import { ReplyTickets } from './reply-tickets.js';

describe('ReplyTickets', () => {
  it('gives each owner in flight its own lane, and each of its tickets its own slot', () => {
    const step = fc.record({ owner: fc.nat(39), released: fc.option(fc.nat(), { freq: 2 }) });
    fc.assert(
      fc.property(fc.array(step, { minLength: 100, maxLength: 200 }), (steps) => {
        let random = 0;
        const tickets = new ReplyTickets({ nextU32: () => ++random });
        const owners = Array.from({ length: 40 }, () => ({}));
        const held = [];
        const lanes = new Set();
        let mostOwners = 0;
        const distinct = (keyOf) => new Set(held.map(keyOf)).size;
        for (const { owner, released } of steps) {
          const taken = tickets.take(owners[owner], 0, 0, 0);
          held.push({ owner, ticket: taken });
          const ownerCount = distinct((each) => each.owner);
          mostOwners = Math.max(mostOwners, ownerCount);
          expect([
            distinct(({ ticket }) => ticket.lane),
            distinct((each) => `${each.owner} ${each.ticket.lane}`),
            distinct(({ ticket }) => `${ticket.lane} ${ticket.slot}`),
            lanes.add(taken.lane).size,
          ]).toEqual([ownerCount, ownerCount, held.length, mostOwners]);
          if (released !== null) held.splice(released % held.length, 1)[0].ticket.release();
        }
      }),
      { numRuns: 30 },
    );
  });
});
