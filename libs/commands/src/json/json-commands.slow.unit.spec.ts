import { latin1Text, utf8Bytes } from '#libs/foundation/kernel';
import { decoded } from '../testing/decoded.js';
import { StorageBench } from '../testing/storage-bench.support.spec.js';

const MIB = 1024 * 1024;
let bench: StorageBench;

beforeEach(() => {
  bench = new StorageBench(64 * MIB);
});

function latin1(text: string): string {
  const bytes = utf8Bytes(text);
  return latin1Text(bytes, 0, bytes.length);
}

/** Runs the words of a line and further arguments. An error is returned as its line. */
function run(line: string, ...rest: string[]): unknown {
  const reply = bench.runWords([...line.split(' '), ...rest].map(latin1));
  return reply.startsWith('-') ? reply.trimEnd() : decoded(reply);
}

function expectReplies(cases: readonly (readonly [string, unknown])[]): void {
  for (const [line, reply] of cases) expect([line, run(line)]).toEqual([line, reply]);
}

const error = (text: string) => expect.stringMatching(new RegExp(`^-.*${text}`));
const nested = (depth: number, inner = '1') => '['.repeat(depth) + inner + ']'.repeat(depth);

describe('JSON values', () => {
  it.each([
    ['{"b":1, "2":2, "a":3, "1":4}', '{"b":1,"2":2,"a":3,"1":4}'],
    ['{"a":1,"b":2,"a":{"c":3}}', '{"a":{"c":3},"b":2}'],
    ['[9223372036854775807,-9223372036854775808,18446744073709551615]', undefined],
    [
      '[18446744073709551616,-0,1.50,1e2,1E15,1e16,0.00001,0.000001]',
      '[1.8446744073709552e19,-0.0,1.5,100.0,1000000000000000.0,1e16,0.00001,1e-6]',
    ],
    ['"\\u00e9\\ud83d\\ude00\\/\\u001f\\b\\""', '"é😀/\\u001f\\b\\""'],
  ])('stores %s', (text, printed) => {
    expect(run('JSON.SET k $', text)).toBe('OK');
    expect(run('JSON.GET k')).toBe(latin1(printed ?? text));
  });

  it.each([
    ['', 'the text is empty'],
    ['{"a":1,\n  b}', 'key must be a string at line 2 column 3'],
    ['[1,]', 'expected value at line 1 column 4'],
    ['[1', 'unexpected end'],
    ['01', 'invalid number'],
    ['1e999', 'number out of range'],
    ['"\\ud83d"', 'invalid escape'],
    ['1 2', 'trailing characters'],
  ])('refuses %j', (text, problem) => {
    expect(run('JSON.SET k $', text)).toEqual(error(`ERR invalid JSON: ${problem}`));
    expect(run('EXISTS k')).toBe(0);
  });

  it('rounds arrays of numbers for FPHA', () => {
    expectReplies([
      ['JSON.SET k $ [[1,4e3,0.1,2049],[1,"a"]] FPHA FP16', 'OK'],
      ['JSON.GET k', '[[1.0,4000.0,0.1,2048.0],[1,"a"]]'],
      ['JSON.SET k $ [3.141592653589793] XX FPHA fp32', 'OK'],
      ['JSON.GET k', '[3.1415927]'],
      ['JSON.SET k $ [70000] FPHA FP16', error('value out of range')],
      ['JSON.SET k $ [1] FPHA FP8', error('syntax')],
    ]);
  });
});

