import fc from 'fast-check';
import { BOUNDS, latin1Bytes } from '#libs/foundation/kernel';
import { matchCost } from './glob-elements.js';
import { globMatch } from './glob-match.js';
import { GlobSet } from './glob-set.js';

const textOf = (...pieces: string[]) =>
  fc.array(fc.constantFrom(...pieces), { maxLength: 5 }).map((all) => all.join(''));
const LITERALS = ['a', 'b', '\xff', 'abababababababab', '-', ']'];

it('finds what trying every pattern finds, in the order of addition', () => {
  const change = fc.tuple(textOf(...LITERALS, '*', '*', '?', '[', '[ab]', '^', '\\'), fc.option(fc.nat(), { freq: 2 }));
  fc.assert(
    fc.property(
      fc.array(change, { maxLength: 60, size: 'max' }),
      fc.array(textOf(...LITERALS, '*', '\\')),
      (changes, texts) => {
        const [set, model] = [new GlobSet(), new Set<string>()];
        for (const [pattern, removed] of changes) {
          for (const each of [set, model]) each.add(pattern);
          const old = removed === null ? 'unknown' : ([...model][removed % (2 * model.size)] ?? 'unknown');
          for (const each of [set, model]) each.delete(old);
        }
        for (const text of texts) {
          const expected = [...model].filter((pattern) => globMatch(latin1Bytes(pattern), latin1Bytes(text)));
          expect(set.matching(latin1Bytes(`a${text}b`), 1, text.length)).toEqual(expected);
        }
      },
    ),
    { numRuns: 300 },
  );
});

describe('the load of an anchor', () => {
  const many = (count: number, shape: (i: number) => string) => Array.from({ length: count }, (_, i) => shape(i));
  const classes = (i: number) => String(i).replaceAll(/\d/g, '[$&x]');

  it.each([
    ['have no literal byte', (i) => `*${classes(i)}`, false],
    ['have no literal byte and no star', classes, false],
    ['have the same literal text', (i) => `news.*${classes(i)}`, false],
    ['differ in two bytes', (i) => `*${String.fromCharCode(128 + (i % 100), 128 + i / 100)}*`, false],
    ['differ in a number', (i) => `*:${i}:*`, true],
    ['combine two names', (i) => `tenant:${i % 100}:*:event${Math.floor(i / 100)}`, true],
  ])('with 5,000 patterns that %s', (_, shape, fits) => {
    expect(new GlobSet().fits(many(5_000, shape), BOUNDS.maxPatternLoad)).toBe(fits);
  });

  it('counts a pattern once, and until it is deleted', () => {
    const set = new GlobSet();
    const maxLoad = matchCost(latin1Bytes('*[ab]'));
    expect([set.fits(['*[ab]', '*[ab]'], maxLoad), set.fits(['*[ab]', '*[cd]'], maxLoad)]).toEqual([true, false]);
    set.add('*[ab]');
    expect([set.fits(['*[ab]'], maxLoad), set.fits(['*[cd]'], maxLoad)]).toEqual([true, false]);
    set.delete('*[ab]');
    expect(set.fits(['*[cd]'], maxLoad)).toBe(true);
  });
});

it.each(['__keyspace@0__:user:#', '__keyspace@*__:user:#', '*:#', '__key*:user:#*', '?_keyspace@[0-9]__:*:#'])(
  'reads a text only a few times with 10,000 patterns like %s',
  (shape) => {
    const set = new GlobSet();
    for (let i = 10_000; i < 20_000; i++) set.add(shape.replace('#', String(i)));
    const text = latin1Bytes('__keyspace@0__:user:12345');
    let reads = 0;
    const counted = new Proxy(text, { get: (bytes, index) => (reads++, bytes[index]) });
    expect(set.matching(counted, 0, text.length)).toEqual([shape.replace('#', '12345')]);
    expect(reads).toBeLessThan(1_000);
  },
);

describe('the work of a lookup', () => {
  const words = Array.from({ length: 2_000 }, (_, i) => `w${10_000 + i}`);
  const longest = (start: string) => start.padEnd(BOUNDS.maxChannelBytes, '.');
  const lookUp = (patterns: string[], text: string) => {
    const set = new GlobSet();
    for (const pattern of patterns) set.add(pattern);
    return { set, found: set.matching(latin1Bytes(text), 0, text.length) };
  };

  it('is bounded, and the patterns that it skips count as matches until the next', () => {
    const patterns = words.map((word) => `*${word}*[xX]`);
    const { set, found } = lookUp(patterns, longest(words.join('')));
    expect(patterns.length - set.skipped.size).toBeLessThan(120);
    expect(found).toEqual([...set.skipped]);
    expect([set.matching(latin1Bytes('w11999x'), 0, 7), set.skipped.size]).toEqual([['*w11999*[xX]'], 0]);
  });

  it.each([
    ['many patterns that search a short text', words.slice(0, 200).map((word) => `*${word}*`), words.slice(0, 200)],
    ['many prefixes in a long text', words.map((word) => `${word}*`), [longest(words.join(''))]],
    ['a few long patterns and a long text', [longest('a'), `a*${'.'.repeat(999)}`, '*a*', '*[.]'], [longest('a')]],
  ])('suffices for %s', (_, patterns, pieces) => {
    const { set, found } = lookUp(patterns, pieces.join(''));
    expect([found.length > 0, set.skipped.size]).toEqual([true, 0]);
  });
});
