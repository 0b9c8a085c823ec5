import { ALL_COMMANDS, CommandTable, Permissions, requestOfWords, type ScriptCallCommand } from '#libs/commands';
import { NO_RIGHTS } from '#libs/control/cluster';
import { DecodeError, latin1Bytes, type ScriptFlag, sha1Hex } from '#libs/foundation/kernel';
import { RightsDecoder } from './caller-rights.js';
import {
  allowsOom,
  declaredKeys,
  flagBits,
  mayWrite,
  requestWords,
  ScriptCallDecoder,
  ScriptCallEncoder,
  sourceAmong,
  withSources,
} from './script-call.js';

const TABLE = new CommandTable(ALL_COMMANDS);
const ENCODER = new ScriptCallEncoder();

function itemOf(
  words: string[],
  {
    omitsSource = false,
    source = words[1],
    flags = [] as ScriptFlag[],
    permissions = undefined as Permissions | undefined,
  } = {},
) {
  const bytes = latin1Bytes(source);
  const code = { sha: sha1Hex(bytes), source: bytes, flagBits: flagBits(flags) };
  const call = {
    command: TABLE.byName(words[0]) as ScriptCallCommand,
    request: requestOfWords(words.map(latin1Bytes)),
    keyCount: Number(words[2]),
    caller: { store: 'sessions', permissions },
    database: 0,
    isResp3: false,
  };
  return ENCODER.encode(call, code, 0xfedcba98, omitsSource);
}

describe('a script call', () => {
  it('keeps its code, words and seed while many others are encoded and decoded', () => {
    const sourceOf = (i: number) => `return ${i}`.padEnd(i % 100 === 0 ? 20_000 : i);
    const wordsOf = (i: number) => [
      ...[
        ['eval', sourceOf(i)],
        ['evalsha', 'sha'],
        ['fcall', 'Name'],
      ][i % 3],
      ...['2', 'a', '', ...'x'.repeat(i % 100)],
    ];
    const items = Array.from({ length: 600 }, (_, i) => itemOf(wordsOf(i), { source: sourceOf(i) }));
    const decoder = new ScriptCallDecoder();
    const text = (bytes: Uint8Array) => Buffer.from(bytes).toString('latin1');
    items.forEach((item, i) => {
      decoder.open(item);
      const { sha, source, seed, functionName, rights } = decoder;
      const expected = [sha1Hex(source), sourceOf(i), 0xfedcba98, i % 3 === 2 ? 'Name' : undefined, undefined];
      expect([sha, text(source), seed, functionName, rights]).toEqual(expected);
      expect([declaredKeys(item).map(text), requestWords(item).map(text)]).toEqual([['a', ''], wordsOf(i)]);
    });
  });

  it.each<[string, ScriptFlag[], boolean, boolean]>([
    ['eval', [], true, false],
    ['eval_ro', [], false, false],
    ['fcall', ['allow-oom'], true, true],
    ['fcall', ['no-writes'], false, true],
  ])('of %s with the flags %j may write: %s, in a full store: %s', (name, flags, ...expected) => {
    const item = itemOf([name, 'x', '0'], { flags });
    expect([mayWrite(item), allowsOom(item)]).toEqual(expected);
  });

  it.each(['eval', 'evalsha'])(
    'of %s leaves its source out, until the first call that needs it gets it back',
    (name) => {
      const source = 'x'.repeat(2000);
      const words = [name, name === 'eval' ? source : 'sha', '1', 'key', 'argument'];
      const item = itemOf(words, { source, omitsSource: true });
      const sha = sha1Hex(latin1Bytes(source));
      const items = withSources([item, item]);
      expect([item, ...items].map(({ length }) => length > 2000)).toEqual([false, true, false]);
      expect([sourceAmong([item], sha), sourceAmong(items, sha)]).toEqual([undefined, latin1Bytes(source)]);
      expect(requestWords(item)).toEqual(words.map(latin1Bytes));
      expect(declaredKeys(items[0])).toEqual([latin1Bytes('key')]);
    },
  );

  it('shares its memory with later calls only once all calls in it have been released', () => {
    const encode = (i: number) => itemOf(['evalsha', 'sha', '1', `key${i}`.padEnd(900)]);
    const items = Array.from({ length: 500 }, (_, i) => encode(i));
    for (const item of items) if (item !== items[300]) ENCODER.release(item);
    const buffers = new Set(Array.from({ length: 1_000 }, (_, i) => encode(-i).buffer));
    expect([buffers.has(items[200].buffer), buffers.has(items[300].buffer)]).toEqual([true, false]);
    expect(declaredKeys(items[300])).toEqual([latin1Bytes('key300'.padEnd(900))]);
  });

  it('is refused if it is truncated or too long', () => {
    const item = itemOf(['evalsha', 'sha', '1', 'key']);
    const damaged = [...Array(item.length).keys(), item.length + 1];
    for (const length of damaged) expect(() => new ScriptCallDecoder().open({ ...item, length })).toThrow(DecodeError);
  });

  it('carries the rights of a restricted user, and never reads damaged ones as unrestricted', () => {
    const decoder = new ScriptCallDecoder();
    decoder.open(itemOf(['eval', 'x', '0'], { permissions: Permissions.of(NO_RIGHTS, TABLE) }));
    const rights = new RightsDecoder(TABLE);
    const { store, permissions } = rights.decode(decoder.rights!);
    expect([store, permissions?.rules]).toEqual(['sessions', NO_RIGHTS]);
    for (const json of ['[', '[]', '["default"]', '["default",{}]', '["default",{"root":1}]']) {
      expect(() => rights.decode(latin1Bytes(json))).toThrow(DecodeError);
    }
  });
});