describe('JSON paths', () => {
  const BIKES =
    '[{"id":1,"price":20,"tags":["a"],"make":"Alloy"},{"id":2,"price":9.5,"make":"carbon","p":"^c"},{"id":3}]';

  it.each([
    ['$.bikes[0].id', '[1]'],
    ['$["bikes"][-1][\'id\']', '[3]'],
    ['$.bikes.[1].id', '[2]'],
    ['$..id', '[1,2,3]'],
    ['$.bikes[2,0].id', '[3,1]'],
    ['$.bikes[1:].id', '[2,3]'],
    ['$.bikes[::-1].id', '[3,2,1]'],
    ['$.bikes[0:3:0]', '[]'],
    ['$.a-b:c', '[true]'],
    ['$.bikes[?(@.price < $.limit)].id', '[2]'],
    ['$.bikes[?(@.price>=20.0 && @.tags)].id', '[1]'],
    ['$.bikes[?(@.price != 20)].id', '[2,3]'],
    ['$.bikes[?(!@.price || @.make > "b")].id', '[2,3]'],
    ['$.bikes[?@.tags==["a"]].id', '[1]'],
    ['$..[?(@.make =~ "(?i)^al")].id', '[1]'],
    ['$.bikes[?(@.make =~ "\\bcar\\w{3}$")].id', '[2]'],
    ['$.bikes[?(@.make =~ @.p)].id', '[2]'],
    ['$.bikes[?(@.make =~ "(")].id', '[]'],
    ['$.bikes[?(@.* == 3)].id', '[3]'],
    ['$.bikes[-9].id', '[1]'],
    ['$.bikes[-4,3,-2].id', '[1,2]'],
    ['$.bikes[?(@.tags[-2] == "a")].id', '[1]'],
    ['bikes[1].price', '9.5'],
    ['.bikes[*].id', '1'],
    ['["limit"]', '10'],
    ['$ref', '"r"'],
    ['.none', error("ERR Path '.none' does not exist")],
    ['$.bikes[', error('invalid JSON path .* at position 9')],
    ['$.', error('invalid JSON path')],
  ])('selects %s', (path, reply) => {
    run('JSON.SET k $', `{"bikes":${BIKES},"limit":10,"a-b:c":true,"$ref":"r"}`);
    expect(run('JSON.GET k', path)).toEqual(reply);
  });

  it.each([
    ['@.v[*] == 1', [0, 1]],
    ['@.v[*] != 1', [2, 3, 4]],
    ['5 == @.v[*]', [0, 2]],
    ['@..* > 6', [2]],
    ['@.v[*] < 5', [0, 1]],
    ['@.v[*] == $[2].v[*]', [0, 2]],
    ['@.v[*] != $[2].v[*]', [1, 3, 4]],
    ['@.v[*] =~ "^b"', [4]],
    ['@.v[*] > false', [4]],
    ['@.v[*] >= null', [4]],
    ['@.v >= @.v', []],
    ['@.none == @.none', []],
  ])('compares every match in %s', (filter, ids) => {
    const lists = [[1, 5], [1], [5, 7], [], ['a', 'b', true, null]];
    run('JSON.SET k $', JSON.stringify(lists.map((v, id) => ({ id, v }))));
    expect(run('JSON.GET k', `$[?(${filter})].id`)).toBe(JSON.stringify(ids));
  });

  it('keeps an element from a deletion by != if one of its matches is equal', () => {
    expectReplies([
      ['JSON.SET k $ [{"tags":["keep","x"]},{"tags":["y"]},{"tags":["keep"]}]', 'OK'],
      ['JSON.DEL k $[?(@.tags[*]!="keep")]', 1],
      ['JSON.GET k', '[{"tags":["keep","x"]},{"tags":["keep"]}]'],
    ]);
  });

  it('matches a pattern that would stall a backtracking engine', () => {
    run('JSON.SET k $', `["${'a'.repeat(5000)}!"]`);
    expect(run('JSON.GET k $[?(@=~"^(a+)+$")]')).toBe('[]');
    expect(run('JSON.GET k $[?(@=~"(a{1000}){1000}")]')).toEqual(error('too complex'));
  });
});

