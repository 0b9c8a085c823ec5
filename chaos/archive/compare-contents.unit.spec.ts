import { compareContents } from './compare-contents.js';
import type { Contents, Entry } from './contents.js';

const text: Entry = { type: 'string', expiresAtMs: 5_000, value: 'a' };
const list: Entry = { type: 'list', expiresAtMs: -1, value: ['a', 'b'] };
const contents = (entries: Record<string, Entry>): Contents => new Map(Object.entries(entries));
const LIVE = contents({ text, list });
const EQUAL = { keys: 2, keysByType: { string: 1, list: 1 }, keysWithExpiry: 1, missing: 0, extra: 0, different: 0 };

describe('compareContents', () => {
  it('accepts the same keys in any order', () => {
    expect(compareContents(LIVE, contents({ list: { ...list }, text }))).toEqual({ comparison: EQUAL, findings: [] });
  });

  it.each<[string, string, Record<string, Entry>]>([
    ['missing', 'list', { text }],
    ['extra', 'more', { text, list, more: text }],
    ['different', 'text', { list, text: { ...text, value: 'b' } }],
    ['different', 'text', { list, text: { ...text, expiresAtMs: 5_001 } }],
    ['different', 'list', { text, list: { ...list, type: 'set' } }],
    ['different', 'list', { text, list: { ...list, value: ['b', 'a'] } }],
  ])('reports the %s key %s in %j', (how, key, restored) => {
    expect(compareContents(LIVE, contents(restored))).toEqual({
      comparison: { ...EQUAL, [how]: 1 },
      findings: [expect.stringContaining(`${how} keys in the restored archive: 1\n  ${key}:`)],
    });
  });

  it('does not pass without keys', () => {
    expect(compareContents(new Map(), new Map()).findings).toHaveLength(1);
  });
});
