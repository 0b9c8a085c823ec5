/** Random bitmap, HyperLogLog and LCS commands for comparisons with Redis. */
import fc from 'fast-check';
import { type Comparison, words, type Words } from './differential.support.spec.js';

const KEYS = ['a', 'b', 'c'];
const key = fc.constantFrom(...KEYS);
const keys = fc.array(key, { minLength: 1, maxLength: 4 });
const integer = (min: number, max: number): fc.Arbitrary<string> => fc.integer({ min, max }).map(String);
const mostly = <T>(usual: fc.Arbitrary<T>, ...rare: T[]): fc.Arbitrary<T> =>
  fc.oneof({ weight: 20, arbitrary: usual }, fc.constantFrom(...rare));
const text = (letters: string, maxLength: number): fc.Arbitrary<string> =>
  fc.string({ unit: fc.constantFrom(...letters), maxLength, size: 'max' });

const bytes = fc.oneof(text('\0\xff\x01\x80a', 40), text('\0', 20), text('\xff', 20));
const offset = mostly(fc.oneof(integer(0, 200), integer(0, 200_000)), '-1', '4294967296', 'x', '', '#1');
const bit = mostly(fc.constantFrom('0', '1'), '2', '-1', 'x');
const position = mostly(fc.oneof(integer(-12, 12), integer(-330, 330)), '9223372036854775807', '-9223372036854775807');
const unit = fc.constantFrom<Words>([], ['BIT'], ['byte']);
const range = words(position, position, unit);
const badRange = fc.array(fc.constantFrom('0', '-1', 'x', 'BIT'), { maxLength: 4 });

const type = mostly(
  fc.oneof(
    integer(1, 64).map((bits) => `i${bits}`),
    integer(1, 63).map((bits) => `u${bits}`),
  ),
  ...['u64', 'i65', 'i0', 'i', 'I8', 'U8', 'x8', ''],
);
const fieldOffset = fc.oneof(
  integer(0, 100),
  offset,
  integer(0, 9).map((nth) => `#${nth}`),
);
/** Redis's overflow check itself overflows for values near -2^63, so those are left to the unit spec. */
const number = mostly(
  fc.oneof(integer(-300, 300), fc.bigInt({ min: -(2n ** 62n), max: 2n ** 63n - 1n }).map(String)),
  ...['x', '9223372036854775808'],
);
const fieldOperations = fc
  .array(
    mostly(
      fc.oneof(
        words('GET', type, fieldOffset),
        words(fc.constantFrom('set', 'INCRBY'), type, fieldOffset, number),
        words(fc.constantFrom('SET', 'incrby'), type, integer(0, 40), number),
        words('OVERFLOW', fc.constantFrom('WRAP', 'sat', 'FAIL')),
      ),
      ['OVERFLOW', 'x'],
      ['GET'],
    ),
    { maxLength: 5 },
  )
  .map((operations) => operations.flat());

/** Redis 7.0 does not check a range if the key is missing. Later versions do, as HyperCache does. */
export function bitmapComparison(checksRangeFirst: boolean): Comparison {
  const rangeKey = checksRangeFirst ? key : 'present';
  const command = fc.oneof(
    words('SET', key, bytes),
    words('DEL', key),
    words('SETBIT', key, offset, bit),
    words('GETBIT', key, offset),
    words('SETRANGE', key, integer(0, 30_000), bytes),
    words('APPEND', key, bytes),
    words('BITCOUNT', key, fc.oneof(fc.constant([]), range)),
    words('BITPOS', key, bit, fc.oneof(fc.constant([]), words(position), range)),
    words('BITCOUNT', rangeKey, badRange),
    words('BITPOS', rangeKey, bit, badRange),
    words('BITOP', mostly(fc.constantFrom('AND', 'or', 'XOR', 'NOT'), 'x'), key, keys),
    { weight: 3, arbitrary: words('BITFIELD', key, fieldOperations) },
    words('BITFIELD_RO', key, fc.oneof(words('GET', type, fieldOffset), fieldOperations)),
  );
  const setUp = fc.tuple(words('SET', 'present', bytes), words('SET', 'a', bytes));
  return { command, setUp, readBack: KEYS.map((each) => ['GET', each]) };
}

const elements = fc
  .tuple(text('ab\xff', 20), fc.oneof({ weight: 8, arbitrary: fc.nat(30) }, fc.nat(2_500)))
  .map(([prefix, count]) => Array.from({ length: count }, (_, i) => `${prefix}${i}`));

export const HYPERLOGLOG_COMPARISON: Comparison = {
  command: fc.oneof(
    { weight: 4, arbitrary: words('PFADD', key, elements) },
    { weight: 4, arbitrary: words('PFCOUNT', keys) },
    { weight: 2, arbitrary: words('PFMERGE', keys) },
    words('PFADD', key, text('ab', 2)),
    words('DEL', key),
    words(fc.constantFrom('PFADD', 'PFCOUNT', 'PFMERGE'), 'text', key),
  ),
  setUp: fc.tuple(
    words('SET', 'text', fc.constantFrom('', 'HYLL', 'HYLL'.padEnd(30, '\0'), 'HYLL'.padEnd(30, '\x02'))),
  ),
  readBack: KEYS.map((each) => ['PFCOUNT', each]),
  runs: 15,
};

const lcsOptions = fc
  .array(
    mostly(
      fc.oneof(words(fc.constantFrom('IDX', 'idx', 'LEN', 'WITHMATCHLEN')), words('MINMATCHLEN', integer(-1, 4))),
      ['x'],
      ['MINMATCHLEN'],
    ),
    {
      maxLength: 3,
    },
  )
  .map((options) => options.flat());

export const LCS_COMPARISON: Comparison = {
  command: fc.oneof(
    words('SET', key, fc.oneof(text('ab', 100), text('abcdefg\xff', 200))),
    words('LCS', key, key, lcsOptions),
  ),
  runs: 30,
};
