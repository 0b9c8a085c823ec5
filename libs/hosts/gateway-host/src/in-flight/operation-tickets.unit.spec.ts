import fc from 'fast-check';
import { InFlightOperations } from './in-flight-operations.js';
import { ReplyTickets } from './reply-tickets.js';

const fieldsOf = ({ lane, slot, number, opensLane, mode }) => ({ lane, slot, number, opensLane, mode });

describe('OperationTickets', () => {
  it('keeps a ticket and its place until the operation ends, also if it changes its slot', () => {
    const step = fc.tuple(fc.constantFrom('issue', 'issue', 'read', 'move', 'end'), fc.nat());
    fc.assert(
      fc.property(fc.array(step, { minLength: 100, maxLength: 200 }), (steps) => {
        const operations = new InFlightOperations(256, new ReplyTickets({ nextU32: () => 1 }));
        const { tickets } = operations;
        const allocate = () => operations.allocate({}, 0, 0, 0, 0, operations.nextOrdinal());
        let model = [];
        const actions = {
          issue(_, owner) {
            const slot = allocate();
            expect(tickets.of(slot)).toBeUndefined();
            const ticket = fieldsOf(tickets.issue(slot, owner));
            const taken = model.filter((each) => each.owner === owner).map((each) => each.ticket.slot);
            expect([ticket.opensLane, taken.includes(ticket.slot)]).toEqual([taken.length === 0, false]);
            model.push({ slot, owner, ticket });
          },
          read: ({ slot, ticket }) => expect(fieldsOf(tickets.of(slot))).toEqual(ticket),
          move(operation) {
            const ticket = tickets.detach(operation.slot);
            operations.release(operation.slot);
            tickets.attach((operation.slot = allocate()), ticket);
          },
          end(operation) {
            operations.release(operation.slot);
            model = model.filter((each) => each !== operation);
          },
        };
        for (const [name, pick] of steps)
          actions[model.length > 0 ? name : 'issue'](model[pick % model.length], pick % 5);
        for (const operation of model) actions.read(operation);
      }),
    );
  });
});
