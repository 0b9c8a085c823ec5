import fc from 'fast-check';
import { ConnectionOrder, RetryPolicy } from './retry-policy.js';

const CALM = { mayWait: true, isSuspect: false, isInLastFrame: false, isAlone: false, holdsWrites: false };
const KINDS = [
  { isRead: true, ticket: 'none' },
  { isRead: false, ticket: 'none' },
  { isRead: false, ticket: 'valid' },
];

describe('an operation that nothing has overtaken', () => {
  it.each([
    ['no-reply', {}, 'send', 'fail', 'repeat'],
    ['no-reply', { mayWait: false }, 'fail', 'fail', 'fail'],
    ['no-reply', { isSuspect: true }, 'fail', 'fail', 'fail'],
    ['lost-node', {}, 'send', 'fail', 'repeat'],
    ['lost-node', { mayWait: false }, 'fail', 'fail', 'fail'],
    ['lost-node', { mayWait: false, isInLastFrame: true }, 'send', 'fail', 'fail'],
    ['lost-node', { isSuspect: true, isInLastFrame: true }, 'fail', 'fail', 'fail'],
    ['lost-reply', {}, 'fail', 'fail', 'repeat'],
    ['lost-reply', { holdsWrites: true }, 'send', 'fail', 'repeat'],
    ['lost-reply', { mayWait: false, isAlone: true }, 'send-unordered', 'fail', 'fail'],
  ])('after %s with %j: %s a read, %s a write, %s a write with a ticket', (cause, facts, ...expected) => {
    const operation = { connection: new ConnectionOrder(), ordinal: 1, partitions: [0] };
    const decide = (kind) => new RetryPolicy(1).onSilence({ ...operation, ...kind }, { ...CALM, ...facts, cause });
    expect(KINDS.map(decide)).toEqual(expected);
  });

  it('is not repeated once its kept reply may have expired', () => {
    const operation = { connection: undefined, ordinal: 1, partitions: [0], isRead: false, ticket: 'expired' };
    const decide = (isRepeated) => new RetryPolicy(1).onRelease(operation, { isRepeated, pausesAreOn: true });
    expect([decide(false), decide(true)]).toEqual(['send', 'fail']);
  });
});

it('matches a list of all outcomes: it breaks no order, and fails nothing that it could send', () => {
  const drawn = fc.record({
    client: fc.nat(1),
    partition: fc.nat(1),
    kind: fc.constantFrom(...KINDS, { isRead: true, ticket: 'valid' }),
    fate: fc.constantFrom('pending', 'pending', 'pending', 'answered', 'abandoned', 'repeated'),
    turn: fc.nat(),
  });
  fc.assert(
    fc.property(fc.array(drawn, { minLength: 2, maxLength: 8 }), fc.boolean(), (all, isPrecise) => {
      const policy = new RetryPolicy(2);
      const connections = [new ConnectionOrder(), new ConnectionOrder()];
      if (isPrecise) for (const connection of connections) policy.trackByPartition(connection);
      const operations = all.map(({ kind, ...each }, i) => ({
        ...each,
        ...kind,
        connection: connections[each.client],
        ordinal: i + 1,
        partitions: [each.partition],
      }));
      for (const each of operations.toSorted((a, b) => a.turn - b.turn)) {
        if (each.fate === 'answered') policy.onAnswered(each.connection, each.partition, each.ordinal);
        if (each.fate === 'answered') policy.onPassed(each.partition, each.ordinal);
        else if (each.fate !== 'pending') policy.onDoubt(each, each.fate);
      }
      for (const operation of operations.filter(({ fate }) => fate === 'pending')) {
        const later = operations.slice(operation.ordinal);
        const own = later.filter(
          ({ client, partition }) => client === operation.client && partition === operation.partition,
        );
        const hasEnded = own.some(({ fate, isRead }) => fate === 'answered' || (fate === 'abandoned' && !isRead));
        const hasRepeat = own.some(({ fate }) => fate === 'repeated');
        const hasTicket = operation.ticket === 'valid';
        // Without ordinals by partition, the replies to two different operations can look like an overtaking one.
        const answered = later.filter(({ fate }) => fate === 'answered');
        const looksEnded =
          !isPrecise &&
          answered.some(({ client }) => client === operation.client) &&
          answered.some(({ partition }) => partition === operation.partition);
        const isOvertaken = hasEnded || looksEnded;

        const silence = policy.onSilence(operation, { ...CALM, cause: 'no-reply' });
        if (hasTicket) expect(silence).toBe(isOvertaken ? 'ask' : 'repeat');
        else expect(silence).toBe(operation.isRead && !isOvertaken && !hasRepeat ? 'send' : 'fail');

        const release = (facts) => policy.onRelease(operation, { pausesAreOn: true, ...facts });
        const behindRepeat = hasTicket ? 'repeat' : 'fail';
        const inOrder = hasRepeat ? behindRepeat : 'send';
        expect(release({})).toBe(isOvertaken ? 'fail' : inOrder);
        if (hasTicket) expect(release({ isRepeated: true })).toBe(isOvertaken ? 'ask' : inOrder);
        const isPassed = later.some(({ fate, partition }) => fate !== 'pending' && partition === operation.partition);
        expect(release({ pausesAreOn: false })).toBe(isPassed ? 'fail' : 'send');
        expect(release({ isUnordered: true })).toBe('send');
      }
    }),
    { numRuns: 1_000 },
  );
});