describe('JSON commands', () => {
  beforeEach(() => void run('JSON.SET k $ {"n":1,"s":"é","t":true,"a":[1,2.0,3],"o":{"n":2.5,"z":null}}'));

  it('set with conditions, and only where the parent exists', () => {
    expectReplies([
      ['JSON.SET k $.n 5 NX', null],
      ['JSON.SET k $.new 5 XX', null],
      ['JSON.SET k .new 5 NX', 'OK'],
      ['JSON.SET k $.x.y 5', null],
      ['JSON.SET k $.a[3] 5', error('index out of bounds')],
      ['JSON.SET k $..x 5', error('wrong static path')],
      ['JSON.SET k $ 5 NX XX', error('syntax')],
      ['JSON.SET other $ 5 XX', null],
      ['JSON.SET other $.a 5', error('new objects must be created at the root')],
      ['EXPIRE k 100', 1],
      ['JSON.SET k . [0]', 'OK'],
      ['TTL k', 100],
      ['TYPE k', 'ReJSON-RL'],
    ]);
  });

  it('get several paths, with a layout', () => {
    expectReplies([
      ['JSON.GET k n o.n n', '{"n":1,"o.n":2.5}'],
      ['JSON.GET k noescape .n $..n', '{".n":[1],"$..n":[1,2.5]}'],
      ['JSON.GET k n none', error('does not exist')],
      ['JSON.GET k INDENT > NEWLINE | SPACE _ $.o', '[|>{|>>"n":_2.5,|>>"z":_null|>}|]'],
      ['JSON.SET k $ {"a":[],"o":{}}', 'OK'],
      ['JSON.GET k NEWLINE |', '{|"a":[],|"o":{}|}'],
      ['JSON.GET none $', null],
    ]);
  });

  it('reply with one result for a legacy path', () => {
    expectReplies([
      ['JSON.TYPE k', 'object'],
      ['JSON.TYPE k .none', null],
      ['JSON.STRLEN k s', 2],
      ['JSON.STRLEN k n', error('expected string but found integer')],
      ['JSON.STRAPPEND k s "x"', 3],
      ['JSON.STRAPPEND k "x"', error('not a string')],
      ['JSON.STRAPPEND k s 1', error('expected string')],
      ['JSON.TOGGLE k t', 'false'],
      ['JSON.TOGGLE k n', error('not a bool')],
      ['JSON.NUMINCRBY k ..n 1', '3.5'],
      ['JSON.GET k $..n', '[2,3.5]'],
      ['JSON.ARRLEN k a', 3],
      ['JSON.ARRLEN k none', error('does not exist')],
      ['JSON.ARRAPPEND k a 4 5', 5],
      ['JSON.ARRINSERT k a -1 0', 6],
      ['JSON.ARRINSERT k a 7 0', error('index out of bounds')],
      ['JSON.ARRPOP k a', '5'],
      ['JSON.ARRPOP k a -99', '1'],
      ['JSON.ARRTRIM k a 9 1', 0],
      ['JSON.ARRPOP k a', null],
      ['JSON.ARRPOP k', error('not an array')],
      ['JSON.OBJKEYS k o', ['n', 'z']],
      ['JSON.OBJLEN k', 5],
      ['JSON.OBJLEN k none', null],
    ]);
  });

  it('find an element of the same type within a range', () => {
    expectReplies([
      ['JSON.ARRINDEX k a 2', -1],
      ['JSON.ARRINDEX k a 2.0', 1],
      ['JSON.ARRINDEX k a 3 0 -1', -1],
      ['JSON.ARRINDEX k a 3 -1 0', 2],
      ['JSON.ARRINDEX k a 1 1', -1],
      ['JSON.ARRINDEX k $.* 3 0 3', [null, null, null, 2, null]],
      ['JSON.ARRINDEX k a 3 x', error('not an integer')],
    ]);
  });

  it('calculate with 64-bit integers, and change nothing if one result fails', () => {
    expectReplies([
      ['JSON.NUMINCRBY k $.n 9223372036854775806', '[9223372036854775807]'],
      ['JSON.NUMINCRBY k $..n 1', error('overflow')],
      ['JSON.NUMMULTBY k $.o.n 1e308', error('not a number')],
      ['JSON.NUMINCRBY k $.n "1"', error('not a number')],
      ['JSON.GET k $..n', '[9223372036854775807,2.5]'],
      ['JSON.NUMMULTBY k $.a[*] -3', '[-3,-6.0,-9]'],
      ['JSON.NUMPOWBY k $.a[0] 39', '[-4052555153018976267]'],
      ['JSON.NUMPOWBY k $.a[2] 9999999999', error('overflow')],
      ['JSON.NUMPOWBY k $.a[1] -1', '[-0.16666666666666666]'],
    ]);
  });

  it('keep every digit of unsigned 64-bit integers', () => {
    expectReplies([
      ['JSON.SET k $ [9223372036854775808,9223372036854775809,1,1.2345678901234567e19]', 'OK'],
      ['JSON.TYPE k $[*]', ['integer', 'integer', 'integer', 'number']],
      ['JSON.ARRINDEX k $ 9223372036854775809', [1]],
      ['JSON.GET k $[?(@==9223372036854775809)]', '[9223372036854775809]'],
      ['JSON.NUMINCRBY k $[0,1] -1', '[9223372036854775807,9223372036854775808]'],
      ['JSON.NUMMULTBY k $[2] 18446744073709551614', '[18446744073709551614]'],
      ['JSON.NUMINCRBY k $[2] 1', '[18446744073709551615]'],
      ['JSON.NUMINCRBY k $[2] 1', error('overflow')],
      ['JSON.NUMPOWBY k $[2] 18446744073709551615', error('overflow')],
      ['JSON.RESP k $[2]', ['18446744073709551615']],
      ['JSON.NUMMULTBY k $[2] 0.5', '[9.223372036854776e18]'],
    ]);
    bench.protocol = 3;
    expect(bench.run('JSON.NUMINCRBY k $[1] 1')).toBe('*1\r\n,9223372036854775809\r\n');
  });

  it('accept only the default FORMAT of JSON.GET', () => {
    expectReplies([
      ['JSON.GET k FORMAT STRING $.n', '[1]'],
      ['JSON.GET k n format string', '1'],
      ['JSON.GET k FORMAT EXPAND $.n', error('only FORMAT STRING')],
      ['JSON.ARRPOP k FORMAT STRING $.a', error('syntax')],
      ['JSON.SET k $.n 2 FORMAT JSON', error('syntax')],
    ]);
  });

  it('merge, clear and remove', () => {
    expectReplies([
      ['JSON.MERGE k $ {"s":null,"t":null,"o":{"z":{"y":null,"x":1}},"a":[null]}', 'OK'],
      ['JSON.GET k', '{"n":1,"a":[null],"o":{"n":2.5,"z":{"x":1}}}'],
      ['JSON.MERGE k $.a null', 'OK'],
      ['JSON.GET k $.a', '[null]'],
      ['JSON.MERGE k $ {"a":null}', 'OK'],
      ['JSON.CLEAR k $.*', 2],
      ['JSON.CLEAR k $.*', 0],
      ['JSON.FORGET k o', 1],
      ['JSON.GET k', '{"n":0}'],
      ['JSON.DEL k $.n', 1],
      ['EXISTS k', 0],
      ['JSON.MERGE k $ {"a":1}', 'OK'],
      ['JSON.CLEAR k', 1],
      ['JSON.GET k', '{}'],
      ['JSON.DEL k', 1],
      ['JSON.DEL k', 0],
    ]);
  });

  it('set and get several keys, all or none', () => {
    expectReplies([
      ['SET s text', 'OK'],
      ['JSON.MSET a $ {} b $ {"n":2} c $ 3 a $.n 1 k $.n 4', 'OK'],
      ['JSON.MSET a $.n 9 s $ 1', error('WRONGTYPE')],
      ['JSON.MSET a $.n 9 b $.n {', error('invalid JSON')],
      ['JSON.MSET a $.n 9 b $.n', error('wrong number of arguments')],
      ['JSON.MGET a b c s none k $.n', ['[1]', '[2]', '[]', null, null, '[4]']],
      ['JSON.MGET a c n', ['1', null]],
    ]);
  });

  it('reply in RESP3 with numbers, and with a wrapped type', () => {
    bench.protocol = 3;
    expect(bench.run('JSON.NUMINCRBY k $..[n,z] 1')).toMatch(/^-ERR invalid JSON path/);
    expect(bench.run("JSON.NUMINCRBY k $..['n','z'] 1")).toBe('*3\r\n:2\r\n,3.5\r\n_\r\n');
    expect(bench.run('JSON.NUMMULTBY k n 2')).toBe('*1\r\n:4\r\n');
    expect(bench.run('JSON.RESP k o')).toBe('*5\r\n+{\r\n$1\r\nn\r\n,3.5\r\n$1\r\nz\r\n_\r\n');
    expectReplies([
      ['JSON.TYPE k $..n', [['integer', 'number']]],
      ['JSON.TYPE k', ['object']],
      ['JSON.TYPE none', [null]],
      ['JSON.GET k n', '4'],
    ]);
  });

  it('describe values', () => {
    expectReplies([
      ['JSON.RESP k $.a', [['[', 1, '2', 3]]],
      ['JSON.RESP k t', 'true'],
      ['JSON.DEBUG MEMORY k $.s', [3]],
      ['JSON.DEBUG MEMORY none', 0],
      ['JSON.DEBUG MEMORY none $', []],
    ]);
  });

  it.each([
    ['GET', '$', null],
    ['TYPE', '$', null],
    ['RESP', '$', null],
    ['DEL', '$', 0],
    ['ARRLEN', '.', null],
    ['OBJKEYS', '.', null],
    ['STRLEN', '$', error("doesn't exist")],
    ['ARRINDEX', '$ 1', error('does not exist')],
    ...['CLEAR', 'TOGGLE', 'ARRPOP'].map((name) => [name, '$', error("doesn't exist")]),
    ...['NUMINCRBY', 'STRAPPEND', 'ARRAPPEND'].map((name) => [name, '$ 1', error("doesn't exist")]),
    ...['ARRINSERT', 'ARRTRIM'].map((name) => [name, '$ 0 1', error("doesn't exist")]),
  ])('JSON.%s %s handles a missing key and another type', (name, rest, reply) => {
    run('SET s text');
    expectReplies([
      [`JSON.${name} none ${rest}`, reply],
      [`JSON.${name} s ${rest}`, error('WRONGTYPE')],
    ]);
  });

  it('are dumped as Redis dumps them, and restored', () => {
    run('JSON.SET k $ {"b":1,"a":[2.0]}');
    const payload = decoded(bench.run('DUMP k')) as string;
    // The type, the id of ReJSON-RL version 3, one string and the end mark.
    expect(payload.slice(0, -10)).toBe('\x07\x81\x45\xe2\x52\x38\xdf\x91\x2c\x03\x05\x11{"b":1,"a":[2.0]}\x00');
    expect(bench.runWords(['RESTORE', 'copy', '0', payload])).toBe('+OK\r\n');
    expect(run('JSON.GET copy')).toBe('{"b":1,"a":[2.0]}');
  });

  it('record no change if nothing matches', () => {
    bench.events.length = 0;
    for (const line of ['DEL k $.x', 'NUMINCRBY k $.s 1', 'ARRTRIM k $.s 0 9', 'SET k $.n 1 NX']) run(`JSON.${line}`);
    expect(bench.events).toEqual([]);
  });
});

