import { decoded } from '../testing/decoded.js';
import { list, MILLION, storeWith } from './json-bounds.support.spec.js';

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
