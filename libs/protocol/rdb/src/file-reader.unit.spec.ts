import { readFileSync } from 'node:fs';
import { latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { RdbError, RdbFileReader, RdbFileWriter, type RdbRecord } from './index.js';

/** Each was saved by the named server, with an LFU or LRU policy, after the commands in fixtures/commands.txt. */
const fixture = (name: string): Uint8Array =>
  new Uint8Array(readFileSync(new URL(`fixtures/${name}.rdb`, import.meta.url)));

function read(file: Uint8Array, chunkBytes = file.length): RdbRecord[] {
  const reader = new RdbFileReader(file.length);
  const records: RdbRecord[] = [];
  for (let at = 0; ;) {
    const record = reader.next();
    if (record?.type === 'end') return records;
    if (record !== undefined) records.push(record);
    else if (at >= file.length) throw new Error('the reader waits for bytes after the end of the file');
    else reader.push(file.subarray(at, (at += chunkBytes)));
  }
}

const followedBy = (file: Uint8Array, text: string) => new Uint8Array(Buffer.concat([file, latin1Bytes(text)]));

function summaryOf(record: RdbRecord): string {
  if ('problem' in record) return record.problem;
  if (!('value' in record)) return record.type;
  const { database, key, value, expiresAtMs } = record;
  return `${database} ${latin1Text(key, 0, key.length)} ${value.type} ${expiresAtMs}`;
}

describe.each(['redis-7.0', 'redis-8.8', 'valkey-9.1'])('a file of %s', (name) => {
  const file = fixture(name);

  it('has its keys, expiries and libraries', () => {
    const records = read(file);
    expect(records.map(summaryOf).toSorted()).toEqual([
      '0 hash hash 0',
      '0 list list 0',
      '0 numbers set 0',
      '0 set set 0',
      '0 stream stream 0',
      '0 text string 4000000000000',
      '3 zset zset 0',
      'library',
    ]);
    const expiries = records.flatMap((record) =>
      'value' in record && record.value.type === 'hash' ? record.value.expiries : [],
    );
    expect(expiries.toSorted()).toEqual([0, name === 'redis-7.0' ? 0 : 4_000_000_000_000]);
  });

  it('reads the same in chunks of any size', () => {
    for (const chunkBytes of [1, 7, 100]) expect(read(file, chunkBytes)).toEqual(read(file));
  });

  it.each(['0123456789abcdef'.repeat(3).slice(8), '\n', '\0'.repeat(512)])(
    'may be followed by other bytes (%#)',
    (text) => {
      for (const chunkBytes of [1, 100]) expect(read(followedBy(file, text), chunkBytes)).toEqual(read(file));
    },
  );

  it.each([
    ['*1\r\n$4\r\nPING\r\n', 'commands follow the end'],
    ['#TS:1700000000\r\n', 'commands follow the end'],
    ['REDIS0004\xff', 'a second RDB file'],
  ])('is refused if %j follows', (text, problem) => {
    expect(() => read(followedBy(file, text), 1)).toThrow(problem);
  });

  it('is refused if it is cut or changed anywhere', () => {
    for (let at = 0; at < file.length; at += 5) {
      expect(() => read(file.subarray(0, at), 64)).toThrow(RdbError);
      expect(() => read(file.with(at, file[at] ^ 0x81), 64)).toThrow(RdbError);
    }
  });
});

describe('an RDB file', () => {
  it('is written in chunks and read back', () => {
    const records = read(fixture('redis-7.0'));
    const writer = new RdbFileWriter();
    const chunks = records.map((record) => {
      if (record.type === 'library') writer.addLibrary(record.code);
      if ('value' in record) writer.addKey(record.database, record);
      return writer.take();
    });
    expect(read(new Uint8Array(Buffer.concat([...chunks, writer.finish()])))).toEqual(records);
  });

  it('may have data of modules, expiries in seconds and no checksum', () => {
    const file = `REDIS0009\xf7\x01\x02\x02\x03abcd\x04abcdefgh\x00\xfd\x02\0\0\0\x00\x01k\x01v\xff${'\0'.repeat(8)}`;
    expect(read(latin1Bytes(file)).map(summaryOf)).toEqual(['0 k string 2000']);
  });

  it('may have the mark of a transfer and no checksum', () => {
    expect(read(latin1Bytes(`REDIS0009\xff${'\0'.repeat(8)}${'a'.repeat(40)}`))).toEqual([]);
  });

  const EMPTY_LISTPACK = '\x07\x07\0\0\0\0\0\xff';

  it.each([
    ['\x01\x01k\x00', []],
    ['\x05\x01k\x00', []],
    [`\x10\x01k${EMPTY_LISTPACK}`, []],
    [`\x12\x01k\x01\x02${EMPTY_LISTPACK}`, []],
    ['\x02\x01k\x03\x01a\x01a\x01b', ['a member or field occurs twice']],
    ['\x03\x01k\x02\x01a\xfd\x01b\x011', ['a score is not a number']],
    ['\x01\x01k\x02\xc3\x02\x03\x20\x00\x01b', [expect.stringContaining('before its start')]],
    ['\x09\x01k\x02\x01\x05', ['the data is truncated']],
    ['\x1c\x01k\x02\x01\x00\x00\x03\x01x\x01\x0112345678', ['RDB type 28 (array) is not supported']],
    ['\xf3\x01meta\x02\x05\x00\x00\x01k\x01v', ['the metadata of modules is not supported']],
  ])('continues after the key %j, without its expiry', (record, problems) => {
    const file = latin1Bytes(`REDIS0012\xfd\x02\0\0\0${record}\x00\x01z\x01v\xff${'\0'.repeat(8)}`);
    for (const chunkBytes of [1, 100])
      expect(read(file, chunkBytes).map(summaryOf)).toEqual([...problems, '0 z string 0']);
  });

  it('may protect a key from eviction, as Redis 8.12 does', () => {
    const file = latin1Bytes(`REDIS0016\xfd\x02\0\0\0\xf1\x00\x01k\x01v\x00\x01z\x01v\xff${'\0'.repeat(8)}`);
    for (const chunkBytes of [1, 100])
      expect(read(file, chunkBytes).map(summaryOf)).toEqual(['0 k string 2000', '0 z string 0']);
  });

  it('continues after a slot import of Valkey', () => {
    const file = latin1Bytes(`VALKEY080\xf3\x03job\x02\x01\x02\x05\x7f\xff\x00\x01z\x01v\xff${'\0'.repeat(8)}`);
    for (const chunkBytes of [1, 100]) expect(read(file, chunkBytes).map(summaryOf)).toEqual(['0 z string 0']);
  });

  it('may be of Valkey 9.2, whose path hashes are passed over', () => {
    const pathHash = '\x17\x01p\x02\x01a\x01\x01f\x01v\x01b\x02\x01f\x01v\x01g\x01w';
    const file = latin1Bytes(`VALKEY081\xf3\x03job\x01\x01\x02${pathHash}\x00\x01z\x01v\xff${'\0'.repeat(8)}`);
    for (const chunkBytes of [1, 100])
      expect(read(file, chunkBytes).map(summaryOf)).toEqual([
        'RDB type 23 (path hash) is not supported',
        '0 z string 0',
      ]);
  });

  it('may have the hash templates of Redis 8.10', () => {
    const templates = '\xf2\x00\x01\x01c\xf2\x05\x02\x01a\x01b';
    const listpack = '\x0e\x0e\0\0\0\x03\0\x05\x01\x81x\x02\x07\x01\xff';
    const keys = `\xfe\x00\x1e\x01k${listpack}\x20\x01l\x05\x01y\x01z\x20\x01m\x00\x01w`;
    const plain = '\x04\x01k\x02\x01a\x01x\x01b\x017\x04\x01l\x02\x01a\x01y\x01b\x01z\x04\x01m\x01\x01c\x01w';
    const fileOf = (records: string) => latin1Bytes(`REDIS0015${records}\xff${'\0'.repeat(8)}`);
    for (const chunkBytes of [1, 100]) expect(read(fileOf(templates + keys), chunkBytes)).toEqual(read(fileOf(plain)));
  });

  it.each([
    'REDIS0015\x28\x01k',
    'REDIS0015\x6b\xbf',
    'REDIS0015\xf0\xfe',
    'VALKEY081\xf1\xfe',
    'VALKEY081\xf2\x01',
    'VCS\x01\x01\0\x01\x04\x22',
  ])('is unsupported, and not damaged, if it starts with %j', (start) => {
    expect(() => read(latin1Bytes(`${start}\xff`))).toThrow(expect.objectContaining({ fault: 'unsupported' }));
  });

  it.each([
    ['<html></html>', 'not an RDB file'],
    ['*1\r\n$4\r\nPING\r\n', 'but an append-only file'],
    ['REDIS0012\x28\x01k\x00\xff', 'type 40 is not supported'],
    ['REDIS0004\xff\x00', 'bytes follow the end'],
    ['REDIS0018\xff', 'version 18 is not supported'],
    ['REDIS0004\xff*1\r\n', 'commands follow the end'],
  ])('refuses %j', (file, problem) => {
    expect(() => read(latin1Bytes(file))).toThrow(problem);
  });
});
