import { latin1Bytes } from '#libs/foundation/kernel';
import fc from 'fast-check';
import { automatonMatch } from './glob-automaton.js';
import { globMatch } from './glob-match.js';

const matches = (pattern: string, text: string) => globMatch(latin1Bytes(pattern), latin1Bytes(text));

/** The reference implementation, which tries every element at every position. */
function reference(pattern: string, text: string): boolean {
  if (text === '') return pattern === '';
  return rest(pattern, text);
}

function rest(pattern: string, text: string): boolean {
  if (pattern === '') return text === '';
  if (pattern[0] === '*') return rest(pattern.slice(1), text) || (text !== '' && rest(pattern, text.slice(1)));
  if (text === '') return false;
  if (pattern[0] === '?') return rest(pattern.slice(1), text.slice(1));
  return pattern[0] === text[0] && rest(pattern.slice(1), text.slice(1));
}

describe('globMatch', () => {
  it.each<[string, string, boolean]>([
    ['', '', true],
    ['*', '', false],
    ['**', '', false],
    ['', 'a', false],
    ['*', 'a', true],
    ['h?llo', 'hello', true],
    ['h?llo', 'hllo', false],
    ['h*llo', 'heeeello', true],
    ['h[ae]llo', 'hallo', true],
    ['h[ae]llo', 'hillo', false],
    ['h[^e]llo', 'hallo', true],
    ['h[^e]llo', 'hello', false],
    ['h[a-c]llo', 'hbllo', true],
    ['h[c-a]llo', 'hbllo', true],
    ['h[a-c]llo', 'hdllo', false],
    ['\\*', '*', true],
    ['\\*', 'a', false],
    ['a\\', 'a\\', true],
    ['[\\]]', ']', true],
    ['[\\', '\\', true],
    ['[abc', 'b', true],
    ['[', '[', false],
    ['[^', 'x', true],
    ['[a-', '-', true],
    ['[a-]x', 'bx', false],
    ['[]a]', ']', false],
    ['a**', 'a', true],
    ['*a', 'aab', false],
    ['[a-\xff]', 'b', false],
    ['[a-\xff]', '\x05', true],
    ['a*b*c', 'axxbxxbc', true],
    ['user:*:name', 'user:1:2:name', true],
  ])('%j on %j: %s', (pattern, text, expected) => {
    expect(matches(pattern, text)).toBe(expected);
  });

  it('agrees with the definition', () => {
    const letters = (more: string) => fc.string({ unit: fc.constantFrom('a', 'b', ...more), maxLength: 10 });
    fc.assert(
      fc.property(letters('*?'), letters(''), (pattern, text) => matches(pattern, text) === reference(pattern, text)),
      { numRuns: 3000 },
    );
  });

  it('matches a range of a buffer', () => {
    expect(globMatch(latin1Bytes('b*'), latin1Bytes('abcd'), 1, 2)).toBe(true);
    expect(globMatch(latin1Bytes('*d'), latin1Bytes('abcd'), 1, 2)).toBe(false);
  });

  it('gives the same result with the automaton', () => {
    const pattern = fc.string({ unit: fc.constantFrom(...'aab**?[]^-\\'), maxLength: 8 });
    const text = fc.string({ unit: fc.constantFrom(...'aaab]-\\'), minLength: 1, maxLength: 5 });
    const prefix = fc.nat(70).map((length) => 'x'.repeat(length));
    fc.assert(
      fc.property(prefix, pattern, text, (start, glob, rest) => {
        expect(automatonMatch(latin1Bytes(start + glob), latin1Bytes(start + rest))).toBe(matches(glob, rest));
      }),
      { numRuns: 5000 },
    );
  });

  it.each([
    ['literals', `*${'a'.repeat(1000)}b`, 200],
    ['a few literals', `*${'a'.repeat(15)}b`, 15],
    ['wildcards', `*${'a?'.repeat(500)}b*`, 200],
    ['a long class', `*[${'c'.repeat(1000)}b]`, 200],
  ])('reads a pattern of %s a bounded number of times per byte of text', (_, glob, maxReads) => {
    let reads = 0;
    const bytes = latin1Bytes(glob);
    const counted = new Proxy(bytes, {
      get: (target, name) => {
        reads++;
        return name === 'subarray' ? target.subarray.bind(target) : Reflect.get(target, name);
      },
    });
    expect(globMatch(counted, latin1Bytes('a'.repeat(3000)))).toBe(false);
    expect(reads).toBeLessThan(maxReads * 3000);
    expect(matches(glob, `${'a'.repeat(3000)}b`)).toBe(true);
  });

  it('does not blow up on many stars', () => {
    expect(matches(`${'a*'.repeat(1000)}b`, 'a'.repeat(5000))).toBe(false);
  });
});
