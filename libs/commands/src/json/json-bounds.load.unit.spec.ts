import { list, MILLION, storeWith } from './json-bounds.support.spec.js';

const members = (count: number) => `{${Array.from({ length: count }, (_, i) => `"m${i}":1`).join()}}`;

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
    const bench = storeWith(text());
    const [name, ...rest] = words();
    bench.events.length = 0;
    expect(bench.runWords([name, 'k', ...rest]).slice(0, 99)).toMatch(
      /^-ERR the JSON command takes more than \d+ steps/,
    );
    expect(bench.events).toEqual([]);
  },
  120_000,
);
