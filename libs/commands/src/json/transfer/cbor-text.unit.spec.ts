// The inputs follow RFC 8949, RFC 8746 and the encoder of the module's library, ijson. No server has written them.
import {
  ByteStrings,
  decodePayload,
  encodePayload,
  RdbError,
  type RdbModuleValue,
  TRANSFER_LIMITS,
} from '#libs/protocol/rdb';
import { MODULE_FORMATS } from '../../module-types/registry.js';

const FORMAT = MODULE_FORMATS.find(({ name }) => name === 'ReJSON-RL')!;

function read(hex: string, limits = {}): string {
  const strings = new ByteStrings();
  strings.add(Buffer.from(hex.replaceAll(' ', ''), 'hex'));
  const payload = encodePayload({ type: 'module', format: { ...FORMAT, version: 4 }, strings });
  const value = decodePayload(payload, { ...TRANSFER_LIMITS, modules: MODULE_FORMATS, ...limits }) as RdbModuleValue;
  return Buffer.from(value.strings.at(0)).toString();
}

describe('version 4 of the JSON format', () => {
  it.each([
    ['85 f4 f5 f6 80 a0', '[false,true,null,[],{}]'],
    ['85 17 1818 1903e8 1a000f4240 1bffffffffffffffff', '[23,24,1000,1000000,18446744073709551615]'],
    ['82 20 3b7fffffffffffffff', '[-1,-9223372036854775808]'],
    ['31', '-18'],
    ['85 f98000 f93c00 f934cd f90001 f97c00', '[-0.0,1.0,0.300048828125,5.960464477539063e-8,null]'],
    ['82 fa47c35000 fb3ff199999999999a', '[100000.0,1.1]'],
    ['a2 617a 65c3a9220a00 60 a1 6161 01', '{"z":"é\\"\\n\\u0000","":{"a":1}}'],
    ['83 d840 4201ff d848 4201ff d848 40', '[[1,255],[1,-1],[]]'],
    ['84 d845 42feff d84d 42feff d846 44feffffff d84e 44feffffff', '[[65534],[-2],[4294967294],[-2]]'],
    ['82 d847 48feffffffffffffff d84f 48feffffffffffffff', '[[18446744073709551614],[-2]]'],
    ['d854 48 cd34 ff7b 00c0 007e', '[0.3,65504.0,-2.0,null]'],
    ['da00010000 44 9a3e 803f', '[0.3,1.0]'],
    ['d855 50 9a99993e db0f4940 ffff7f7f 01000000', '[0.3,3.1415927,3.4028235e38,1e-45]'],
    ['d856 48 9a9999999999f13f', '[1.1]'],
  ])('reads %s as %s, and refuses every part of it', (spaced, text) => {
    const hex = spaced.replaceAll(' ', '');
    expect(read(hex)).toBe(text);
    for (let end = 0; end < hex.length; end += 2) expect(() => read(hex.slice(0, end))).toThrow(RdbError);
  });

  it.each([
    ['01 01', 'bytes follow the document'],
    ['41 00', 'a value has no JSON type'],
    ['a1 01 01', 'a name is not a string'],
    ['61 ff', 'a string is not UTF-8'],
    ['9f ff', 'a length is not definite'],
    ['9b ffffffffffffffff', 'a count exceeds the data'],
    ['c7 00', 'the tag 7 is not supported'],
    ['d845 41 00', 'an array of numbers is malformed'],
  ])('refuses %s', (hex, problem) => {
    expect(() => read(hex)).toThrow(`version 4 of ReJSON-RL: ${problem}`);
  });

  it('limits the depth, the elements and the text', () => {
    expect(read(`${'81'.repeat(128)}01`)).toHaveLength(257);
    expect(() => read(`${'81'.repeat(100_000)}01`)).toThrow('more than 128 levels');
    expect(() => read('d840 43 010203', { maxElements: 2 })).toThrow('more than 2 elements');
    expect(() => read('83 f4 f4 f4', { maxStringBytes: 10 })).toThrow('more than 10 bytes');
  });
});
