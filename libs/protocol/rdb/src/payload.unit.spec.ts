// Hand-made values that no server would write. The specs of DUMP and RESTORE cover real payloads and fuzz the reader.
import { latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { ByteStrings } from './byte-strings.js';
import { crc64 } from './crc64.js';
import { ListpackWriter } from './listpack.js';
import { decodePayload, encodePayload, valueNeedingFormats } from './payload.js';
import { RdbReader } from './rdb-reader.js';
import { readValue } from './read-value.js';
import type { RdbValue } from './value.js';

const OPTIONS = { maxStringBytes: 1_000, maxNameBytes: 8, maxElements: 10, maxBytes: 2_000, hashSeed: 1 };
const text = (bytes: Uint8Array): string => latin1Text(bytes, 0, bytes.length);
const id = (sequence: number) => ({ ms: 1, sequence });

function read(bytes: string, options = OPTIONS) {
  const input = new RdbReader(latin1Bytes(bytes), options);
  return readValue(input, input.u8(), 12);
}

function listpack(...items: (string | number)[]): string {
  const writer = new ListpackWriter();
  for (const item of items) {
    if (typeof item === 'string') writer.string(latin1Bytes(item));
    else writer.integer(item);
  }
  const bytes = writer.finish();
  return String.fromCharCode(bytes.length) + text(bytes);
}

/** An LZF string of one byte and `count` references that each repeat it 264 times. */
function compressed(count: number): string {
  const length = (value: number): string => String.fromCharCode(0x40 | (value >> 8), value & 0xff);
  return `\xc3${length(2 + 3 * count)}${length(1 + 264 * count)}\x00a${'\xe0\xff\x00'.repeat(count)}`;
}

it('computes the check value of CRC-64/Jones', () => {
  expect(crc64(latin1Bytes('123456789'))).toBe(0xe9c6d914c4b8d9can);
});

it('reads consecutive values with one reader, and counts the limits per value', () => {
  const input = new RdbReader(latin1Bytes('\x01a\x01\x01b\x01\x01c'), { ...OPTIONS, maxElements: 1 });
  expect([0, 1, 2].map((type) => readValue(input, type, 9).type)).toEqual(['string', 'list', 'set']);
  expect(input.remaining).toBe(0);
});

it('reads the encodings of older versions', () => {
  expect(read('\x03\x03\x01a\x031.5\x01b\xfe\x01c\xff').scores).toEqual([1.5, Infinity, -Infinity]);
  expect(text(read('\x0a\x0e\x0e\x00\x00\x00\x0a\x00\x00\x00\x01\x00\x00\x01a\xff').elements.at(0))).toBe('a');
});

it('skips the producers of a version 4 stream', () => {
  const input = new RdbReader(latin1Bytes(`${'\x00'.repeat(10)}\x05\x05\x01\x01p\x01\x01m\x01\x01\x01\x00`), OPTIONS);
  expect(readValue(input, 26, 13)).toMatchObject({ type: 'stream', entries: [] });
  expect(input.remaining).toBe(0);
});

const NODE = `\x0f\x01\x10${'\x00'.repeat(15)}\x01`;

it('takes the length of a stream from its entries', () => {
  const node = NODE + listpack(2, 7, 1, 'f', 0, 2, 0, 0, 'v', 4);
  expect(read(`${node}\x05\x00\x01\x00`)).toMatchObject({ entries: [{ id: { ms: 0, sequence: 1 } }], entriesAdded: 1 });
});

it.each([
  ['a zipmap', '\x09\x12\x02\x01a\x01\x02x??\x01b\xfe\x01\0\0\0\x00y\xff', [0, 0]],
  ['type 22', '\x16\x02\x00\x01a\x01x\x43\xe8\x01b\x01y', [0, 1000]],
  ['type 23', `\x17${listpack('b', 'y', 1000, 'a', 'x', 0)}`, [0, 1000]],
])('reads the hash in %s', (_, bytes, [a, b]) => {
  const { fields, values, expiries } = read(bytes);
  const found = expiries.map((timeMs, i) => `${text(fields.at(i))} ${text(values.at(i))} ${timeMs}`);
  expect(found.toSorted()).toEqual([`a x ${a}`, `b y ${b}`]);
});

it.each([
  ['29, fields in a listpack', `\x1d\x00${listpack('a', 7)}${listpack(300, 'x', 5)}`],
  ['29, fields as strings', `\x1d\x01\x02\x01a\xc0\x07${listpack(300, 'x', 5)}`],
  ['31, fields in a listpack', `\x1f\x00${listpack('a', 7)}\x01x\xc0\x05`],
  ['31, fields as strings', '\x1f\x01\x02\x01a\x017\x01x\x015'],
])('reads a hash with a template in type %s', (_, bytes) => {
  expect(text(encodePayload(read(bytes)))).toBe(text(encodePayload(read('\x04\x02\x01a\x01x\x017\x015'))));
});

it.each([80, 81, 82])('reads a payload of Valkey in version %i', (version) => {
  const bytes = Buffer.from(
    `\x16\x01\x01f\x01v\x05${'\0'.repeat(7)}${String.fromCharCode(version)}${'\0'.repeat(9)}`,
    'latin1',
  );
  bytes.writeBigUInt64LE(crc64(bytes.subarray(0, -8)), bytes.length - 8);
  expect(decodePayload(new Uint8Array(bytes), OPTIONS)).toMatchObject({ type: 'hash', expiries: [5] });
});

it.each([
  ['than its template has fields', `\x1d\x00${listpack('a', 'b')}${listpack(0, 'x')}`],
  ['occurs twice', '\x1f\x01\x02\x01a\x01a\x01x\x01y'],
  ['template that is not defined', '\x20\x00\x01x'],
  ['a count exceeds the data', '\x01\x81\x7f\xff\xff\xff\xff\xff\xff\xff'],
  ['a count exceeds the data', '\x00\x80\xff\xff\xff\xffabc'],
  ['another length than it declares', '\x00\xc3\x02\x80\x7f\xff\xff\xff\x00a'],
  ['before its start', '\x00\xc3\x02\x03\x20\x00'],
  ['a collection is empty', '\x02\x00'],
  ['a collection is empty', `\x12\x01\x02${listpack()}`],
  ['occurs twice', '\x02\x02\x011\xc0\x01'],
  ['occurs twice', `\x10${listpack(1, 'a', '1', 'b')}`],
  ['occurs twice', `\x11${listpack('a', 1, 'a', 2)}`],
  ['is missing', `\x10${listpack('field')}`],
  ['not a number', `\x11${listpack('a', 'nan')}`],
  ['not a number', '\x05\x01\x01a\x00\x00\x00\x00\x00\x00\xf8\x7f'],
  ['not a number', '\x03\x01\x01a\xfd'],
  ['ascending order', '\x0b\x0c\x02\x00\x00\x00\x02\x00\x00\x00\x02\x00\x01\x00'],
  ['expiry is out of range', `\x19${'\x00'.repeat(8)}${listpack('f', 'v', -1)}`],
  ['is missing', NODE + listpack(1, 0, 2 ** 40, 'f')],
  ['a zipmap has a wrong count', '\x09\x07\x02\x01f\x01\x00v\xff'],
  ['no fields', NODE + listpack(1, 0, 0, 0, 2, 0, 0, 3)],
])('refuses a corrupt value: %s (%#)', (problem, bytes) => {
  expect(() => read(bytes)).toThrow(
    expect.objectContaining({ fault: 'corrupt', message: expect.stringContaining(problem) }),
  );
});

it.each([
  ['1000 bytes in one string', `\x00${compressed(4)}`],
  ['2000 bytes', `\x00${compressed(50)}`],
  ['2000 bytes', `\x01\x03${compressed(3).repeat(3)}`],
  ['10 elements', `\x01\x0b${'\x00'.repeat(11)}`],
])('refuses a value with more than %s (%#)', (limit, bytes) => {
  expect(() => read(bytes)).toThrow(
    expect.objectContaining({ fault: 'limit', message: `the value has more than ${limit}` }),
  );
});

describe('a stream', () => {
  const strings = new ByteStrings();
  for (const each of 'fvfw') strings.add(latin1Bytes(each));
  const entries = [1, 2].map((n) => ({ id: id(n), start: 2 * n - 2, end: 2 * n }));
  const consumer = { name: 'c', seenAtMs: 5, activeAtMs: 5 };
  const pending = { id: id(1), consumer: 'c', deliveredAtMs: 5, deliveries: 1 };
  const group = { name: 'g', lastId: id(1), entriesRead: 1, consumers: [consumer], pending: [pending] };
  const stream = {
    type: 'stream',
    entries,
    strings,
    lastId: id(2),
    maxDeletedId: id(0),
    entriesAdded: 2,
    groups: [group],
  };
  const encoded = (changes: object): Uint8Array => encodePayload({ ...stream, ...changes } as RdbValue);

  it.each([
    ['ids of a stream do not ascend', { entries: entries.toReversed() }],
    ['a group occurs twice', { groups: [group, group] }],
    ['a consumer occurs twice', { groups: [{ ...group, pending: [], consumers: [consumer, consumer] }] }],
    ['two owners', { groups: [{ ...group, consumers: [consumer, consumer] }] }],
    ['pending ids do not ascend', { groups: [{ ...group, pending: [pending, pending] }] }],
    ['a time in a stream', { groups: [{ ...group, pending: [{ ...pending, deliveredAtMs: -5 }] }] }],
    ['8 bytes in the name', { groups: [{ ...group, name: 'a long name' }] }],
  ])('is refused: %s', (problem, changes) => {
    expect(() => decodePayload(encoded(changes), OPTIONS)).toThrow(problem);
  });

  it.each([
    [{ maxDeletedId: id(3) }, { lastId: id(2), maxDeletedId: id(3) }],
    [{ lastId: id(1) }, { lastId: id(2) }],
    [{ entriesAdded: 1 }, { entriesAdded: 2 }],
  ])('is read although its header has %j', (changes, header) => {
    expect(decodePayload(encoded(changes), OPTIONS)).toMatchObject({ entries, ...header });
  });

  it('counts a pending entry without an owner as released, and refuses an owned one that is not pending', () => {
    // The value ends with the consumer's count of ids and its only id.
    const body = text(encoded({}).subarray(0, -10));
    expect(read(body).groups).toEqual([group]);
    expect(read(`${body.slice(0, -17)}\x00`).groups[0].pending).toEqual([{ ...pending, consumer: '' }]);
    expect(() => read(`${body.slice(0, -1)}\x02`)).toThrow('is not pending');
  });
});

it('reads the field expiries in the appendix of a payload of release 0.8.0', () => {
  const bytes = Buffer.from(`\x04\x01\x01f\x01vHCT1\x05${'\0'.repeat(7)}\x0a${'\0'.repeat(9)}`, 'latin1');
  bytes.writeBigUInt64LE(crc64(bytes.subarray(0, -8)), bytes.length - 8);
  expect(decodePayload(new Uint8Array(bytes), OPTIONS)).toMatchObject({ type: 'hash', expiries: [5] });
  expect(valueNeedingFormats(new Uint8Array(bytes))).toMatchObject({ expiries: [5] });
});
