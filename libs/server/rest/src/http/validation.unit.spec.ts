import type { ProblemException } from '../problems/problem.js';
import { query, queryCount, queryFlag } from './query-fields.js';
import { between, choice, encoding, flag, integer, optional, requestModel, text } from './schema.js';
import { allowing, checkedAs, validated } from './validation.js';

const Body = requestModel('Body', 'A body.', {
  key: text('A key.'),
  encoding: optional(encoding('An encoding.')),
  force: optional(flag('A flag.')),
  size: optional(allowing('1 to 5', between(1, 5, integer('A size.')))),
  level: optional(checkedAs(text(), 'a word', choice(['low'], 'A level.'))),
});
const Query = query({ count: queryCount('A count.', 50, { default: 10 }), force: queryFlag('A flag.') });

function refusalOf(shape: typeof Body | typeof Query, input: unknown): string | undefined {
  try {
    validated<unknown>(shape, input);
    return undefined;
  } catch (error) {
    return (error as ProblemException).problem.detail;
  }
}

describe('a body', () => {
  it('may have null only in an optional field', () => {
    expect(validated(Body, { key: 'k', size: null })).toEqual({ key: 'k', size: null });
    expect(refusalOf(Body, { key: null })).toBe('key is null; allowed: a text');
  });

  it('is refused with its unknown fields, and then its errors in the order of the schema', () => {
    expect(refusalOf(Body, JSON.parse('{"size":6,"force":1,"encoding":"hex","__proto__":{}}'))?.split('. ')).toEqual([
      '__proto__ is an object; allowed: only the fields key, encoding, force, size, level',
      'key is missing; allowed: a text',
      'encoding is "hex"; allowed: utf8 or base64',
      'force is 1; allowed: true or false',
      'size is 6; allowed: 1 to 5',
    ]);
  });

  it('may have a field of which only the type is checked', () => {
    expect(refusalOf(Body, { key: 'k', level: 'high' })).toBeUndefined();
    expect(refusalOf(Body, { key: 'k', level: 1 })).toBe('level is 1; allowed: a word');
  });
});

describe('a query', () => {
  it('keeps its values as texts', () => {
    expect(validated(Query, { count: '50', force: 'true' })).toEqual({ count: '50', force: 'true' });
  });

  it.each([['0'], ['51'], ['05'], ['1.5'], [''], [['1', '2']]])('is refused with the count %j', (count) => {
    expect(refusalOf(Query, { count })).toContain('allowed: an integer from 1 to 50');
  });
});
