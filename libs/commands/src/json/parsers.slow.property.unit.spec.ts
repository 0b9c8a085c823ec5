import fc from 'fast-check';
import { ByteWriter, utf8Bytes, utf8Text } from '#libs/foundation/kernel';
import { explorationSize } from '../../../../test/support/long-run.js';
import { nodeOf } from './document/node.js';
import { TextWriter } from './document/text-writer.js';
import { parsePath } from './path/parse-path.js';
import { compileRegex } from './path/regex.js';
import { select } from './path/select.js';
import { resetSteps } from './value/steps.js';
import { JsonError } from './value/json-error.js';
import { formatFloat } from './value/numbers.js';
import { parseJson } from './value/parse-json.js';
import { resetScratch, spanOf } from './value/span.js';

const RUNS = { numRuns: explorationSize({ short: 2000, long: 200_000 }) };

/** Returns undefined for a JsonError. Any other exception fails the test. */
function attempt<T>(run: () => T): T | undefined {
  resetScratch();
  resetSteps();
  try {
    return run();
  } catch (error) {
    if (error instanceof JsonError) return undefined;
    throw error;
  }
}

/** The digits around the text expose a parser that reads beyond its range. */
function reprinted(bytes: Uint8Array): string | undefined {
  return attempt(() => {
    const out = new ByteWriter();
    new TextWriter(out).value(nodeOf(parseJson(spanOf(Uint8Array.of(0x39, ...bytes, 0x39), 1, bytes.length + 1))));
    return utf8Text(out.written());
  });
}

/** The platform's parser, made to refuse what Redis refuses: lone surrogates and infinite numbers. */
function reference(bytes: Uint8Array): unknown {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
    const value: unknown = JSON.parse(text);
    const scalars = (text.match(/"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/gs) ?? []).map((token) => JSON.parse(token));
    return scalars.every((each) => (typeof each === 'string' ? each.isWellFormed() : Number.isFinite(each)))
      ? value
      : undefined;
  } catch {
    return undefined;
  }
}

const soup = (tokens: string) =>
  fc.array(fc.constantFrom(' ', ...tokens.split(' ')), { maxLength: 12 }).map((parts) => parts.join(''));

function damaged(text: fc.Arbitrary<string>): fc.Arbitrary<Uint8Array> {
  const edit = fc.tuple(fc.nat(), fc.nat(1), fc.array(fc.nat(255), { maxLength: 2 }));
  return fc.tuple(text, fc.array(edit, { maxLength: 2 })).map(([whole, edits]) => {
    const bytes = [...utf8Bytes(whole)];
    for (const [at, removed, added] of edits) bytes.splice(at % (bytes.length + 1), removed, ...added);
    return Uint8Array.from(bytes);
  });
}

describe('the JSON parser', () => {
  it('accepts what the platform accepts, with the same value', () => {
    const tokens = soup('{ } [ ] , : " "a" "a": \\ \\u d83d de00 \\n 0 1 9 - . e E + null true \n é 😀');
    const text = fc.oneof(
      fc.json({ maxDepth: 3, stringUnit: 'binary' }),
      tokens,
      tokens.map((each) => `"${each}"`),
    );
    const property = fc.property(damaged(text), (bytes) => {
      const printed = reprinted(bytes);
      expect(printed === undefined ? undefined : JSON.parse(printed)).toEqual(reference(bytes));
      if (printed !== undefined) expect(reprinted(utf8Bytes(printed))).toBe(printed);
    });
    fc.assert(property, RUNS);
  });

  it('prints a decimal in one way, however it was written', () => {
    const property = fc.property(fc.stringMatching(/^-?(0|[1-9]\d{0,16})\.0{0,6}\d{1,12}0?$/), (text) => {
      expect(reprinted(utf8Bytes(text))).toBe(formatFloat(Number(text)));
    });
    fc.assert(property, RUNS);
  });

  it('keeps every 64-bit integer', () => {
    const property = fc.property(fc.bigInt(-(2n ** 63n), 2n ** 64n - 1n), (value) => {
      expect(reprinted(utf8Bytes(`${value}`))).toBe(`${value}`);
    });
    fc.assert(property, RUNS);
  });
});

describe('the path parser', () => {
  const DOCUMENT = utf8Bytes('{"a":[1,2.5,"a",{"a":null,"b":[[],{}]}],"b":{"a":"(","é":true}}');

  it('gives a path that can be evaluated, or an error', () => {
    const tokens = soup('$ . .. [ ] * , : - 0 1 a .a ["a"] \' " \\ \\u00e9 [?( )] ( ) @ ! == =~ < && || { } null');
    const valid = fc.constantFrom('$..a[0:3:2]', '.a[-1].b', '$..[?(@.a=~"(?i)[a-c]+" || !(@.b[0]==[]) && $.b.a<"z")]');
    let accepted = 0;
    const property = fc.property(
      damaged(
        fc.oneof(
          tokens,
          valid,
          tokens.map((each) => `$[?(@${each})]`),
        ),
      ),
      (bytes) => {
        const matches = attempt(() => select(nodeOf(parseJson(spanOf(DOCUMENT))), parsePath(bytes, 0, bytes.length)));
        if (matches !== undefined) accepted++;
      },
    );
    fc.assert(property, RUNS);
    expect(accepted).toBeGreaterThan(RUNS.numRuns / 20);
  });

  it('reads back any quoted name', () => {
    const property = fc.property(fc.string({ unit: 'binary' }), (name) => {
      const path = utf8Bytes(`$[${JSON.stringify(name)}]`);
      const root = nodeOf(parseJson(spanOf(utf8Bytes(JSON.stringify({ [`${name}x`]: 'no', [name]: true })))));
      expect(select(root, parsePath(path, 0, path.length)).map(({ type }) => type)).toEqual(['boolean']);
    });
    fc.assert(property, { numRuns: RUNS.numRuns / 4 });
  });
});

describe('the regular expressions of filters', () => {
  it('match as those of the platform do', () => {
    const { pattern } = fc.letrec<{ pattern: string; atom: string }>((tie) => ({
      atom: fc.oneof(
        { maxDepth: 2 },
        fc.constantFrom('a', 'b', '1', '.', '\\d', '\\w', '\\s', '\\.', '[a-b]', '[^a]', '[\\d.]', '😀'),
        tie('pattern').map((inner) => `(${inner})`),
      ),
      pattern: fc
        .array(
          fc.oneof(
            {
              weight: 3,
              arbitrary: fc
                .tuple(tie('atom'), fc.constantFrom('', '', '*', '+?', '?', '{2}', '{1,2}', '{2,}'))
                .map((parts) => parts.join('')),
            },
            { weight: 1, arbitrary: fc.constantFrom('|', '^', '$', '\\b') },
          ),
          { maxLength: 4 },
        )
        .map((parts) => parts.join('')),
    }));
    const text = fc.string({ unit: fc.constantFrom('a', 'b', 'A', '1', '.', ' ', '\n', '😀'), maxLength: 8 });
    const property = fc.property(pattern, fc.constantFrom('', 'i', 'ms'), text, (source, flags, subject) => {
      const regex = compileRegex(flags === '' ? source : `(?${flags})${source}`, () => {});
      expect(regex!.test(subject)).toBe(new RegExp(`^[^]*?(?:${source})`, `u${flags}`).test(subject));
    });
    fc.assert(property, { numRuns: RUNS.numRuns / 10 });
  });
});
