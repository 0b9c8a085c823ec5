import { decideRetry } from './retry-policy.js';

const FACTS = ['mayHaveRun', 'needsFailover', 'mayWait', 'isOvertaken', 'isUnsafe'];

it.each([
  ['', 'retry', 'retry', 'retry'],
  ['isOvertaken', 'fail', 'fail', 'fail'],
  ['needsFailover', 'fail', 'fail', 'fail'],
  ['needsFailover mayWait', 'wait', 'wait', 'wait'],
  ['mayHaveRun', 'retry', 'fail', 'retry'],
  ['mayHaveRun isOvertaken', 'fail', 'fail', 'ask'],
  ['mayHaveRun isUnsafe', 'fail', 'fail', 'fail'],
  ['mayHaveRun needsFailover', 'fail', 'fail', 'fail'],
  ['mayHaveRun needsFailover isOvertaken', 'fail', 'fail', 'fail'],
  ['mayHaveRun needsFailover mayWait', 'wait', 'fail', 'wait'],
  ['mayHaveRun needsFailover mayWait isOvertaken', 'fail', 'fail', 'ask'],
  ['mayHaveRun needsFailover mayWait isUnsafe', 'fail', 'fail', 'fail'],
])('with "%s" decides %s for a read, %s for a write and %s for a write with a ticket', (given, ...expected) => {
  const facts = Object.fromEntries(FACTS.map((name) => [name, given.includes(name)]));
  expect(['read', 'write', 'ticketed'].map((kind) => decideRetry({ ...facts, kind }))).toEqual(expected);
});