describe('the limits of JSON', () => {
  it('allow 128 levels', () => {
    const deepest = `$${'[0]'.repeat(127)}`;
    expectReplies([
      [`JSON.SET k $ ${nested(129)}`, error('at most 128 levels')],
      [`JSON.SET k $ ${nested(128)}`, 'OK'],
      [`JSON.SET k ${deepest} [[]]`, error('at most 128 levels')],
      [`JSON.MERGE k ${deepest} {"a":{}}`, error('at most 128 levels')],
      [`JSON.ARRAPPEND k ${deepest} []`, error('at most 128 levels')],
      [`JSON.ARRAPPEND k ${deepest} 2`, [2]],
      ['JSON.GET k', nested(128, '1,2')],
    ]);
    expect((run('JSON.RESP k $') as unknown[]).flat(Infinity)).toHaveLength(130);
  });

  it('bound paths', () => {
    run(`JSON.SET k $ ${nested(100)}`);
    expectReplies([
      [`JSON.GET k $.${'a'.repeat(65_535)}`, error('at most 65536 bytes')],
      [`JSON.GET k $${'[?@'.repeat(5)}${']'.repeat(5)}`, error('at most 4 nested filters')],
      [`JSON.GET k $[?${'('.repeat(33)}@${')'.repeat(33)}]`, error('at most 32 nested parentheses')],
    ]);
  });

  it('bound the work of a path that repeats a large match', () => {
    const long = `"${'x'.repeat(900_000)}"`;
    run(`JSON.SET k $ [${long}]`);
    const path = `$[${'0,'.repeat(5000)}0]`;
    expect(run(`JSON.DEBUG MEMORY k ${path}`)).toEqual(error('more than 100000000 steps'));
    expect(run(`JSON.MERGE k ${path} ${long}`)).toEqual(error('copies more than 50000000 bytes'));
  });

  it.each(['NUMINCRBY 1', 'SET 2', 'DEL', 'GET', 'TYPE'])('bound the repeated matches of JSON.%s', (command) => {
    const [name, ...rest] = command.split(' ');
    const union = (count: number) => `[${Array(count).fill(0).join()}]`;
    run('JSON.SET k $ [[1]]');
    expect(run(`JSON.${name} k $${union(1400)}${union(1400)}`, ...rest)).toEqual(error('repeats its matches'));
    expect(run('JSON.GET k')).toBe('[[1]]');
    run(`JSON.NUMINCRBY k $${union(100)}${union(100)} 1`);
    expect(run('JSON.GET k')).toBe('[[10001]]');
  });

  it('count the containers around the matches', () => {
    run(`JSON.SET k $ ${nested(100)}`);
    expect(run(`JSON.TYPE k $[${'0,'.repeat(2000)}0]${'[0]'.repeat(99)}`)).toEqual(error('repeats its matches'));
  });

  it('bound the text of a document', () => {
    bench.maxValueBytes = 2000;
    expectReplies([
      [`JSON.SET k $ "${'x'.repeat(2000)}"`, error('at most 2000 bytes')],
      ['JSON.SET k $ [1,2,3]', 'OK'],
      [`JSON.SET k $[*] "${'x'.repeat(900)}"`, error('at most 2000 bytes')],
      ['JSON.GET k', '[1,2,3]'],
      [`JSON.ARRAPPEND k $ "${'x'.repeat(1500)}"`, [4]],
      [`JSON.STRAPPEND k $[3] "${'\\n'.repeat(300)}"`, error('at most 2000 bytes')],
      [`JSON.SET k $[3] "${'x'.repeat(1900)}"`, 'OK'],
    ]);
  });

  it('refuse growth in a full store, and still remove', () => {
    bench = new StorageBench();
    const text = JSON.stringify({ list: Array.from({ length: 2000 }, (_, i) => i), n: 1 });
    run(`JSON.SET k $ ${text}`);
    bench.fillStore();
    expectReplies([
      [`JSON.ARRAPPEND k $.list "${'x'.repeat(9000)}"`, error('OOM')],
      [`JSON.MSET k $.n 2 a $ 1 b $ 1 c $ "${'x'.repeat(9000)}"`, error('OOM')],
      ['JSON.GET k', text],
      ['EXISTS a b c', 0],
      ['JSON.ARRPOP k $.list 5', ['5']],
      ['JSON.ARRTRIM k $.list 0 9', [10]],
      ['JSON.DEL k $.n', 1],
    ]);
  });
});

