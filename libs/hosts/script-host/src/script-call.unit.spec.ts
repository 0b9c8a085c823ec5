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
} from './script-call.js';
import { SharedSources } from './shared-sources.js';

const TABLE = new CommandTable(ALL_COMMANDS);
const ENCODER = new ScriptCallEncoder();

function itemOf(
  words: string[],
  {
    encoder = ENCODER,
    source = words[1],
    flags = [] as ScriptFlag[],
    permissions = undefined as Permissions | undefined,
  } = {},
) {
  const bytes = latin1Bytes(source);
  const call = encoder.encode({
    command: TABLE.byName(words[0]) as ScriptCallCommand,
    request: requestOfWords(words.map(latin1Bytes)),
    keyCount: Number(words[2]),
    code: { sha: sha1Hex(bytes), source: bytes, flagBits: flagBits(flags) },
    seed: 0xfedcba98,
    store: 'sessions',
    permissions,
  });
  return { kind: 'script', database: 0, isResp3: false, call } as const;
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
      decoder.open(item.call);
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

  it('omits a long source that is shared, and carries the sources that exceed the bound', () => {
    const shared = new SharedSources(5000);
    const encoder = new ScriptCallEncoder(shared);
    const sources = [...'abca'].map((letter) => letter.repeat(2000));
    const calls = sources.map((source) => itemOf(['evalsha', 'sha', '0'], { encoder, source }).call);
    expect(calls.map(({ length }) => length > 2000)).toEqual([false, false, true, false]);
    const sourceOf = (call: Uint8Array, decoder: ScriptCallDecoder) => (decoder.open(call), decoder.source);
    expect(calls.map((call) => sourceOf(call, new ScriptCallDecoder(shared)))).toEqual(sources.map(latin1Bytes));
    expect(() => sourceOf(calls[0], new ScriptCallDecoder())).toThrow(DecodeError);
  });

  it('is refused if it is truncated or too long', () => {
    const { call } = itemOf(['evalsha', 'sha', '1', 'key']);
    const damaged = [...Array.from(call, (_, length) => call.subarray(0, length)), Uint8Array.of(...call, 0)];
    for (const bytes of damaged) expect(() => new ScriptCallDecoder().open(bytes)).toThrow(DecodeError);
  });

  it('carries the rights of a restricted user, and never reads damaged ones as unrestricted', () => {
    const decoder = new ScriptCallDecoder();
    decoder.open(itemOf(['eval', 'x', '0'], { permissions: Permissions.of(NO_RIGHTS, TABLE) }).call);
    const rights = new RightsDecoder(TABLE);
    const { store, permissions } = rights.decode(decoder.rights!);
    expect([store, permissions?.rules]).toEqual(['sessions', NO_RIGHTS]);
    for (const json of ['[', '[]', '["default"]', '["default",{}]', '["default",{"root":1}]']) {
      expect(() => rights.decode(latin1Bytes(json))).toThrow(DecodeError);
    }
  });
});
