/** A draft is invisible until it commits, and then has the effect of running its commands one by one. */
import fc from 'fast-check';
import { replyLength } from '#libs/protocol/resp';
import { explorationSize } from '../../../../../test/support/long-run.js';
import { ReplicatedBench } from '../replication/replicated-bench.support.spec.js';
import { oneNode } from '../storage-bench.support.spec.js';
import { storeOf } from '../types/collections.support.spec.js';
import { ask, execute, item, operation, run, stateOf, textOf } from './transaction-requests.support.spec.js';

const FAR = '4000000000000';
const key = fc.constantFrom('a', 'b', 'c');
const small = fc.integer({ min: 0, max: 60 });
/** With 30 or more of these, a collection is stored as trees. */
const members = (from: number, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${from + i}`.padEnd(200, '.'));
const some = fc.tuple(small, fc.constantFrom(1, 2, 40, 120)).map(([from, count]) => members(from, count));

const command: fc.Arbitrary<string[]> = fc.oneof(
  fc.tuple(key, fc.constantFrom(1, 5_000, 20_000)).map(([k, length]) => ['set', k, 'x'.repeat(length)]),
  fc.tuple(key, fc.constantFrom(0, 9, 39_000, 200_000)).map(([k, bit]) => ['setbit', k, `${bit}`, '1']),
  fc.tuple(key, fc.constantFrom(1, 100, 5_000)).map(([k, length]) => ['append', k, 'y'.repeat(length)]),
  fc.tuple(key, fc.constantFrom(0, 4_999, 21_000)).map(([k, at]) => ['setrange', k, `${at}`, 'range']),
  fc.tuple(key, some).map(([k, values]) => ['rpush', k, ...values]),
  fc.tuple(key, small).map(([k, count]) => ['lpop', k, `${count}`]),
  fc.tuple(key, key).map(([from, to]) => ['lmove', from, to, 'left', 'right']),
  fc.tuple(key, some).map(([k, values]) => ['zadd', k, ...values.flatMap((value, i) => [`${i}`, value])]),
  fc.tuple(key, small).map(([k, count]) => ['zremrangebyrank', k, '0', `${count}`]),
  fc.tuple(key, some).map(([k, values]) => ['hset', k, ...values.flatMap((value) => [value, 'v'])]),
  fc.tuple(key, some).map(([k, values]) => ['hdel', k, ...values]),
  fc.tuple(key, small).map(([k, n]) => ['hpexpireat', k, FAR, 'fields', '1', ...members(n, 1)]),
  fc.tuple(key, key).map(([from, to]) => ['rename', from, to]),
  fc.tuple(key, key).map(([from, to]) => ['copy', from, to, 'replace']),
  fc
    .tuple(fc.constantFrom('del', 'persist', 'llen', 'zcard', 'hlen', 'strlen', 'move'), key)
    .map(([name, k]) => (name === 'move' ? [name, k, '1'] : [name, k])),
  key.map((k) => ['pexpireat', k, FAR]),
);
const commands = fc.array(command, { minLength: 1, maxLength: 5 });
const ending = fc.constantFrom('execute', 'interrupted', 'commit', 'resolve', 'abort');
/** The commands that follow those of each step, and that the next request takes back. */
const guesses = fc.array(command, { maxLength: 2 });
const transaction = fc.record({ steps: fc.array(commands, { minLength: 1, maxLength: 8 }), guesses, ending });

function firstReplies(replies: string, count: number): string {
  const bytes = Buffer.from(replies, 'latin1');
  let end = 0;
  for (let i = 0; i < count; i++) end += replyLength(bytes, end, bytes.length);
  return replies.slice(0, end);
}

it('undoes and repeats any changes exactly, on the primary and its replicas', () => {
  fc.assert(
    fc.property(fc.array(transaction, { minLength: 1, maxLength: 6 }), (transactions) => {
      const rig = new ReplicatedBench({}, { changes: 'values' }, 1);
      const gateway = rig.bench.gateway();
      const store = storeOf(rig.bench.hosts.get('s1'));
      const model = oneNode({}, 1);
      for (const [index, { steps, guesses: guessed, ending: end }] of transactions.entries()) {
        const id = `t${index}`;
        const before = stateOf(store, true);
        const items = steps.map((step) => step.map((words) => item(...words)));
        const replies: string[] = [];
        if (end === 'execute') replies.push(ask(gateway, 0, execute(...items.flat())));
        else if (end === 'interrupted') expect(ask(gateway, 0, execute(...items.flat(), item('dbsize')))).toBe('spans');
        else {
          const wrong = guessed.map((words) => item(...words));
          for (const [step, each] of [...items, []].entries()) {
            const keptCommands = items[step - 1]?.length;
            const reply = ask(gateway, 0, {
              ...run(id, step, ...each, ...(each.length > 0 ? wrong : [])),
              keptCommands,
            });
            replies.push(firstReplies(reply, each.length));
          }
        }
        const step = steps.length + 1;
        if (end === 'resolve' || end === 'abort')
          expect(ask(gateway, 0, { kind: 'prepare', id, step, home: 0 })).toBe('done');
        if (end !== 'execute') expect(stateOf(store, true)).toEqual(before);
        if (end === 'commit') expect(ask(gateway, 0, { kind: 'commit', id, step, participants: [] })).toBe('done');
        else expect(ask(gateway, 0, { kind: 'resolve', id, isCommitted: end === 'resolve' })).toBe('done');
        if (end !== 'abort' && end !== 'interrupted') {
          expect(replies.join('')).toBe(model.gateway.call(...steps.flat()).join(''));
        }
        expect(stateOf(store, false)).toEqual(stateOf(storeOf(model.host), false));
      }
      rig.wait(50);
      expect(stateOf(storeOf(rig.bench.hosts.get('s2')), true)).toEqual(stateOf(store, true));
      expect(rig.bench.hosts.get('s1')?.statistics).toMatchObject({ internalErrors: 0, tornTransactions: 0 });
      expect(store.transactions.locks.size + store.transactions.bytes).toBe(0);
      gateway.call({ command: ['flushall'], partition: 0 });
      while (store.engine.hasReleased) store.engine.reclaim(100);
      expect(store.engine.collections).toMatchObject({ frozenCount: 0, usedBytes: 0 });
    }),
    { numRuns: explorationSize({ short: 25, long: 400 }) },
  );
});

it('undoes a transaction exactly after others in the same turn have changed its large collections', () => {
  const member = small.map((n) => members(n, 1)[0]);
  const onLarge = fc.oneof(
    member.map((value) => ['rpush', 'a', value]),
    small.map((count) => ['lpop', 'a', `${count}`]),
    fc.tuple(small, member).map(([score, value]) => ['zadd', 'b', `${score}`, value]),
    member.map((value) => ['zrem', 'b', value]),
    fc.tuple(small, member).map(([n, value]) => ['xadd', 'c', 'maxlen', `${40 + n}`, '9-*', 'f', value]),
  );
  const step = fc.record({
    words: fc.array(fc.oneof({ weight: 5, arbitrary: onLarge }, command), { minLength: 1, maxLength: 4 }),
    kind: fc.constantFrom('committed', 'committed', 'committed', 'undone', 'plain'),
  });
  fc.assert(
    fc.property(fc.array(step, { minLength: 2, maxLength: 12 }), (steps) => {
      const [real, model] = [oneNode({}, 1), oneNode({}, 1)];
      for (const { gateway } of [real, model]) {
        const values = members(0, 120);
        gateway.call(['rpush', 'a', ...values], ['zadd', 'b', ...values.flatMap((value) => ['1', value])]);
        gateway.call(...values.map((value) => ['xadd', 'c', '9-*', 'f', value]));
      }
      const operations = steps.map(({ words, kind }) => {
        const items = [...words, ...(kind === 'undone' ? [['dbsize']] : [])].map((each) => item(...each));
        return kind === 'plain' ? words[0] : operation(0, execute(...items));
      });
      const shown = (reply: string, i: number) => (steps[i].kind === 'plain' ? reply : textOf(reply));
      const expected = operations.map((each, i) =>
        steps[i].kind === 'undone' ? 'spans' : shown(model.gateway.call(each)[0], i),
      );
      expect(real.gateway.call(...operations).map(shown)).toEqual(expected);
      const store = storeOf(real.host);
      expect(stateOf(store, true)).toEqual(stateOf(storeOf(model.host), true));
      expect([real.host.statistics.internalErrors, store.engine.collections.frozenCount]).toEqual([0, 0]);
      real.gateway.call({ command: ['flushall'], partition: 0 });
      while (store.engine.hasReleased) store.engine.reclaim(100);
      expect(store.engine.collections.usedBytes).toBe(0);
    }),
    { numRuns: explorationSize({ short: 12, long: 400 }) },
  );
});
