import fc from 'fast-check';
import { crc32, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { decoded } from '../testing/decoded.js';
import { StorageBench } from '../testing/storage-bench.support.spec.js';
import { ItemHash } from './item-hash.js';

const OK = '+OK\r\n';
const WRONG_TYPE = '-WRONGTYPE Operation against a key holding the wrong kind of value\r\n';
const DAMAGED = 'ERR received bad data: the chunk is damaged, or is not from HyperCache';
const MIB = 1024 * 1024;

const itemsOf = (prefix: string, count: number, from = 0) =>
  Array.from({ length: count }, (_, i) => `${prefix}${from + i}`);

let bench: StorageBench;
beforeEach(() => {
  bench = new StorageBench(8 * MIB);
});
const call = (...words: string[]) => decoded(bench.runWords(words));

function chunksOf(key: string, afterFirst = () => undefined as unknown): [string, string][] {
  const chunks: [string, string][] = [];
  for (
    let [cursor, chunk] = call('BF.SCANDUMP', key, '0');
    cursor !== 0;
    [cursor, chunk] = call('BF.SCANDUMP', key, `${cursor}`)
  ) {
    if (chunks.push([`${cursor}`, chunk]) === 1) afterFirst();
  }
  return chunks;
}

describe('Bloom filter commands', () => {
  it('add and find items', () => {
    expect(
      ['BF.EXISTS f a', 'BF.CARD f', 'BF.ADD f a', 'BF.ADD f a', 'BF.EXISTS f a'].map((line) =>
        decoded(bench.run(line)),
      ),
    ).toEqual([0, 0, 1, 0, 1]);
    expect(call('BF.MADD', 'f', 'a', 'b', 'b', '', '\0')).toEqual([0, 1, 0, 1, 1]);
    expect(call('BF.MEXISTS', 'f', 'b', 'c', '', '\0\0')).toEqual([1, 0, 1, 0]);
    expect(call('BF.CARD', 'f')).toBe(4);
    expect(bench.events).toEqual(['set f', 'set f']);
  });

  it('reply with booleans and maps in RESP3', () => {
    bench.protocol = 3;
    expect(bench.run('BF.ADD f a') + bench.run('BF.EXISTS g a')).toBe('#t\r\n#f\r\n');
    expect(bench.run('BF.MADD f a b')).toBe('*2\r\n#f\r\n#t\r\n');
    expect(bench.run('BF.INFO f ITEMS')).toBe('%1\r\n+Number of items inserted\r\n:2\r\n');
    expect(bench.run('BF.INFO f')).toMatch(/^%5\r\n\+Capacity\r\n:100\r\n/);
  });

  it('scale by the expansion', () => {
    expect(
      call('BF.INSERT', 'f', 'CAPACITY', '10', 'ERROR', '1e-9', 'EXPANSION', '3', 'ITEMS', ...itemsOf('i', 40)),
    ).toEqual(Array(40).fill(1));
    expect(call('BF.INFO', 'f', 'filters')).toEqual([2]);
    bench.run('BF.INSERT f CAPACITY 5 NONSCALING ITEMS more');
    expect(call('BF.INFO', 'f')).toEqual([
      'Capacity',
      130,
      'Size',
      expect.any(Number),
      'Number of filters',
      3,
      'Number of items inserted',
      41,
      'Expansion rate',
      3,
    ]);
    expect(call('BF.DEBUG', 'f').map((line) => /(capacity:\d+ )?size:\d+/.exec(line)![0])).toEqual([
      'size:41',
      'capacity:10 size:10',
      'capacity:30 size:30',
      'capacity:90 size:1',
    ]);
    expect(call('BF.MEXISTS', 'f', ...itemsOf('i', 40))).toEqual(Array(40).fill(1));
  });

  it.each(['NONSCALING', 'EXPANSION 0'])('stop at the capacity with %s', (option) => {
    expect(bench.run(`BF.RESERVE f 0.0001 2 ${option}`)).toBe(OK);
    const full = '-ERR non scaling filter is full\r\n';
    expect(bench.run('BF.MADD f a b a c d')).toBe(`*4\r\n:1\r\n:1\r\n:0\r\n${full}`);
    expect([bench.run('BF.ADD f c'), bench.run('BF.ADD f a')]).toEqual([full, ':0\r\n']);
    expect(call('BF.INFO', 'f', 'EXPANSION')).toEqual([null]);
  });

  it('stop at the last sub-filter', () => {
    bench.run('BF.RESERVE f 1e-300 1 EXPANSION 1');
    expect(bench.runWords(['BF.MADD', 'f', ...itemsOf('i', 1_030)])).toMatch(/^\*1025\r\n.*-ERR the filter is full/s);
    expect(call('BF.MEXISTS', 'f', 'i0', 'i1023', 'i1024')).toEqual([1, 1, 0]);
  });

  it.each([
    ['BF.RESERVE n x 10', 'ERR bad error rate'],
    ['BF.RESERVE n 1 10', 'ERR error rate must be in the range (0.000000, 1.000000)'],
    ['BF.RESERVE n 0.1 x', 'ERR bad capacity'],
    ['BF.RESERVE n 0.1 1073741825', 'ERR capacity must be in the range [1, 1073741824]'],
    ['BF.RESERVE n 0.1 10 EXPANSION', 'ERR no expansion'],
    ['BF.RESERVE n 0.1 10 EXPANSION x', 'ERR bad expansion'],
    ['BF.RESERVE n 0.1 10 EXPANSION -1', 'ERR expansion must be in the range [0, 32768]'],
    ['BF.RESERVE n 0.1 10 EXPANSION 2 NONSCALING', 'Nonscaling filters cannot expand'],
    ['BF.RESERVE f 0.1 10', 'ERR item exists'],
    ['BF.INSERT n NOCREATE ITEMS a', 'ERR not found'],
    ['BF.INSERT n ERROR 2 ITEMS a', 'Bad error rate'],
    ['BF.INSERT n CAPACITY 0 ITEMS a', 'Bad capacity'],
    ['BF.INSERT n EXPANSION x ITEMS a', 'Bad expansion'],
    ['BF.INSERT n SIZE 1 ITEMS a', 'Unknown argument received'],
    ['BF.INSERT n NOCREATE ITEMS', "ERR wrong number of arguments for 'bf.insert' command"],
    ['BF.INSERT n NOCREATE ERROR', "ERR wrong number of arguments for 'bf.insert' command"],
    ['BF.INFO n', 'ERR not found'],
    ['BF.INFO f COLOUR', 'Invalid information value'],
    ['BF.SCANDUMP n 0', 'ERR not found'],
    ['BF.SCANDUMP f x', 'Second argument must be numeric'],
    ['BF.LOADCHUNK n 1 junk', DAMAGED],
    ['BF.LOADCHUNK n 2 HCBB', 'ERR not found'],
    ['BF.LOADCHUNK f 1 HCBH', DAMAGED],
  ])('refuse %s', (line, error) => {
    bench.run('BF.ADD f a');
    expect(bench.run(line)).toBe(`-${error}\r\n`);
    expect(bench.events).toEqual(['set f']);
  });

  it('do not mix filters with streams, which are stored alike', () => {
    bench.run('BF.ADD f a');
    bench.run('XADD x 1-1 a b');
    for (const line of [
      'XLEN f',
      'XADD f * a b',
      'GET f',
      'SORT f',
      'BF.ADD x a',
      'BF.CARD x',
      'BF.INFO x',
      'BF.RESERVE x 0.1 1',
    ]) {
      expect([line, bench.run(line)]).toEqual([line, WRONG_TYPE]);
    }
    expect(call('BF.EXISTS', 'x', 'a')).toBe(0);
    expect([call('TYPE', 'f'), call('OBJECT', 'ENCODING', 'f')]).toEqual(['MBbloom--', 'raw']);
    expect(['MBbloom--', 'stream'].map((type) => call('SCAN', '0', 'TYPE', type)[1])).toEqual([['f'], ['x']]);
  });

  it.each([100, 100_000])('keep a filter for %i items through changes of its expiry and database', (capacity) => {
    for (const line of [`BF.RESERVE f 0.01 ${capacity}`, 'EXPIRE f 100', 'BF.ADD f a', 'MOVE f 15']) bench.run(line);
    bench.database = 15;
    expect([call('TYPE', 'f'), call('BF.EXISTS', 'f', 'a'), call('TTL', 'f')]).toEqual(['MBbloom--', 1, 100]);
    for (const line of ['PERSIST f', 'COPY f g DB 0']) bench.run(line);
    bench.database = 0;
    expect([call('EXISTS', 'f'), call('BF.EXISTS', 'g', 'a')]).toEqual([0, 1]);
  });

  it('change nothing when the store is full', () => {
    bench = new StorageBench();
    bench.run('BF.RESERVE f 0.01 100000000');
    expect(bench.runWords(['BF.MADD', 'f', ...itemsOf('i', 1_000)])).toMatch(/^-OOM/);
    expect([call('BF.CARD', 'f'), call('BF.EXISTS', 'f', 'i0'), call('BF.ADD', 'f', 'i0')]).toEqual([0, 0, 1]);
  });

  it.each([1_000, 100_000_000])('log only the change of a filter for %i items', (capacity) => {
    bench.run(`BF.RESERVE f 0.01 ${capacity}`);
    bench.runWords(['BF.MADD', 'f', ...itemsOf('i', 500)]);
    const lengths = [];
    bench['node'].host.onEvents = (batch) => lengths.push(batch.length);
    bench.run('BF.ADD f new');
    expect(lengths).toHaveLength(1);
    expect(lengths[0]).toBeLessThan(100);
  });

  it('copy a filter in chunks, with every item from before the scan', () => {
    const items = itemsOf('i', 600);
    bench.run('BF.RESERVE f 0.01 500 EXPANSION 200');
    bench.runWords(['BF.MADD', 'f', ...items]);
    bench.runWords(['BF.MADD', 'f', ...itemsOf('more', 500)]);
    bench.run('BF.ADD g replaced');
    const chunks = chunksOf('f');
    expect(chunks.length).toBeGreaterThan(2);
    for (const chunk of chunks) expect(bench.runWords(['BF.LOADCHUNK', 'g', ...chunk])).toBe(OK);
    expect(call('DUMP', 'g')).toBe(call('DUMP', 'f'));

    bench.runWords(['BF.MADD', 'growing', ...items]);
    for (const chunk of chunksOf('growing', () => bench.runWords(['BF.MADD', 'growing', ...itemsOf('later', 2_000)]))) {
      expect(bench.runWords(['BF.LOADCHUNK', 'copy', ...chunk])).toBe(OK);
    }
    expect(call('BF.MEXISTS', 'copy', ...items)).toEqual(items.map(() => 1));
  });

  it('refuse a chunk with a changed bit or another length, and change nothing', () => {
    bench.runWords(['BF.MADD', 'f', ...itemsOf('i', 150)]);
    const chunks = chunksOf('f');
    bench.events.length = 0;
    for (const [cursor, chunk] of chunks) {
      const damaged = [...chunk].flatMap((byte, at) => [
        chunk.slice(0, at) + String.fromCharCode(byte.charCodeAt(0) ^ (1 << (at % 8))) + chunk.slice(at + 1),
        chunk.slice(0, at),
      ]);
      const replies = [...damaged, `${chunk}\0`].map((each) => bench.runWords(['BF.LOADCHUNK', 'f', cursor, each]));
      expect(new Set(replies)).toEqual(new Set([`-${DAMAGED}\r\n`]));
    }
    expect(bench.events).toEqual([]);
  });

  it('refuse an invalid chunk with a correct checksum, or store a filter that works', () => {
    bench.runWords(['BF.MADD', 'f', ...itemsOf('i', 150)]);
    const chunks = chunksOf('f');
    const damage = fc.tuple(fc.nat(1), fc.nat(45), fc.nat(255), fc.nat(3));
    fc.assert(
      fc.property(damage, ([index, at, byte, cut]) => {
        bench.runWords(['BF.LOADCHUNK', 'g', ...chunks[0]]);
        const bytes = latin1Bytes(chunks[index][1]);
        bytes[at] = byte;
        const length = bytes.length - (cut === 3 ? at % 9 : 0);
        new DataView(bytes.buffer, bytes.byteOffset).setUint32(length - 4, crc32(bytes, 0, length - 4), true);
        const reply = bench.runWords(['BF.LOADCHUNK', 'g', '1', latin1Text(bytes, 0, length)]);
        expect([OK, '-ERR received bad data\r\n']).toContain(reply);
        if (bench.run('BF.ADD g item').startsWith(':')) expect(call('BF.EXISTS', 'g', 'item')).toBe(1);
      }),
      { numRuns: 300 },
    );
  });
});

describe('the hash of an item', () => {
  it('never changes, because stored filters depend on it', () => {
    const hash = new ItemHash();
    const item = latin1Bytes('an item of more than sixteen bytes');
    hash.absorb(item, 0, item.length);
    hash.beginLayer(1);
    expect(Array.from({ length: 6 }, () => hash.next(4096))).toEqual([3904, 677, 255, 279, 2323, 1801]);
  });
});
