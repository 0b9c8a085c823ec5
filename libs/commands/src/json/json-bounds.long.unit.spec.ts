import { decoded } from '../testing/decoded.js';
import { expectTooManySteps, list, MILLION, storeWith } from './json-bounds.support.spec.js';

const members = (count: number) => `{${Array.from({ length: count }, (_, i) => `"m${i}":1`).join()}}`;

it.each([
  ['scans of a page', () => `[${list(499, 'null')}]`, () => ['JSON.GET', `$${list(3_000, '0')}${list(3_000, '-1')}.x`]],
  [
    'hashes of a name',
    () => `[${members(100)},${list(100_000, '1')}]`,
    () => ['JSON.GET', `$[1][?$[0].${'n'.repeat(60_000)}]`],
  ],
  ['counts of an argument', () => list(100_000, '[]'), () => ['JSON.ARRINDEX', '$', list(100_000, '1')]],
])('bounds repeated %s', (_, text, words) => expectTooManySteps(text(), words()), 120_000);

it('reads, changes and removes a member of each of a million elements', () => {
  // The bench takes only requests that fit one frame.
  const bench = storeWith(list(MILLION / 50, '{"id":7,"price":9}'));
  const more = Array(MILLION / 50).fill('{"id":7,"price":9}');
  for (let i = 1; i < 50; i++) bench.runWords(['JSON.ARRAPPEND', 'k', '$', ...more]);
  // The same holds for replies, so the legacy path returns only the last result.
  expect(decoded(bench.run('JSON.NUMINCRBY k .[*].price 1'))).toBe('10');
  expect(bench.run('JSON.DEL k $[*][?(@==10)]')).toBe(`:${MILLION}\r\n`);
  expect(decoded(bench.run('JSON.GET k $[*].price'))).toBe('[]');
}, 120_000);
