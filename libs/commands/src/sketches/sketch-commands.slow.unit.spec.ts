import { crc32, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { ByteStrings, encodePayload } from '#libs/protocol/rdb';
import { decoded } from '../testing/decoded.js';
import { StorageBench } from '../testing/storage-bench.support.spec.js';

const WRONG_TYPE = 'WRONGTYPE Operation against a key holding the wrong kind of value';
const range = (count: number, make) => Array.from({ length: count }, (_, i) => make(i));

let bench: StorageBench;
beforeEach(() => {
  bench = new StorageBench(16 * 1024 * 1024);
});
const call = (...words) => decoded(bench.runWords(words.map(String)));
const run = (line: string) => decoded(bench.run(line));

/** Each line is a command and its reply, with spaces for line ends and without the lengths of strings. */
function expectDialogue(dialogue: string): void {
  const lines = dialogue.trim().split(/\n\s*/);
  const replied = lines.map((line) => {
    const [command] = line.split(' → ');
    return `${command} → ${bench
      .run(command)
      .replaceAll(/\$\d+\r\n/g, '')
      .replaceAll('\r\n', ' ')
      .trim()}`;
  });
  expect(replied).toEqual(lines);
}

describe('cuckoo filters', () => {
  it('add, count and remove items', () =>
    expectDialogue(`
      CF.EXISTS f a → :0
      CF.ADD f a → :1
      CF.ADD f a → :1
      CF.ADDNX f a → :0
      CF.COUNT f a → :2
      CF.INSERTNX f NOCREATE ITEMS a b b → *3 :0 :1 :0
      CF.INSERT f ITEMS b → *1 :1
      CF.DEL f a → :1
      CF.DEL f c → :0
      CF.MEXISTS f a b c → *3 :1 :1 :0
      TYPE f → +MBbloomCF
      CF.INFO f → *16 +Size :1080 +Number of buckets :512 +Number of filters :1 +Number of items inserted :3 +Number of items deleted :1 +Bucket size :2 +Expansion rate :1 +Max iterations :20
      CF.RESERVE g 100 EXPANSION 3 BUCKETSIZE 4 MAXITERATIONS 9 → +OK
      CF.DEBUG g → bktsize:4 buckets:32 items:0 deletes:0 filters:1 max_iterations:9 expansion:4
      CF.RESERVE full 4 EXPANSION 0 → +OK
      CF.INSERT full ITEMS 1 2 3 4 5 → *5 :1 :1 :1 :1 :-1
      CF.ADD full 6 → -Filter is full
      CF.MEXISTS full 1 2 3 4 → *4 :1 :1 :1 :1`));

  it('refuse bad input', () =>
    expectDialogue(`
      SET s v → +OK
      CF.ADD s a → -${WRONG_TYPE}
      CF.COUNT s a → :0
      CF.DEL s a → -Not found
      CF.INFO f → -ERR not found
      CF.COMPACT f → -Cuckoo filter was not found
      CF.RESERVE f x → -Bad capacity
      CF.RESERVE f 7 BUCKETSIZE 4 → -Capacity must be in the range [2 * BUCKETSIZE, 1073741824]
      CF.RESERVE f 9 BUCKETSIZE → -ERR wrong number of arguments for 'cf.reserve' command
      CF.RESERVE f 9 BUCKETSIZE 256 → -BUCKETSIZE: value must be in the range [1, 255]
      CF.RESERVE f 9 EXPANSION x → -Couldn't parse EXPANSION
      CF.INSERT f NOCREATE ITEMS a → -ERR not found
      CF.INSERT f CAPACITY 3 ITEMS a → -Capacity must be in the range [cf-bucket-size * 2, 1073741824]
      CF.INSERT f CAPACITY x ITEMS a → -Bad capacity
      CF.INSERT f NOCREATE CAPACITY → -ERR wrong number of arguments for 'cf.insert' command
      CF.INSERT f NOCREATE ITEMS → -ERR wrong number of arguments for 'cf.insert' command
      CF.INSERT f WHAT a → -Unknown argument received
      EXISTS f → :0
      CF.RESERVE f 1073741824 → +OK
      CF.RESERVE f 9 → -ERR item exists`));

  it('stop growing at 32 sub-filters, and shrink by compaction', () => {
    run('CF.RESERVE f 4');
    const items = range(128, String);
    expect(call('CF.INSERT', 'f', 'ITEMS', ...items)).toEqual(items.map(() => 1));
    expect(bench.run('CF.ADD f more')).toBe('-Maximum expansions reached\r\n');
    for (const item of items.slice(4)) call('CF.DEL', 'f', item);
    expect(run('CF.COMPACT f')).toBe('OK');
    expect(run('CF.DEBUG f')).toContain('items:4 deletes:0 filters:1 ');
    expect(run('CF.MEXISTS f 0 1 2 3')).toEqual([1, 1, 1, 1]);
  });
});

describe('count-min sketches', () => {
  it('count, and merge with weights', () =>
    expectDialogue(`
      CMS.INITBYPROB a 0.001 0.01 → +OK
      CMS.INITBYDIM b 2000 7 → +OK
      CMS.INCRBY a x 5 y 3 x 1 z 0 → *4 :5 :3 :6 :0
      CMS.INCRBY b x 2 → *1 :2
      CMS.INFO a → *6 +width :2000 +depth :7 +count :9
      TYPE a → +CMSk-TYPE
      EXPIRE b 100 → :1
      CMS.MERGE b 2 b a WEIGHTS -1 2 → +OK
      CMS.QUERY b x y z → *3 :10 :6 :0
      TTL b → :100
      CMS.MERGE b 2 a b WEIGHTS 1 -1 → -CMS: MERGE overflow
      CMS.MERGE b 2 b a WEIGHTS 2 -3 → +OK
      CMS.MERGE b 2 b a WEIGHTS 4 -1 → +OK
      CMS.QUERY b x y → *2 :2 :9
      CMS.MERGE b 2 b a WEIGHTS 2 -1 → -CMS: MERGE overflow
      CMS.MERGE b 1 a WEIGHTS 9223372036854775807 → -CMS: MERGE overflow
      CMS.MERGE b 1 a → +OK
      CMS.INCRBY b x 4294967295 y 1 → *2 -CMS: INCRBY overflow :4
      CMS.QUERY b x → *1 :4294967295`));

  it('refuse bad input, and change nothing', () =>
    expectDialogue(`
      CMS.QUERY a x → -CMS: key does not exist
      CMS.INITBYDIM a 0 1 → -CMS: invalid width
      CMS.INITBYDIM a 1 x → -CMS: invalid depth
      CMS.INITBYDIM a 8589934592 8589934592 → -CMS: Insufficient memory to create the key
      CMS.INITBYPROB a 1e-19 0.9 → -CMS: Insufficient memory to create the key
      CMS.INITBYPROB a 1 0.1 → -CMS: invalid overestimation value
      CMS.INITBYPROB a 0.1 x → -CMS: invalid prob value
      CMS.INITBYDIM a 10 2 → +OK
      CMS.INITBYDIM a 10 2 → -CMS: key already exists
      CMS.INITBYDIM b 11 2 → +OK
      CMS.INCRBY a x 1 y -1 → -CMS: Number cannot be negative
      CMS.INCRBY a x 1 y z → -CMS: Cannot parse number
      CMS.INCRBY a x 1 y → -ERR wrong number of arguments for 'cms.incrby' command
      CMS.QUERY a x → *1 :0
      CMS.MERGE a 1 b → -CMS: width/depth is not equal
      CMS.MERGE a 1 none → -CMS: key does not exist
      CMS.MERGE a x a → -CMS: invalid numkeys
      CMS.MERGE a 0 a → -CMS: Number of keys must be positive
      CMS.MERGE a 2 a → -CMS: wrong number of keys
      CMS.MERGE a 1 a WEIGHTS → -CMS: wrong number of keys/weights
      CMS.MERGE a 1 a WEIGHTS x → -CMS: invalid weight value
      SET s v → +OK
      CMS.MERGE a 1 s → -${WRONG_TYPE}`));
});

describe('Top-K lists', () => {
  it('keep the most frequent items, and name those that they expel', () =>
    expectDialogue(`
      TOPK.RESERVE t 3 50 4 0.9 → +OK
      TOPK.INCRBY t bar 3 baz 6 42 2 → *3 $-1 $-1 $-1
      TOPK.INCRBY t 42 8 xyzzy 4 none 0 → *3 $-1 bar $-1
      TOPK.ADD t baz rare → *2 $-1 $-1
      TOPK.COUNT t bar baz none → *3 :3 :7 :0
      TOPK.QUERY t bar baz → *2 :0 :1
      TOPK.LIST t → *3 42 baz xyzzy
      TOPK.INCRBY t baz 1 bar 100001 baz 1 → *2 $-1 -TopK: increment must be an integer greater or equal to 0 and smaller or equal to 100,000
      TOPK.LIST t WITHCOUNT → *6 42 :10 baz :8 xyzzy :4
      TYPE t → +TopK-TYPE
      TOPK.RESERVE u 1 → +OK
      TOPK.LIST u → *0
      TOPK.INFO u → *8 +k :1 +width :8 +depth :7 +decay 0.9`));

  it('refuse bad input', () =>
    expectDialogue(`
      TOPK.ADD t a → -TopK: key does not exist
      TOPK.RESERVE t 0 → -TopK: invalid k
      TOPK.RESERVE t 1 2 → -ERR wrong number of arguments for 'topk.reserve' command
      TOPK.RESERVE t 1 0 1 1 → -TopK: invalid width
      TOPK.RESERVE t 1 1 0.5 1 → -TopK: invalid depth
      TOPK.RESERVE t 1 1 1 2 → -TopK: invalid decay value. must be '<= 1' & '> 0'
      TOPK.RESERVE t 1 1 99999 1 → -ERR Insufficient memory to create topk data structure
      TOPK.RESERVE t 1 → +OK
      TOPK.RESERVE t 1 → -TopK: key already exists
      TOPK.LIST t x → -WITHCOUNT keyword expected
      TOPK.INCRBY t a 1 b → -ERR wrong number of arguments for 'topk.incrby' command`));
});

describe('t-digests', () => {
  it('are exact for few observations', () =>
    expectDialogue(`
      TDIGEST.CREATE t → +OK
      TDIGEST.QUANTILE t 0 1 → *2 nan nan
      TDIGEST.RANK t 1 → *1 :-2
      TDIGEST.MIN t → nan
      TDIGEST.TRIMMED_MEAN t 0 1 → nan
      TDIGEST.ADD t 5 2 2 3 3 3 4 4 4 4 1 5 5 5 5 → +OK
      TDIGEST.QUANTILE t 0 0.1 0.2 0.3 0.4 0.5 0.6 0.7 0.8 0.9 1 → *11 1 2 3 3 4 4 4 5 5 5 5
      TDIGEST.CDF t -inf 1 3 3.5 6 → *5 0 0.03333333333333333 0.3 0.4 1
      TDIGEST.RANK t 0 1 2 3 4 5 6 → *7 :-1 :0 :2 :4 :8 :12 :15
      TDIGEST.REVRANK t 0 1 2 3 4 5 6 → *7 :15 :14 :13 :10 :7 :2 :-1
      TDIGEST.BYRANK t 0 1 3 14 15 → *5 1 2 3 5 inf
      TDIGEST.BYREVRANK t 0 5 14 15 → *4 5 4 1 -inf
      TDIGEST.MAX t → 5
      TDIGEST.RESET t → +OK
      TDIGEST.ADD t 1 2 3 4 5 6 7 8 9 10 → +OK
      TDIGEST.TRIMMED_MEAN t 0.1 0.6 → 4
      TDIGEST.TRIMMED_MEAN t 0.3 0.9 → 6.5
      TYPE t → +TDIS-TYPE
      TDIGEST.INFO t → *18 +Compression :100 +Capacity :610 +Merged nodes :0 +Unmerged nodes :10 +Merged weight :0 +Unmerged weight :10 +Observations :10 +Total compressions :0 +Memory usage :4936`));

  it('merge with the compression of the option, the destination or the sources', () => {
    for (const [key, compression] of [
      ['a', 50],
      ['b', 200],
      ['kept', 30],
    ]) {
      call('TDIGEST.CREATE', key, 'COMPRESSION', compression);
      call('TDIGEST.ADD', key, compression);
    }
    const merged = (line: string) => {
      expect(run(`TDIGEST.MERGE ${line}`)).toBe('OK');
      const [key] = line.split(' ');
      const info = call('TDIGEST.INFO', key);
      return [info[1], info[13], call('TDIGEST.MIN', key), call('TDIGEST.MAX', key)].join(' ');
    };
    expect(['new 2 a b', 'kept 1 a', 'kept 1 kept COMPRESSION 70', 'kept 1 b OVERRIDE'].map(merged)).toEqual([
      '200 2 50 200',
      '30 2 30 50',
      '70 4 30 50',
      '200 1 200 200',
    ]);
  });

  it('refuse a merge whose weight would be inexact', () => {
    run('TDIGEST.CREATE t COMPRESSION 1');
    run('TDIGEST.ADD t 1 2');
    const replies = range(53, () => bench.run('TDIGEST.MERGE t 1 t'));
    expect(replies.slice(50)).toEqual(['+OK\r\n', ...range(2, () => '-ERR T-Digest: overflow detected\r\n')]);
    expect(call('RESTORE', 'u', 0, run('DUMP t'))).toBe('OK');
  });

  it('refuse bad input, and change nothing', () =>
    expectDialogue(`
      TDIGEST.ADD t 1 → -ERR T-Digest: key does not exist
      TDIGEST.CREATE t 100 → -ERR wrong number of arguments for 'tdigest.create' command
      TDIGEST.CREATE t SIZE 1 → -ERR T-Digest: wrong keyword
      TDIGEST.CREATE t COMPRESSION x → -ERR T-Digest: error parsing compression parameter
      TDIGEST.CREATE t COMPRESSION 0 → -ERR T-Digest: compression parameter needs to be a positive integer
      TDIGEST.CREATE t COMPRESSION 100001 → -ERR T-Digest: allocation failed: the compression is at most 100000
      TDIGEST.CREATE t → +OK
      TDIGEST.CREATE t → -ERR T-Digest: key already exists
      TDIGEST.ADD t 1 nan → -ERR T-Digest: error parsing val parameter
      TDIGEST.ADD t 1 inf → -ERR T-Digest: val parameter needs to be a finite number
      TDIGEST.MAX t → nan
      TDIGEST.QUANTILE t 1 x → -ERR T-Digest: error parsing quantile
      TDIGEST.QUANTILE t 1.1 → -ERR T-Digest: quantile should be in [0,1]
      TDIGEST.CDF t x → -ERR T-Digest: error parsing cdf
      TDIGEST.BYRANK t 0.5 → -ERR T-Digest: error parsing rank
      TDIGEST.BYRANK t -1 → -ERR T-Digest: rank needs to be non negative
      TDIGEST.TRIMMED_MEAN t x 1 → -ERR T-Digest: error parsing low_cut_percentile
      TDIGEST.TRIMMED_MEAN t 0 x → -ERR T-Digest: error parsing high_cut_percentile
      TDIGEST.TRIMMED_MEAN t 0 2 → -ERR T-Digest: low_cut_percentile and high_cut_percentile should be in [0,1]
      TDIGEST.TRIMMED_MEAN t 1 1 → -ERR T-Digest: low_cut_percentile should be lower than high_cut_percentile
      TDIGEST.MERGE u x t → -ERR T-Digest: error parsing numkeys
      TDIGEST.MERGE u 0 t → -ERR T-Digest: numkeys needs to be a positive integer
      TDIGEST.MERGE u 2 t → -ERR wrong number of arguments for 'tdigest.merge' command
      TDIGEST.MERGE u 1 t OVERRIDE x → -ERR T-Digest: wrong keyword
      TDIGEST.MERGE u 1 u → -ERR T-Digest: key does not exist
      EXISTS u → :0`));
});

it('RESP3 has booleans, maps and doubles', () => {
  bench.protocol = 3;
  expectDialogue(`
    CF.RESERVE f 4 EXPANSION 0 → +OK
    CF.ADD f 1 → #t
    CF.INSERT f ITEMS 2 3 4 5 → *4 #t #t #t #f
    CF.INSERTNX f ITEMS 1 5 → *2 :0 :-1
    CF.DEL f 1 → #t
    TOPK.RESERVE k 1 → +OK
    TOPK.ADD k a → *1 _
    TOPK.QUERY k a b → *2 #t #f
    TOPK.INFO k → %4 +k :1 +width :8 +depth :7 +decay ,0.9
    TDIGEST.CREATE t → +OK
    TDIGEST.MIN t → ,nan`);
});

it.each(['MBbloomCF', 'CMSk-TYPE', 'TopK-TYPE', 'TDIS-TYPE'])("RESTORE names Redis's stored form of %s", (name) => {
  const format = { name, typeName: name, version: 0, isRedisFormat: true };
  const payload = encodePayload({ type: 'module', format, strings: new ByteStrings() });
  expect(bench.runWords(['RESTORE', 'k', '0', latin1Text(payload, 0, payload.length)])).toBe(
    `-ERR Bad data format: Redis's stored form of the module type ${name} is not supported\r\n`,
  );
});

const TYPES = [
  {
    prefix: 'CF',
    create: 'CF.RESERVE k 200000',
    add: (items) => ['CF.INSERT', 'k', 'ITEMS', ...items],
    mostBytes: 200,
  },
  {
    prefix: 'CMS',
    create: 'CMS.INITBYDIM k 8000 7',
    add: (items) => ['CMS.INCRBY', 'k', ...items.flatMap((item) => [item, 1])],
    mostBytes: 400,
  },
  {
    prefix: 'TOPK',
    create: 'TOPK.RESERVE k 5000 2000 5 0.9',
    add: (items) => ['TOPK.ADD', 'k', ...items],
    mostBytes: 450,
  },
  {
    prefix: 'TDIGEST',
    create: 'TDIGEST.CREATE k COMPRESSION 1000',
    add: (items) => ['TDIGEST.ADD', 'k', ...items],
    mostBytes: 200,
  },
];

function sealed(body: string): string {
  const bytes = latin1Bytes(`${body}....`);
  new DataView(bytes.buffer).setUint32(body.length, crc32(bytes, 0, body.length), true);
  return latin1Text(bytes, 0, bytes.length);
}

describe.each(TYPES)('a value of $prefix', ({ prefix, create, add, mostBytes }) => {
  const fill = (count = 7_000) => {
    run(create);
    call(...add(range(count, String)));
  };

  it('logs only the pages that an update changes', () => {
    fill();
    const before = bench.loggedBytes;
    for (let i = 0; i < 100; i++) call(...add([1e6 + i]));
    expect((bench.loggedBytes - before) / 100).toBeLessThan(mostBytes);
    expect(run('MEMORY USAGE k')).toBeGreaterThan(10_000);
  });

  it('is the same after DUMP and RESTORE, which wait for its feature level', () => {
    fill();
    const payload = run('DUMP k');
    expect(call('RESTORE', 'copy', 0, payload)).toBe('OK');
    expect(run('DUMP copy') === payload).toBe(true);
    bench.featureLevel = 9;
    for (const words of [['RESTORE', 'early', '0', payload], create.split(' ')])
      expect(bench.runWords(words)).toMatch(/^-ERR .* needs feature level 10/);
  });

  it('is unchanged if a full store refuses an update', () => {
    bench = new StorageBench(1024 * 1024);
    fill(10);
    const payload = run('DUMP k');
    bench.fillStore();
    expect(bench.runWords(add(range(3_000, String)).map(String))).toMatch(/^-OOM[^\n]*\n$/);
    expect(run('DUMP k')).toBe(payload);
  });

  if (prefix === 'TDIGEST') return;

  function chunksOf(): string[] {
    const chunks = [];
    for (let [cursor, chunk] = call(`${prefix}.SCANDUMP`, 'k', 0); cursor !== 0;) {
      chunks.push(chunk);
      [cursor, chunk] = call(`${prefix}.SCANDUMP`, 'k', cursor);
    }
    return chunks;
  }

  it('is copied in chunks, each of which may arrive twice', () => {
    fill();
    const chunks = chunksOf();
    expect(chunks.length).toBeGreaterThan(2);
    for (const [i, chunk] of chunks.entries())
      expect(range(2, () => call(`${prefix}.LOADCHUNK`, 'copy', i + 1, chunk))).toEqual(['OK', 'OK']);
    expect(run('DUMP copy') === run('DUMP k')).toBe(true);
  });

  it('refuses a damaged chunk, and stays usable after any chunk that it accepts', () => {
    fill(1);
    const chunks = chunksOf();
    const load = (i: number, chunk: string) => bench.runWords([`${prefix}.LOADCHUNK`, 'k', `${i + 1}`, chunk]);
    expect(load(1, `x${chunks[1].slice(1)}`)).toContain('the chunk is damaged');
    const replies = new Set();
    for (const [i, chunk] of chunks.entries()) {
      for (let at = 0; at < Math.min(chunk.length - 4, 64); at++) {
        load(0, chunks[0]);
        replies.add(load(i, sealed(`${chunk.slice(0, at)}\x41${chunk.slice(at + 1, -4)}`)));
        expect(bench.runWords(add(['a']).map(String))).toMatch(/^\*1\r\n[:$]/);
      }
    }
    expect(replies).toEqual(new Set(['+OK\r\n', '-ERR received bad data\r\n']));
  });
});
