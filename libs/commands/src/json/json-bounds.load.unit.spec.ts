import { decoded } from '../testing/decoded.js';
import { StorageBench } from '../testing/storage-bench.support.spec.js';

const MIB = 1024 * 1024;
const MILLION = 1_000_000;
let bench: StorageBench;

function store(text: string): void {
  bench = new StorageBench(256 * MIB);
  bench.maxValueBytes = 64 * MIB;
  expect(bench.runWords(['JSON.SET', 'k', '$', text])).toBe('+OK\r\n');
}

const list = (count: number, item: string) => `[${Array(count).fill(item).join()}]`;
const members = (count: number) => `{${Array.from({ length: count }, (_, i) => `"m${i}":1`).join()}}`;

it('reads, changes and removes a member of each of a million elements', () => {
  // The bench takes only requests that fit one frame.
  store(list(MILLION / 50, '{"id":7,"price":9}'));
  const more = Array(MILLION / 50).fill('{"id":7,"price":9}');
  for (let i = 1; i < 50; i++) bench.runWords(['JSON.ARRAPPEND', 'k', '$', ...more]);
  // The same holds for replies, so the legacy path returns only the last result.
  expect(decoded(bench.run('JSON.NUMINCRBY k .[*].price 1'))).toBe('10');
  expect(bench.run('JSON.DEL k $[*][?(@==10)]')).toBe(`:${MILLION}\r\n`);
  expect(decoded(bench.run('JSON.GET k $[*].price'))).toBe('[]');
}, 120_000);

it.each([
  ['scans of a page', () => `[${list(499, 'null')}]`, () => ['JSON.GET', `$${list(3_000, '0')}${list(3_000, '-1')}.x`]],
  [
    'hashes of a name',
    () => `[${members(100)},${list(100_000, '1')}]`,
    () => ['JSON.GET', `$[1][?$[0].${'n'.repeat(60_000)}]`],
  ],
  ['appends to a string', () => `["${'x'.repeat(MILLION)}"]`, () => ['JSON.STRAPPEND', `$${list(9_000, '0')}`, '"y"']],
  ['counts of an argument', () => list(100_000, '[]'), () => ['JSON.ARRINDEX', '$', list(100_000, '1')]],
])(
  'bounds repeated %s',
  (_, text, words) => {
    store(text());
    const [name, ...rest] = words();
    bench.events.length = 0;
    expect(bench.runWords([name, 'k', ...rest]).slice(0, 99)).toMatch(
      /^-ERR the JSON command takes more than \d+ steps/,
    );
    expect(bench.events).toEqual([]);
  },
  120_000,
);
