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

function summaryOf(record: RdbRecord): string {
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

  it.each([
    ['*1\r\n$4\r\nPING\r\n', 'not an RDB file'],
    ['REDIS0018\xff', 'version 18 is not supported'],
    ['REDIS0004\xff*1\r\n', 'bytes follow the end'],
  ])('refuses %j', (file, problem) => {
    expect(() => read(latin1Bytes(file))).toThrow(problem);
  });
});
