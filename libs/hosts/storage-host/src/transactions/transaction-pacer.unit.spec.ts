import { isRepeatedAfterPause } from './transaction-pacer.js';

const COMMAND = { kind: 'command' };
const step = (fields: object) => ({ kind: 'run', step: 0, startedAtMs: 9_900, items: [COMMAND], ...fields });

it.each([
  ['a script', { kind: 'execute', items: [COMMAND, { kind: 'script' }] }, undefined, true],
  ['commands in one partition', { kind: 'execute', items: [COMMAND] }, 500, false],
  ['a new transaction across partitions', step({}), 500, true],
  ['one of a store within its share', step({}), undefined, false],
  ['one that began before the pause', step({}), 50, false],
  ['one that has waited long', step({ startedAtMs: 7_000 }), 9_000, false],
  ['a later step', step({ step: 1 }), 500, false],
  ['a plain command', step({ items: [{ ...COMMAND, isPlain: true }] }), 500, false],
])('decides whether a pause refuses %s', (_, request, pausedMs, isRefused) => {
  expect(isRepeatedAfterPause(request as never, 10_000, pausedMs)).toBe(isRefused);
});