describe('a document of 1 MB', () => {
  const range = <T>(length: number, make: (index: number) => T) => Array.from({ length }, (_, i) => make(i));
  const record = (i: number) => ({ id: i, name: `user ${i}`, score: i / 8, tags: ['a', 'b'], n: 1 });
  const deep = (depth: number): unknown =>
    depth === 0 ? { n: 1 } : { filler: range(150, record), next: deep(depth - 1) };

  it.each([
    ['a wide object', () => Object.fromEntries(range(100_000, (i) => [`k${i.toString(36)}`, 1])), '$.kzz'],
    ['an array of digits', () => range(500_000, () => 1), '$[250000]'],
    ['an array of records', () => range(13_000, record), '$[7000].n'],
    ['100 levels', () => deep(100), `$${'.next'.repeat(100)}.n`],
  ])('that is %s logs one page for a change, and takes at most 1.5 times its text', (_, make, path) => {
    const text = JSON.stringify(make());
    bench.maxValueBytes = 2 * MIB;
    expect(text.length).toBeGreaterThan(900_000);
    bench.runWords(['JSON.SET', 'k', '$', text]);
    expect(bench.usedBytes).toBeLessThan(1.5 * text.length);
    expect(bench.usedBytes).toBeGreaterThan(0.5 * text.length);
    const { loggedBytes } = bench;
    expect(run(`JSON.NUMINCRBY k ${path} 1`)).toBe('[2]');
    expect(bench.loggedBytes - loggedBytes).toBeLessThan(600);
    run(`JSON.SET k ${path} 1`);
    expect(bench.run('JSON.GET k') === `$${text.length}\r\n${text}\r\n`).toBe(true);
  });

  it('gives its memory back when most members are removed', () => {
    const text = JSON.stringify(Object.fromEntries(range(20_000, (i) => [`member${i}`, i % 20])));
    bench.runWords(['JSON.SET', 'k', '$', text]);
    expect(run('JSON.DEL k $[?(@>0)]')).toBe(19_000);
    expect(run('MEMORY USAGE k')).toBeLessThan(1.5 * (run('JSON.GET k') as string).length);
  });
});

it('bounds the copies of a value that one JSON.MSET makes, over all its keys', () => {
  const zeros = JSON.stringify(Array(1_000).fill(0));
  const keys = Array.from({ length: 60 }, (_, i) => `k${i}`);
  const triples = keys.flatMap((key) => [key, '$', zeros, key, '$[*]', `"${'x'.repeat(900)}"`]);
  expect(run('JSON.MSET', ...triples)).toMatch(/^-ERR the JSON command copies more than/);
  expect(run('EXISTS', ...keys)).toBe(0);
});
